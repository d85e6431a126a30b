/* Writing, parsing and loading of snapshot files. */
#include "sched/store/embedded/snapshot.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "core/base/bytes_ops.h"
#include "core/base/crc.h"
#include "core/base/grow.h"
#include "core/base/must.h"

enum {
	RECORD_HEADER = 1,
	RECORD_CHUNK = 2,
	RECORD_END = 3,
	RECORD_PREFIX_LEN = 9,
	HEADER_LEN = 52,
	VERSION = 1
};
/* Bytes written per turn, and chunks per sync. Both are small so that a snapshot delays neither the
 * event loop nor WAL syncs. */
enum { WRITE_MAX = 64 << 10, CHUNKS_PER_SYNC = 16 };
enum {
	ROW_PREFIX_LEN = 8,
	PLAIN_MAX = BATCH_MAX + SNAPSHOT_CHUNK_MAX,
	RECORD_MAX = PLAIN_MAX + 64
};

static const struct store_tag initial_tag = {"snapshot"};

struct snapshot_name snapshot_name(uint64_t index)
{
	struct snapshot_name name;

	snprintf(name.s, sizeof(name.s), "store/snapshot-%016" PRIx64, index);
	return name;
}

static struct encryption_context chunk_context(const struct snapshot_header *header, uint32_t chunk)
{
	return (struct encryption_context){header->store, header->epoch, header->index, chunk};
}

/* ---- writing ---- */

void snapshot_writer_init(struct snapshot_writer *w, const struct snapshot_header *header,
			  const struct kv *kv)
{
	must(w->frozen == NULL);
	*w = (struct snapshot_writer){
		.header = *header, .frozen = kv_snapshot(kv), .tag = initial_tag};
}

void snapshot_writer_fini(struct snapshot_writer *w)
{
	kv_close(w->frozen);
	w->frozen = NULL;
}

static void encode_record(struct snapshot_writer *w, struct buffer *out, uint8_t type,
			  struct bytes body)
{
	uint8_t header[RECORD_PREFIX_LEN];

	put_u32(header, (uint32_t)(1 + body.len));
	header[8] = type;
	uint32_t crc = crc32c(0, bytes_of(header, 4));
	crc = crc32c(crc, bytes_of(header + 8, 1));
	put_u32(header + 4, crc32c(crc, body));
	buffer_must_append(out, bytes_of(header, sizeof(header)));
	buffer_must_append(out, body);
	if (w->tag_key != NULL)
		store_tag_extend(&w->tag, w->tag_key, body);
}

static void encode_header(struct snapshot_writer *w, struct buffer *out)
{
	const struct snapshot_header *header = &w->header;
	AUTO_BUFFER body = BUFFER_INIT(FRAME_MAX);
	uint8_t fixed[HEADER_LEN];

	put_u32(fixed, VERSION);
	memcpy(fixed + 4, header->store.b, 16);
	put_u64(fixed + 20, header->epoch.generation);
	put_u64(fixed + 28, header->index);
	put_u64(fixed + 36, header->epoch.term);
	put_u64(fixed + 44, header->voters_index);
	buffer_must_append(&body, bytes_of(fixed, sizeof(fixed)));
	must_ok(voters_encode(&header->voters, &body));
	encode_record(w, out, RECORD_HEADER, buffer_bytes(&body));
}

static void encode_row(void *context, struct bytes key, struct bytes value)
{
	struct buffer *plain = context;
	uint8_t header[ROW_PREFIX_LEN];

	put_u32(header, (uint32_t)key.len);
	put_u32(header + 4, (uint32_t)value.len);
	buffer_must_append(plain, bytes_of(header, sizeof(header)));
	buffer_must_append(plain, key);
	buffer_must_append(plain, value);
}

/* Move about one chunk of rows out of the frozen map. Returns false when it is empty. Releasing
 * rows at once saves the live map from copying them when it changes. */
static bool encode_rows(struct snapshot_writer *w, struct buffer *plain)
{
	while (plain->len < WRITE_MAX)
		if (!kv_pop_page(w->frozen, encode_row, plain))
			return false;
	return true;
}

void snapshot_write_chunk(struct snapshot_writer *w, const uint8_t key[32], uint64_t token,
			  struct outbox *outbox)
{
	struct snapshot_name name = snapshot_name(w->header.index);
	AUTO_BUFFER plain = BUFFER_INIT(RECORD_MAX);
	AUTO_BUFFER sealed = BUFFER_INIT(RECORD_MAX);
	AUTO_BUFFER out = BUFFER_INIT(2 * RECORD_MAX);
	struct encryption_context context;

