/* Adds closefrom() of glibc 2.34, for nodes: their Linux has close_range(). */
#pragma once
#include_next <unistd.h>

#include <sys/syscall.h>

static inline void closefrom(int lowest)
{
	syscall(SYS_close_range, (unsigned)lowest, ~0u, 0u);
}
