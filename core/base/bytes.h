/* Byte slices and bounded, growable buffers.
 *
 * A `struct bytes` borrows its data, as an argument only for the call. A `struct buffer` owns its
 * data. It never grows beyond its limit, because it may be filled from untrusted input. */
#pragma once

#include <endian.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "core/base/err.h"

struct bytes {
	const uint8_t *data;
	size_t len;
};

struct buffer {
	uint8_t *data;
	size_t len;
	size_t capacity; /* len <= capacity <= limit */
	size_t limit;
};

#define BYTES(text) ((struct bytes){(const uint8_t *)(text), sizeof(text) - 1})
/* The two arguments of "%.*s". Evaluates `slice` twice. */
#define BYTES_ARG(slice) (int)(slice).len, (const char *)(slice).data

struct bytes bytes_of(const void *data, size_t len);
struct bytes bytes_str(const char *text);
bool bytes_equal(struct bytes a, struct bytes b);
int bytes_cmp(struct bytes a, struct bytes b);
/* Return the part before the first `separator` and set `rest` to the part after it. Without a
 * separator, returns all of `text` and `rest` is empty. */
struct bytes bytes_split(struct bytes text, uint8_t separator, struct bytes *rest);
/* The same, without the rest. */
struct bytes bytes_before(struct bytes text, uint8_t separator);

/* Initialize an empty buffer that may grow to `limit` bytes. Does not allocate. */
void buffer_init(struct buffer *b, size_t limit);
/* The same, for a declaration. */
#define BUFFER_INIT(max_len) ((struct buffer){.limit = (max_len)})
void buffer_fini(struct buffer *b);
/* Declare a local buffer that is freed, but not wiped, at the end of its scope. Initialize it in
 * the declaration, and do not pass its data to another owner. */
#define AUTO_BUFFER __attribute__((cleanup(buffer_fini))) struct buffer
void buffer_clear(struct buffer *b);
/* `data` must not point into the buffer. Returns ERR_FULL at the limit or when out of memory, and
 * leaves the buffer unchanged. */
MUST_USE enum err buffer_append(struct buffer *b, struct bytes data);
/* Return space for `len` more bytes at the end. The caller fills it and advances b->len. Returns
 * NULL at the limit or when out of memory. */
uint8_t *buffer_reserve(struct buffer *b, size_t len);
/* Discard the first `len` bytes. */
void buffer_consume(struct buffer *b, size_t len);
struct bytes buffer_bytes(const struct buffer *b);

/* Fixed-width integers, which are little-endian in all of witan's formats. They are inline because
 * inner loops use them, and each compiles to one instruction. */
static inline void put_u16(uint8_t *data, uint16_t v)
{
	v = htole16(v);
	memcpy(data, &v, sizeof(v));
}

static inline void put_u32(uint8_t *data, uint32_t v)
{
	v = htole32(v);
	memcpy(data, &v, sizeof(v));
}

static inline void put_u64(uint8_t *data, uint64_t v)
{
	v = htole64(v);
	memcpy(data, &v, sizeof(v));
}

static inline uint16_t get_u16(const uint8_t *data)
{
	uint16_t v;

	memcpy(&v, data, sizeof(v));
	return le16toh(v);
}

static inline uint32_t get_u32(const uint8_t *data)
{
	uint32_t v;

	memcpy(&v, data, sizeof(v));
	return le32toh(v);
}

static inline uint64_t get_u64(const uint8_t *data)
{
	uint64_t v;

	memcpy(&v, data, sizeof(v));
	return le64toh(v);
}

/* Take a record that follows its length, as written by put_u32(). False if it is incomplete. */
static inline bool bytes_take_record(struct bytes *rest, struct bytes *record)
{
	const size_t header = sizeof(uint32_t);

	if (rest->len < header || get_u32(rest->data) > rest->len - header)
		return false;
	*record = bytes_of(rest->data + header, get_u32(rest->data));
	*rest = bytes_of(record->data + record->len, rest->len - header - record->len);
	return true;
}
