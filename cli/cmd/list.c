/* The commands that ask one question and print one sheet. */
#include <stdio.h>
#include <string.h>

#include "cli/base/command.h"
#include "cli/base/options.h"
#include "cli/client/local.h"
#include "cli/client/watch.h"
#include "cli/format/render.h"
#include "core/base/must.h"
#include "core/proto/view.h"
#include "sched/job/codec.h"

static bool is_full(struct bytes jobs)
{
	struct sheet_reader r;

	return sheet_open(jobs, &r) == OK && r.rows >= JOBS_SHEET_MAX;
}

/* Asks and prints the answer; or, when it is to be followed, each that differs. */
static int list(struct client *c, enum call_verb verb, struct bytes arguments, enum show_form form,
		bool follows)
{
	struct bytes body;

	if (follows)
		return watch(c, verb, arguments, form);
	int code = client_question(c, verb, arguments, &body);
	if (code == EXIT_GOOD && body.len)
		code = show_sheet(body, form, false);
	if (code == EXIT_GOOD && verb == CALL_JOBS && is_full(body))
		fprintf(stderr, "witan: only %u are shown: those that run, then the newest\n",
			JOBS_SHEET_MAX);
	return code;
}

/* What takes no words but `--watch`. */
static int bare(struct client *c, const char *name, enum call_verb verb, struct bytes arguments,
		int count, char **rest, enum show_form form)
{
	bool follows = watch_flag(&count, rest);

	if (count > 0)
		return fail(EXIT_USAGE, "`witan %s` takes no `%s`", name, rest[0]);
	return list(c, verb, arguments, form, follows);
}

static int workers(struct client *c, int count, char **rest, enum show_form form)
{
	return bare(c, "workers", CALL_WORKERS, BYTES("\x90"), count, rest, form);
}

int workers_command(int argc, char **argv)
{
	return client_act(argc, argv, workers);
}

/* Its one argument is a number of rows; 0: all. */
static int audit(struct client *c, int count, char **rest, enum show_form form)
{
	static const uint8_t all[] = {0x91, 0};

	return bare(c, "audit", CALL_AUDIT, bytes_of(all, sizeof(all)), count, rest, form);
}

int audit_command(int argc, char **argv)
{
	return client_act(argc, argv, audit);
}

static int discovery(struct client *c, int count, char **rest, enum show_form form)
{
	return bare(c, "discovery", CALL_DISCOVERY, BYTES("\x90"), count, rest, form);
}

int discovery_command(int argc, char **argv)
{
	return client_act(argc, argv, discovery);
}

static int members(struct client *c, int count, char **rest, enum show_form form)
{
	bool follows = watch_flag(&count, rest);
	enum call_verb verb = CALL_MEMBERS;
	uint8_t view[] = {0x91, VIEW_ALL};

	for (int i = 0; i < count; i++) {
		const char *word = rest[i], *v = NULL;

		if (!strcmp(word, "--log"))
			verb = CALL_MEMBERS_LOG;
		else if ((v = value_of("--view", count, rest, &i)) && !strcmp(v, "schedulers"))
			view[1] = VIEW_SCHEDULERS;
		else if (v && !strcmp(v, "all"))
			view[1] = VIEW_ALL;
		else
			return fail(EXIT_USAGE,
				    "`witan members` takes --view schedulers|all, --log and "
				    "--watch, not `%s`",
				    v ? v : word);
	}
	if (verb == CALL_MEMBERS_LOG && follows)
		return fail(EXIT_USAGE, "--log prints once: drop it, or --watch");
	return list(c, verb, bytes_of(view, sizeof(view)), form, follows);
}

int members_command(int argc, char **argv)
{
	return client_act(argc, argv, members);
}

static int jobs(struct client *c, int count, char **rest, enum show_form form)
{
	struct jobs_ask question = {.limit = JOBS_SHEET_MAX};
	bool follows = watch_flag(&count, rest);
	struct buffer arguments;

	for (int i = 0; i < count; i++) {
		if (!strcmp(rest[i], "--all") || !strcmp(rest[i], "-a"))
			question.all = true;
		else if (!strcmp(rest[i], "--failed"))
			question.failed = true;
		else
			return fail(EXIT_USAGE,
				    "`witan jobs` takes --all, --failed and --watch, not `%s`",
				    rest[i]);
	}
	buffer_init(&arguments, 64);
	enum err err = jobs_ask_put(&question, &arguments);
	must(err == OK);
	int code = list(c, CALL_JOBS, buffer_bytes(&arguments), form, follows);
	buffer_fini(&arguments);
	return code;
}

int jobs_command(int argc, char **argv)
{
	return client_act(argc, argv, jobs);
}
