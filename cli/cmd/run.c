/* `run` waits for its job and becomes it; `submit` only hands it in; `plan` only asks where it would run. */
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/base/command.h"
#include "cli/base/options.h"
#include "cli/base/prompt.h"
#include "cli/client/local.h"
#include "cli/format/render.h"
#include "cli/job/array_follow.h"
#include "cli/job/follow.h"
#include "cli/job/idempotency_key.h"
#include "cli/job/limit_flags.h"
#include "cli/job/parse_time.h"
#include "cli/job/source.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "core/os/clock.h"
#include "sched/job/dependency.h"

#define SUBMIT_WAIT_MS 15000
#define RETRY_MS       100
#define ENV_MAX        64u
#define ONS_MAX        16u

struct options {
	struct submit submit;
	const char *env[ENV_MAX];
	uint32_t env_count;
	struct secrets secrets;
	uint32_t retries;
	uint32_t backoff_ms;
	const char *on[ONS_MAX];
	uint32_t on_count;
	struct after after[AFTER_MAX];
	uint32_t afters;
	enum show_form form;  /* of a plan */
	bool no_wait;         /* do not wait for a director */
	struct wanted wanted; /* a file or a service, in the place of a command */
	bool check;
	bool command; /* a -- was there, and behind it stands one */
	bool own;     /* something was said that belongs into a file */
	bool keyed;   /* a --key was named */
};

const char run_flags[] =
	"  --name NAME --key KEY --priority 0..100 --timeout 30s --on-lost restart|fail|hold\n"
	"  --retries 3 --backoff 1s    further tries when it fails, and the first pause\n"
	"  --at TIME --keep     not before; not archived by itself\n"
	"  --after JOB          when that job has ended; --after-ok: only if it went well. Both "
	"may be "
	"repeated\n"
	"  --array 1-1000       once for each index, which is in $WITAN_INDEX; 0-30:10 for 0, 10, "
	"20, 30\n"
	"  --max-parallel 20    so many of them at one time\n"
	"  --on LABEL=VALUE --group NAME --affinity KEY    which workers\n"
	"  --env NAME=VALUE     in its environment; may be repeated\n"
	"  --directory PATH     where it runs, instead of a fresh directory of its own\n"
	"  --user NAME          whom it runs as (root only)\n"
	"  --memory 512M        with all that it starts; beyond it the job is killed\n"
	"  --cpu 1.5            cores, in the same way\n"
	"  --processes 64       how many it may have; threads count\n"
	"  --max-output 1G      of each stream; of more the middle is cut out\n"
	"  --secret NAME=FILE   bytes that it finds in the file $WITAN_SECRET_NAME; - is standard "
	"input\n"
	"  -f FILE, or service:NAME    a job file, or a service, instead of a command; --set "
	"NAME=VALUE\n"
	"  --no-wait            fail at once when there is no director\n";

static int set_text(char *to, size_t size, const char *name, const char *value)
{
	if (strlen(value) >= size)
		return fail(EXIT_USAGE, "%s is longer than %zu bytes", name, size - 1);
	memcpy(to, value, strlen(value) + 1);
	return EXIT_GOOD;
}

static int set_on_lost(struct task *task, const char *value)
{
	static const char *const words[] = {"restart", "fail", "hold"};

	for (uint32_t i = 0; i < 3; i++)
		if (!strcmp(words[i], value)) {
			task->on_lost = (enum on_lost)i;
			return EXIT_GOOD;
		}
	return fail(EXIT_USAGE, "--on-lost takes restart, fail or hold, not `%s`", value);
}

static int set_timeout(struct task *task, const char *value)
{
	if (text_to_duration(value, &task->timeout_ms) == OK) {
		task->timeout_ms /= 1000;
		return EXIT_GOOD;
	}
	return fail(EXIT_USAGE, "--timeout takes a time like 30s, 5m or 500ms, not `%s`", value);
}

