/* Keepers, and children that are not there. A keeper is a process of its own: it outlives its agent, and dies by a
 * crash of its own. A child `work MS CODE [GOOD]` runs for MS and ends with CODE, but well from attempt GOOD on, and so does
 * every third element of an array; it writes a line first. One of four does not listen to SIGTERM. */
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>

#include "core/base/must.h"
#include "core/proto/release.h"
#include "sched/shared/job/launch.h"
#include "sched/shared/proto/messages/keeper_protocol.h"
#include "sched/worker/keeper/keeper.h"
#include "sched/worker/spool.h"
#include "test/sim/always.h"
#include "test/sim/checkpoints.h"
#include "test/sim/file_checks.h"
#include "test/sim/printing.h"
#include "test/sim/results.h"
#include "test/sim/retention_interim.h"
#include "test/sim/shortages.h"
#include "test/sim/sim.h"
#include "test/sim/unpacked.h"
#include "test/sim/uploads.h"
#include "test/sim/usage.h"

#define HOP_US   60u
#define BIRTH_US 2000u
#define TERM_US  5000u
/* In place of a wait status: the command has ended, and its supervisor is saving the files. */
#define COMMAND_ENDED UINT64_MAX
/* Likewise: its printer takes a step. */
#define PRINTS (UINT64_MAX - 1)

struct child {
	int32_t pid;
	uint64_t token;
	uint64_t by_us; /* it runs by then, or never */
	struct attempt attempt;
	struct epoch epoch;
	uint64_t fence;
	uint64_t ms, code; /* so long, and then that */
	bool homeless;     /* its directory is gone */
	bool runs;         /* it has called exec */
	bool deaf;         /* to SIGTERM */
	bool term;         /* SIGTERM is on its way through it */
	bool told;         /* to end: what it then says of itself is no good end */
	bool is_saving;    /* its supervisor has set the mark of end_mark.h */
	bool is_early; /* it awaits the last part of its upload, so the attempt has not started */
	struct bytes files;    /* owned until then */
	bool leaves_directory; /* see unpacked.h */
	struct print_plan plan;
	struct printer *printer; /* NULL unless it runs `print` */
};

struct household {
	struct keeper *keeper;
	uint64_t life; /* of the keeper */
	uint64_t wake_at;
	bool agent;          /* the agent is connected */
	bool refuses_agent;  /* for the rest of this keeper's life */
	const char *release; /* that this keeper names in place of its own, or NULL */
	bool is_previous, next_is_previous;
	uint64_t agent_life;
	struct child *child;
	size_t children, room;
	int32_t next_pid;
	uint32_t started;
	struct outbox *outbox;
};

struct household *household_open(void)
{
	struct household *w = calloc(1, sizeof(*w));

	must(w);
	w->outbox = outbox_open();
	w->next_pid = 100;
	w->wake_at = UINT64_MAX;
	return w;
}

void household_close(struct household *w)
{
	if (w->keeper)
		keeper_close(w->keeper);
	outbox_close(w->outbox);
	for (size_t i = 0; i < w->children; i++)
		free((void *)w->child[i].files.data);
	free(w->child);
	free(w);
}

static struct child *child_of(struct household *w, int32_t pid)
{
	for (size_t i = 0; i < w->children; i++)
		if (w->child[i].pid == pid)
			return &w->child[i];
	return NULL;
}

static const char *value_of(const char *const *env, const char *name)
{
	size_t len = strlen(name);

	for (; env && *env; env++)
		if (!strncmp(*env, name, len) && (*env)[len] == '=')
			return *env + len + 1;
	return "";
}

static struct attempt attempt_of(const char *const *env)
{
	struct attempt a = {0};
	enum err err = id_parse(value_of(env, "WITAN_JOB"), &a.job);

	must(err == OK);
	a.step = (uint32_t)strtoul(value_of(env, "WITAN_STEP"), NULL, 10);
	a.number = (uint32_t)strtoul(value_of(env, "WITAN_ATTEMPT"), NULL, 10);
	return a;
}

static struct epoch epoch_of(const char *const *env)
{
	char *dot = NULL;
	struct epoch e = {.generation = strtoull(value_of(env, "WITAN_EPOCH"), &dot, 10)};

	must(*dot == '.');
	e.term = strtoull(dot + 1, NULL, 10);
	return e;
}

static void step(struct sim *s, struct host *h, struct event *e);

