/* Finds the process that has locked a data directory. */
#pragma once

#include <stdint.h>

/* Returns its pid, or 0 if there is none or we may not look. Takes no lock, so that it cannot keep
 * a node from starting. */
uint32_t data_lock_holder(const char *data_dir);
