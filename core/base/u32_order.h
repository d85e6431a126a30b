/* Sorting arrays of numbers. */
#pragma once

#include <stdint.h>

/* For qsort() and bsearch() on an array of `uint32_t`: ascending. */
static inline int u32_order(const void *left, const void *right)
{
	const uint32_t a = *(const uint32_t *)left, b = *(const uint32_t *)right;

	return (a > b) - (a < b);
}
