/* Error messages of witan-files, which users read as those of witan. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

/* Print a line on stderr, without the control characters that a file name may contain. Returns
 * false. */
__attribute__((format(printf, 1, 2))) bool report(const char *format, ...);
/* "cannot ACTION" and PATH, with errno as a worker's error. Returns false. */
bool report_errno(const char *action, const char *path);
bool report_has_seen_full_disk(void);
/* Report that a blob in the worker's cache does not match its `hash`. Returns false. */
bool report_damage(const char *what, const uint8_t *hash);
bool report_has_seen_damage(void);
/* Have the next message wait until `await` returns, which may report too. */
void report_hold(void (*await)(void));
