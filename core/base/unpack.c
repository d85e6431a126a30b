/* The bounded msgpack reader. See pack.h. It replaces the unpacker of msgpack-c, which reserved 4 GiB of
 * address space for five bytes of input. */
#include "core/base/pack.h"

#include <string.h>

#include "core/base/limits.h"
#include "core/base/must.h"

/* The first byte of a value gives its type (msgpack specification, "Formats"). */
enum {
	TAG_NIL = 0xc0,
	TAG_FALSE = 0xc2,
	TAG_TRUE = 0xc3,
	TAG_BIN8 = 0xc4,
	TAG_EXT8 = 0xc7,
	TAG_FLOAT32 = 0xca,
	TAG_FLOAT64 = 0xcb,
	TAG_UINT8 = 0xcc,
	TAG_INT8 = 0xd0,
	TAG_FIXEXT1 = 0xd4,
	TAG_STR8 = 0xd9,
	TAG_ARRAY16 = 0xdc,
	TAG_MAP16 = 0xde,
	TAG_NEGATIVE = 0xe0,
};

#define ADDR_V4_LEN 6u
#define ADDR_V6_LEN 18u

struct unpack unpack_of(struct bytes input)
{
	must(input.data != NULL || input.len == 0);

	return (struct unpack){.remaining = input};
}

enum err unpack_err(const struct unpack *u)
{
	return u->err;
}

void unpack_fail(struct unpack *u, enum err err)
{
	must(err != OK);

	if (u->err == OK)
		u->err = err;
}

bool unpack_done(const struct unpack *u)
{
	return u->err == OK && u->remaining.len == 0;
}

/* Return the next `len` bytes, or NULL on error. */
static const uint8_t *consume(struct unpack *u, size_t len)
{
	if (u->err != OK)
		return NULL;
	if (len > u->remaining.len) {
		u->err = ERR_TRUNCATED;
		return NULL;
	}
	const uint8_t *data = u->remaining.data;
	u->remaining.data += len;
	u->remaining.len -= len;
	return data;
}

/* Returns 0 on error. */
static inline uint64_t read_big_endian(struct unpack *u, size_t len)
{
	const uint8_t *data = consume(u, len);
	uint64_t v = 0;

	must(len <= 8);
	if (data == NULL)
		return 0;
	if (len == 1)
		return *data;
	if (len == 8)
		return __builtin_bswap64(get_u64(data));
	for (size_t i = 0; i < len; i++)
		v = v << 8 | data[i];
	return v;
}

/* Returns TAG_NIL on error, with u->err set. */
static uint8_t read_tag(struct unpack *u)
{
	const uint8_t *data = consume(u, 1);

	return data == NULL ? TAG_NIL : *data;
}

/* A length or element count cannot exceed the number of remaining bytes. */
static uint32_t check_length(struct unpack *u, uint64_t count)
{
	if (u->err == OK && count > u->remaining.len)
		u->err = ERR_TRUNCATED;
	return u->err == OK ? (uint32_t)count : 0;
}

static inline bool read_array_header(struct unpack *u, uint8_t tag, uint32_t *count)
{
	if ((tag & 0xf0) == 0x90)
		*count = check_length(u, tag & 0x0f);
	else if (tag == TAG_ARRAY16 || tag == TAG_ARRAY16 + 1)
		*count = check_length(u, read_big_endian(u, tag == TAG_ARRAY16 ? 2 : 4));
	else
		return false;
	return true;
}

static inline bool read_bin_header(struct unpack *u, uint8_t tag, uint32_t *len)
{
	if (tag == TAG_BIN8)
		*len = check_length(u, read_big_endian(u, 1));
	else if (tag == TAG_BIN8 + 1 || tag == TAG_BIN8 + 2)
		*len = check_length(u, read_big_endian(u, tag == TAG_BIN8 + 1 ? 2 : 4));
	else
		return false;
	return true;
}

