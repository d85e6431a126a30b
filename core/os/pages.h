/* Returning memory to the kernel. */
#pragma once

#include <stddef.h>

/* Release the whole pages of a scratch buffer. It stays usable, but its contents are lost. */
void pages_discard(void *buffer, size_t size);
