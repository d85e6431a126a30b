/* Adds mallinfo2() of glibc 2.33, with the one field that witan reads. It wraps at 4 GiB, which at
 * worst postpones a trim of the heap. */
#pragma once
#include_next <malloc.h>

struct mallinfo2 {
	size_t fordblks;
};

static inline struct mallinfo2 mallinfo2(void)
{
	return (struct mallinfo2){.fordblks = (unsigned)mallinfo().fordblks};
}
