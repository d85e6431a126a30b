/* One job: what it is, what it wrote, giving it up. */
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "cli/base/command.h"
#include "cli/base/options.h"
#include "cli/client/local.h"
#include "cli/format/render.h"
#include "cli/job/follow.h"
#include "core/base/must.h"
#include "core/base/suggest.h"
#include "core/base/text.h"
#include "sched/api/jobs.h"

#define ACT_WAIT_MS 10000

static int ask(struct client *c, enum rpc_method method, const char *name, struct bytes *body)
{
	struct buffer b;
	int code;

	buffer_init(&b, 256);
	if (job_request_encode(name, &b) == OK)
		code = client_call_or_fail(c, method, buffer_bytes(&b), body);
	else
		code = fail(EXIT_USAGE, "`%s` is not the id of a job", name);
	buffer_fini(&b);
	return code;
}

/* Of several the sentence says whose it is. */
static int do_act(struct client *c, enum job_action act, const char *name, const char *step,
		  bool several)
{
	const char *whose = several ? name : "";
	struct job_action_request request = {.action = act};
	struct buffer b;
	struct bytes body;
	enum err err;

	if (strlen(name) >= sizeof(request.prefix))
		return fail(EXIT_USAGE, "`%s` is not the id of a job", name);
	if (strlen(step) >= sizeof(request.step))
		return fail(EXIT_USAGE, "the job has no step `%s`", step);
	memcpy(request.prefix, name, strlen(name) + 1);
	memcpy(request.step, step, strlen(step) + 1);
	buffer_init(&b, 256);
	err = act == JOB_ACTION_CANCEL ? job_request_encode(name, &b)
				       : job_action_request_encode(&request, &b);
	must(err == OK);
	int code = client_call(c, act == JOB_ACTION_CANCEL ? RPC_JOB_CANCEL : RPC_JOB_ACTION,
			       id_none, buffer_bytes(&b), ACT_WAIT_MS, &body);
	if (code != EXIT_OK && strstr(c->error, whose))
		fail(code, "%s", c->error);
	else if (code != EXIT_OK)
		fail(code, "%s: %s", whose, c->error);
	buffer_fini(&b);
	return code;
}

/* Each of them, whatever becomes of the others. */
static int do_to_all(struct client *c, enum job_action act, int count, char **names)
{
	int first = EXIT_OK;

	for (int i = 0; i < count; i++) {
		int code = do_act(c, act, names[i], "", count > 1);

		first = first == EXIT_OK ? code : first;
	}
	return first;
}

/* For people a job's steps stand below it, where it has more than one. */
static int show_steps(struct client *c, const char *name, enum output_format format)
{
	struct bytes body;
	struct table table;
	int code = ask(c, RPC_JOB_STEPS, name, &body);

	if (code != EXIT_OK)
		return code;
	if (table_decode(body, &table) != OK)
		return fail_bad_response();
	if (table.row_count > 1) {
		putchar('\n');
		render_table(&table, format, false);
	}
	table_fini(&table);
	return EXIT_OK;
}

static int show(struct client *c, enum rpc_method method, const char *name,
		enum output_format format)
{
	struct bytes body;
	int code = ask(c, method, name, &body);

	if (code == EXIT_OK)
		code = render_listing(body, format, method == RPC_JOB);
	if (code == EXIT_OK && method == RPC_JOB && format <= FORMAT_WIDE)
		code = show_steps(c, name, format);
	return code;
}

static int unknown(const char *word)
{
	const char *words[JOB_ACTION_COUNT + 5] = {"show", "steps", "list", "logs"};
	struct id id;

	for (int i = 0; i < JOB_ACTION_COUNT; i++)
		words[4 + i] = job_action_name((enum job_action)i);
	const char *suggestion = suggest_closest(word, words);
	if (suggestion)
		return fail(EXIT_USAGE, "`witan job` takes no `%s`: did you mean `%s`?", word,
			    suggestion);
	if (id_parse(word, &id) == OK)
		return fail(EXIT_USAGE, "say what: witan job show %s", word);
	return fail(EXIT_USAGE, "`witan job` takes no `%s`: see `witan help job`", word);
}

static int job(struct client *c, int count, char **rest, enum output_format format)
{
	const char *word = count > 0 ? rest[0] : "";
	int act = 0;

	if (count == 0)
		return fail(EXIT_USAGE,
			    "say what: witan job show ID; `witan help job` has the rest");
	while (act < JOB_ACTION_COUNT && strcmp(word, job_action_name((enum job_action)act)) != 0)
		act++;
	if (act == JOB_ACTION_COUNT && strcmp(word, "show") != 0 && strcmp(word, "steps") != 0)
		return unknown(word);
	if (count == 1)
		return fail(EXIT_USAGE, "say which: witan job %s ID; `witan jobs --all` lists them",
			    word);
	if (act == JOB_ACTION_SKIP && count <= 3)
		return do_act(c, JOB_ACTION_SKIP, rest[1], count == 3 ? rest[2] : "", false);
	if (act < JOB_ACTION_COUNT && act != JOB_ACTION_SKIP)
		return do_to_all(c, (enum job_action)act, count - 1, rest + 1);
	if (act == JOB_ACTION_SKIP || count > 2)
		return fail(EXIT_USAGE, "`witan job %s` takes one job, not `%s` too", word,
			    rest[count - 1]);
	return show(c, strcmp(word, "show") ? RPC_JOB_STEPS : RPC_JOB, rest[1], format);
}