static int set_at(struct task *task, const char *value)
{
	uint64_t now_us = clock_wall_us();

	if (when_parse(value, now_us, &task->not_before_us) != OK)
		return fail(EXIT_USAGE, "--at takes " WHEN_FORMS ", not `%s`", value);
	if (task->not_before_us < now_us)
		return fail(EXIT_USAGE, "--at %s has passed already", value);
	return EXIT_GOOD;
}

static int set_backoff(struct options *o, const char *value)
{
	uint64_t us;

	if (text_to_duration(value, &us) != OK || us > STEP_PAUSE_MAX_MS * UINT64_C(1000))
		return fail(EXIT_USAGE, "--backoff takes a time up to %um, like 10s, not `%s`",
			    STEP_PAUSE_MAX_MS / 60000, value);
	o->backoff_ms = (uint32_t)(us / 1000);
	return EXIT_GOOD;
}

static int set_retries(struct options *o, const char *value)
{
	if (text_to_u32(value, &o->retries) == OK)
		return EXIT_GOOD;
	return fail(EXIT_USAGE, "--retries takes a number, not `%s`", value);
}

static int add_after(struct options *o, const char *value, bool ok)
{
	struct after *one = &o->after[o->afters];

	if (o->afters == AFTER_MAX)
		return fail(EXIT_USAGE, "a job waits for %u others at most", AFTER_MAX);
	*one = (struct after){.ok = ok};
	if (strlen(value) == 0 || strlen(value) > ID_TEXT_LEN)
		return fail(EXIT_USAGE, "--after%s takes a job's id, or its beginning, not `%s`",
			    ok ? "-ok" : "", value);
	memcpy(one->job, value, strlen(value));
	o->afters++;
	return EXIT_GOOD;
}

static int set_array(struct task *task, const char *value)
{
	uint32_t parallel = task->array.parallel;

	if (array_parse(value, &task->array) != OK)
		return fail(
			EXIT_USAGE,
			"--array takes the first and the last index, like 1-1000 or 0-30:10, at "
			"most %u, not `%s`",
			ARRAY_INDEX_MAX, value);
	task->array.parallel = parallel;
	return EXIT_GOOD;
}

static int set_parallel(struct task *task, const char *value)
{
	if (text_to_u32(value, &task->array.parallel) == OK && task->array.parallel > 0)
		return EXIT_GOOD;
	return fail(EXIT_USAGE, "--max-parallel takes a number above 0, not `%s`", value);
}

static int set_priority(struct task *task, const char *value)
{
	if (text_to_u32(value, &task->priority) == OK && task->priority <= JOB_PRIORITY_MAX)
		return EXIT_GOOD;
	return fail(EXIT_USAGE, "--priority takes a number from 0 to %u, not `%s`",
		    JOB_PRIORITY_MAX, value);
}

static int add_pair(const char *flag, const char *form, const char *value, const char **list,
		    uint32_t *count, uint32_t most)
{
	if (value[0] == '=' || !strchr(value, '='))
		return fail(EXIT_USAGE, "%s takes %s, not `%s`", flag, form, value);
	if (*count == most)
		return fail(EXIT_USAGE, "%s may be there %u times at most", flag, most);
	list[(*count)++] = value;
	return EXIT_GOOD;
}

/* Said again, the last counts. */
static int add_env(const char *value, const char **list, uint32_t *count)
{
	const size_t name = strcspn(value, "=") + 1;

	for (uint32_t i = 0; i < *count; i++)
		if (strncmp(list[i], value, name) == 0)
			list[i] = list[--*count];
	return add_pair("--env", "NAME=VALUE", value, list, count, ENV_MAX);
}

static int set_max_output(struct task *task, const char *value)
{
	struct bounds size; /* as --memory has it */

	if (bounds_parse_memory(value, &size) != OK)
		return fail(EXIT_USAGE, "--max-output takes a size like 1G, not `%s`", value);
	task->max_output = size.memory;
	return EXIT_GOOD;
}

