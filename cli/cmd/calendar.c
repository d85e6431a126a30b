/* `witan calendar`: jobs that the cluster begins by itself, when it is time. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "cli/base/command.h"
#include "cli/base/files.h"
#include "cli/base/options.h"
#include "cli/client/local.h"
#include "cli/format/render.h"
#include "cli/format/row.h"
#include "cli/job/source.h"
#include "core/base/must.h"
#include "core/base/suggest.h"
#include "sched/calendar/calendar.h"
#include "sched/job/service.h"

#define ZONES      "/usr/share/zoneinfo"
#define PLACES_MAX 512u

static const char usage[] =
	"say which: witan calendar put NAME --cron \"30 2 * * *\" -- COMMAND, list, "
	"show NAME, pause NAME, resume NAME, or remove NAME";

/* --- time zones --- */

/* A name near to the one that is none, of the list of all places. */
static int no_zone(const char *name)
{
	static char names[PLACES_MAX][64];
	const char *words[PLACES_MAX + 1], *near;
	FILE *list = fopen(ZONES "/zone1970.tab", "re");
	char line[512];
	uint32_t count = 0;

	if (!list)
		return fail(EXIT_USAGE, "no time zone `%s` in " ZONES ": is tzdata installed?",
			    name);
	while (count < PLACES_MAX && fgets(line, sizeof(line), list))
		if (line[0] != '#' && sscanf(line, "%*s %*s %63s", names[count]) == 1) {
			words[count] = names[count];
			count++;
		}
	(void)fclose(list);
	words[count] = NULL;
	near = nearest(name, words);
	if (near)
		return fail(EXIT_USAGE, "no time zone `%s`: did you mean `%s`?", name, near);
	return fail(EXIT_USAGE, "no time zone `%s`: one is like Europe/Berlin", name);
}

static int read_zone(const char *name, struct calendar_row *row)
{
	char path[sizeof(ZONES) + NAME_MAX_LEN + 2];
	struct buffer file;
	enum err err;

	if (!name || !strcmp(name, "UTC")) {
		memcpy(row->zone_name, "UTC", sizeof("UTC"));
		row->zone = zone_utc;
		return EXIT_GOOD;
	}
	if (!calendar_is_zone(name))
		return no_zone(name);
	snprintf(path, sizeof(path), ZONES "/%s", name);
	buffer_init(&file, 1u << 16);
	err = file_read(path, &file);
	if (err == OK)
		err = zone_read(buffer_bytes(&file), (int64_t)time(NULL), &row->zone);
	buffer_fini(&file);
	if (err != OK)
		return no_zone(name);
	memcpy(row->zone_name, name, strlen(name) + 1);
	return EXIT_GOOD;
}

/* --- put --- */

struct entry_flags {
	const char *cron, *zone, *catchup;
	bool alone;
	struct wanted wanted;
};

static int read_flags(struct entry_flags *f, int count, char **rest)
{
	struct wanted *w = &f->wanted;
	const char *v;

	for (int i = 0; i < count && !w->command; i++) {
		if (!strcmp(rest[i], "--")) {
			w->command = rest + i + 1;
			w->words = count - i - 1;
		} else if (!strcmp(rest[i], "--no-overlap"))
			f->alone = true;
		else if ((v = value_of("--cron", count, rest, &i)))
			f->cron = v;
		else if ((v = value_of("--timezone", count, rest, &i)))
			f->zone = v;
		else if ((v = value_of("--catchup", count, rest, &i)))
			f->catchup = v;
		else if ((v = value_of("--set", count, rest, &i)) &&
			 w->set_count < SETTINGS_GIVEN_MAX)
			w->set[w->set_count++] = v;
		else if (rest[i][0] == '-' && rest[i][1])
			return fail(EXIT_USAGE,
				    "`witan calendar put` takes --cron, --timezone, --catchup, "
				    "--no-overlap and --set, not `%s`; a job file says more",
				    rest[i]);
		else if (w->file || w->service)
			return fail(EXIT_USAGE, "one service or one job file, and not `%s` too",
				    rest[i]);
		else if (!wanted_word(w, rest[i]))
			w->file = rest[i];
	}
	if (!f->cron)
		return fail(EXIT_USAGE, "say when: --cron \"30 2 * * *\"");
	if (w->command && (w->file || w->service || w->set_count))
		return fail(EXIT_USAGE,
			    "a command stands alone: without a file, a service or --set");
	if (!w->file && !w->service && w->words == 0)
		return fail(EXIT_USAGE, "say what: -- COMMAND, a job file, or service:NAME");
	return EXIT_GOOD;
}

static int read_catchup(const char *word, enum catchup *out)
{
	for (uint32_t i = 0; word && catchup_names[i]; i++)
		if (!strcmp(catchup_names[i], word)) {
			*out = (enum catchup)i;
			return EXIT_GOOD;
		}
	return word ? fail(EXIT_USAGE, "--catchup takes last, none or all, not `%s`", word)
		    : EXIT_GOOD;
}

/* `text` and `settings` hold what the row borrows. */
static int fill(const struct entry_flags *f, struct buffer *text, struct buffer *settings,
		struct calendar_row *row)
{
	const struct wanted *w = &f->wanted;
	char why[CRON_WHY_MAX];
	struct cron cron;
	int code = read_catchup(f->catchup, &row->catchup);