/* What `group` and `calendar` have, `job` has, too: there it is a command by itself. */
int job_command(int argc, char **argv)
{
	if (argc > 0 && !strcmp(argv[0], "list"))
		return jobs_command(argc - 1, argv + 1);
	if (argc > 0 && !strcmp(argv[0], "logs"))
		return logs_command(argc - 1, argv + 1);
	return client_act(argc, argv, job);
}

/* The whole id behind a prefix. */
static int find_job(struct client *c, const char *name, struct id *out)
{
	struct job_wait_request request = {0};
	struct job_status news;
	struct buffer b;
	struct bytes body;

	if (strlen(name) >= sizeof(request.prefix))
		return fail(EXIT_USAGE, "`%s` is not the id of a job", name);
	memcpy(request.prefix, name, strlen(name) + 1);
	buffer_init(&b, 256);
	enum err err = job_wait_request_encode(&request, &b);
	must(err == OK);
	int code = client_call_or_fail(c, RPC_JOB_WAIT, buffer_bytes(&b), &body);
	if (code == EXIT_OK && job_status_decode(body, &news) != OK)
		code = fail_bad_response();
	else if (code == EXIT_OK && news.is_array)
		code = fail(EXIT_USAGE, "an array's elements have the output: witan logs %s.INDEX",
			    name);
	else if (code == EXIT_OK)
		*out = news.job;
	buffer_fini(&b);
	return code;
}
/* A time, or how long ago. */
static int set_since(struct follow_options *f, const char *value)
{
	struct timespec now;
	uint64_t ago_us;

	if (text_to_time(value, &f->since_us) == OK)
		return EXIT_OK;
	if (text_to_duration(value, &ago_us) != OK)
		return fail(EXIT_USAGE,
			    "--since takes a time like 2026-11-21T23:55:06Z, or 10m, not `%s`",
			    value);
	clock_gettime(CLOCK_REALTIME, &now);
	f->since_us = (uint64_t)now.tv_sec * 1000000u;
	f->since_us -= ago_us < f->since_us ? ago_us : f->since_us - 1;
	return EXIT_OK;
}

static int set_lines(struct follow_options *f, const char *value)
{
	f->tail = true;
	if (text_to_u64(value, &f->tail_lines) == OK)
		return EXIT_OK;
	return fail(EXIT_USAGE, "--tail takes a number of lines, not `%s`", value);
}

static int set_attempt(struct follow_options *f, const char *text)
{
	if (text_to_u32(text, &f->attempt) != OK || f->attempt == 0)
		return fail(EXIT_USAGE, "--attempt takes a number from 1, not `%s`", text);
	return EXIT_OK;
}

static int logs_flags(int argc, char **argv, struct follow_options *f, const char **name)
{
	int code = EXIT_OK;
	const char *v;

	for (int i = 0; code == EXIT_OK && i < argc; i++) {
		if (!strcmp(argv[i], "-f") || !strcmp(argv[i], "--follow"))
			f->until_end = true;
		else if ((v = value_of("--step", argc, argv, &i)))
			f->step = v;
		else if ((v = value_of("--attempt", argc, argv, &i)))
			code = set_attempt(f, v);
		else if (!strcmp(argv[i], "--stdout"))
			f->skip_stream[STREAM_ERR] = true;
		else if (!strcmp(argv[i], "--stderr"))
			f->skip_stream[STREAM_OUT] = true;
		else if (!strcmp(argv[i], "--timestamps"))
			f->timestamps = true;
		else if ((v = value_of("--tail", argc, argv, &i)))
			code = set_lines(f, v);
		else if ((v = value_of("--since", argc, argv, &i)))
			code = set_since(f, v);
		else if (argv[i][0] != '-' && !*name)
			*name = argv[i];
		else
			code = fail(EXIT_USAGE,
				    "`witan logs` does not know `%s`: see `witan help logs`",
				    argv[i]);
	}
	if (code == EXIT_OK && f->skip_stream[STREAM_OUT] && f->skip_stream[STREAM_ERR])
		f->skip_stream[STREAM_OUT] = f->skip_stream[STREAM_ERR] = false;
	if (code == EXIT_OK && f->tail && f->since_us > 0)
		code = fail(EXIT_USAGE, "say --tail or --since, not both");
	return code;
}

static int logs(struct client *c, int count, char **rest, enum output_format format)
{
	struct follow_options f = {.step = ""};
	struct follow_result outcome;
	const char *name = NULL;
	int code = logs_flags(count, rest, &f, &name);

	f.quiet = !f.until_end; /* who waits wants to know for what */
	if (code == EXIT_OK && format != FORMAT_TABLE)
		code = fail(EXIT_USAGE, "`witan logs` prints what was written, and takes no -o");
	if (code == EXIT_OK && !name)
		code = fail(EXIT_USAGE,
			    "say which: witan logs [-f] [--step NAME] [--attempt N] ID");
	if (code == EXIT_OK)
		code = find_job(c, name, &f.job);
	if (code != EXIT_OK)
		return code;
	code = follow_job(c, &f, &outcome);
	if (code == EXIT_UNAVAILABLE)
		return fail(code, "%s", c->error);
	return code == EXIT_OK && outcome.output_lost ? EXIT_ERROR : code;
}

int logs_command(int argc, char **argv)
{
	return client_act(argc, argv, logs);
}
