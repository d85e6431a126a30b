/* Tells Ctrl-C from a SIGINT that a program has sent. Only the former comes from the kernel. */
#pragma once

/* Until the next terminal_interrupt_watch(), hold back one Ctrl-C. Any other SIGINT ends the process. */
void terminal_interrupt_defer(void);
/* Call after the handler of SIGINT has been installed. It goes on getting the signal, and first one
 * that was held back. */
void terminal_interrupt_watch(void);
/* Whether a terminal has sent the latest SIGINT. */
bool terminal_interrupt_was_last(void);
