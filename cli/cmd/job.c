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

#define ACT_WAIT_MS 10000

static int ask(struct client *c, enum call_verb verb, const char *name, struct bytes *body)
{
	struct buffer b;
	int code;

	buffer_init(&b, 256);
	if (job_name_put(name, &b) == OK)
		code = client_question(c, verb, buffer_bytes(&b), body);
	else
		code = fail(EXIT_USAGE, "`%s` is not the id of a job", name);
	buffer_fini(&b);
	return code;
}

/* Of several the sentence says whose it is. */
static int do_act(struct client *c, enum job_act act, const char *name, const char *step,
		  bool several)
{
	const char *whose = several ? name : "";
	struct act_ask question = {.act = act};
	struct buffer b;
	struct bytes body;
	enum err err;

	if (strlen(name) >= sizeof(question.prefix))
		return fail(EXIT_USAGE, "`%s` is not the id of a job", name);
	if (strlen(step) >= sizeof(question.step))
		return fail(EXIT_USAGE, "the job has no step `%s`", step);
	memcpy(question.prefix, name, strlen(name) + 1);
	memcpy(question.step, step, strlen(step) + 1);
	buffer_init(&b, 256);
	err = act == ACT_CANCEL ? job_name_put(name, &b) : act_put(&question, &b);
	must(err == OK);
	int code = client_call(c, act == ACT_CANCEL ? CALL_JOB_CANCEL : CALL_JOB_ACT, id_none,
			       buffer_bytes(&b), ACT_WAIT_MS, &body);
	if (code != EXIT_GOOD && strstr(c->why, whose))
		fail(code, "%s", c->why);
	else if (code != EXIT_GOOD)
		fail(code, "%s: %s", whose, c->why);
	buffer_fini(&b);
	return code;
}

/* Each of them, whatever becomes of the others. */
static int do_to_all(struct client *c, enum job_act act, int count, char **names)
{
	int first = EXIT_GOOD;

	for (int i = 0; i < count; i++) {
		int code = do_act(c, act, names[i], "", count > 1);

		first = first == EXIT_GOOD ? code : first;
	}
	return first;
}

/* For people a job's steps stand below it, where it has more than one. */
static int show_steps(struct client *c, const char *name, enum show_form form)
{
	struct bytes body;
	struct grid g;
	int code = ask(c, CALL_JOB_STEPS, name, &body);

	if (code != EXIT_GOOD)
		return code;
	if (grid_read(body, &g) != OK)
		return show_unread();
	if (g.rows > 1) {
		putchar('\n');
		show_grid(&g, form, false);
	}
	grid_fini(&g);
	return EXIT_GOOD;
}

static int show(struct client *c, enum call_verb verb, const char *name, enum show_form form)
{
	struct bytes body;
	int code = ask(c, verb, name, &body);

	if (code == EXIT_GOOD)
		code = show_sheet(body, form, verb == CALL_JOB);
	if (code == EXIT_GOOD && verb == CALL_JOB && form <= SHOW_WIDE)
		code = show_steps(c, name, form);
	return code;
}

static int unknown(const char *word)
{
	const char *words[ACTS + 5] = {"show", "steps", "list", "logs"};
	struct id id;

	for (int i = 0; i < ACTS; i++)
		words[4 + i] = act_name((enum job_act)i);
	const char *near = nearest(word, words);
	if (near)
		return fail(EXIT_USAGE, "`witan job` takes no `%s`: did you mean `%s`?", word,
			    near);
	if (id_parse(word, &id) == OK)
		return fail(EXIT_USAGE, "say what: witan job show %s", word);
	return fail(EXIT_USAGE, "`witan job` takes no `%s`: see `witan help job`", word);
}