/* The directory that steps share: it is there when a file is in it. False when a step was to find it. */
static bool make_home(struct host *h, const struct spawn_request *how, const char *directory)
{
	char name[FILE_NAME_MAX + 1];

	snprintf(name, sizeof(name), "%s/made", directory);
	if (how->require_workdir && !files_have(h->files, name))
		return false;
	files_append(h->files, name, BYTES("by a step"));
	return true;
}

/* Until it has called exec: mostly at once, and now and then on a file system that takes its time. */
static uint64_t begin_us(int32_t pid)
{
	uint32_t dice = (uint32_t)pid * 2654435761u >> 8;

	return dice % 64 ? 100 + dice % 300 : dice % 3000000;
}

static void check_start(struct sim *s, struct host *h, const struct child *c, struct bytes files)
{
	uploads_check_spawn(s, h, files);
	if (s->file_checks) {
		file_checks_spawn(s, h, c->attempt, files);
	} else if (s->checks_retention) {
		retention_spawn(s, h, c->attempt, files);
	} else {
		results_spawn(s, h, c->attempt, files);
		checkpoints_spawn(s, h, c->attempt, files);
	}
	truth_starts(s, h, &c->attempt, c->epoch);
}

/* The child is there, and does nothing yet. */
static void spawn(struct sim *s, struct host *h, const struct spawn_request *how)
{
	struct household *w = h->household;
	size_t root = strlen(s->root) + 1;

	if (w->children == w->room) {
		w->room = w->room ? w->room * 2 : 8;
		w->child = realloc(w->child, w->room * sizeof(*w->child));
		must(w->child);
	}
	struct child *c = &w->child[w->children++];
	*c = (struct child){.pid = w->next_pid++,
			    .token = how->token,
			    .by_us = how->start_deadline_us,
			    .attempt = attempt_of(how->env),
			    .epoch = epoch_of(how->env),
			    .fence = strtoull(value_of(how->env, "WITAN_FENCE"), NULL, 10)};
	c->plan = printing_plan(how);
	c->leaves_directory = unpacked_is_left_by(how);
	c->is_early = how->is_early;
	if (c->is_early)
		c->files = bytes_of(sim_copy(how->files), how->files.len);
	else
		check_start(s, h, c, how->files);
	c->ms = how->argv[1] ? strtoull(how->argv[1], NULL, 10) : 1;
	if (strcmp(how->argv[0], PACK_COMMAND) == 0)
		c->ms = 1;
	c->code = how->argv[1] && how->argv[2] ? strtoull(how->argv[2], NULL, 10) : 0;
	c->deaf = s->clocks_differ && (c->attempt.job.b[15] & 3) == 0;
	if (c->code && how->argv[3] && c->attempt.number >= strtoull(how->argv[3], NULL, 10))
		c->code = 0;
	if (strtoul(value_of(how->env, "WITAN_INDEX"), NULL, 10) % 3 == 1)
		c->code = 0;
	c->homeless = how->create_workdir && strlen(how->directory) > root &&
		      !strstr(how->directory, "/work") && !make_home(h, how, how->directory + root);
	sim_later(s, begin_us(c->pid),
		  (struct happening){.kind = HAPPEN_BEGUN,
				     .host = h->index,
				     .a = w->life,
				     .b = (uint64_t)(uint32_t)c->pid});
}

static void die_later(struct sim *s, struct host *h, const struct child *c, uint64_t in_us,
		      uint64_t status)
{
	sim_later(s, in_us,
		  (struct happening){.kind = HAPPEN_CHILD,
				     .host = h->index,
				     .a = (uint64_t)(uint32_t)c->pid,
				     .b = status});
}

static void run_command(struct sim *s, struct host *h, struct child *c)
{
	c->runs = true;
	h->household->started++;
	truth_born(s, h, &c->attempt, c->epoch);
	check_jobs(s, c->attempt.job);
	always_check_start(s, c->attempt.job, c->fence);
	if (c->plan.size > 0) {
		c->printer = printer_start(s, h, c->attempt, &c->plan, c->ms);
		die_later(s, h, c, c->printer->interval_us, PRINTS);
		return;
	}
	files_append(h->files, spool_path(c->attempt, "out").s, BYTES("begun\n"));
	files_append(h->files, spool_path(c->attempt, "err").s, (struct bytes){0});
	if (c->pid % 3 == 0) /* these have a supervisor, which takes a quarter of the time */
		die_later(s, h, c, c->ms * 750, COMMAND_ENDED);
	die_later(s, h, c, c->ms * 1000, c->code << 8);
}

