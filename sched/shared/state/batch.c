/* Building, reading and applying batches. */
#include "sched/shared/state/batch.h"

#include "core/base/limits.h"
#include "core/base/must.h"
#include "core/base/pack.h"

void batch_init(struct batch *b)
{
	buffer_init(&b->ops, BATCH_MAX);
	b->count = 0;
}

void batch_fini(struct batch *b)
{
	buffer_fini(&b->ops);
	b->count = 0;
}

/* Count the operation, or roll it back if it did not fit, so that a full batch stays valid. */
static enum err finish_op(struct batch *b, struct pack *p)
{
	const enum err err = pack_end(p);

	if (err == OK)
		b->count++;
	return err;
}

enum err batch_put(struct batch *b, struct bytes key, struct bytes value)
{
	must(key.len > 0);
	struct pack p = pack_to(&b->ops);
	pack_bin(&p, key);
	pack_bin(&p, value);
	return finish_op(b, &p);
}

enum err batch_delete(struct batch *b, struct bytes key)
{
	must(key.len > 0);
	struct pack p = pack_to(&b->ops);
	pack_bin(&p, key);
	pack_nil(&p);
	return finish_op(b, &p);
}

enum err batch_encode(const struct batch *b, uint64_t timestamp_us, struct buffer *out)
{
	struct pack p = pack_message(out, 2);

	pack_u64(&p, timestamp_us);
	pack_array(&p, b->count * 2);
	if (p.err == OK)
		p.err = buffer_append(out, buffer_bytes(&b->ops));
	if (p.err == OK && out->len - p.start_len > BATCH_MAX)
		p.err = ERR_TOO_BIG;
	return pack_end(&p);
}

enum err batch_reader_init(struct bytes encoded, struct batch_reader *r)
{
	struct unpack u;

	if (encoded.len > BATCH_MAX)
		return ERR_TOO_BIG;
	unpack_begin(&u, encoded, 2);
	r->timestamp_us = unpack_u64(&u);
	uint32_t elements = unpack_array(&u, 0);
	if (elements % 2 != 0)
		unpack_fail(&u, ERR_MALFORMED);
	r->count = elements / 2;
	r->remaining = u.remaining;
	return unpack_err(&u);
}

enum err batch_reader_next(struct batch_reader *r, struct bytes *key, struct bytes *value,
			   bool *is_delete)
{
	struct unpack u = unpack_of(r->remaining);

	if (r->count == 0)
		return ERR_NOT_FOUND;
	*key = unpack_bin(&u, BATCH_MAX);
	if (key->len == 0)
		unpack_fail(&u, ERR_MALFORMED);
	*is_delete = unpack_nil(&u);
	*value = *is_delete ? (struct bytes){NULL, 0} : unpack_bin(&u, BATCH_MAX);
	r->remaining = u.remaining;
	r->count--;
	return unpack_err(&u);
}

bool batch_find(const struct batch *b, struct bytes key, struct bytes *value)
{
	struct batch_reader r = {.remaining = buffer_bytes(&b->ops), .count = b->count};
	struct bytes written_key, written_value;
	bool is_delete, is_found = false;

	while (batch_reader_next(&r, &written_key, &written_value, &is_delete) == OK) {
		if (bytes_equal(written_key, key)) {
			*value = written_value;
			is_found = true;
		}
	}
	return is_found;
}

enum err batch_validate(struct bytes encoded, size_t *growth)
{
	struct batch_reader r;
	struct bytes key, value;
	bool is_delete;
	enum err err = batch_reader_init(encoded, &r);

	*growth = 0;
	while (err == OK) {
		err = batch_reader_next(&r, &key, &value, &is_delete);
		if (err == OK && !is_delete)
			*growth += key.len + value.len;
	}
	return err == ERR_NOT_FOUND ? OK : err;
}

enum err batch_apply(struct bytes encoded, struct kv *kv)
{
	struct batch_reader r;
	struct bytes key, value;
	bool is_delete;
	size_t growth;
	enum err err = batch_validate(encoded, &growth);

	if (err != OK)
		return err;
	if (!kv_has_space(kv, growth))
		return ERR_FULL;
	must_ok(batch_reader_init(encoded, &r));
	while (batch_reader_next(&r, &key, &value, &is_delete) == OK) {
		if (is_delete)
			kv_delete(kv, key);
		else
			must_ok(kv_put(kv, key, value));
	}
	return OK;
}
