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
#include "sched/api/jobs.h"
#include "sched/job/dependency.h"

#define SUBMIT_WAIT_MS 15000
#define RETRY_MS       100
#define ENV_MAX        64u
#define ONS_MAX        16u

struct options {
	struct submit_request submit;
	const char *env[ENV_MAX];
	uint32_t env_count;
	struct secret_list secrets;
	uint32_t retries;
	uint32_t backoff_ms;
	const char *on[ONS_MAX];
	uint32_t on_count;
	struct job_dependency after[DEPENDENCIES_MAX];
	uint32_t afters;
	enum output_format format; /* of a plan */
	bool no_wait;              /* do not wait for a director */
	struct job_source wanted;  /* a file or a service, in the place of a command */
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
	return EXIT_OK;
}

static int set_on_lost(struct job_spec *task, const char *value)
{
	static const char *const words[] = {"restart", "fail", "hold"};

	for (uint32_t i = 0; i < 3; i++)
		if (!strcmp(words[i], value)) {
			task->on_lost = (enum on_lost)i;
			return EXIT_OK;
		}
	return fail(EXIT_USAGE, "--on-lost takes restart, fail or hold, not `%s`", value);
}

static int set_timeout(struct job_spec *task, const char *value)
{
	if (text_to_duration(value, &task->timeout_ms) == OK) {
		task->timeout_ms /= 1000;
		return EXIT_OK;
	}
	return fail(EXIT_USAGE, "--timeout takes a time like 30s, 5m or 500ms, not `%s`", value);
}

static int set_at(struct job_spec *task, const char *value)
{
	uint64_t now_us = clock_wall_us();

	if (parse_start_time(value, now_us, &task->not_before_us) != OK)
		return fail(EXIT_USAGE, "--at takes " START_TIME_FORMATS ", not `%s`", value);
	if (task->not_before_us < now_us)
		return fail(EXIT_USAGE, "--at %s has passed already", value);
	return EXIT_OK;
}

static int set_backoff(struct options *o, const char *value)
{
	uint64_t us;

	if (text_to_duration(value, &us) != OK || us > STEP_BACKOFF_MAX_MS * UINT64_C(1000))
		return fail(EXIT_USAGE, "--backoff takes a time up to %um, like 10s, not `%s`",
			    STEP_BACKOFF_MAX_MS / 60000, value);
	o->backoff_ms = (uint32_t)(us / 1000);
	return EXIT_OK;
}

static int set_retries(struct options *o, const char *value)
{
	if (text_to_u32(value, &o->retries) == OK)
		return EXIT_OK;
	return fail(EXIT_USAGE, "--retries takes a number, not `%s`", value);
}

static int add_after(struct options *o, const char *value, bool ok)
{
	struct job_dependency *one = &o->after[o->afters];

	if (o->afters == DEPENDENCIES_MAX)
		return fail(EXIT_USAGE, "a job waits for %u others at most", DEPENDENCIES_MAX);
	*one = (struct job_dependency){.must_succeed = ok};
	if (strlen(value) == 0 || strlen(value) > ID_TEXT_LEN)
		return fail(EXIT_USAGE, "--after%s takes a job's id, or its beginning, not `%s`",
			    ok ? "-ok" : "", value);
	memcpy(one->job, value, strlen(value));
	o->afters++;
	return EXIT_OK;
}

static int set_array(struct job_spec *task, const char *value)
{
	uint32_t parallel = task->array.max_parallel;

	if (job_array_parse(value, &task->array) != OK)
		return fail(
			EXIT_USAGE,
			"--array takes the first and the last index, like 1-1000 or 0-30:10, at "
			"most %u, not `%s`",
			ARRAY_INDEX_MAX, value);
	task->array.max_parallel = parallel;
	return EXIT_OK;
}

static int set_parallel(struct job_spec *task, const char *value)
{
	if (text_to_u32(value, &task->array.max_parallel) == OK && task->array.max_parallel > 0)
		return EXIT_OK;
	return fail(EXIT_USAGE, "--max-parallel takes a number above 0, not `%s`", value);
}

static int set_priority(struct job_spec *task, const char *value)
{
	if (text_to_u32(value, &task->priority) == OK && task->priority <= JOB_PRIORITY_MAX)
		return EXIT_OK;
	return fail(EXIT_USAGE, "--priority takes a number from 0 to %u, not `%s`",
		    JOB_PRIORITY_MAX, value);
}

