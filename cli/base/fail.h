/* Error reporting. Exit codes are defined in core/proto/rpc.h. */
#pragma once

#include "core/config/config.h"
#include "core/proto/rpc.h"

#define FIX_SCHEDULERS_RUN_JOBS "sudo witan config set --in_process_worker=yes"
#define FIX_REACH_DEV           "paste its `export` lines and run this as the same user"
#define FIX_LOCAL_PATH          "give a path on this machine, or - for standard input"

/* Ends the message when access to the socket or the configuration is denied. `witan doctor` shows
 * it separately, as the remedy. */
const char *fix_permission_denied(void);

/* Print `witan: MESSAGE` on stderr and return `code`. */
int fail(int code, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* The same for a message that is no failure. A warning starts with `witan: warning: `. */
void print_notice(const char *format, ...) __attribute__((format(printf, 1, 2)));
void print_warning(const char *format, ...) __attribute__((format(printf, 1, 2)));
/* Like fail(), but the message is a warning if `code` is EXIT_OK. */
int fail_or_warn(int code, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Store the message in `error`, for the caller to report, and return `code`. */
int fail_into(char error[CONFIG_ERROR_MAX], int code, const char *format, ...)
	__attribute__((format(printf, 3, 4)));

#define BAD_RESPONSE_MESSAGE "cannot decode the response; the node may run an incompatible version"

/* Print BAD_RESPONSE_MESSAGE and return EXIT_ERROR. */
int fail_bad_response(void);
