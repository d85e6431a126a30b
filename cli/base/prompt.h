/* Confirmation prompts and Ctrl-C handling. */
#pragma once

#include <signal.h>
#include <stddef.h>

/* Print `warning`, a full sentence, and ask whether to continue. Returns EXIT_OK on yes; otherwise
 * prints an error and returns the exit code. Fails if stdin is not a terminal. */
int prompt_confirm(const char *warning);

/* Read one line of stdin, without its line ending. On a terminal, first print `LABEL: `. Prints any
 * error and returns the exit code; an empty line is an error. */
int prompt_line(const char *label, char *out, size_t size);
/* The same, without echo. */
int prompt_secret(const char *label, char *out, size_t size);

/* Catch SIGINT and SIGTERM from now on. Returns the flag that receives the signal number.
 * A repeated signal counts only if it is from the terminal: `timeout` and wrapper scripts pass one on
 * several times, which must not interrupt the cancellation that it has started. */
volatile sig_atomic_t *prompt_catch_interrupts(void);
/* Lets those signals end the process again, including one that was caught meanwhile. */
void prompt_release_interrupts(void);
/* After an interrupt, clear the flag and ask whether to cancel. A second Ctrl-C means no. Returns
 * true without asking after SIGTERM, or if stdin is not a terminal. */
bool prompt_cancel(const char *question);
