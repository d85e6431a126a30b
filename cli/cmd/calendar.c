/* `witan calendar`: jobs that the cluster begins by itself, when it is time. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "cli/base/command.h"
#include "cli/base/files.h"
#include "cli/base/options.h"
#include "cli/client/local.h"
#include "cli/format/listing_reader.h"
#include "cli/format/render.h"
#include "cli/job/source.h"
#include "core/base/must.h"
#include "core/base/suggest.h"
#include "sched/api/calendar.h"
#include "sched/api/columns.h"
#include "sched/calendar/calendar.h"
#include "sched/job/service.h"

#define ZONEINFO_DIR   "/usr/share/zoneinfo"
#define ZONE_NAMES_MAX 512u

static const char usage[] =
	"say which: witan calendar put NAME --cron \"30 2 * * *\" -- COMMAND, list, "
	"show NAME, pause NAME, resume NAME, or remove NAME";

/* --- time zones --- */

/* A name near to the one that is none, of the list of all places. */
static int fail_unknown_zone(const char *name)
{
	static char names[ZONE_NAMES_MAX][64];
	const char *words[ZONE_NAMES_MAX + 1], *suggestion;
	FILE *list = fopen(ZONEINFO_DIR "/zone1970.tab", "re");
	char line[512];
	uint32_t count = 0;

	if (!list)
		return fail(EXIT_USAGE,
			    "no time zone `%s` in " ZONEINFO_DIR ": is tzdata installed?", name);
	while (count < ZONE_NAMES_MAX && fgets(line, sizeof(line), list))
		if (line[0] != '#' && sscanf(line, "%*s %*s %63s", names[count]) == 1) {
			words[count] = names[count];
			count++;
		}
	(void)fclose(list);
	words[count] = NULL;
	suggestion = suggest_closest(name, words);
	if (suggestion)
		return fail(EXIT_USAGE, "no time zone `%s`: did you mean `%s`?", name, suggestion);
	return fail(EXIT_USAGE, "no time zone `%s`: one is like Europe/Berlin", name);
}

static int load_zone(const char *name, struct calendar_record *entry)
{
	char path[sizeof(ZONEINFO_DIR) + NAME_MAX_LEN + 2];
	struct buffer file;
	enum err err;

	if (!name || !strcmp(name, "UTC")) {
		memcpy(entry->zone_name, "UTC", sizeof("UTC"));
		entry->zone = timezone_utc;
		return EXIT_OK;
	}
	if (!calendar_zone_name_is_valid(name))
		return fail_unknown_zone(name);
	snprintf(path, sizeof(path), ZONEINFO_DIR "/%s", name);
	buffer_init(&file, 1u << 16);
	err = file_read(path, &file);
	if (err == OK)
		err = timezone_parse(buffer_bytes(&file), (int64_t)time(NULL), &entry->zone);
	buffer_fini(&file);
	if (err != OK)
		return fail_unknown_zone(name);
	memcpy(entry->zone_name, name, strlen(name) + 1);
	return EXIT_OK;
}

/* --- put --- */

struct entry_flags {
	const char *cron, *zone, *catchup;
	bool alone;
	struct job_source wanted;
};

static int read_flags(struct entry_flags *f, int count, char **rest)
{
	struct job_source *w = &f->wanted;
	const char *v;

	for (int i = 0; i < count && !w->command; i++) {
		if (!strcmp(rest[i], "--")) {
			w->command = rest + i + 1;
			w->command_len = count - i - 1;
		} else if (!strcmp(rest[i], "--no-overlap"))
			f->alone = true;
		else if ((v = value_of("--cron", count, rest, &i)))
			f->cron = v;
		else if ((v = value_of("--timezone", count, rest, &i)))
			f->zone = v;
		else if ((v = value_of("--catchup", count, rest, &i)))
			f->catchup = v;
		else if ((v = value_of("--set", count, rest, &i)) &&
			 w->parameter_count < SOURCE_PARAMETERS_MAX)
			w->parameters[w->parameter_count++] = v;
		else if (rest[i][0] == '-' && rest[i][1])
			return fail(EXIT_USAGE,
				    "`witan calendar put` takes --cron, --timezone, --catchup, "
				    "--no-overlap and --set, not `%s`; a job file says more",
				    rest[i]);
		else if (w->file || w->service)
			return fail(EXIT_USAGE, "one service or one job file, and not `%s` too",
				    rest[i]);
		else if (!source_from_argument(w, rest[i]))
			w->file = rest[i];
	}
	if (!f->cron)
		return fail(EXIT_USAGE, "say when: --cron \"30 2 * * *\"");
	if (w->command && (w->file || w->service || w->parameter_count))
		return fail(EXIT_USAGE,
			    "a command stands alone: without a file, a service or --set");
	if (!w->file && !w->service && w->command_len == 0)
		return fail(EXIT_USAGE, "say what: -- COMMAND, a job file, or service:NAME");
	return EXIT_OK;
}

static int read_catchup(const char *word, enum catchup *out)
{
	for (uint32_t i = 0; word && catchup_names[i]; i++)
		if (!strcmp(catchup_names[i], word)) {
			*out = (enum catchup)i;
			return EXIT_OK;
		}
	return word ? fail(EXIT_USAGE, "--catchup takes last, none or all, not `%s`", word)
		    : EXIT_OK;
}