/* What a job file or a service says itself, when there is one. False: it is another flag. */
static bool read_own(struct options *o, int argc, char **argv, int *i, int *code)
{
	struct task *task = &o->submit.task;
	const char *v;

	if (!strcmp(argv[*i], "--keep"))
		task->keep = true;
	else if ((v = value_of("--retries", argc, argv, i)))
		*code = set_retries(o, v);
	else if ((v = value_of("--backoff", argc, argv, i)))
		*code = set_backoff(o, v);
	else if ((v = value_of("--name", argc, argv, i)))
		*code = set_text(task->name, sizeof(task->name), "--name", v);
	else if ((v = value_of("--user", argc, argv, i)))
		*code = set_text(task->user, sizeof(task->user), "--user", v);
	else if ((v = value_of("--directory", argc, argv, i)))
		*code = set_text(task->directory, sizeof(task->directory), "--directory", v);
	else if ((v = value_of("--on-lost", argc, argv, i)))
		*code = set_on_lost(task, v);
	else if ((v = value_of("--timeout", argc, argv, i)))
		*code = set_timeout(task, v);
	else if ((v = value_of("--priority", argc, argv, i)))
		*code = set_priority(task, v);
	else if ((v = value_of("--array", argc, argv, i)))
		*code = set_array(task, v);
	else if ((v = value_of("--max-parallel", argc, argv, i)))
		*code = set_parallel(task, v);
	else if ((v = value_of("--memory", argc, argv, i)))
		*code = set_memory(&task->terms.bounds, v);
	else if ((v = value_of("--cpu", argc, argv, i)))
		*code = set_cpu(&task->terms.bounds, v);
	else if ((v = value_of("--processes", argc, argv, i)))
		*code = set_processes(&task->terms.bounds, v);
	else if ((v = value_of("--secret", argc, argv, i)))
		*code = add_secret(&o->secrets, v);
	else if ((v = value_of("--group", argc, argv, i)))
		*code = set_text(task->group, sizeof(task->group), "--group", v);
	else if ((v = value_of("--affinity", argc, argv, i)))
		*code = set_text(task->affinity, sizeof(task->affinity), "--affinity", v);
	else if ((v = value_of("--on", argc, argv, i)))
		*code = add_pair("--on", "LABEL=VALUE", v, o->on, &o->on_count, ONS_MAX);
	else if ((v = value_of("--env", argc, argv, i)))
		*code = add_env(v, o->env, &o->env_count);
	else if ((v = value_of("--max-output", argc, argv, i)))
		*code = set_max_output(task, v);
	else
		return false;
	o->own = true;
	return true;
}

/* The flags before the command; *i is left at its first word. */
static int read_flags(struct options *o, const char *command, int argc, char **argv, int *i)
{
	struct wanted *w = &o->wanted;
	const char *v;

	for (int code; *i < argc && argv[*i][0] == '-' && argv[*i][1]; ++*i) {
		code = EXIT_GOOD;
		if (!strcmp(argv[*i], "--")) {
			++*i;
			o->command = true;
			return EXIT_GOOD;
		}
		if (!strcmp(argv[*i], "--no-wait"))
			o->no_wait = true;
		else if (!strcmp(argv[*i], "--check") && !strcmp(command, "submit"))
			o->check = true;
		else if ((v = value_of("-f", argc, argv, i)) ||
			 (v = value_of("--file", argc, argv, i)))
			w->file = v;
		else if ((v = value_of("--set", argc, argv, i)) &&
			 w->set_count < SETTINGS_GIVEN_MAX)
			w->set[w->set_count++] = v;
		else if ((v = value_of("--at", argc, argv, i)))
			code = set_at(&o->submit.task, v);
		else if ((v = value_of("--after", argc, argv, i)))
			code = add_after(o, v, false);
		else if ((v = value_of("--after-ok", argc, argv, i)))
			code = add_after(o, v, true);
		else if ((v = value_of("--key", argc, argv, i)))
			code = set_text(o->submit.key, sizeof(o->submit.key), "--key", v);
		else if (!read_own(o, argc, argv, i, &code))
			code = fail(EXIT_USAGE,
				    "`witan %s` does not know `%s`: see `witan help %s`", command,
				    argv[*i], command);
		if (code != EXIT_GOOD)
			return code;
	}
	/* Without a -- a job file or a service may stand there, and flags behind it. */
	if (*i < argc && !w->file && !w->service && wanted_word(w, argv[*i])) {
		++*i;
		return read_flags(o, command, argc, argv, i);
	}
	return EXIT_GOOD;
}

