/* Steps the wall clock of one host or of all, ahead or back by up to ten days, and corrects it
 * before the suspension ends. Meanwhile the director may change; entries are added before and after.
 *
 * No scheduled instant may run twice, and nothing may be deleted before its time. After the
 * correction every entry must run within one period, and new records must carry the right time. */
#include "test/sim/clocks.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/clock_step.h"
#include "core/base/grow.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "core/proto/rpc.h"
#include "sched/shared/api/calendar.h"
#include "sched/shared/job/records/codec.h"
#include "sched/shared/job/records/state_key.h"
#include "sched/shared/job/spec/idempotency.h"
#include "sched/shared/state/kv.h"
#include "sched/worker/spool.h"
#include "test/sim/database.h"
#include "test/sim/sim.h"

#define SECOND_US UINT64_C(1000000)
#define HOUR_US   (3600 * SECOND_US)
#define HOSTS     5u /* the last is a worker that stays absent */
#define STEPS     3u
#define POLICIES  3u /* of enum catchup */
#define ENTRIES   (POLICIES + 2 * STEPS)
#define PERIOD_S  20u
#define KEEP_S    3600u /* longer than a run, and shorter than a step */
/* The shortest step, so that a run never reaches the instants that started early. */
#define STEP_MIN_US (2 * HOUR_US)
#define STEP_MAX_US (240 * HOUR_US)
/* For a commit, and for a director to notice the correction at its next event. */
#define SLACK_US (2 * SECOND_US)

struct calendar_job {
	uint32_t entry;
	uint64_t scheduled_us;
};

struct clocks {
	struct sim *sim;
	struct calendar_job *jobs;
	size_t job_count, job_capacity;
	uint32_t entries;
	uint64_t on_time_us[ENTRIES]; /* the last instant that ran when it was due */
	uint64_t added_us[ENTRIES];   /* by the right clock */
	uint64_t right_since_us;      /* UINT64_MAX while a clock is wrong */
	struct job earlier_job;       /* ended just before the step */
};

static struct clocks *active;

static uint64_t true_wall_us(const struct sim *s)
{
	return WALL_BASE_US + s->now_us;
}

static bool is_recent(const struct sim *s, uint64_t wall_us)
{
	return wall_us <= true_wall_us(s) + SLACK_US && wall_us + SLACK_US >= true_wall_us(s);
}

/* --- Checks of committed records --- */

static void check_calendar_job(struct clocks *c, const struct job *job)
{
	static const char variable[] = "WITAN_SCHEDULED=";
	const char *env = memmem(job->spec.env.data, job->spec.env.len, variable, strlen(variable));
	struct calendar_job run = {0};
	char text[24];

	if (!env)
		return;
	snprintf(text, sizeof(text), "%.20s", env + strlen(variable));
	enum err err = text_to_time(text, &run.scheduled_us);
	run.entry = (uint32_t)strtoul(job->spec.name + 1, NULL, 10);
	must(err == OK && run.entry < c->entries);
	for (size_t i = 0; i < c->job_count; i++)
		if (c->jobs[i].entry == run.entry && c->jobs[i].scheduled_us == run.scheduled_us)
			sim_break(c->sim, "no scheduled instant runs twice", "%s at %s",
				  job->spec.name, text);
	if (is_recent(c->sim, job->submitted_us) &&
	    run.scheduled_us + CLOCK_STEP_MIN_US + SLACK_US < c->added_us[run.entry])
		sim_break(c->sim, "no entry catches up on the time before it was added", "%s at %s",
			  job->spec.name, text);
	GROW(c->jobs, c->job_capacity, c->job_count + 1, 256);
	c->jobs[c->job_count++] = run;
	if (is_recent(c->sim, run.scheduled_us))
		c->on_time_us[run.entry] = run.scheduled_us;
}

static void check_new_time(struct clocks *c, const char *field, uint64_t before_us,
			   uint64_t after_us)
{
	if (after_us != before_us && after_us != 0 && c->sim->now_us >= c->right_since_us &&
	    !is_recent(c->sim, after_us))
		sim_break(c->sim, "new records get the right time", "a job was %s at %s", field,
			  text_time(after_us).s);
}