static int add_pair(const char *flag, const char *format, const char *value, const char **list,
		    uint32_t *count, uint32_t max)
{
	if (value[0] == '=' || !strchr(value, '='))
		return fail(EXIT_USAGE, "%s takes %s, not `%s`", flag, format, value);
	if (*count == max)
		return fail(EXIT_USAGE, "%s may be there %u times at most", flag, max);
	list[(*count)++] = value;
	return EXIT_OK;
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

static int set_max_output(struct job_spec *task, const char *value)
{
	struct resource_limits size; /* as --memory has it */

	if (resource_limits_parse_memory(value, &size) != OK)
		return fail(EXIT_USAGE, "--max-output takes a size like 1G, not `%s`", value);
	task->max_output = size.memory;
	return EXIT_OK;
}

/* What a job file or a service says itself, when there is one. False: it is another flag. */
static bool read_own(struct options *o, int argc, char **argv, int *i, int *code)
{
	struct job_spec *task = &o->submit.spec;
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
		*code = limit_flag_memory(&task->exec_options.limits, v);
	else if ((v = value_of("--cpu", argc, argv, i)))
		*code = limit_flag_cpu(&task->exec_options.limits, v);
	else if ((v = value_of("--processes", argc, argv, i)))
		*code = limit_flag_processes(&task->exec_options.limits, v);
	else if ((v = value_of("--secret", argc, argv, i)))
		*code = secret_list_add(&o->secrets, v);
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
	struct job_source *w = &o->wanted;
	const char *v;

	for (int code; *i < argc && argv[*i][0] == '-' && argv[*i][1]; ++*i) {
		code = EXIT_OK;
		if (!strcmp(argv[*i], "--")) {
			++*i;
			o->command = true;
			return EXIT_OK;
		}
		if (!strcmp(argv[*i], "--no-wait"))
			o->no_wait = true;
		else if (!strcmp(argv[*i], "--check") && !strcmp(command, "submit"))
			o->check = true;
		else if ((v = value_of("-f", argc, argv, i)) ||
			 (v = value_of("--file", argc, argv, i)))
			w->file = v;
		else if ((v = value_of("--set", argc, argv, i)) &&
			 w->parameter_count < SOURCE_PARAMETERS_MAX)
			w->parameters[w->parameter_count++] = v;
		else if ((v = value_of("--at", argc, argv, i)))
			code = set_at(&o->submit.spec, v);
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
		if (code != EXIT_OK)
			return code;
	}
	/* Without a -- a job file or a service may stand there, and flags behind it. */
	if (*i < argc && !w->file && !w->service && source_from_argument(w, argv[*i])) {
		++*i;
		return read_flags(o, command, argc, argv, i);
	}
	return EXIT_OK;
}

static bool worth_another_try(int code)
{
	return code == EXIT_NO_DIRECTOR || code == EXIT_TIMEOUT;
}

/* It was asked for, and nobody knows whether it was accepted: with the same key a repeat is harmless. */
static int unsure(int code, const char *error, const struct options *o)
{
	return fail(
		code,
		"%s; it may have been accepted: hand it in again with --key=%s, and it runs once",
		error, o->submit.key);
}

/* Until it is accepted: the same key makes a repeat harmless. */
static int hand_in(struct client *c, struct options *o, struct buffer *arguments,
		   struct submit_response *done)
{
	struct bytes body;
	bool said = false, again = false;

	c->interrupted = prompt_catch_interrupts();
	for (;;) {
		int code = client_call(c, o->wanted.service ? RPC_SERVICE_SUBMIT : RPC_SUBMIT,
				       id_none, buffer_bytes(arguments), SUBMIT_WAIT_MS, &body);
		if (code == EXIT_OK)
			break;
		if (code == EXIT_CONFIG && !again && !o->keyed) {
			idempotency_key_drop_time(o->submit.key, arguments);
			again = true;
			continue;
		}
		again = true;
		bool gone = c->fd < 0;
		if (code == EXIT_INTERRUPTED)
			return unsure(code, c->error, o);
		if (!gone && !worth_another_try(code))
			return fail(code, "%s", c->error);
		if (o->no_wait)
			return unsure(code, c->error, o);
		if (!said)
			fprintf(stderr, "witan: %s; waiting\n", c->error);
		said = true;
		if (gone && !client_reconnect(c, AGENT_RESTART_TIMEOUT_MS))
			return unsure(code, c->error, o);
		poll(NULL, 0, RETRY_MS);
	}
	c->interrupted = NULL;
	return submit_response_decode(body, done) == OK
		       ? EXIT_OK
		       : fail(EXIT_ERROR, "the answer could not be read");
}

/* One that is tried again is a job of one step. */
static void set_command(struct options *o, struct bytes command, struct buffer *steps)
{
	struct job_step step = {
		.command = command, .retries = o->retries, .backoff_ms = o->backoff_ms};

	if (o->retries > 0 && job_steps_encode(&step, 1, steps) == OK)
		o->submit.spec.steps = buffer_bytes(steps);
	else
		o->submit.spec.command = command;
}

/* A command and its flags, as the arguments of SUBMIT. */
static int pack_command(struct options *o, const char *command, int count, char **words,
			struct buffer *out)
{
	struct buffer argv_packed, env_packed, on_packed, secrets, steps;
	const char *error = NULL;
	int code = EXIT_OK;

	if (count <= 0)
		return fail(EXIT_USAGE, "no command: witan %s -- COMMAND…", command);
	if (!o->command) /* its flags would be taken for ours */
		return fail(EXIT_USAGE, "a command stands behind a --: witan %s -- %s…", command,
			    words[0]);
	if (o->wanted.parameter_count)
		return fail(EXIT_USAGE, "--set is for the parameters of a job file or a service");
	buffer_init(&argv_packed, JOB_TEXT_MAX);
	buffer_init(&env_packed, JOB_TEXT_MAX);
	buffer_init(&on_packed, JOB_TEXT_MAX);
	buffer_init(&secrets, JOB_TEXT_MAX);
	buffer_init(&steps, JOB_TEXT_MAX);
	if (!o->submit.key[0])
		idempotency_key_random(o->submit.key);
	if (string_array_encode((const char *const *)words, (uint32_t)count, &argv_packed) != OK ||
	    string_array_encode(o->env, o->env_count, &env_packed) != OK ||
	    string_array_encode(o->on, o->on_count, &on_packed) != OK ||
	    secret_list_encode(&o->secrets, &secrets) != OK) {
		code = fail(EXIT_USAGE, "the command, or its secrets, are longer than %u KiB",
			    JOB_TEXT_MAX >> 10);
	} else {
		set_command(o, buffer_bytes(&argv_packed), &steps);
		o->submit.spec.env = buffer_bytes(&env_packed);
		o->submit.spec.exec_options.secrets = buffer_bytes(&secrets);
		if (o->on_count)
			o->submit.spec.constraints = buffer_bytes(&on_packed);
		error = o->submit.spec.array.max_parallel && !o->submit.spec.array.step
				? "--max-parallel is for an --array"
				: job_spec_validate(&o->submit.spec);
		if (error)
			code = fail(EXIT_USAGE, "%s", error);
		else if (submit_request_encode(&o->submit, out) != OK)
			code = fail(EXIT_USAGE, "the job is longer than %u KiB",
				    JOB_TEXT_MAX >> 10);
	}
	buffer_fini(&argv_packed);
	buffer_fini(&env_packed);
	buffer_fini(&on_packed);
	buffer_fini(&secrets);
	buffer_fini(&steps);
	secret_list_wipe(&o->secrets);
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
	return EXIT_OK;
}

static int check(const struct options *o, int count, char **words)
{
	int code = o->wanted.file ? refuse_more(o, count, words)
				  : fail(EXIT_USAGE, "--check takes a job file");

	return code == EXIT_OK ? source_check(&o->wanted) : code;
}

/* A job file, or a service of the cluster, as the arguments of its call. */
static int pack_wanted(struct options *o, const char *command, int count, char **words,
		       struct buffer *out)
{
	int code = refuse_more(o, count, words);

	if (code != EXIT_OK)
		return code;
	o->wanted.not_before_us = o->submit.spec.not_before_us;
	o->wanted.dependencies = o->submit.spec.dependencies;
	if (o->wanted.service && !strcmp(command, "plan"))
		return fail(EXIT_USAGE, "`witan plan` takes a command or a job file");
	if (o->wanted.file)
		return source_encode_submit(&o->wanted, o->submit.key, out);
	if (!o->submit.key[0])
		idempotency_key_random(o->submit.key);
	return source_encode_service_submit(&o->wanted, o->submit.key, out);
}

static int show_plan(struct client *c, const struct options *o, struct bytes arguments)
{
	struct bytes body;
	int code = client_call(c, RPC_PLAN, id_none, arguments, SUBMIT_WAIT_MS, &body);

	return code == EXIT_OK ? render_with_header(body, o->format, 1)
			       : fail(code, "%s", c->error);
}

/* Reads the command line and hands the job in; or, for `plan`, only asks. */
static int submit(const char *command, int argc, char **argv, struct client *c,
		  struct submit_response *done)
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
	if (code == EXIT_OK && plans)
		code = show_flag(&count, rest, &o.format);
	if (code == EXIT_OK)
		code = read_flags(&o, command, count, rest, &i);
	if (code == EXIT_OK && o.check) {
		code = check(&o, count - i, rest + i);
		free(rest);
		*done = (struct submit_response){0};
		return code;
	}
	if (code == EXIT_OK && dependencies_encode(o.after, o.afters, &after) != OK)
		code = fail(EXIT_USAGE, "too many jobs to wait for");
	o.submit.spec.dependencies = buffer_bytes(&after);
	o.keyed = o.submit.key[0] != '\0';
	if (code == EXIT_OK && (o.wanted.file || o.wanted.service))
		code = pack_wanted(&o, command, count - i, rest + i, &arguments);
	else if (code == EXIT_OK)
		code = pack_command(&o, command, count - i, rest + i, &arguments);
	if (code == EXIT_OK && (code = client_open(c, &config)) != EXIT_OK)
		fail(code, "%s", c->error);
	if (code == EXIT_OK && plans)
		code = show_plan(c, &o, buffer_bytes(&arguments));
	else if (code == EXIT_OK)
		code = hand_in(c, &o, &arguments, done);
	buffer_fini(&arguments);
	buffer_fini(&after);
	free(rest);
	return code;
}