static bool worth_another_try(int code)
{
	return code == EXIT_NO_DIRECTOR || code == EXIT_TIMEOUT;
}

/* It was asked for, and nobody knows whether it was accepted: with the same key a repeat is harmless. */
static int unsure(int code, const char *why, const struct options *o)
{
	return fail(
		code,
		"%s; it may have been accepted: hand it in again with --key=%s, and it runs once",
		why, o->submit.key);
}

/* Until it is accepted: the same key makes a repeat harmless. */
static int hand_in(struct client *c, struct options *o, struct buffer *arguments,
		   struct submitted *done)
{
	struct bytes body;
	bool said = false, again = false;

	c->interrupted = ask_interrupted();
	for (;;) {
		int code = client_call(c, o->wanted.service ? CALL_SERVICE_SUBMIT : CALL_SUBMIT,
				       id_none, buffer_bytes(arguments), SUBMIT_WAIT_MS, &body);
		if (code == EXIT_GOOD)
			break;
		if (code == EXIT_CONFIG && !again && !o->keyed) {
			key_timeless(o->submit.key, arguments);
			again = true;
			continue;
		}
		again = true;
		bool gone = c->fd < 0;
		if (code == EXIT_INTERRUPTED)
			return unsure(code, c->why, o);
		if (!gone && !worth_another_try(code))
			return fail(code, "%s", c->why);
		if (o->no_wait)
			return unsure(code, c->why, o);
		if (!said)
			fprintf(stderr, "witan: %s; waiting\n", c->why);
		said = true;
		if (gone && !client_again(c, NODE_BACK_MS))
			return unsure(code, c->why, o);
		poll(NULL, 0, RETRY_MS);
	}
	c->interrupted = NULL;
	return submitted_get(body, done) == OK ? EXIT_GOOD
					       : fail(EXIT_OTHER, "the answer could not be read");
}

/* One that is tried again is a job of one step. */
static void set_command(struct options *o, struct bytes command, struct buffer *steps)
{
	struct step step = {.command = command, .retries = o->retries, .backoff_ms = o->backoff_ms};

	if (o->retries > 0 && steps_put(&step, 1, steps) == OK)
		o->submit.task.steps = buffer_bytes(steps);
	else
		o->submit.task.command = command;
}

/* A command and its flags, as the arguments of SUBMIT. */
static int pack_command(struct options *o, const char *command, int count, char **words,
			struct buffer *out)
{
	struct buffer argv_packed, env_packed, on_packed, secrets, steps;
	const char *wrong = NULL;
	int code = EXIT_GOOD;

