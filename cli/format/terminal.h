/* Size of the terminal on stdout. */
#ifndef CLI_FORMAT_TERMINAL_H
#define CLI_FORMAT_TERMINAL_H

#include <stdint.h>

/* 24 if unknown. */
uint32_t terminal_rows(void);
/* 0 if unknown or stdout is not a terminal. */
uint32_t terminal_columns(void);

#endif
