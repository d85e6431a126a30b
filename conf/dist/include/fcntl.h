/* Adds a file seal of Linux 5.1. */
#pragma once
#include_next <fcntl.h>

#define F_SEAL_FUTURE_WRITE 0x0010
