/* Log levels and sanitizing of log text. Cores log with outbox_log().
 *
 * An entry is one record, however many lines it has. Under systemd it is sent with journald's
 * native protocol, which keeps the Members block together. Text is sanitized first, because one
 * control character makes journalctl show the entry as a blob. */
#pragma once

#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

enum log_level {
	LOG_LEVEL_ERROR, /* an operator must act */
	LOG_LEVEL_WARN,  /* something went wrong, and the node carried on */
	LOG_LEVEL_INFO,  /* the cluster's state changed */
	LOG_LEVEL_DEBUG, /* detail for diagnosis */
};

const char *log_level_name(enum log_level level);

/* Like snprintf, but a string argument cannot leave its field. Between quotes in the format, its
 * quotes, backslashes and newlines are escaped. As the whole value of `name=%s`, it is also put in
 * quotes if it contains one of those or a space. Output is cut at `size` or LOG_LINE_MAX. */
void log_format(char *out, size_t size, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
void log_vformat(char *out, size_t size, const char *format, va_list args)
	__attribute__((format(printf, 3, 0)));
