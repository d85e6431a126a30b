/* Finds and cleans the first error line. */
#include "cli/job/follow/error_line.h"

#include <string.h>

#include "core/base/limits.h"
#include "core/base/text.h"

#define ELLIPSIS   "…"
#define OWN_PREFIX "witan: "

/* The length of the sequence that sets a colour or erases the line at the start of `text`, or 0. */
static size_t style_length(struct bytes text)
{
	size_t len = 2;

	if (text.len < len || text.data[0] != '\033' || text.data[1] != '[')
		return 0;
	while (len < text.len && text.data[len] >= '0' && text.data[len] <= ';')
		len++;
	return len < text.len && (text.data[len] == 'm' || text.data[len] == 'K') ? len + 1 : 0;
}

/* Consume one line of `rest`. A carriage return ends one too, as in a progress bar. */
static void take_line(struct bytes *rest, char out[OUTPUT_TAIL_MAX + 1])
{
	size_t len = 0;

	while (rest->len > 0) {
		const size_t style_len = style_length(*rest);
		const size_t taken = style_len > 0 ? style_len : 1;
		const char c = (char)rest->data[0];

		*rest = bytes_of(rest->data + taken, rest->len - taken);
		if (c == '\n' || c == '\r')
			break;
		if (style_len == 0 && len < OUTPUT_TAIL_MAX)
			out[len++] = (char)(c == '\t' || c == '\0' ? ' ' : c);
	}
	while (len > 0 && out[len - 1] == ' ')
		len--;
	out[len] = '\0';
}

/* The frames of a stack trace are indented. */
static bool names_error(const char *line)
{
	static const char *const words[] = {"error", "exception", "fatal", "panic"};

	if (line[0] == ' ')
		return false;
	for (size_t i = 0; i < sizeof(words) / sizeof(*words); i++)
		if (strcasestr(line, words[i]))
			return true;
	return false;
}

static struct error_line shorten(const char *line)
{
	struct error_line out = {""};
	const struct bytes whole = bytes_str(line + strspn(line, " "));
	const struct bytes kept = text_prefix(whole, sizeof(out.s) - sizeof(ELLIPSIS));

	text_append(out.s, sizeof(out.s), "%.*s%s", BYTES_ARG(kept),
		    kept.len < whole.len ? ELLIPSIS : "");
	text_sanitize(out.s, false);
	return out;
}

struct error_line error_line_find(struct bytes text, bool is_cut)
{
	struct error_line partial = {""}, first = {""}, own = {""};
	char line[OUTPUT_TAIL_MAX + 1];

	if (is_cut) {
		take_line(&text, line);
		partial = shorten(line);
	}
	while (text.len > 0) {
		take_line(&text, line);
		if (strncmp(line, OWN_PREFIX, strlen(OWN_PREFIX)) == 0)
			own = shorten(line);
		else if (names_error(line))
			return shorten(line);
		else if (!first.s[0])
			first = shorten(line);
	}
	if (first.s[0])
		return first;
	return own.s[0] ? own : partial;
}
