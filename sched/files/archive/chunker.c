/* Chunks of 64 KiB on average. */
#include "sched/files/archive/chunker.h"

#include <sodium.h>

#define CHUNK_MIN (32u << 10)
/* The hash depends on the last 64 bytes. A boundary is where its top 15 bits are zero. */
#define WINDOW_BYTES   64u
#define BOUNDARY_LIMIT (UINT64_C(1) << 49)

static const uint64_t *gear_table(void)
{
	static uint64_t table[256];
	uint8_t random[sizeof(table)];

	if (table[0] != 0)
		return table;
	randombytes_buf_deterministic(random, sizeof(random), (uint8_t[randombytes_SEEDBYTES]){0});
	for (size_t i = 0; i < 256; i++)
		table[i] = get_u64(random + i * sizeof(table[0]));
	return table;
}

size_t chunker_next(struct bytes data)
{
	const uint64_t *gear = gear_table();
	const size_t end = data.len < CHUNK_MAX ? data.len : CHUNK_MAX;
	uint64_t hash = 0;
	size_t i = CHUNK_MIN - WINDOW_BYTES;

	if (end <= CHUNK_MIN)
		return end;
	for (; i < CHUNK_MIN; i++)
		hash = (hash << 1) + gear[data.data[i]];
	for (; i < end && hash >= BOUNDARY_LIMIT; i++)
		hash = (hash << 1) + gear[data.data[i]];
	return i;
}