	if (count <= 0)
		return fail(EXIT_USAGE, "no command: witan %s -- COMMAND…", command);
	if (!o->command) /* its flags would be taken for ours */
		return fail(EXIT_USAGE, "a command stands behind a --: witan %s -- %s…", command,
			    words[0]);
	if (o->wanted.set_count)
		return fail(EXIT_USAGE, "--set is for the parameters of a job file or a service");
	buffer_init(&argv_packed, JOB_TEXT_MAX);
	buffer_init(&env_packed, JOB_TEXT_MAX);
	buffer_init(&on_packed, JOB_TEXT_MAX);
	buffer_init(&secrets, JOB_TEXT_MAX);
	buffer_init(&steps, JOB_TEXT_MAX);
	if (!o->submit.key[0])
		key_fresh(o->submit.key);
	if (texts_put((const char *const *)words, (uint32_t)count, &argv_packed) != OK ||
	    texts_put(o->env, o->env_count, &env_packed) != OK ||
	    texts_put(o->on, o->on_count, &on_packed) != OK ||
	    secrets_put(&o->secrets, &secrets) != OK) {
		code = fail(EXIT_USAGE, "the command, or its secrets, are longer than %u KiB",
			    JOB_TEXT_MAX >> 10);
	} else {
		set_command(o, buffer_bytes(&argv_packed), &steps);
		o->submit.task.env = buffer_bytes(&env_packed);
		o->submit.task.terms.secrets = buffer_bytes(&secrets);
		if (o->on_count)
			o->submit.task.on = buffer_bytes(&on_packed);
		wrong = o->submit.task.array.parallel && !o->submit.task.array.step
				? "--max-parallel is for an --array"
				: task_check(&o->submit.task);
		if (wrong)
			code = fail(EXIT_USAGE, "%s", wrong);
		else if (submit_put(&o->submit, out) != OK)
			code = fail(EXIT_USAGE, "the job is longer than %u KiB",
				    JOB_TEXT_MAX >> 10);
	}
	buffer_fini(&argv_packed);
	buffer_fini(&env_packed);
	buffer_fini(&on_packed);
	buffer_fini(&secrets);
	buffer_fini(&steps);
	secrets_wipe(&o->secrets);
	return code;
}

/* What may not stand beside a job file or a service. */
static int refuse_more(const struct options *o, int count, char **words)
{
	if (count > 0)
		return fail(EXIT_USAGE, "a job file or a service takes no further word: `%s`",
			    words[0]);
	if (o->own)
		return fail(EXIT_USAGE,
			    "beside a job file or a service only --set, --at, --after, --key and "
			    "--no-wait may stand: the rest it says itself");
	return EXIT_GOOD;
}

static int check(const struct options *o, int count, char **words)
{
	int code = o->wanted.file ? refuse_more(o, count, words)
				  : fail(EXIT_USAGE, "--check takes a job file");

	return code == EXIT_GOOD ? wanted_check(&o->wanted) : code;
}

/* A job file, or a service of the cluster, as the arguments of its call. */
static int pack_wanted(struct options *o, const char *command, int count, char **words,
		       struct buffer *out)
{
	int code = refuse_more(o, count, words);

	if (code != EXIT_GOOD)
		return code;
	o->wanted.not_before_us = o->submit.task.not_before_us;
	o->wanted.after = o->submit.task.after;
	if (o->wanted.service && !strcmp(command, "plan"))
		return fail(EXIT_USAGE, "`witan plan` takes a command or a job file");
	if (o->wanted.file)
		return wanted_submit(&o->wanted, o->submit.key, out);
	if (!o->submit.key[0])
		key_fresh(o->submit.key);
	return wanted_service(&o->wanted, o->submit.key, out);
}

static int show_plan(struct client *c, const struct options *o, struct bytes arguments)
{
	struct bytes body;
	int code = client_call(c, CALL_PLAN, id_none, arguments, SUBMIT_WAIT_MS, &body);

	return code == EXIT_GOOD ? show_parts(body, o->form, 1) : fail(code, "%s", c->why);
}

/* Reads the command line and hands the job in; or, for `plan`, only asks. */
static int submit(const char *command, int argc, char **argv, struct client *c,
		  struct submitted *done)
{
	struct options o = {.backoff_ms = STEP_BACKOFF_MS};
	struct config config;
	struct buffer arguments, after;
	bool plans = !strcmp(command, "plan");
	char **rest = NULL;
	int count = 0, i = 0;
	int code = client_settings(&config, argc, argv, &rest, &count);