	if (code == EXIT_GOOD)
		code = read_zone(f->zone, row);
	if (code != EXIT_GOOD)
		return code;
	if (strlen(f->cron) >= sizeof(row->cron))
		return fail(EXIT_USAGE, "--cron is longer than %zu bytes", sizeof(row->cron) - 1);
	if (cron_parse(f->cron, &cron, why) != OK)
		return fail(EXIT_USAGE, "--cron: %s", why);
	memcpy(row->cron, f->cron, strlen(f->cron) + 1);
	row->alone = f->alone;
	if (w->service && !service_is_name(w->service))
		return fail(EXIT_USAGE, "`%s` is no service's name", w->service);
	if (w->service)
		memcpy(row->service, w->service, strlen(w->service) + 1);
	else if ((code = wanted_text(w, text)) != EXIT_GOOD)
		return code;
	if (texts_put(w->set, w->set_count, settings) != OK)
		return fail(EXIT_USAGE, "what is set is longer than %u KiB", JOB_TEXT_MAX >> 10);
	row->text = buffer_bytes(text);
	row->settings = buffer_bytes(settings);
	return EXIT_GOOD;
}

static int put(struct client *c, const char *name, int count, char **rest)
{
	struct buffer text, settings, arguments;
	struct calendar_row row = {0};
	struct entry_flags f = {0};
	struct bytes body;
	int code = read_flags(&f, count, rest);

	buffer_init(&text, JOB_TEXT_MAX);
	buffer_init(&settings, JOB_TEXT_MAX);
	buffer_init(&arguments, FRAME_MAX);
	if (code == EXIT_GOOD)
		code = fill(&f, &text, &settings, &row);
	if (code == EXIT_GOOD && calendar_ask_put(name, &row, &arguments) != OK)
		code = fail(EXIT_USAGE, "the job file is no text, or too long");
	if (code == EXIT_GOOD)
		code = client_question(c, CALL_CALENDAR_PUT, buffer_bytes(&arguments), &body);
	buffer_fini(&text);
	buffer_fini(&settings);
	buffer_fini(&arguments);
	return code;
}

/* --- the others --- */

static int ask(struct client *c, enum call_verb verb, const char *name, bool paused,
	       struct bytes *body)
{
	struct buffer arguments;
	enum err err;
	int code;

	buffer_init(&arguments, 256);
	err = calendar_name_put(name, paused, &arguments);
	must(err == OK);
	code = client_question(c, verb, buffer_bytes(&arguments), body);
	buffer_fini(&arguments);
	return code;
}

/* For people the job file stands below, as it was written. */
static int show(struct bytes packed, enum show_form form)
{
	const char *names[SHEET_COLUMNS_MAX] = {0};
	char *text = calloc(1, JOB_TEXT_MAX + 1);
	struct buffer rest;
	struct sheet s;
	int code;

	must(text);
	if (form > SHOW_WIDE || !row_text(packed, 0, "FILE", text, JOB_TEXT_MAX + 1) || !text[0]) {
		free(text);
		return show_sheet(packed, form, true);
	}
	for (uint32_t i = 0; strcmp(calendar_names[i], "+FILE") != 0; i++)
		names[i] = calendar_names[i];
	sheet_init(&s, names, FRAME_MAX);
	for (uint32_t i = 0; names[i]; i++)
		row_copy(packed, 0, names[i] + (names[i][0] == '+'), &s);
	buffer_init(&rest, FRAME_MAX);
	code = sheet_put(&s, &rest) == OK ? show_sheet(buffer_bytes(&rest), form, true)
					  : fail(EXIT_OTHER, "the answer is too long");
	putchar('\n');
	show_text(bytes_str(text));
	buffer_fini(&rest);
	sheet_fini(&s);
	free(text);
	return code;
}

static int act(struct client *c, int count, char **rest, enum show_form form)
{
	const char *verb = count ? rest[0] : "list", *name = count > 1 ? rest[1] : "";
	struct bytes body;
	int code;

	if (!strcmp(verb, "list") && count <= 1) {
		code = client_question(c, CALL_CALENDARS, BYTES("\x90"), &body);
		return code == EXIT_GOOD ? show_sheet(body, form, false) : code;
	}
	if (count > 1 && !service_is_name(name))
		return fail(EXIT_USAGE, "a name has letters, digits and . _ -, not `%s`", name);
	if (!strcmp(verb, "put") && count > 1)
		return put(c, name, count - 2, rest + 2);
	if (count != 2)
		return fail(EXIT_USAGE, "%s", usage);
	if (!strcmp(verb, "show")) {
		code = ask(c, CALL_CALENDAR, name, false, &body);
		return code == EXIT_GOOD ? show(body, form) : code;
	}
	if (!strcmp(verb, "remove"))
		return ask(c, CALL_CALENDAR_REMOVE, name, false, &body);
	if (!strcmp(verb, "pause") || !strcmp(verb, "resume"))
		return ask(c, CALL_CALENDAR_PAUSE, name, !strcmp(verb, "pause"), &body);
	return fail(EXIT_USAGE, "%s", usage);
}

int calendar_command(int argc, char **argv)
{
	return client_act(argc, argv, act);
}