static inline bool read_str_header(struct unpack *u, uint8_t tag, uint32_t *len)
{
	if ((tag & 0xe0) == 0xa0)
		*len = check_length(u, tag & 0x1f);
	else if (tag >= TAG_STR8 && tag <= TAG_STR8 + 2)
		*len = check_length(u, read_big_endian(u, (size_t)1 << (tag - TAG_STR8)));
	else
		return false;
	return true;
}

uint32_t unpack_array(struct unpack *u, uint32_t min_count)
{
	uint32_t count = 0;

	if (!read_array_header(u, read_tag(u), &count) || count < min_count)
		unpack_fail(u, ERR_MALFORMED);
	return u->err == OK ? count : 0;
}

uint32_t unpack_array_in(struct unpack *u, uint32_t min_count, uint32_t max_count)
{
	const uint32_t count = unpack_array(u, min_count);

	if (count <= max_count)
		return count;
	unpack_fail(u, ERR_TOO_BIG);
	return 0;
}

uint32_t unpack_begin(struct unpack *u, struct bytes input, uint32_t min_count)
{
	unpack_init(u, input);
	return unpack_array(u, min_count);
}

uint32_t unpack_init_array(struct unpack *u, struct bytes array)
{
	unpack_init(u, array);
	return array.len > 0 ? unpack_array(u, 0) : 0;
}

/* Read an integer of any width. If `negative` is set, the result is in two's complement. */
static inline uint64_t read_integer(struct unpack *u, bool *negative)
{
	uint8_t tag = read_tag(u);
	uint64_t v = 0;

	*negative = false;
	if (u->err != OK)
		return 0;
	if (tag < 0x80)
		return tag;
	if (tag >= TAG_NEGATIVE) {
		*negative = true;
		return (uint64_t)(int64_t)(int8_t)tag;
	}
	if (tag >= TAG_UINT8 && tag < TAG_UINT8 + 4)
		return read_big_endian(u, (size_t)1 << (tag - TAG_UINT8));
	if (tag >= TAG_INT8 && tag < TAG_INT8 + 4) {
		size_t len = (size_t)1 << (tag - TAG_INT8);
		uint64_t sign = (uint64_t)1 << (8 * len - 1);

		v = read_big_endian(u, len);
		*negative = (v & sign) != 0;
		return (v ^ sign) - sign;
	}
	unpack_fail(u, ERR_MALFORMED);
	return 0;
}

static inline uint64_t read_unsigned(struct unpack *u, uint64_t max)
{
	bool negative;
	uint64_t v = read_integer(u, &negative);

	if (negative)
		unpack_fail(u, ERR_MALFORMED);
	else if (v > max)
		unpack_fail(u, ERR_TOO_BIG);
	return u->err == OK ? v : 0;
}

uint64_t unpack_u64(struct unpack *u)
{
	return read_unsigned(u, UINT64_MAX);
}

uint32_t unpack_u32(struct unpack *u)
{
	return (uint32_t)read_unsigned(u, UINT32_MAX);
}

uint16_t unpack_u16(struct unpack *u)
{
	return (uint16_t)read_unsigned(u, UINT16_MAX);
}

uint8_t unpack_u8(struct unpack *u)
{
	return (uint8_t)read_unsigned(u, UINT8_MAX);
}

int64_t unpack_i64(struct unpack *u)
{
	bool negative;
	uint64_t v = read_integer(u, &negative);

	if (!negative && v > INT64_MAX)
		unpack_fail(u, ERR_TOO_BIG);
	return u->err == OK ? (int64_t)v : 0;
}

bool unpack_bool(struct unpack *u)
{
	uint8_t tag = read_tag(u);

	if (tag != TAG_TRUE && tag != TAG_FALSE)
		unpack_fail(u, ERR_MALFORMED);
	return u->err == OK && tag == TAG_TRUE;
}

/* Fails if `len` exceeds `max`. On error the result is empty, but its pointer is not NULL. */
static inline struct bytes read_bytes(struct unpack *u, uint32_t len, size_t max)
{
	if (len > max)
		unpack_fail(u, ERR_TOO_BIG);
	const uint8_t *data = consume(u, len);
	return data == NULL ? BYTES("") : (struct bytes){data, len};
}

