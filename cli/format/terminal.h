/* How much of a listing a person sees at once. */
#ifndef CLI_FORMAT_TERMINAL_H
#define CLI_FORMAT_TERMINAL_H

#include <stdint.h>

/* Of standard output; 24 where it does not say. */
uint32_t terminal_rows(void);
/* The same; 0: it is no terminal, or does not say. */
uint32_t terminal_columns(void);

#endif
