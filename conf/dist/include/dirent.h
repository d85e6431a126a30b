/* Adds getdents64() of glibc 2.30. */
#pragma once
#include_next <dirent.h>

#include <sys/syscall.h>
#include <unistd.h>

static inline ssize_t getdents64(int fd, void *buffer, size_t size)
{
	return syscall(SYS_getdents64, fd, buffer, size);
}
