/* An adapter for inih that reports sections and line numbers, and never truncates. */
#include "core/config/ini.h"

#include <ini.h>
#include <limits.h>
#include <string.h>

#include "core/base/bytes_ops.h"
#include "core/base/must.h"

/* inih's line buffer also holds "\r\n" and the terminator. */
#define LINE_OVERHEAD 3

struct parser {
	struct bytes unread;
	struct bytes line;     /* the current line, in the caller's text */
	const char *line_copy; /* the same line, in inih's buffer */
	uint32_t line_number;
	ini_visit *visit;
	void *context;
	enum err result;
	bool stopped;
	bool skips_invalid;
};

static void emit(struct parser *p, struct ini_entry entry)
{
	entry.line = p->line_number;
	p->result = p->visit(p->context, &entry);
	p->stopped = p->result != OK || (entry.kind == INI_INVALID && !p->skips_invalid);
}

static void reject(struct parser *p, const char *error)
{
	emit(p, (struct ini_entry){.kind = INI_INVALID, .value = p->line, .error = error});
}

static struct bytes trim(struct bytes text)
{
	return bytes_trim(text, " \t\r");
}

/* inih truncates section names to 49 bytes, does not report empty or repeated sections and ignores
 * text after the `]`. All three matter in a job file, so headers are reported from here. */
static void emit_section(struct parser *p)
{
	struct bytes rest;
	struct bytes name = bytes_split(bytes_of(p->line.data + 1, p->line.len - 1), ']', &rest);

	rest = trim(rest);
	if (name.len == p->line.len - 1)
		reject(p, "missing ] after the section name");
	else if (rest.len > 0 && rest.data[0] != ';' && rest.data[0] != '#')
		reject(p, "unexpected text after the section header");
	else
		emit(p, (struct ini_entry){.kind = INI_SECTION, .name = trim(name)});
}

static char *read_line(char *out, int size, void *parser)
{
	struct parser *p = parser;

	if (p->stopped || p->unread.len == 0)
		return NULL;
	p->line = trim(bytes_split(p->unread, '\n', &p->unread));
	p->line_copy = out;
	p->line_number++;
	must(p->line.len < (size_t)size);
	/* inih would strip \v and \f as white space; in these files they are data. */
	for (size_t i = 0; i < p->line.len; i++)
		out[i] = p->line.data[i] == '\v' || p->line.data[i] == '\f' ? '?'
									    : (char)p->line.data[i];
	out[p->line.len] = '\0';
	const bool has_nul = strlen(out) != p->line.len;

	if (has_nul)
		reject(p, "found a NUL byte: this is not a text file");
	else if (out[0] == '[')
		emit_section(p);
	if (has_nul || out[0] == '[')
		out[0] = '\0'; /* already reported */
	return p->stopped ? NULL : out;
}

/* inih splits its line buffer in place, so a token has the same offset in the original line. */
static struct bytes original(const struct parser *p, const char *token)
{
	size_t offset = (size_t)(token - p->line_copy);

	must(offset <= p->line.len);
	return bytes_of(p->line.data + offset, strlen(token));
}

static int emit_value(void *parser, const char *section, const char *name, const char *value)
{
	struct parser *p = parser;

	(void)section;
	if (name[0] == '\0')
		return 0;
	emit(p, (struct ini_entry){
			.kind = INI_VALUE, .name = original(p, name), .value = original(p, value)});
	return 1;
}

static enum err parse(struct bytes text, ini_visit *visit, void *context, bool skips_invalid)
{
	struct parser p = {
		.unread = text, .visit = visit, .context = context, .skips_invalid = skips_invalid};

	must(text.len <= INT_MAX - LINE_OVERHEAD);
	bytes_strip_prefix(&p.unread, BYTES("\xef\xbb\xbf"));
	ini_allow_bom = false;
	ini_allow_inline_comments = false;
	ini_allow_multiline = false;
	ini_stop_on_first_error = true;
	ini_use_stack = false;
	ini_max_line = ini_initial_alloc = (int)text.len + LINE_OVERHEAD;
	while (!p.stopped && p.unread.len > 0) {
		const int bad_line = ini_parse_stream(read_line, &p, emit_value, &p);

		must(bad_line >= 0); /* out of memory */
		if (bad_line > 0)
			reject(&p, "expected [section] or name = value");
	}
	return p.result;
}

enum err ini_read(struct bytes text, ini_visit *visit, void *context)
{
	return parse(text, visit, context, false);
}

enum err ini_read_all(struct bytes text, ini_visit *visit, void *context)
{
	return parse(text, visit, context, true);
}
