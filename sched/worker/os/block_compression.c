/* Calls libzstd through dlopen(). */
#include "sched/worker/os/block_compression.h"

#include <dlfcn.h>
#include <zstd.h>

#define LIBRARY_NAME "libzstd.so.1"
#define LEVEL        1
/* A smaller block takes less time to send than a request does. */
#define BLOCK_SIZE_MIN (16u << 10)
/* So that content that is compressed already costs little. */
#define SAMPLE_SIZE  4096u
#define SAMPLE_COUNT 2u
/* Compression has to save this fraction. */
#define SAVING_DIVISOR 8u

static struct {
	bool was_tried;
	typeof(ZSTD_compress) *compress;
	typeof(ZSTD_decompress) *decompress;
} zstd;

bool block_compression_is_available(void)
{
	void *library = zstd.was_tried ? NULL : dlopen(LIBRARY_NAME, RTLD_LAZY);

	zstd.was_tried = true;
	if (library) {
		zstd.compress =
			__extension__(typeof(zstd.compress)) dlsym(library, "ZSTD_compress");
		zstd.decompress =
			__extension__(typeof(zstd.decompress)) dlsym(library, "ZSTD_decompress");
	}
	return zstd.compress && zstd.decompress;
}

/* Returns 0 if it does not save enough. zstd's error codes exceed any size. */
static size_t compress_into(struct bytes data, uint8_t *out)
{
	const size_t room = data.len - data.len / SAVING_DIVISOR;
	const size_t len = zstd.compress(out, room, data.data, data.len, LEVEL);

	return len <= room ? len : 0;
}

static bool may_compress(struct bytes block)
{
	uint8_t out[SAMPLE_SIZE];

	for (size_t i = 1; i <= SAMPLE_COUNT; i++)
		if (compress_into(
			    bytes_of(block.data + block.len * i / (SAMPLE_COUNT + 1), SAMPLE_SIZE),
			    out) > 0)
			return true;
	return false;
}

bool block_compress(struct bytes block, struct buffer *out)
{
	if (block.len < BLOCK_SIZE_MIN || !block_compression_is_available() || !may_compress(block))
		return false;
	buffer_clear(out);
	uint8_t *frame = buffer_reserve(out, block.len);

	out->len = frame ? compress_into(block, frame) : 0;
	return out->len > 0;
}

bool block_decompress(struct bytes frame, struct buffer *out)
{
	buffer_clear(out);
	uint8_t *block = block_compression_is_available() ? buffer_reserve(out, out->limit) : NULL;

	if (!block)
		return false;
	const size_t len = zstd.decompress(block, out->limit, frame.data, frame.len);

	out->len = len <= out->limit ? len : 0;
	return out->len > 0;
}
