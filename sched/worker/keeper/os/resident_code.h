/* Keeps the code that this process has used in memory. */
#pragma once

/* When jobs exhaust the memory, the kernel evicts programs' code and reads it again, page by page. A keeper
 * that takes part in this needs minutes to notice the stall that it is to end. This needs 6.5 MiB of
 * RLIMIT_MEMLOCK, of the usual 8, although only the used pages stay. With less, it does nothing. */
void resident_code_lock(void);