int submit_command(int argc, char **argv)
{
	struct client c = {.fd = -1};
	struct submit_response done;
	int code = submit("submit", argc, argv, &c, &done);

	if (code == EXIT_OK && !id_is_none(done.job)) /* none: the file was checked only */
		puts(id_text(done.job).s);
	client_close(&c);
	return code;
}

int plan_command(int argc, char **argv)
{
	struct client c = {.fd = -1};
	struct submit_response none;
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
	enum err err = job_request_encode(id_format(job, name), &b);
	must(err == OK);
	int code = client_call(c, RPC_JOB_CANCEL, id_none, buffer_bytes(&b), SUBMIT_WAIT_MS, &body);
	buffer_fini(&b);
	return code == EXIT_OK;
}

static int stop_following(struct client *c, struct id job, int number)
{
	if (!prompt_cancel("cancel the job?"))
		fprintf(stderr, "\nwitan: the job runs on: witan logs -f %s\n", id_text(job).s);
	else if (!cancel(c, job))
		fprintf(stderr, "witan: it could not be cancelled: %s\n", c->error);
	return 128 + number;
}

/* As a pipe's writer ends when its reader has. */
static void stop_unread(struct client *c, struct id job)
{
	fprintf(stderr, "witan: the output can not be written any more: %s\n",
		cancel(c, job) ? "the job is cancelled" : c->error);
}