static int job(struct client *c, int count, char **rest, enum show_form form)
{
	const char *word = count > 0 ? rest[0] : "";
	int act = 0;

	if (count == 0)
		return fail(EXIT_USAGE,
			    "say what: witan job show ID; `witan help job` has the rest");
	while (act < ACTS && strcmp(word, act_name((enum job_act)act)) != 0)
		act++;
	if (act == ACTS && strcmp(word, "show") != 0 && strcmp(word, "steps") != 0)
		return unknown(word);
	if (count == 1)
		return fail(EXIT_USAGE, "say which: witan job %s ID; `witan jobs --all` lists them",
			    word);
	if (act == ACT_SKIP && count <= 3)
		return do_act(c, ACT_SKIP, rest[1], count == 3 ? rest[2] : "", false);
	if (act < ACTS && act != ACT_SKIP)
		return do_to_all(c, (enum job_act)act, count - 1, rest + 1);
	if (act == ACT_SKIP || count > 2)
		return fail(EXIT_USAGE, "`witan job %s` takes one job, not `%s` too", word,
			    rest[count - 1]);
	return show(c, strcmp(word, "show") ? CALL_JOB_STEPS : CALL_JOB, rest[1], form);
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
	struct wait_ask question = {0};
	struct job_news news;
	struct buffer b;
	struct bytes body;

	if (strlen(name) >= sizeof(question.prefix))
		return fail(EXIT_USAGE, "`%s` is not the id of a job", name);
	memcpy(question.prefix, name, strlen(name) + 1);
	buffer_init(&b, 256);
	enum err err = wait_ask_put(&question, &b);
	must(err == OK);
	int code = client_question(c, CALL_JOB_WAIT, buffer_bytes(&b), &body);
	if (code == EXIT_GOOD && job_news_get(body, &news) != OK)
		code = show_unread();
	else if (code == EXIT_GOOD && news.array)
		code = fail(EXIT_USAGE, "an array's elements have the output: witan logs %s.INDEX",
			    name);
	else if (code == EXIT_GOOD)
		*out = news.job;
	buffer_fini(&b);
	return code;
}
/* A time, or how long ago. */
static int set_since(struct follow *f, const char *value)
{
	struct timespec now;
	uint64_t ago_us;

	if (text_to_time(value, &f->since_us) == OK)
		return EXIT_GOOD;
	if (text_to_duration(value, &ago_us) != OK)
		return fail(EXIT_USAGE,
			    "--since takes a time like 2026-11-21T23:55:06Z, or 10m, not `%s`",
			    value);
	clock_gettime(CLOCK_REALTIME, &now);
	f->since_us = (uint64_t)now.tv_sec * 1000000u;
	f->since_us -= ago_us < f->since_us ? ago_us : f->since_us - 1;
	return EXIT_GOOD;
}

static int set_lines(struct follow *f, const char *value)
{
	f->tail = true;
	if (text_to_u64(value, &f->lines) == OK)
		return EXIT_GOOD;
	return fail(EXIT_USAGE, "--tail takes a number of lines, not `%s`", value);
}

static int set_attempt(struct follow *f, const char *text)
{
	if (text_to_u32(text, &f->attempt) != OK || f->attempt == 0)
		return fail(EXIT_USAGE, "--attempt takes a number from 1, not `%s`", text);
	return EXIT_GOOD;
}

static int logs_flags(int argc, char **argv, struct follow *f, const char **name)
{
	int code = EXIT_GOOD;
	const char *v;

	for (int i = 0; code == EXIT_GOOD && i < argc; i++) {
		if (!strcmp(argv[i], "-f") || !strcmp(argv[i], "--follow"))
			f->until_end = true;
		else if ((v = value_of("--step", argc, argv, &i)))
			f->step = v;
		else if ((v = value_of("--attempt", argc, argv, &i)))
			code = set_attempt(f, v);
		else if (!strcmp(argv[i], "--stdout"))
			f->without[STREAM_ERR] = true;
		else if (!strcmp(argv[i], "--stderr"))
			f->without[STREAM_OUT] = true;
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
	if (code == EXIT_GOOD && f->without[STREAM_OUT] && f->without[STREAM_ERR])
		f->without[STREAM_OUT] = f->without[STREAM_ERR] = false;
	if (code == EXIT_GOOD && f->tail && f->since_us > 0)
		code = fail(EXIT_USAGE, "say --tail or --since, not both");
	return code;
}

static int logs(struct client *c, int count, char **rest, enum show_form form)
{
	struct follow f = {.step = ""};
	struct outcome outcome;
	const char *name = NULL;
	int code = logs_flags(count, rest, &f, &name);

	f.quiet = !f.until_end; /* who waits wants to know for what */
	if (code == EXIT_GOOD && form != SHOW_TABLE)
		code = fail(EXIT_USAGE, "`witan logs` prints what was written, and takes no -o");
	if (code == EXIT_GOOD && !name)
		code = fail(EXIT_USAGE,
			    "say which: witan logs [-f] [--step NAME] [--attempt N] ID");
	if (code == EXIT_GOOD)
		code = find_job(c, name, &f.job);
	if (code != EXIT_GOOD)
		return code;
	code = follow(c, &f, &outcome);
	if (code == EXIT_NOBODY)
		return fail(code, "%s", c->why);
	return code == EXIT_GOOD && outcome.lost ? EXIT_OTHER : code;
}

int logs_command(int argc, char **argv)
{
	return client_act(argc, argv, logs);
}
