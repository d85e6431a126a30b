/* One line of status on stderr's terminal, redrawn in place below the command's other output.
 *
 * Whoever writes to that terminal calls status_line_before_write() first. The line is drawn only
 * on an otherwise empty row and never wraps, so the terminal ends up with exactly the other output. */
#pragma once

#include <stdint.h>
#include <stdio.h>

#include "core/base/bytes.h"

/* Returns false if stderr is no terminal. Without this call, the other functions do nothing. */
bool status_line_enable(void);
/* The reader of a pipe, such as tee or less, may write to the terminal at any time. */
bool status_line_is_stdout_piped(void);
/* The most bytes that the line can have now. */
uint32_t status_line_width(void);
/* Sanitizes and cuts the text. Does nothing in a background process, or if it could not put the
 * cursor back into an unfinished line. */
void status_line_draw(const char *text);
void status_line_erase(void);
/* Erase the line for `data`. Of whole lines, the last newline is enough. */
void status_line_before_write(FILE *stream, struct bytes data);