struct pass_context {
	struct sim *s;
	struct host *h;
};

static bool pass_parts(void *context, int32_t pid, uint32_t count)
{
	const struct pass_context *pass = context;
	struct child *c = child_of(pass->h->household, pid);

	if (pid % 7 == 0) /* as when the keeper lacks descriptors */
		return false;
	if (count != KEEPER_ALL_PARTS)
		return true;
	check_start(pass->s, pass->h, c, c->files);
	free((void *)c->files.data);
	c->files = (struct bytes){0};
	c->is_early = false;
	run_command(pass->s, pass->h, c);
	return true;
}

/* It has called exec, or could not. */
static void execute_effects(struct sim *s, struct host *h);

/* As the real keeper does, this may choose a job that is already being stopped. */
static void stop_for_shortage(struct sim *s, struct host *h)
{
	struct household *w = h->household;

	if (!w->keeper || w->children == 0 || !shortages_occur(s, w->children))
		return;
	const struct child *c = &w->child[rng_below(&s->rng, w->children)];

	if (!c->runs || c->is_saving)
		return;
	(void)keeper_evict(w->keeper, c->pid, END_REASON_SHORTAGE,
			   "stopped: its worker ran out of memory", w->outbox);
	execute_effects(s, h);
}

static void begun(struct sim *s, struct host *h, int32_t pid)
{
	struct household *w = h->household;
	struct child *c = child_of(w, pid);
	struct event e = {.kind = EVENT_SPAWNED, .spawned = {.token = c->token, .pid = pid}};

	if (c->homeless) {
		e.spawned.err = ERR_IO;
		e.spawned.workdir_missing = true;
		free((void *)c->files.data);
		*c = w->child[--w->children];
	} else if (host_now_us(s, h) >= c->by_us) {
		die_later(s, h, c, 0, SIGKILL);
	} else if (!c->is_early) {
		run_command(s, h, c);
	}
	step(s, h, &e);
	stop_for_shortage(s, h);
}

static void kill_child(struct sim *s, struct host *h, int32_t pid, int number)
{
	struct child *c = child_of(h->household, pid);

	if (c && c->is_saving && number == SIGTERM && keeper_let_save(h->household->keeper, pid))
		return;
	if (c)
		c->told = true;
	if (!c || ((c->term || c->deaf || c->is_saving) && number != SIGKILL))
		return;
	c->term = true;
	die_later(s, h, c, number == SIGKILL ? 100 : TERM_US, (uint64_t)number);
}

static void arm(struct sim *s, struct host *h)
{
	struct household *w = h->household;

	if (!w->keeper)
		return;
	uint64_t at = keeper_deadline_us(w->keeper);
	if (at == UINT64_MAX)
		return;
	at = host_when_us(s, h, at);
	if (w->wake_at <= at && w->wake_at > s->now_us)
		return;
	w->wake_at = at;
	sim_later(s, at - s->now_us,
		  (struct happening){
			  .kind = HAPPEN_KEEPER_WAKE, .host = h->index, .a = w->life, .b = at});
}

static void over(struct household *w)
{
	keeper_close(w->keeper);
	w->keeper = NULL;
	w->refuses_agent = false;
	w->life++;
	w->wake_at = UINT64_MAX;
}

static void to_agent(struct sim *s, struct host *h, struct bytes body, bool up)
{
	struct household *w = h->household;

	sim_later(s, HOP_US,
		  (struct happening){.kind = HAPPEN_TO_AGENT,
				     .host = h->index,
				     .life = w->agent_life,
				     .a = up,
				     .bytes = sim_copy(body),
				     .len = body.len});
}

void keeper_install(struct host *h, bool is_previous)
{
	h->household->next_is_previous = is_previous;
}

void keeper_outdate(struct host *h)
{
	h->household->release = "";
}

static void pass_to_agent(struct sim *s, struct host *h, struct bytes body)
{
	const char *release = h->household->release;
	AUTO_BUFFER encoded = BUFFER_INIT(KEEPER_FRAME_MAX);
	struct keeper_message message;

	if (release && keeper_message_decode(body, &message) == OK &&
	    message.type == KEEPER_LIST_END) {
		snprintf(message.list_end.release, sizeof(message.list_end.release), "%s", release);
		must_ok(keeper_message_encode(&message, &encoded));
		body = buffer_bytes(&encoded);
	}
	to_agent(s, h, body, true);
}

