/* A question before something is lost. */
#ifndef CLI_BASE_PROMPT_H
#define CLI_BASE_PROMPT_H

#include <signal.h>
#include <stdbool.h>

/* `what` is a whole sentence. 0 when a person at a terminal says yes; else the exit code, its sentence said: without a
 * terminal nobody can be asked, and --yes is wanted. */
int prompt_confirm(const char *warning);

/* From now on Ctrl-C and SIGTERM set it to their number, and end nothing. */
volatile sig_atomic_t *prompt_catch_interrupts(void);
/* After that: cancel, or let it run on? A second Ctrl-C means: let it. Without a terminal, and after a SIGTERM: cancel. */
bool prompt_cancel(const char *question);

#endif