int run_command(int argc, char **argv)
{
	struct client c = {.fd = -1};
	struct submit_response done;
	struct follow_result outcome;
	int code = submit("run", argc, argv, &c, &done);

	if (code != EXIT_OK) {
		client_close(&c);
		/* A script must tell `the job failed with 1` from `run could not do its work`. */
		return code == EXIT_ERROR ? EXIT_RUN_FAILED : code;
	}
	struct follow_options f = {.job = done.job,
				   .until_end = true,
				   .report_progress = isatty(STDERR_FILENO),
				   .report_waiting = true,
				   .step = "",
				   .interrupted = prompt_catch_interrupts()};
	code = follow_job(&c, &f, &outcome);
	if (code == EXIT_OK && outcome.is_array)
		code = follow_array(&c, &f, &outcome);
	if (code == EXIT_INTERRUPTED) {
		code = stop_following(&c, done.job, *f.interrupted);
	} else if (code != EXIT_OK) {
		fail(code, "%s; what became of the job: witan job show %s", c.error,
		     id_text(done.job).s);
	} else if (outcome.stdout_closed) {
		code = follow_exit_code(&outcome);
		stop_unread(&c, done.job);
	} else {
		code = follow_exit_code(&outcome);
		if (outcome.state != JOB_DONE && outcome.state != JOB_EXECUTED && outcome.reason[0])
			fprintf(stderr, "witan: the job %s: %s\n", job_state_name(outcome.state),
				outcome.reason);
	}
	client_close(&c);
	return code;
}