static void check_job(struct clocks *c, struct bytes before, struct bytes after)
{
	struct job was = {0}, is;
	enum err err = before.len ? job_decode(before, &was) : OK;

	must(err == OK);
	err = job_decode(after, &is);
	must(err == OK);
	if (before.len == 0)
		check_calendar_job(c, &is);
	check_new_time(c, "submitted", was.submitted_us, is.submitted_us);
	check_new_time(c, "assigned", was.assigned_us, is.assigned_us);
	check_new_time(c, "ended", was.ended_us, is.ended_us);
}

/* A record that was written while the clock was behind keeps that time, and expires by it. */
static void check_deletion(struct sim *s, enum state_kind kind, struct bytes record)
{
	static const char rule[] = "a step deletes nothing";
	struct idempotency_record key;
	struct job job;

	if (kind == STATE_WORKER)
		sim_break(s, rule, "a worker was removed");
	if (kind == STATE_JOB && job_decode(record, &job) == OK &&
	    job.ended_us + KEEP_S * SECOND_US > true_wall_us(s))
		sim_break(s, rule, "job %s ended at %s", id_text(job.id).s,
			  text_time(job.ended_us).s);
	if (kind == STATE_IDEMPOTENCY && idempotency_record_decode(record, &key) == OK &&
	    key.expires_us > true_wall_us(s))
		sim_break(s, rule, "an idempotency key was valid until %s",
			  text_time(key.expires_us).s);
}

void clocks_observe(const struct kv *state, struct bytes key, struct bytes value, bool deleted)
{
	struct bytes name, before;

	if (!active)
		return;
	const enum state_kind kind = state_key_kind(key, &name);

	if (kv_get(state, key, &before) != OK)
		before = (struct bytes){0};
	if (deleted)
		check_deletion(active->sim, kind, before);
	else if (kind == STATE_JOB)
		check_job(active, before, value);
}

/* --- The run --- */

static void advance(struct sim *s, uint64_t duration_us)
{
	(void)sim_run(s, s->now_us + duration_us);
}

static struct host *director(struct sim *s)
{
	struct host *h = check_director(s);

	if (!h)
		sim_break(s, "there is a director", "none");
	return h ? h : &s->host[0];
}

static void add_entry(struct clocks *c, enum catchup catchup)
{
	struct calendar_record record = {.zone_name = "UTC",
					 .text = BYTES("[job]\nrun = work 1 0\n"),
					 .settings = BYTES("\x90"),
					 .catchup = catchup};
	struct buffer request;
	char name[16];

	c->added_us[c->entries] = true_wall_us(c->sim);
	snprintf(name, sizeof(name), "e%u", c->entries);
	snprintf(record.cron, sizeof(record.cron), "%u/%u * * * * *", c->entries++, PERIOD_S);
	buffer_init(&request, FRAME_MAX);
	struct calendar_put_request message = {.record = record};

	snprintf(message.name, sizeof(message.name), "%s", name);
	enum err err = calendar_put_request_encode(&message, &request);
	must(err == OK);
	person_asks(c->sim, director(c->sim), RPC_CALENDAR_PUT, &request);
	buffer_fini(&request);
}

/* Submit a job with a client whose clock is right, and see it end. */
static struct job run_job(struct sim *s)
{
	struct job job = {0};
	struct id id;

	load_one(s, director(s)->index, 1, 0, ON_LOST_RESTART);
	advance(s, rng_between(&s->rng, 3 * SECOND_US, 7 * SECOND_US));
	if (!load_job(s, load_offered(s) - 1, &id) || !truth_job(s, id, &job) ||
	    job.state != JOB_DONE)
		sim_break(s, "a new job runs", "it is %s", job_state_name(job.state));
	return job;
}

static bool has_output(struct sim *s, const struct job *job)
{
	const struct host *runner = host_of_id(s, job->worker);

	return runner && files_have(runner->files, spool_path(job_attempt(job), "out").s);
}

