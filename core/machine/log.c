/* Log level names, and formatting and sanitizing of log text. */
#include "core/machine/log.h"

#include <stdio.h>
#include <string.h>

#include "core/base/limits.h"
#include "core/base/must.h"

const char *log_level_name(enum log_level level)
{
	static const char *const names[] = {"error", "warn", "info", "debug"};

	must(level <= LOG_LEVEL_DEBUG);
	return names[level];
}

#define SPECIAL " \"\\\n"

static size_t count_special(const char *text)
{
	size_t count = 0;

	for (; (text = strpbrk(text, SPECIAL)) != NULL; text++)
		count++;
	return count;
}

/* The length of the output of the format up to `end`, at most `max`. */
static size_t output_offset(const char *format, const char *end, va_list args, size_t max)
{
	char prefix[LOG_LINE_MAX];
	va_list copy;

	must((size_t)(end - format) < sizeof(prefix));
	memcpy(prefix, format, (size_t)(end - format));
	prefix[end - format] = '\0';
	va_copy(copy, args);
	int len = vsnprintf(NULL, 0, prefix, copy);
	va_end(copy);
	must(len >= 0);
	return (size_t)len < max ? (size_t)len : max;
}

struct writer {
	char *next, *last;
};

static void put_char(struct writer *w, char c)
{
	if (w->next < w->last)
		*w->next++ = c;
}

static void put_text(struct writer *w, const char *text, size_t len)
{
	for (size_t i = 0; i < len; i++)
		put_char(w, text[i]);
}

static void put_value(struct writer *w, const char *text, size_t len, bool in_quotes)
{
	const bool add_quotes = !in_quotes && strcspn(text, SPECIAL) < len;

	if (add_quotes)
		put_char(w, '"');
	for (size_t i = 0; i < len; i++) {
		if (text[i] != ' ' && strchr(SPECIAL, text[i]))
			put_char(w, '\\');
		put_char(w, (char)(text[i] == '\n' ? 'n' : text[i]));
	}
	if (add_quotes)
		put_char(w, '"');
}

/* Copy the formatted `line`, escaping the parts that are field values. */
static void escape_fields(struct writer *w, const char *line, const char *format, va_list args)
{
	const size_t len = strlen(line);
	size_t copied = 0;
	bool in_quotes = false;

	for (const char *p = format; *p; p++) {
		in_quotes = in_quotes != (*p == '"');
		if (*p != '%')
			continue;
		const char *start = p;

		p += 1 + strspn(p + 1, ".*0123456789");
		if (*p != 's' ||
		    !(in_quotes || (start > format && start[-1] == '=' && p[1] != '%')))
			continue;
		const size_t from = output_offset(format, start, args, len);

		put_text(w, line + copied, from - copied);
		copied = output_offset(format, p + 1, args, len);
		put_value(w, line + from, copied - from, in_quotes);
	}
	put_text(w, line + copied, len - copied);
}

void log_vformat(char *out, size_t size, const char *format, va_list args)
{
	struct writer w = {.next = out, .last = out + size - 1};
	char line[LOG_LINE_MAX];
	va_list copy;

	va_copy(copy, args);
	int len = vsnprintf(out, size, format, copy);
	va_end(copy);
	must(len >= 0);
	if ((size_t)len < size && count_special(out) == count_special(format))
		return;
	(void)snprintf(line, sizeof(line), "%.*s", (int)sizeof(line) - 1, out);
	escape_fields(&w, line, format, args);
	*w.next = '\0';
}

void log_format(char *out, size_t size, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	log_vformat(out, size, format, args);
	va_end(args);
}
