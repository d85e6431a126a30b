/* Byte slices and bounded, growable buffers. */
#include "core/base/bytes.h"

#include <stdlib.h>

#include "core/base/must.h"

#define BUFFER_INITIAL_CAPACITY 64u /* enough for most messages */

struct bytes bytes_of(const void *data, size_t len)
{
	must(data != NULL || len == 0);

	return (struct bytes){.data = data, .len = len};
}

struct bytes bytes_str(const char *text)
{
	must(text != NULL);

	return (struct bytes){.data = (const uint8_t *)text, .len = strlen(text)};
}

bool bytes_equal(struct bytes a, struct bytes b)
{
	return a.len == b.len && (a.len == 0 || memcmp(a.data, b.data, a.len) == 0);
}

int bytes_cmp(struct bytes a, struct bytes b)
{
	size_t common_len = a.len < b.len ? a.len : b.len;
	int order = common_len == 0 ? 0 : memcmp(a.data, b.data, common_len);

	if (order != 0)
		return order < 0 ? -1 : 1;
	return (a.len > b.len) - (a.len < b.len);
}

struct bytes bytes_split(struct bytes text, uint8_t separator, struct bytes *rest)
{
	const uint8_t *data = text.len > 0 ? memchr(text.data, separator, text.len) : NULL;
	size_t len = data ? (size_t)(data - text.data) : text.len;

	*rest = data ? bytes_of(data + 1, text.len - len - 1) : BYTES("");
	return bytes_of(text.data, len);
}

struct bytes bytes_before(struct bytes text, uint8_t separator)
{
	return bytes_split(text, separator, &text);
}

void buffer_init(struct buffer *b, size_t limit)
{
	must(b != NULL);

	*b = (struct buffer){.limit = limit};
}

void buffer_fini(struct buffer *b)
{
	free(b->data);
	*b = (struct buffer){.limit = b->limit};
}

void buffer_clear(struct buffer *b)
{
	must(b->len <= b->capacity);

	b->len = 0;
}

uint8_t *buffer_reserve(struct buffer *b, size_t len)
{
	must(b->len <= b->capacity);
	must(b->capacity <= b->limit);

	if (len > b->limit - b->len)
		return NULL;
	if (b->data == NULL || len > b->capacity - b->len) {
		size_t needed = b->len + len;
		size_t capacity = b->capacity < BUFFER_INITIAL_CAPACITY ? BUFFER_INITIAL_CAPACITY
									: b->capacity;

		while (capacity < needed)
			capacity = capacity > b->limit / 2 ? b->limit : capacity * 2;
		if (capacity > b->limit)
			capacity = b->limit;

		uint8_t *data = realloc(b->data, capacity == 0 ? 1 : capacity);
		if (data == NULL)
			return NULL;
		b->data = data;
		b->capacity = capacity;
	}
	return b->data + b->len;
}

/* Growing may move the buffer's memory, so appended data must not point into it. */
static bool points_into(const struct buffer *b, struct bytes data)
{
	uintptr_t address = (uintptr_t)data.data;
	uintptr_t base = (uintptr_t)b->data;

	return b->data != NULL && address >= base && address < base + b->capacity;
}

enum err buffer_append(struct buffer *b, struct bytes data)
{
	must(data.len == 0 || !points_into(b, data));

	if (data.len == 0)
		return OK;

	uint8_t *dest = buffer_reserve(b, data.len);
	if (dest == NULL)
		return ERR_FULL;
	memcpy(dest, data.data, data.len);
	b->len += data.len;
	must(b->len <= b->capacity);
	return OK;
}

void buffer_consume(struct buffer *b, size_t len)
{
	must(len <= b->len);

	if (len == 0)
		return;
	memmove(b->data, b->data + len, b->len - len);
	b->len -= len;
}

struct bytes buffer_bytes(const struct buffer *b)
{
	must(b->len <= b->capacity);

	return (struct bytes){.data = b->data, .len = b->len};
}