struct bytes unpack_bin(struct unpack *u, size_t max)
{
	uint32_t len = 0;

	if (!read_bin_header(u, read_tag(u), &len))
		unpack_fail(u, ERR_MALFORMED);
	return read_bytes(u, len, max);
}

struct bytes unpack_text(struct unpack *u, size_t max)
{
	uint32_t len = 0;

	if (!read_str_header(u, read_tag(u), &len))
		unpack_fail(u, ERR_MALFORMED);
	struct bytes text = read_bytes(u, len, max);
	if (text.len > 0 && memchr(text.data, '\0', text.len) != NULL) {
		unpack_fail(u, ERR_MALFORMED);
		return BYTES("");
	}
	return text;
}

void unpack_str(struct unpack *u, char *out, size_t size)
{
	must(size > 0);

	struct bytes text = unpack_text(u, size - 1);
	must(text.len < size);
	memset(out, 0, size);
	memcpy(out, text.data, text.len);
}

struct id unpack_id(struct unpack *u)
{
	struct id id = id_none;
	struct bytes raw = unpack_bin(u, sizeof(id.b));

	if (raw.len != sizeof(id.b))
		unpack_fail(u, ERR_MALFORMED);
	else
		memcpy(id.b, raw.data, sizeof(id.b));
	return id;
}

struct addr unpack_addr(struct unpack *u)
{
	struct addr addr = {.family = ADDR_NONE};
	struct bytes raw = unpack_bin(u, ADDR_V6_LEN);

	if (raw.len == 0)
		return addr;
	if (raw.len != ADDR_V4_LEN && raw.len != ADDR_V6_LEN) {
		unpack_fail(u, ERR_MALFORMED);
		return addr;
	}
	addr.family = raw.len == ADDR_V4_LEN ? ADDR_V4 : ADDR_V6;
	memcpy(addr.ip, raw.data, raw.len - 2);
	addr.port = get_u16(raw.data + raw.len - 2);
	return addr_unmapped(addr);
}

/* Skip the payload of a number, bool, nil, bin, str or ext. Returns false for other tags. */
static bool skip_scalar(struct unpack *u, uint8_t tag)
{
	uint32_t len = 0;

	if (tag < 0x80 || tag >= TAG_NEGATIVE || tag == TAG_NIL || tag == TAG_FALSE ||
	    tag == TAG_TRUE)
		return true;
	if (read_bin_header(u, tag, &len) || read_str_header(u, tag, &len))
		consume(u, len);
	else if (tag >= TAG_EXT8 && tag < TAG_EXT8 + 3)
		consume(u, read_big_endian(u, (size_t)1 << (tag - TAG_EXT8)) + 1);
	else if (tag >= TAG_FIXEXT1 && tag < TAG_FIXEXT1 + 5)
		consume(u, ((size_t)1 << (tag - TAG_FIXEXT1)) + 1);
	else if (tag == TAG_FLOAT32 || tag == TAG_FLOAT64)
		consume(u, tag == TAG_FLOAT32 ? 4 : 8);
	else if (tag >= TAG_UINT8 && tag < TAG_UINT8 + 4)
		consume(u, (size_t)1 << (tag - TAG_UINT8));
	else if (tag >= TAG_INT8 && tag < TAG_INT8 + 4)
		consume(u, (size_t)1 << (tag - TAG_INT8));
	else
		return false;
	return true;
}

/* Read the element count of an array or map; a map entry counts as two elements. Returns false for
 * other tags. */
static bool read_container_header(struct unpack *u, uint8_t tag, uint32_t *count)
{
	if (read_array_header(u, tag, count))
		return true;
	if ((tag & 0xf0) == 0x80)
		*count = check_length(u, 2u * (tag & 0x0f));
	else if (tag == TAG_MAP16 || tag == TAG_MAP16 + 1)
		*count = check_length(u, 2 * read_big_endian(u, tag == TAG_MAP16 ? 2 : 4));
	else
		return false;
	return true;
}

