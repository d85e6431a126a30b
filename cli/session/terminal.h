/* The local terminal and the signals of a session's client. Raw mode is undone on every way out,
 * including crashes and Ctrl-Z sent with kill. */
#pragma once

#include <signal.h>
#include <stdint.h>

/* Returns false if standard input is not a terminal. */
bool terminal_enter_raw_mode(void);
void terminal_restore(void);
/* As in RECORD_RESIZE; 24 by 80 without a terminal. */
uint32_t terminal_size(void);

/* Catch SIGWINCH, SIGCONT and the signals that would end us, until session_signals_release(). Returns a
 * descriptor from which to read their numbers as bytes, or -1. If the process is stuck, the third
 * request to end does so at once. */
int session_signals_catch(void);
void session_signals_release(void);
/* Whether the signal asks us to end, unlike SIGUSR1, for example. */
bool session_signal_ends(int signal_number);