/* `text` and `settings` hold what the row borrows. */
static int fill(const struct entry_flags *f, struct buffer *text, struct buffer *settings,
		struct calendar_record *entry)
{
	const struct job_source *w = &f->wanted;
	char error[CRON_ERROR_MAX];
	struct cron cron;
	int code = read_catchup(f->catchup, &entry->catchup);

	if (code == EXIT_OK)
		code = load_zone(f->zone, entry);
	if (code != EXIT_OK)
		return code;
	if (strlen(f->cron) >= sizeof(entry->cron))
		return fail(EXIT_USAGE, "--cron is longer than %zu bytes", sizeof(entry->cron) - 1);
	if (cron_parse(f->cron, &cron, error) != OK)
		return fail(EXIT_USAGE, "--cron: %s", error);
	memcpy(entry->cron, f->cron, strlen(f->cron) + 1);
	entry->no_overlap = f->alone;
	if (w->service && !service_name_is_valid(w->service))
		return fail(EXIT_USAGE, "`%s` is no service's name", w->service);
	if (w->service)
		memcpy(entry->service, w->service, strlen(w->service) + 1);
	else if ((code = source_read_text(w, text)) != EXIT_OK)
		return code;
	if (string_array_encode(w->parameters, w->parameter_count, settings) != OK)
		return fail(EXIT_USAGE, "what is set is longer than %u KiB", JOB_TEXT_MAX >> 10);
	entry->text = buffer_bytes(text);
	entry->settings = buffer_bytes(settings);
	return EXIT_OK;
}

static int put(struct client *c, const char *name, int count, char **rest)
{
	struct buffer text, settings, arguments;
	struct calendar_record entry = {0};
	struct entry_flags f = {0};
	struct bytes body;
	int code = read_flags(&f, count, rest);

	buffer_init(&text, JOB_TEXT_MAX);
	buffer_init(&settings, JOB_TEXT_MAX);
	buffer_init(&arguments, FRAME_MAX);
	if (code == EXIT_OK)
		code = fill(&f, &text, &settings, &entry);
	if (code == EXIT_OK && calendar_put_request_encode(name, &entry, &arguments) != OK)
		code = fail(EXIT_USAGE, "the job file is no text, or too long");
	if (code == EXIT_OK)
		code = client_call_or_fail(c, RPC_CALENDAR_PUT, buffer_bytes(&arguments), &body);
	buffer_fini(&text);
	buffer_fini(&settings);
	buffer_fini(&arguments);
	return code;
}

/* --- the others --- */

static int ask(struct client *c, enum rpc_method method, const char *name, bool paused,
	       struct bytes *body)
{
	struct buffer arguments;
	enum err err;
	int code;

	buffer_init(&arguments, 256);
	err = calendar_request_encode(name, paused, &arguments);
	must(err == OK);
	code = client_call_or_fail(c, method, buffer_bytes(&arguments), body);
	buffer_fini(&arguments);
	return code;
}

/* For people the job file stands below, as it was written. */
static int show(struct bytes encoded, enum output_format format)
{
	const char *names[LISTING_COLUMNS_MAX] = {0};
	char *text = calloc(1, JOB_TEXT_MAX + 1);
	struct buffer rest;
	struct listing_builder s;
	int code;

	must(text);
	if (format > FORMAT_WIDE || !row_text(encoded, 0, "FILE", text, JOB_TEXT_MAX + 1) ||
	    !text[0]) {
		free(text);
		return render_listing(encoded, format, true);
	}
	for (uint32_t i = 0; strcmp(calendar_columns[i], "+FILE") != 0; i++)
		names[i] = calendar_columns[i];
	listing_init(&s, names, FRAME_MAX);
	for (uint32_t i = 0; names[i]; i++)
		row_copy_cell(encoded, 0, names[i] + (names[i][0] == '+'), &s);
	buffer_init(&rest, FRAME_MAX);
	code = listing_encode(&s, &rest) == OK ? render_listing(buffer_bytes(&rest), format, true)
					       : fail(EXIT_ERROR, "the answer is too long");
	putchar('\n');
	render_text(bytes_str(text));
	buffer_fini(&rest);
	listing_fini(&s);
	free(text);
	return code;
}

static int act(struct client *c, int count, char **rest, enum output_format format)
{
	const char *method = count ? rest[0] : "list", *name = count > 1 ? rest[1] : "";
	struct bytes body;
	int code;

	if (!strcmp(method, "list") && count <= 1) {
		code = client_call_or_fail(c, RPC_CALENDARS, BYTES("\x90"), &body);
		return code == EXIT_OK ? render_listing(body, format, false) : code;
	}
	if (count > 1 && !service_name_is_valid(name))
		return fail(EXIT_USAGE, "a name has letters, digits and . _ -, not `%s`", name);
	if (!strcmp(method, "put") && count > 1)
		return put(c, name, count - 2, rest + 2);
	if (count != 2)
		return fail(EXIT_USAGE, "%s", usage);
	if (!strcmp(method, "show")) {
		code = ask(c, RPC_CALENDAR, name, false, &body);
		return code == EXIT_OK ? show(body, format) : code;
	}
	if (!strcmp(method, "remove"))
		return ask(c, RPC_CALENDAR_REMOVE, name, false, &body);
	if (!strcmp(method, "pause") || !strcmp(method, "resume"))
		return ask(c, RPC_CALENDAR_PAUSE, name, !strcmp(method, "pause"), &body);
	return fail(EXIT_USAGE, "%s", usage);
}

int calendar_command(int argc, char **argv)
{
	return client_act(argc, argv, act);
}