/* The end of a short array of unsigned numbers and short binary values. NULL for any other value, and
 * for one that does not end before `limit`, which must leave room for a whole number. */
static const uint8_t *find_flat_array_end(const uint8_t *at, const uint8_t *limit)
{
	if (at >= limit || (*at & 0xf0) != 0x90)
		return NULL;
	for (uint32_t count = *at++ & 0x0f; count > 0; count--) {
		const uint8_t tag = *at;

		if (tag < 0x80)
			at++;
		else if (tag >= TAG_UINT8 && tag < TAG_UINT8 + 4)
			at += 1 + (1u << (tag - TAG_UINT8));
		else if (tag == TAG_BIN8 && at[1] < limit - at)
			at += 2 + at[1];
		else
			return NULL;
		if (at >= limit)
			return NULL;
	}
	return at;
}

/* Long lists consist of such arrays. Skip up to `count` of them, and return how many are left. */
static uint32_t skip_flat_arrays(struct unpack *u, uint32_t count)
{
	enum { NUMBER_SIZE_MAX = 9 };

	if (u->remaining.len <= NUMBER_SIZE_MAX)
		return count;
	const uint8_t *limit = u->remaining.data + u->remaining.len - NUMBER_SIZE_MAX;
	const uint8_t *at = u->remaining.data;

	for (; count > 0; count--) {
		const uint8_t *end = find_flat_array_end(at, limit);

		if (!end)
			break;
		at = end;
	}
	consume(u, (size_t)(at - u->remaining.data));
	return count;
}

void unpack_skip(struct unpack *u, uint32_t count)
{
	uint32_t pending[PACK_DEPTH_MAX + 1]; /* elements still to skip, at each depth */
	unsigned depth = 0;

	pending[0] = count;
	while (u->err == OK) {
		if (depth < PACK_DEPTH_MAX && pending[depth] > 0)
			pending[depth] = skip_flat_arrays(u, pending[depth]);
		if (pending[depth] == 0) {
			if (depth == 0)
				return;
			depth--;
			continue;
		}
		pending[depth]--;

		uint8_t tag = read_tag(u);
		uint32_t children = 0;
		if (u->err == OK && !read_container_header(u, tag, &children) &&
		    !skip_scalar(u, tag))
			unpack_fail(u, ERR_MALFORMED);
		if (children == 0)
			continue;
		if (depth == PACK_DEPTH_MAX)
			unpack_fail(u, ERR_TOO_BIG);
		else
			pending[++depth] = children;
	}
}

bool unpack_nil(struct unpack *u)
{
	if (u->err != OK || u->remaining.len == 0 || u->remaining.data[0] != TAG_NIL)
		return false;
	consume(u, 1);
	return true;
}

struct bytes unpack_raw(struct unpack *u, size_t max)
{
	const uint8_t *start = u->remaining.data;

	unpack_skip(u, 1);
	if (u->err != OK)
		return BYTES("");
	size_t len = (size_t)(u->remaining.data - start);
	must(len > 0);
	if (len > max) {
		unpack_fail(u, ERR_TOO_BIG);
		return BYTES("");
	}
	return bytes_of(start, len);
}

struct bytes unpack_since(const struct unpack *u, struct bytes start)
{
	if (u->err != OK)
		return (struct bytes){0};
	return (struct bytes){start.data, start.len - u->remaining.len};
}

struct bytes unpack_strings(struct unpack *u, uint32_t min_count, uint32_t max_count)
{
	const struct bytes start = u->remaining;
	const uint32_t count = unpack_array_in(u, min_count, max_count);

	for (uint32_t i = 0; i < count && u->err == OK; i++)
		(void)unpack_text(u, JOB_TEXT_MAX);
	return unpack_since(u, start);
}

enum err unpack_end(struct unpack *u, uint32_t unknown)
{
	unpack_skip(u, unknown);
	if (!unpack_done(u))
		unpack_fail(u, ERR_MALFORMED);
	return u->err;
}