static void start_cluster(struct clocks *c)
{
	struct sim *s = c->sim;

	for (uint32_t i = 0; i < HOSTS; i++) {
		s->host[i].config.history_keep_s = s->host[i].config.output_keep_s = KEEP_S;
		host_start(s, &s->host[i]);
	}
	load_begin(s, (struct load_wish){0});
	advance(s, 20 * SECOND_US);
	host_power(s, &s->host[HOSTS - 1]);
	for (enum catchup catchup = 0; catchup < POLICIES; catchup++)
		add_entry(c, catchup);
	advance(s, 90 * SECOND_US);
}

static void step_clocks(struct sim *s)
{
	const uint64_t size_us = rng_between(&s->rng, STEP_MIN_US, STEP_MAX_US);
	const bool ahead = rng_below(&s->rng, 2), all = rng_below(&s->rng, 2);
	const struct host *one =
		rng_below(&s->rng, 2) ? director(s) : &s->host[rng_below(&s->rng, HOSTS - 1)];

	for (uint32_t i = 0; i < HOSTS; i++)
		if (all || &s->host[i] == one)
			s->host[i].wall_offset_us = ahead ? size_us : 0 - size_us;
}

static void check_recovery(struct clocks *c)
{
	struct sim *s = c->sim;
	const uint64_t corrected_us = true_wall_us(s);

	advance(s, PERIOD_S * SECOND_US + SLACK_US);
	for (uint32_t i = 0; i < c->entries; i++)
		if (c->on_time_us[i] < corrected_us)
			sim_break(s, "the calendar resumes within one period",
				  "e%u last ran on time at %s", i, text_time(c->on_time_us[i]).s);
	(void)run_job(s);
	if (!has_output(s, &c->earlier_job))
		sim_break(s, "a step deletes nothing", "the output of job %s is gone",
			  id_text(c->earlier_job.id).s);
}

static void step_and_correct(struct clocks *c)
{
	struct sim *s = c->sim;
	struct host *killed = NULL;

	do /* some simulated jobs leave no files */
		c->earlier_job = run_job(s);
	while (!s->broken && !has_output(s, &c->earlier_job));
	c->right_since_us = UINT64_MAX;
	step_clocks(s);
	advance(s, rng_between(&s->rng, SECOND_US, 70 * SECOND_US));
	add_entry(c, (enum catchup)rng_below(&s->rng, POLICIES));
	advance(s, rng_between(&s->rng, SECOND_US, 15 * SECOND_US));
	const uint64_t change = rng_below(&s->rng, 3);

	if (change == 1)
		switch_over(s, director(s), "");
	if (change == 2) {
		killed = director(s);
		host_kill(s, killed);
	}
	advance(s, 15 * SECOND_US);
	add_entry(c, (enum catchup)rng_below(&s->rng, POLICIES));
	advance(s, rng_between(&s->rng, SECOND_US, 100 * SECOND_US));
	for (uint32_t i = 0; i < HOSTS; i++)
		s->host[i].wall_offset_us = 0;
	c->right_since_us = s->now_us + SLACK_US;
	if (killed) /* only now: an agent that starts with a wrong clock sees no step */
		host_start(s, killed);
	check_recovery(c);
	/* Most steps follow while the previous one still counts. */
	advance(s, (rng_below(&s->rng, 4) ? 20 : CLOCK_STEP_SUSPENSION_S) * SECOND_US);
}

bool clocks_run(uint64_t seed, const char *store, bool loud)
{
	struct sim *s = sim_open(seed, HOSTS, 3);
	struct clocks c = {.sim = s};

	s->loud = loud;
	if (store && !sim_database_open(s, store))
		sim_break(s, "the store is known", "`%s`", store);
	active = &c;
	start_cluster(&c);
	for (uint32_t i = 0; i < STEPS && !s->broken; i++)
		step_and_correct(&c);
	active = NULL;
	const bool passed = !s->broken;

	if (passed)
		printf("seed %" PRIu64 ": %u clock steps, %zu calendar jobs\n", seed, STEPS,
		       c.job_count);
	else
		printf("seed %" PRIu64 ": at %.3f s: %s: %s\n", seed, (double)s->now_us / 1e6,
		       s->broken, s->broken_text);
	free(c.jobs);
	sim_close(s);
	return passed;
}
