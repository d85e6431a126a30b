#include "cli/doctor/findings.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/base/must.h"
#include "core/base/text.h"
#include "core/proto/rpc.h"

#define CHECK_WIDTH 26
#define STATE_WIDTH 24
#define SHEET_MAX   (256u << 10)

enum verdict { GOOD, BAD, UNKNOWN };

void findings_init(struct findings *f, enum show_form form)
{
	static const char *const names[] = {"check", "ok", "state", "fix", NULL};
	const char *plain = getenv("NO_COLOR");

	*f = (struct findings){.form = form};
	f->colour = isatty(STDOUT_FILENO) && !(plain && plain[0]);
	sheet_init(&f->sheet, names, SHEET_MAX);
}

static bool for_people(const struct findings *f)
{
	return f->form == SHOW_TABLE || f->form == SHOW_WIDE;
}

/* In red what is wrong, in yellow what is not known. */
static void print_line(const struct findings *f, const char *check, enum verdict verdict,
		       const char *state, const char *fix)
{
	static const char *const colours[] = {
		[GOOD] = "", [BAD] = "\033[31m", [UNKNOWN] = "\033[33m"};
	const char *colour = f->colour ? colours[verdict] : "";
	int pad = fix[0] ? STATE_WIDTH - (int)strlen(state) : 0;

	printf("%-*s  %s%s%s%*s%s%s\n", CHECK_WIDTH, check, colour, state,
	       colour[0] ? "\033[0m" : "", pad > 0 ? pad : 0, "", fix[0] ? "  " : "", fix);
	fflush(stdout);
}

static void add(struct findings *f, const char *check, enum verdict verdict, const char *state,
		const char *fix)
{
	char clean_check[FINDING_MAX], clean_fix[FINDING_MAX];

	snprintf(clean_check, sizeof(clean_check), "%s", check);
	snprintf(clean_fix, sizeof(clean_fix), "%s", fix);
	text_clean(clean_check, false); /* names come from elsewhere */
	text_clean(clean_fix, false);
	f->bad += verdict == BAD;
	if (for_people(f))
		print_line(f, clean_check, verdict, state, clean_fix);
	sheet_text(&f->sheet, clean_check);
	if (verdict == UNKNOWN)
		sheet_nil(&f->sheet);
	else
		sheet_bool(&f->sheet, verdict == GOOD);
	sheet_text(&f->sheet, state);
	sheet_text(&f->sheet, clean_fix);
}

/* `ok`, `ok: …`, `not checked: …`, or the text alone. */
static void format_state(char out[FINDING_MAX], const char *begin, const char *format, va_list more)
{
	size_t len = (size_t)snprintf(out, FINDING_MAX, "%s%s", begin,
				      begin[0] && format[0] ? ": " : "");

	vsnprintf(out + len, FINDING_MAX - len, format, more);
	text_clean(out, false);
}

void finding_good(struct findings *f, const char *check, const char *format, ...)
{
	char state[FINDING_MAX];
	va_list more;

	va_start(more, format);
	format_state(state, "ok", format, more);
	va_end(more);
	add(f, check, GOOD, state, "");
}

void finding_bad(struct findings *f, const char *check, const char *fix, const char *format, ...)
{
	char state[FINDING_MAX];
	va_list more;

	must(format[0]);
	va_start(more, format);
	format_state(state, "", format, more);
	va_end(more);
	add(f, check, BAD, state, fix);
}

void finding_unknown(struct findings *f, const char *check, const char *format, ...)
{
	char state[FINDING_MAX];
	va_list more;

	va_start(more, format);
	format_state(state, "not checked", format, more);
	va_end(more);
	add(f, check, UNKNOWN, state, "");
}

int findings_end(struct findings *f)
{
	int code = f->bad ? EXIT_OTHER : EXIT_GOOD;
	struct buffer packed;

	buffer_init(&packed, SHEET_MAX);
	enum err err = sheet_put(&f->sheet, &packed);
	must(err == OK);
	if (!for_people(f)) {
		int shown = show_sheet(buffer_bytes(&packed), f->form, false);
		code = shown == EXIT_GOOD ? code : shown;
	}
	buffer_fini(&packed);
	sheet_fini(&f->sheet);
	return code;
}

const char *finding_cut(char *sentence)
{
	char *at = NULL;

	for (char *next = sentence; (next = strstr(next, ": ")) != NULL; next += 2)
		at = next;
	if (!at)
		return "";
	*at = '\0';
	return at + 2;
}