	must(w->frozen != NULL);
	must(!w->complete);
	must(!w->awaiting_sync);
	if (w->offset == 0) {
		outbox_remove(outbox, name.s, 0);
		encode_header(w, &out);
	}
	bool more = encode_rows(w, &plain);
	if (plain.len > 0) {
		context = chunk_context(&w->header, ++w->chunk_count);
		must_ok(encryption_seal(key, &context, buffer_bytes(&plain), &sealed));
		encode_record(w, &out, RECORD_CHUNK, buffer_bytes(&sealed));
	}
	if (!more) {
		uint8_t end[4 + STORE_TAG_LEN];

		put_u32(end, w->chunk_count);
		memcpy(end + 4, w->tag.b, STORE_TAG_LEN);
		encode_record(w, &out, RECORD_END,
			      bytes_of(end, w->tag_key != NULL ? sizeof(end) : 4));
		w->complete = true;
	}
	outbox_append(outbox, name.s, w->offset, buffer_bytes(&out), 0);
	w->offset += out.len;
	w->awaiting_sync = w->complete || w->chunk_count % CHUNKS_PER_SYNC == 0;
	if (w->awaiting_sync)
		outbox_sync(outbox, name.s, token);
}

/* ---- reading ---- */

void snapshot_reader_init(struct snapshot_reader *r, const struct keyring *keyring)
{
	*r = (struct snapshot_reader){.keyring = keyring, .tag = initial_tag};
	buffer_init(&r->partial, RECORD_MAX + SNAPSHOT_CHUNK_MAX + RECORD_PREFIX_LEN);
	if (keyring != NULL)
		r->kv = kv_open(STATE_MAX);
}

void snapshot_reader_fini(struct snapshot_reader *r)
{
	kv_close(r->kv);
	buffer_fini(&r->partial);
	*r = (struct snapshot_reader){0};
}

static enum err decode_header(struct snapshot_reader *r, struct bytes body)
{
	if (r->has_header || body.len < HEADER_LEN)
		return ERR_MALFORMED;
	if (get_u32(body.data) != VERSION)
		return ERR_VERSION;
	memcpy(r->header.store.b, body.data + 4, 16);
	r->header.epoch.generation = get_u64(body.data + 20);
	r->header.index = get_u64(body.data + 28);
	r->header.epoch.term = get_u64(body.data + 36);
	r->header.voters_index = get_u64(body.data + 44);
	enum err err = voters_decode(bytes_of(body.data + HEADER_LEN, body.len - HEADER_LEN),
				     &r->header.voters);
	if (err == OK && r->header.index == 0)
		err = ERR_MALFORMED;
	r->has_header = err == OK;
	return err;
}

static enum err decode_rows(struct kv *kv, struct bytes plain)
{
	while (plain.len > 0) {
		size_t key_len, value_len;

		if (plain.len < ROW_PREFIX_LEN)
			return ERR_TRUNCATED;
		key_len = get_u32(plain.data);
		value_len = get_u32(plain.data + 4);
		if (key_len == 0 || key_len > plain.len - ROW_PREFIX_LEN ||
		    value_len > plain.len - ROW_PREFIX_LEN - key_len)
			return ERR_TRUNCATED;
		enum err err = kv_put(kv, bytes_of(plain.data + ROW_PREFIX_LEN, key_len),
				      bytes_of(plain.data + ROW_PREFIX_LEN + key_len, value_len));
		if (err != OK)
			return err;
		plain.data += ROW_PREFIX_LEN + key_len + value_len;
		plain.len -= ROW_PREFIX_LEN + key_len + value_len;
	}
	return OK;
}

static enum err decode_chunk(struct snapshot_reader *r, struct bytes sealed)
{
	struct encryption_context context = chunk_context(&r->header, ++r->chunk_count);
	AUTO_BUFFER plain = BUFFER_INIT(RECORD_MAX);

	if (r->keyring == NULL)
		return OK;
	enum err err = encryption_open_any(r->keyring, &context, sealed, &plain, &r->stale_key);
	if (err == OK)
		err = decode_rows(r->kv, buffer_bytes(&plain));
	return err;
}

