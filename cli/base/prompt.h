/* Confirmation prompts and Ctrl-C handling. */
#ifndef CLI_BASE_PROMPT_H
#define CLI_BASE_PROMPT_H

#include <signal.h>
#include <stdbool.h>

/* Print `warning`, a full sentence, and ask whether to continue. Returns EXIT_OK on yes; otherwise
 * prints an error and returns the exit code. Fails if stdin is not a terminal. */
int prompt_confirm(const char *warning);

/* Catch SIGINT and SIGTERM from now on. Returns the flag that receives the signal number. */
volatile sig_atomic_t *prompt_catch_interrupts(void);
/* After an interrupt, clear the flag and ask whether to cancel. A second Ctrl-C means no. Returns
 * true without asking after SIGTERM, or if stdin is not a terminal. */
bool prompt_cancel(const char *question);

#endif
