/* The msgpack writer: a thin layer over msgpack-c that appends to a bounded buffer. */
#include "core/base/pack.h"

#include <msgpack.h>
#include <string.h>

#include "core/base/must.h"

struct pack pack_to(struct buffer *buffer)
{
	must(buffer != NULL);

	return (struct pack){.out = buffer, .start_len = buffer->len};
}

struct pack pack_message(struct buffer *buffer, uint32_t count)
{
	struct pack p = pack_to(buffer);

	pack_array(&p, count);
	return p;
}

enum err pack_err(const struct pack *p)
{
	return p->err;
}

enum err pack_end(struct pack *p)
{
	must(p->start_len <= p->out->len);

	if (p->err != OK)
		p->out->len = p->start_len;
	return p->err;
}

static inline int write_packed(void *context, const char *data, size_t len)
{
	struct pack *p = context;
	struct buffer *out = p->out;

	if (p->err != OK)
		return -1;
	if (len == 0)
		return 0;
	/* Most writes are a tag, an integer or an id, for which the buffer has room. */
	if (len <= sizeof(struct id) && len <= out->capacity - out->len) {
		memcpy(out->data + out->len, data, len);
		out->len += len;
		return 0;
	}
	p->err = buffer_append(out, bytes_of(data, len));
	return p->err == OK ? 0 : -1;
}

/* A packer has no state of its own, so each call gets a new one. */
#define PACKER(p) (&(msgpack_packer){.data = (p), .callback = write_packed})

void pack_array(struct pack *p, uint32_t count)
{
	msgpack_pack_array(PACKER(p), count);
}

void pack_u64(struct pack *p, uint64_t v)
{
	msgpack_pack_uint64(PACKER(p), v);
}

void pack_i64(struct pack *p, int64_t v)
{
	msgpack_pack_int64(PACKER(p), v);
}

void pack_bool(struct pack *p, bool v)
{
	if (v)
		msgpack_pack_true(PACKER(p));
	else
		msgpack_pack_false(PACKER(p));
}

void pack_nil(struct pack *p)
{
	msgpack_pack_nil(PACKER(p));
}

void pack_bin(struct pack *p, struct bytes v)
{
	must(v.len <= UINT32_MAX);
	msgpack_pack_bin(PACKER(p), v.len);
	msgpack_pack_bin_body(PACKER(p), v.data, v.len);
}

void pack_text(struct pack *p, struct bytes v)
{
	must(v.len <= UINT32_MAX);
	msgpack_pack_str(PACKER(p), v.len);
	msgpack_pack_str_body(PACKER(p), v.data, v.len);
}

void pack_str(struct pack *p, const char *v)
{
	pack_text(p, bytes_str(v));
}

void pack_id(struct pack *p, struct id v)
{
	pack_bin(p, bytes_of(v.b, sizeof(v.b)));
}

void pack_addr(struct pack *p, struct addr v)
{
	uint8_t raw[16 + 2];
	size_t len = v.family == ADDR_V4 ? 4 : 16;

	if (v.family == ADDR_NONE) {
		pack_bin(p, BYTES(""));
		return;
	}
	must(v.family == ADDR_V4 || v.family == ADDR_V6);
	memcpy(raw, v.ip, len);
	put_u16(raw + len, v.port);
	pack_bin(p, bytes_of(raw, len + 2));
}

void pack_raw(struct pack *p, struct bytes encoded)
{
	must(encoded.len > 0);

	write_packed(p, (const char *)encoded.data, encoded.len);
}