static enum err decode_record(struct snapshot_reader *r, uint8_t type, struct bytes body)
{
	if (r->complete || (type != RECORD_HEADER && !r->has_header))
		return ERR_MALFORMED;
	if (r->tag_key != NULL && type != RECORD_END)
		store_tag_extend(&r->tag, r->tag_key, body);
	switch (type) {
	case RECORD_HEADER:
		return decode_header(r, body);
	case RECORD_CHUNK:
		return decode_chunk(r, body);
	case RECORD_END:
		if (body.len < 4 || get_u32(body.data) != r->chunk_count)
			return ERR_MALFORMED;
		if (r->tag_key != NULL &&
		    !store_tag_matches(&r->tag, bytes_of(body.data + 4, body.len - 4)))
			return ERR_AUTH;
		r->complete = true;
		return OK;
	default:
		return ERR_MALFORMED;
	}
}

/* Decode the complete records at the front of `input`, and set `*used` to their size. */
static enum err decode_records(struct snapshot_reader *r, struct bytes input, size_t *used)
{
	*used = 0;
	while (input.len - *used >= RECORD_PREFIX_LEN) {
		const uint8_t *record = input.data + *used;
		size_t len = get_u32(record);
		enum err err;

		if (len == 0 || len > RECORD_MAX)
			return ERR_CORRUPT;
		if (input.len - *used - 8 < len)
			return OK;
		uint32_t crc = crc32c(0, bytes_of(record, 4));
		if (crc32c(crc, bytes_of(record + 8, len)) != get_u32(record + 4))
			return ERR_CORRUPT;
		err = decode_record(r, record[8], bytes_of(record + RECORD_PREFIX_LEN, len - 1));
		if (err != OK)
			return err;
		*used += 8 + len;
	}
	return OK;
}

enum err snapshot_read(struct snapshot_reader *r, struct bytes data)
{
	while (data.len > 0) {
		size_t len = data.len < SNAPSHOT_CHUNK_MAX ? data.len : SNAPSHOT_CHUNK_MAX, used;
		enum err err = buffer_append(&r->partial, bytes_of(data.data, len));

		if (err == OK)
			err = decode_records(r, buffer_bytes(&r->partial), &used);
		if (err != OK)
			return err;
		buffer_consume(&r->partial, used);
		data.data += len;
		data.len -= len;
	}
	return OK;
}

/* ---- loading at boot ---- */

struct snapshot_files {
	uint64_t indexes[SNAPSHOT_FILES_MAX];
	uint32_t count;
};

/* Names arrive sorted, so indexes increase. If there are too many, the oldest are ignored. */
static void collect_file(void *context, const char *name)
{
	struct snapshot_files *files = context;
	uint64_t index;
	int used = 0;

	if (sscanf(name, "snapshot-%16" SCNx64 "%n", &index, &used) != 1 || name[used] != '\0')
		return;
	if (files->count == SNAPSHOT_FILES_MAX)
		REMOVE_AT(files->indexes, files->count, 0);
	files->indexes[files->count++] = index;
}

enum err snapshot_load_latest(const struct disk_reader *disk, const struct keyring *keyring,
			      struct snapshot_loaded *loaded, char error[200])
{
	struct snapshot_files files = {.count = 0};
	enum err err = disk->list(disk->self, "store", collect_file, &files);

	*loaded = (struct snapshot_loaded){.stale_count = 0};
	if (err != OK && err != ERR_NOT_FOUND) {
		snprintf(error, 200, "cannot list store/: %s", err_text(err));
		return err;
	}
	for (uint32_t i = files.count; i-- > 0;) {
		struct snapshot_reader r;
		AUTO_BUFFER bytes = BUFFER_INIT(SNAPSHOT_FILE_MAX);

		if (loaded->header.index != 0) {
			loaded->stale[loaded->stale_count++] = files.indexes[i];
			continue;
		}
		snapshot_reader_init(&r, keyring);
		err = disk->read(disk->self, snapshot_name(files.indexes[i]).s, &bytes);
		const enum err read_err = err;

		if (err == OK)
			err = snapshot_read(&r, buffer_bytes(&bytes));
		if (err == ERR_AUTH) {
			snprintf(error, 200,
				 "cannot decrypt %s: it was written with a different store key",
				 snapshot_name(files.indexes[i]).s);
			snapshot_reader_fini(&r);
			return err;
		}
		if (err == OK && r.complete && r.header.index == files.indexes[i]) {
			loaded->header = r.header;
			loaded->kv = r.kv;
			loaded->size = bytes.len;
			loaded->stale_key = r.stale_key;
			r.kv = NULL;
		} else {
			loaded->stale[loaded->stale_count++] = files.indexes[i];
			if (loaded->skipped_index == 0) {
				loaded->skipped_index = files.indexes[i];
				loaded->skipped_err =
					read_err != OK || err == ERR_VERSION ? err : ERR_CORRUPT;
			}
		}
		snapshot_reader_fini(&r);
	}
	return OK;
}
