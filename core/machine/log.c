/* Log level names and sanitizing of log text. */
#include "core/machine/log.h"

#include <stdbool.h>

#include "core/base/must.h"
#include "core/base/text.h"

const char *log_level_name(enum log_level level)
{
	static const char *const names[] = {"error", "warn", "info", "debug"};

	must(level <= LOG_LEVEL_DEBUG);
	return names[level];
}

void log_sanitize(char *text)
{
	text_sanitize(text, true);
}
