/* Returning memory to the kernel. */
#include "core/os/pages.h"

#include <stdint.h>
#include <sys/mman.h>
#include <unistd.h>

void pages_discard(void *buffer, size_t size)
{
	const size_t page_size = (size_t)sysconf(_SC_PAGESIZE);
	const size_t offset = (page_size - (uintptr_t)buffer % page_size) % page_size;

	if (size >= offset + page_size)
		(void)madvise((char *)buffer + offset, (size - offset) / page_size * page_size,
			      MADV_DONTNEED);
}
