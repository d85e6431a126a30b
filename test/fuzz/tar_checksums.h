/* Lets a fuzzer get past the checksums of tar headers. */
#pragma once

#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include "sched/shared/proto/files/tar_header.h"

#define TAR_CHECKSUM_OFFSET 148u
#define TAR_CHECKSUM_SIZE   8u
#define TAR_MAGIC_OFFSET    257u

/* The archive begins at `start`. */
static inline void correct_tar_checksums(uint8_t *file, size_t start, size_t size)
{
	for (size_t at = start; at + TAR_BLOCK_SIZE <= size; at += TAR_BLOCK_SIZE) {
		uint8_t *block = file + at;
		unsigned sum = 0;

		if (memcmp(block + TAR_MAGIC_OFFSET, "ustar", strlen("ustar")) != 0)
			continue;
		memset(block + TAR_CHECKSUM_OFFSET, ' ', TAR_CHECKSUM_SIZE);
		for (size_t i = 0; i < TAR_BLOCK_SIZE; i++)
			sum += block[i];
		snprintf((char *)block + TAR_CHECKSUM_OFFSET, TAR_CHECKSUM_SIZE, "%06o", sum);
	}
}
