/* CRC-32C (Castagnoli, RFC 3720), the checksum of WAL and snapshot records and of result files. */
#pragma once

#include "core/base/bytes.h"

/* Checksum `bytes`. `seed` is 0, or the result for the preceding bytes. */
uint32_t crc32c(uint32_t seed, struct bytes bytes);
