/* The one sentence that a command ends with when something is wrong. */
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "cli/base/command.h"
#include "core/base/must.h"
#include "core/base/text.h"

int fail(int code, const char *format, ...)
{
	va_list more;
	char *text;
	int len;

	va_start(more, format);
	len = vasprintf(&text, format, more);
	va_end(more);
	must(len >= 0);
	text_clean(text, true); /* it may quote what others wrote */
	fprintf(stderr, "witan: %s\n", text);
	free(text);
	return code;
}

int explain(char why[CONFIG_WHY_MAX], int code, const char *format, ...)
{
	va_list more;

	va_start(more, format);
	vsnprintf(why, CONFIG_WHY_MAX, format, more);
	va_end(more);
	return code;
}