/* The real one would skip the field, and run the attempt under its worker's lease. */
static void check_previous_keeper(struct sim *s, const struct host *h, struct bytes body)
{
	struct keeper_message message;

	if (h->household->is_previous && keeper_message_decode(body, &message) == OK &&
	    message.type == KEEPER_SPAWN && message.spawn.own_lease.ms > 0)
		sim_break(s, "an attempt's keeper knows its lease", "host %u gets job %s", h->index,
			  id_text(message.attempt.job).s);
}

static void carry_out(struct sim *s, struct host *h, const struct effect *e)
{
	struct household *w = h->household;

	switch ((int)e->kind) {
	case EFFECT_SPAWN:
		spawn(s, h, &e->spawn);
		break;
	case EFFECT_KILL:
		kill_child(s, h, e->kill.pid, e->kill.signal);
		break;
	case EFFECT_AGENT:
		if (w->agent)
			pass_to_agent(s, h, e->send.body);
		break;
	case EFFECT_EXIT:
		if (w->agent)
			to_agent(s, h, (struct bytes){0}, false);
		w->agent = false;
		over(w);
		break;
	case EFFECT_LOG:
		sim_hash(s, e->log.text, strlen(e->log.text));
		if (s->loud)
			printf("[%llu.%03llu] %u keeper: %s\n",
			       (unsigned long long)(s->now_us / 1000000),
			       (unsigned long long)(s->now_us / 1000 % 1000), h->index,
			       e->log.text);
		break;
	default:
		never("a keeper asks for nothing else");
	}
}

static void execute_effects(struct sim *s, struct host *h)
{
	struct household *w = h->household;
	uint64_t life = w->life;

	for (size_t i = 0; i < outbox_count(w->outbox) && w->life == life; i++)
		carry_out(s, h, outbox_at(w->outbox, i));
	outbox_clear(w->outbox);
	arm(s, h);
}

static void pass_hold(struct household *w, uint64_t now_us)
{
	struct output_hold hold;
	struct child *c = child_of(w, keeper_take_hold(w->keeper, &hold));

	if (c && c->printer)
		output_limit_hold(&c->printer->limit, &hold, now_us);
}

static void step(struct sim *s, struct host *h, struct event *e)
{
	e->now_us = host_now_us(s, h);
	e->wall_us = host_wall_us(s, h);
	keeper_step(h->household->keeper, e, h->household->outbox);
	pass_hold(h->household, e->now_us);
	keeper_pass_parts(h->household->keeper, e, pass_parts, &(struct pass_context){s, h},
			  h->household->outbox);
	execute_effects(s, h);
}

void keeper_refuse_agent(struct sim *s, struct host *h)
{
	struct household *w = h->household;

	if (!w->keeper)
		return;
	w->refuses_agent = true;
	if (w->agent && h->node)
		to_agent(s, h, (struct bytes){0}, false);
	keeper_agent_gone(s, h);
}

/* Its processes run on beside the next keeper, until this one would have signalled the first. */
static void abandon_keeper(struct sim *s, struct host *h)
{
	struct household *w = h->household;
	const uint64_t deadline_us = keeper_deadline_us(w->keeper);

	for (size_t i = 0; i < w->children; i++) {
		if (!w->child[i].runs)
			die_later(s, h, &w->child[i], 0, SIGKILL);
		else if (deadline_us != UINT64_MAX)
			die_later(s, h, &w->child[i], host_when_us(s, h, deadline_us) - s->now_us,
				  SIGKILL);
	}
	over(w);
}

/* What the agent's driver does with a message for a keeper that refuses it. */
static void handle_refusal(struct sim *s, struct host *h, struct bytes body)
{
	const struct keeper_message answer = {.type = KEEPER_UNREACHABLE,
					      .problem = "its keeper refuses the agent"};
	struct keeper_message request;
	AUTO_BUFFER encoded = BUFFER_INIT(KEEPER_FRAME_MAX);

	must_ok(keeper_message_decode(body, &request));
	if (request.type == KEEPER_LIST && request.may_replace) {
		abandon_keeper(s, h);
		return;
	}
	must_ok(keeper_message_encode(&answer, &encoded));
	h->household->agent_life = h->life;
	to_agent(s, h, buffer_bytes(&encoded), false);
}

