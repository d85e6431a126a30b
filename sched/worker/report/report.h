/* Error messages of witan-files, which users read as those of witan. */
#pragma once

#include <stdint.h>

/* Print a line on stderr, without the control characters that a file name may contain. Returns
 * false. */
__attribute__((format(printf, 1, 2))) bool report(const char *format, ...);
/* A line that may explain a failure. It is held back for report_hints_print(), also if a child of the
 * process that called report_hints_init() has made it. Without that call, it is printed at once. */
__attribute__((format(printf, 1, 2))) void report_hint(const char *format, ...);
void report_hints_init(void);
void report_hints_print(void);
/* "cannot ACTION" and PATH, with errno as a worker's error. Returns false. */
bool report_errno(const char *action, const char *path);
bool report_has_seen_full_disk(void);
/* Report that a blob in the worker's cache does not match its `hash`. Returns false. */
bool report_damage(const char *what, const uint8_t *hash);
bool report_has_seen_damage(void);
/* Have the next message wait until `await` returns, which may report too. */
void report_hold(void (*await)(void));
