/* Error messages of witan-files. */
#include "sched/archive/report.h"

#include <limits.h>
#include <stdarg.h>
#include <stdio.h>

#include "core/base/text.h"

bool report(const char *format, ...)
{
	char text[2 * PATH_MAX];
	va_list args;

	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	text_sanitize(text, false);
	fprintf(stderr, "witan: %s\n", text);
	return false;
}