void keeper_effect(struct sim *s, struct host *h, const struct effect *e)
{
	struct household *w = h->household;

	if (e->send.body.len == 0) {
		keeper_agent_gone(s, h);
		return;
	}
	if (w->refuses_agent)
		handle_refusal(s, h, e->send.body);
	if (w->refuses_agent)
		return;
	if (!w->keeper) {
		struct keeper_config c = {.now_us = host_now_us(s, h) + BIRTH_US,
					  .cgroup = "",
					  .isolation_test.result = SELF_TEST_PASSED,
					  .capabilities = EXEC_CAPS_ALWAYS | EXEC_CAP_OWN_LEASE |
							  EXEC_CAP_FILES | EXEC_CAPS_WITH_FILES |
							  EXEC_CAP_MEMORY | EXEC_CAP_CPU};

		w->is_previous = w->next_is_previous;
		w->release = w->is_previous ? RELEASE_OLDEST_PEER : NULL;
		if (w->is_previous)
			c.capabilities &= ~(uint32_t)EXEC_CAP_OWN_LEASE;
		w->keeper = keeper_open(&c);
		w->life++;
		w->wake_at = UINT64_MAX;
		w->agent = false;
	}
	if (!w->agent || w->agent_life != h->life) {
		w->agent = true;
		w->agent_life = h->life;
		sim_later(s, BIRTH_US,
			  (struct happening){.kind = HAPPEN_TO_KEEPER,
					     .host = h->index,
					     .life = h->life,
					     .a = w->life,
					     .b = 1});
		sim_later(s, BIRTH_US,
			  (struct happening){.kind = HAPPEN_TO_AGENT,
					     .host = h->index,
					     .life = h->life,
					     .a = 1});
	}
	sim_later(s, BIRTH_US,
		  (struct happening){.kind = HAPPEN_TO_KEEPER,
				     .host = h->index,
				     .life = h->life,
				     .a = w->life,
				     .b = 1,
				     .bytes = sim_copy(e->send.body),
				     .len = e->send.body.len});
}

void keeper_agent_gone(struct sim *s, struct host *h)
{
	struct household *w = h->household;

	if (!w->keeper || !w->agent)
		return;
	w->agent = false;
	sim_later(s, HOP_US,
		  (struct happening){
			  .kind = HAPPEN_TO_KEEPER, .host = h->index, .a = w->life, .b = 0});
}

static void command_ends(struct sim *s, struct host *h, int32_t pid)
{
	struct household *w = h->household;
	struct child *c = child_of(w, pid);

	if (!c || c->told || !w->keeper)
		return;
	c->is_saving = true;
	keeper_report_command_end(w->keeper, pid, w->outbox);
	execute_effects(s, h);
}

static void child_prints(struct sim *s, struct host *h, int32_t pid)
{
	struct child *c = child_of(h->household, pid);

	if (!c)
		return;
	const enum print_step result = printer_step(s, c->printer);
	struct event e = {.kind = EVENT_CHILD_OUTPUT,
			  .exited = {.pid = pid,
				     .out_size = c->printer->printed[STREAM_OUT],
				     .err_size = c->printer->printed[STREAM_ERR]}};

	if (result == PRINT_FINISHED)
		die_later(s, h, c, 0, c->code << 8);
	else
		die_later(s, h, c, result == PRINT_WROTE ? c->printer->interval_us : PRINT_WAIT_US,
			  PRINTS);
	if (result == PRINT_WROTE && h->household->keeper)
		step(s, h, &e);
}

/* The wait status that the job's record must reflect. */
static int32_t expected_status(const struct child *c, int32_t status)
{
	if (status != 0)
		return status;
	if (c->told)
		return SIGTERM;
	return c->printer && c->printer->has_lost_end ? EX_IOERR << 8 : 0;
}

static void child_ends(struct sim *s, struct host *h, const struct happening *what)
{
	struct household *w = h->household;
	struct child *c = child_of(w, (int32_t)what->a);

	if (!c)
		return;
	struct event e = {.kind = EVENT_EXITED};
	e.exited.pid = c->pid;
	e.exited.status = (int32_t)what->b;
	e.exited.cpu_us = c->runs ? usage_cpu_us(&c->attempt) : 0; /* 0 if killed before exec */
	e.exited.peak_memory = USAGE_PEAK_MIB << 20;
	if (s->file_checks && what->b != SIGKILL && !c->is_early)
		file_checks_save(h, c->attempt);
	if (s->checks_retention && what->b != SIGKILL && c->runs)
		interim_save(s, h, c->attempt);
	if (c->leaves_directory && what->b == c->code << 8)
		unpacked_leave(s, h, c->attempt, &e);
	e.exited.clean = c->pid % 2 == 0 && !c->is_early &&
			 !files_have(h->files, spool_path(c->attempt, RESULTS_FILE).s) &&
			 !files_have(h->files, spool_path(c->attempt, CHECKPOINT_FILE).s);
	if (c->printer)
		printer_exit(s, c->printer, &e);
	if (e.exited.clean)
		files_drop(h->files, spool_path(c->attempt, "").s);
	if (!c->is_early)
		truth_ended(s, &c->attempt, expected_status(c, (int32_t)what->b));
	free((void *)c->files.data);
	*c = w->child[--w->children];
	if (w->keeper)
		step(s, h, &e);
}