	buffer_init(&arguments, FRAME_MAX);
	buffer_init(&after, JOB_TEXT_MAX);
	if (code == EXIT_GOOD && plans)
		code = show_flag(&count, rest, &o.form);
	if (code == EXIT_GOOD)
		code = read_flags(&o, command, count, rest, &i);
	if (code == EXIT_GOOD && o.check) {
		code = check(&o, count - i, rest + i);
		free(rest);
		*done = (struct submitted){0};
		return code;
	}
	if (code == EXIT_GOOD && after_put(o.after, o.afters, &after) != OK)
		code = fail(EXIT_USAGE, "too many jobs to wait for");
	o.submit.task.after = buffer_bytes(&after);
	o.keyed = o.submit.key[0] != '\0';
	if (code == EXIT_GOOD && (o.wanted.file || o.wanted.service))
		code = pack_wanted(&o, command, count - i, rest + i, &arguments);
	else if (code == EXIT_GOOD)
		code = pack_command(&o, command, count - i, rest + i, &arguments);
	if (code == EXIT_GOOD && (code = client_open(c, &config)) != EXIT_GOOD)
		fail(code, "%s", c->why);
	if (code == EXIT_GOOD && plans)
		code = show_plan(c, &o, buffer_bytes(&arguments));
	else if (code == EXIT_GOOD)
		code = hand_in(c, &o, &arguments, done);
	buffer_fini(&arguments);
	buffer_fini(&after);
	free(rest);
	return code;
}

int submit_command(int argc, char **argv)
{
	struct client c = {.fd = -1};
	struct submitted done;
	int code = submit("submit", argc, argv, &c, &done);

	if (code == EXIT_GOOD && !id_is_none(done.job)) /* none: the file was checked only */
		puts(id_text(done.job).s);
	client_close(&c);
	return code;
}

int plan_command(int argc, char **argv)
{
	struct client c = {.fd = -1};
	struct submitted none;
	int code = submit("plan", argc, argv, &c, &none);

	client_close(&c);
	return code;
}

/* False: `why` of the client says why not. */
static bool cancel(struct client *c, struct id job)
{
	struct buffer b;
	struct bytes body;
	char name[ID_TEXT_LEN + 1];

	buffer_init(&b, 256);
	enum err err = job_name_put(id_print(job, name), &b);
	must(err == OK);
	int code =
		client_call(c, CALL_JOB_CANCEL, id_none, buffer_bytes(&b), SUBMIT_WAIT_MS, &body);
	buffer_fini(&b);
	return code == EXIT_GOOD;
}

static int stop_following(struct client *c, struct id job, int number)
{
	if (!ask_cancel("cancel the job?"))
		fprintf(stderr, "\nwitan: the job runs on: witan logs -f %s\n", id_text(job).s);
	else if (!cancel(c, job))
		fprintf(stderr, "witan: it could not be cancelled: %s\n", c->why);
	return 128 + number;
}

/* As a pipe's writer ends when its reader has. */
static void stop_unread(struct client *c, struct id job)
{
	fprintf(stderr, "witan: the output can not be written any more: %s\n",
		cancel(c, job) ? "the job is cancelled" : c->why);
}

int run_command(int argc, char **argv)
{
	struct client c = {.fd = -1};
	struct submitted done;
	struct outcome outcome;
	int code = submit("run", argc, argv, &c, &done);

	if (code != EXIT_GOOD) {
		client_close(&c);
		/* A script must tell `the job failed with 1` from `run could not do its work`. */
		return code == EXIT_OTHER ? EXIT_RUN_FAILED : code;
	}
	struct follow f = {.job = done.job,
			   .until_end = true,
			   .stages = isatty(STDERR_FILENO),
			   .waits = true,
			   .step = "",
			   .interrupted = ask_interrupted()};
	code = follow(&c, &f, &outcome);
	if (code == EXIT_GOOD && outcome.array)
		code = elements_follow(&c, &f, &outcome);
	if (code == EXIT_INTERRUPTED) {
		code = stop_following(&c, done.job, *f.interrupted);
	} else if (code != EXIT_GOOD) {
		fail(code, "%s; what became of the job: witan job show %s", c.why,
		     id_text(done.job).s);
	} else if (outcome.unread) {
		code = outcome_code(&outcome);
		stop_unread(&c, done.job);
	} else {
		code = outcome_code(&outcome);
		if (outcome.state != JOB_DONE && outcome.state != JOB_EXECUTED && outcome.why[0])
			fprintf(stderr, "witan: the job %s: %s\n", job_state_name(outcome.state),
				outcome.why);
	}
	client_close(&c);
	return code;
}