void keeper_happens(struct sim *s, struct host *h, const struct happening *what)
{
	struct household *w = h->household;
	struct event e = {.kind = EVENT_WAKE};

	switch ((int)what->kind) {
	case HAPPEN_TO_AGENT:
		e.kind = EVENT_KEEPER;
		e.keeper.up = what->a;
		e.keeper.body = bytes_of(what->bytes, what->len);
		host_tell(s, h, &e);
		break;
	case HAPPEN_TO_KEEPER:
		if (!w->keeper || what->a != w->life)
			break;
		if (!what->b && w->agent)
			break; /* the machine slept, and another agent came before this was heard */
		e.kind = EVENT_AGENT;
		e.agent.up = what->b;
		e.agent.body = bytes_of(what->bytes, what->len);
		check_previous_keeper(s, h, e.agent.body);
		step(s, h, &e);
		break;
	case HAPPEN_KEEPER_WAKE:
		if (!w->keeper || what->a != w->life || what->b != w->wake_at)
			break;
		w->wake_at = UINT64_MAX;
		step(s, h, &e);
		break;
	case HAPPEN_BEGUN:
		if (w->keeper && what->a == w->life)
			begun(s, h, (int32_t)what->b);
		break;
	case HAPPEN_CHILD:
		if (what->b == COMMAND_ENDED)
			command_ends(s, h, (int32_t)what->a);
		else if (what->b == PRINTS)
			child_prints(s, h, (int32_t)what->a);
		else
			child_ends(s, h, what);
		break;
	default:
		never("not a keeper's business");
	}
}

static void all_gone(struct sim *s, struct household *w)
{
	for (size_t i = 0; i < w->children; i++) {
		if (!w->child[i].is_early)
			truth_gone(s, &w->child[i].attempt);
		if (w->child[i].printer)
			w->child[i].printer->is_running = false;
		free((void *)w->child[i].files.data);
	}
	w->children = 0;
}

void keeper_kill(struct sim *s, struct host *h)
{
	struct household *w = h->household;

	all_gone(s, w); /* they asked to die with it */
	if (!w->keeper)
		return;
	if (w->agent && h->node)
		to_agent(s, h, (struct bytes){0}, false);
	w->agent = false;
	over(w);
}

void keeper_power_lost(struct sim *s, struct host *h)
{
	all_gone(s, h->household);
	h->household->agent = false;
	if (h->household->keeper)
		over(h->household);
}

uint32_t household_running(const struct sim *s, struct id job)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < s->hosts; i++) {
		const struct household *w = s->host[i].household;
		for (size_t c = 0; c < w->children; c++)
			count += w->child[c].runs &&
				 s->host[i].frozen_until + THAW_US <= s->now_us &&
				 id_equal(w->child[c].attempt.job, job);
	}
	return count;
}

bool household_runs(const struct sim *s, struct attempt a)
{
	for (uint32_t i = 0; i < s->hosts; i++) {
		const struct household *w = s->host[i].household;

		for (size_t c = 0; c < w->children; c++)
			if (w->child[c].runs && s->host[i].frozen_until + THAW_US <= s->now_us &&
			    attempt_equal(w->child[c].attempt, a))
				return true;
	}
	return false;
}

bool household_knows_own_leases(const struct host *h)
{
	return !h->household->is_previous;
}

uint32_t household_started(const struct sim *s)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < s->hosts; i++)
		count += s->host[i].household->started;
	return count;
}

void household_thawed(struct sim *s, struct host *h)
{
	const struct household *w = h->household;

	for (size_t c = 0; h->frozen_until + THAW_US <= s->now_us && c < w->children; c++)
		check_jobs(s, w->child[c].attempt.job);
}
