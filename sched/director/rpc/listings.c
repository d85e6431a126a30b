/* The tables that the director shows. */
#include <stdio.h>
#include <string.h>

#include "core/base/must.h"
#include "core/base/text.h"
#include "core/proto/listing.h"
#include "sched/director/control/internal.h"

#define COMMAND_SHORT 25u
#define COMMAND_LONG  512u

static const char *const jobs_names[] = {"ID",   "NAME",     "STATE",   "WORKER",     "ATTEMPT",
					 "CODE", "AGE",      "+REASON", "+SUBMITTED", "+PRIORITY",
					 "+UID", "+UNKNOWN", "+STEP",   "+ARRAY",     NULL};
static const char *const job_names[] = {
	"ID",      "NAME",      "STATE",           "UNKNOWN",  "WORKER",  "ATTEMPT",   "CODE",
	"SIGNAL",  "REASON",    "COMMAND",         "PRIORITY", "ON LOST", "UID",       "USER",
	"TIMEOUT", "SUBMITTED", "ASSIGNED",        "BEGAN",    "ENDED",   "OUT BYTES", "ERR BYTES",
	"LIMITS",  "ARRAY",     "FAILED ELEMENTS", NULL};
static const char *const steps_names[] = {
	"STEP",    "NAME",   "STATE",  "WORKER",     "ATTEMPT",    "CODE", "TOOK",
	"COMMAND", "+BEGAN", "+ENDED", "+OUT BYTES", "+ERR BYTES", NULL};
static const char *const workers_names[] = {"ID",    "NAME",     "ADDRESS",     "STATE",
					    "SLOTS", "JOBS",     "LAST HEARD",  "VERSION",
					    "WHY",   "+ENABLED", "+LEASE OVER", NULL};

void sheet_answer(struct director *d, const struct reply *to, struct sheet *s, struct outbox *o)
{
	buffer_clear(&d->body);
	if (sheet_put(s, &d->body) == OK)
		call_answer(o, to, EXIT_GOOD, buffer_bytes(&d->body), "");
	else
		call_answer(o, to, EXIT_OTHER, (struct bytes){0},
			    "the table is too large: ask for fewer rows");
	sheet_fini(s);
}

/* `12s`, `3m 5s`, `2h 10m`, `3d 4h` */
static void sheet_span(struct sheet *s, uint64_t from_us, uint64_t to_us)
{
	uint64_t t = to_us > from_us ? (to_us - from_us) / 1000000 : 0;
	unsigned long long days = t / 86400, hours = t / 3600, minutes = t / 60, seconds = t;

	if (days)
		sheet_format(s, "%llud %lluh", days, hours % 24);
	else if (hours)
		sheet_format(s, "%lluh %llum", hours, minutes % 60);
	else if (minutes)
		sheet_format(s, "%llum %llus", minutes, seconds % 60);
	else
		sheet_format(s, "%llus", seconds);
}

/* Seconds since 1970; nil when it has not happened. */
static void sheet_stamp(struct sheet *s, uint64_t stamp_us)
{
	if (stamp_us)
		sheet_text(s, text_time(stamp_us).s);
	else
		sheet_nil(s);
}

static void sheet_worker(const struct director *d, struct sheet *s, struct id worker)
{
	const struct hand *h = id_is_none(worker) ? NULL : crew_find(&d->crew, worker);
	char name[NAME_MAX_LEN + 1];

	if (h)
		sheet_text(s, hand_name(h, name));
	else if (!id_is_none(worker))
		sheet_text(s, id_text(worker).s);
	else
		sheet_nil(s);
}

/* Who stands behind others at a worker has been given to it, and does not run. */
static const char *state_text(const struct director *d, const struct entry *e,
			      const struct job *job)
{
	if (job_is_array(job))
		return array_state(d, e, job);
	return job_state_name(e->behind ? JOB_QUEUED : job->state);
}

static void sheet_state(const struct director *d, struct sheet *s, const struct entry *e,
			const struct job *job)
{
	sheet_format(s, "%s%s", state_text(d, e, job), entry_is_unknown(e) ? " (unknown)" : "");
}

static void sheet_code(struct sheet *s, const struct job *job)
{
	bool given_up = job->state == JOB_CANCELLED || job->state == JOB_ABORTED;
	bool told = !given_up || job->began_us > 0; /* else nobody told of an end */

	if (job_is_ended(job->state) && job->code >= 0 && told)
		sheet_u64(s, (uint64_t)job->code);
	else
		sheet_nil(s);
}

/* A job that waits always says why, and one whose worker can not be reached says that. */
static void sheet_reason(const struct director *d, struct sheet *s, const struct entry *e,
			 const struct job *job)
{
	char why[WHY_MAX];

	if (job_is_array(job) && job->state == JOB_QUEUED && array_count_all(d, e, job).run > 0)
		sheet_text(s, array_why(d, e, job, why));
	else if (job->state == JOB_QUEUED && job->why[0])
		sheet_format(s, "%s; %s", job->why, role_why(d, e, why));
	else if (job->state == JOB_QUEUED)
		sheet_text(s, role_why(d, e, why));
	else if (job->state == JOB_PENDING)
		sheet_text(s, after_why(d, job, why));
	else if (entry_is_unknown(e))
		sheet_text(s, hand_refusal(d, e, why));
	else if (e->behind)
		sheet_text(s, "next at that worker, when a slot is free there");
	else
		sheet_text(s, job->why);
}

/* A command as one line, cut where it is long. */
static void sheet_command(struct sheet *s, struct bytes command, size_t size)
{
	char line[COMMAND_LONG];
	size_t at = 0;
	struct unpack u;
	uint32_t n;

	must(size <= sizeof(line));
	unpack_init(&u, command);
	n = unpack_array(&u, 1);
	line[0] = '\0';
	for (uint32_t i = 0; i < n && at < size; i++) {
		struct bytes text = unpack_text(&u, JOB_TEXT_MAX);
		int len = snprintf(line + at, size - at, "%s%.*s", i ? " " : "", (int)text.len,
				   (const char *)text.at);

		must(len >= 0);
		at += (size_t)len;
	}
	sheet_text(s, line);
}

/* What nobody named is known by how its command begins. */
static void sheet_name(struct sheet *s, const struct job *job)
{
	if (job->task.name[0])
		sheet_text(s, job->task.name);
	else
		sheet_command(s, task_step(&job->task, 0).command, COMMAND_SHORT);
}

static void jobs_row(struct director *d, struct sheet *s, const struct entry *e)
{
	char why[WHY_MAX];
	struct job job;

	if (e->fresh || ledger_array(&d->ledger, e) || director_read(d, e, &job) != OK)
		return;
	sheet_text(s, id_text(job.id).s);
	sheet_name(s, &job);
	sheet_state(d, s, e, &job);
	sheet_worker(d, s, job.worker);
	sheet_u64(s, job.number);
	sheet_code(s, &job);
	sheet_span(s, job.submitted_us, d->wall_us);
	sheet_reason(d, s, e, &job);
	sheet_stamp(s, job.submitted_us);
	sheet_u64(s, job.task.priority);
	sheet_u64(s, job.uid);
	sheet_bool(s, entry_is_unknown(e));
	if (job.strands.len)
		sheet_format(s, "%u-%u/%u", job.step + 1, task_block_end(&job.task, job.step),
			     task_steps(&job.task));
	else if (job_shares(&job))
		sheet_format(s, "%u/%u %s", job.step + 1, task_steps(&job.task),
			     task_step(&job.task, job.step).name);
	else
		sheet_nil(s);
	if (job_is_array(&job))
		sheet_text(s, array_why(d, e, &job, why));
	else
		sheet_nil(s);
}

/* Whoever runs, by their workers: those that wait may be a million. What is left of `left`. */
static uint32_t running_rows(struct director *d, struct sheet *s, uint32_t left)
{
	for (uint32_t i = 0; i < d->crew.count; i++)
		for (const struct entry *e = d->crew.hand[i]->jobs; e && left > 0;
		     e = e->hand_newer, left--)
			jobs_row(d, s, e);
	return left;
}

static void failed_rows(struct director *d, struct sheet *s, uint32_t left)
{
	for (const struct entry *e = d->ledger.ended.newest; e && left > 0; e = e->older) {
		if (e->state != JOB_FAILED && e->state != JOB_ABORTED)
			continue;
		jobs_row(d, s, e);
		left--;
	}
}

/* Newest first: those not ended, then, when asked for, those that have. Where a whole list has too few rows for that, whoever
 * runs comes first, and a quarter is for those that ended. */
void sheet_jobs(struct director *d, const struct reply *to, struct bytes arguments,
		struct outbox *o)
{
	const char *names[sizeof(jobs_names) / sizeof(jobs_names[0])];
	struct jobs_ask ask;
	uint32_t left, ended = 0;
	bool crowded;
	struct sheet s;

	if (jobs_ask_get(arguments, &ask) != OK) {
		call_answer(o, to, EXIT_USAGE, (struct bytes){0}, "the question can not be read");
		return;
	}
	left = ask.limit && ask.limit < JOBS_SHEET_MAX ? ask.limit : JOBS_SHEET_MAX;
	memcpy(names, jobs_names, sizeof(names));
	if (d->ledger.arrays.by_id.count > 0)
		names[sizeof(names) / sizeof(names[0]) - 2]++; /* shown, and not only on demand */
	sheet_init(&s, names, FRAME_MAX / 2);
	if (ask.failed) {
		failed_rows(d, &s, left);
		sheet_answer(d, to, &s, o);
		return;
	}
	if (ask.all && left == JOBS_SHEET_MAX)
		ended = d->ledger.ended.count < left / 4 ? d->ledger.ended.count : left / 4;
	crowded = left == JOBS_SHEET_MAX && d->ledger.active.count > left - ended;
	left -= ended;
	if (crowded)
		left = running_rows(d, &s, left);
	for (const struct entry *e = d->ledger.active.newest; e && left > 0; e = e->older) {
		if (crowded && e->hand)
			continue;
		jobs_row(d, &s, e);
		left--;
	}
	left += ended;
	for (const struct entry *e = ask.all ? d->ledger.ended.newest : NULL; e && left > 0;
	     e = e->older, left--)
		jobs_row(d, &s, e);
	sheet_answer(d, to, &s, o);
}

static const char *on_lost_name(enum on_lost on_lost)
{
	static const char *const name[] = {"restart", "fail", "hold"};

	must(on_lost <= ON_LOST_HOLD);
	return name[on_lost];
}

/* Of an array how its elements are, and who has failed; of an element whose it is. */
static void sheet_array(const struct director *d, struct sheet *s, const struct entry *e,
			const struct job *job)
{
	char text[WHY_MAX];

	if (job_is_array(job))
		sheet_format(s, "%s: %s", array_text(&job->task.array).s,
			     array_why(d, e, job, text));
	else if (job_is_element(job))
		sheet_format(s, "%s.%u", id_text(job->array).s, job->index);
	else
		sheet_nil(s);
	if (job_is_array(job))
		sheet_text(s, array_failed(d, e, job, text));
	else
		sheet_nil(s);
}

void sheet_job(struct director *d, const struct reply *to, struct entry *e, struct outbox *o)
{
	struct sheet s;
	struct job job;

	if (director_read(d, e, &job) != OK) {
		call_answer(o, to, EXIT_OTHER, (struct bytes){0}, "the job is no longer known");
		return;
	}
	sheet_init(&s, job_names, FRAME_MAX / 2);
	sheet_text(&s, id_text(job.id).s);
	sheet_text(&s, job.task.name);
	sheet_text(&s, state_text(d, e, &job));
	sheet_bool(&s, entry_is_unknown(e));
	sheet_worker(d, &s, job.worker);
	sheet_u64(&s, job.number);
	sheet_code(&s, &job);
	if (job.signal > 0)
		sheet_u64(&s, (uint64_t)job.signal);
	else
		sheet_nil(&s);
	sheet_reason(d, &s, e, &job);
	sheet_command(&s, task_step(&job.task, job.step).command, COMMAND_LONG);
	sheet_u64(&s, job.task.priority);
	sheet_text(&s, on_lost_name(job.task.on_lost));
	sheet_u64(&s, job.uid);
	sheet_text(&s, job.task.user);
	if (job.task.timeout_ms)
		sheet_span(&s, 0, job.task.timeout_ms * 1000);
	else
		sheet_nil(&s);
	sheet_stamp(&s, job.submitted_us);
	sheet_stamp(&s, job.assigned_us);
	sheet_stamp(&s, job_is_held(job.state) ? e->ended_us : job.began_us);
	sheet_stamp(&s, job.ended_us);
	sheet_u64(&s, job.out_size);
	sheet_u64(&s, job.err_size);
	sheet_text(&s, bounds_text(&job.task.terms.bounds).s);
	sheet_array(d, &s, e, &job);
	sheet_answer(d, to, &s, o);
}

/* A step that is under way, or is to come next, is as its job is; another as it was left. */
static void step_row(const struct director *d, struct sheet *s, const struct job *all, uint32_t i)
{
	struct job one = *all;
	const struct job *job = all->strands.len && block_look(&one, i) ? &one : all;
	struct stepped was = stepped_get(job->stepped, i);
	struct step step = task_step(&job->task, i);
	bool now = i == job->step && !job_is_ended(job->state) && (job != all || !all->strands.len);

	if (task_steps(&job->task) == 1 && job_is_ended(job->state))
		was = (struct stepped){.state = job->code == 0 ? STEP_GOOD : STEP_FAILED,
				       .code = job->code,
				       .began_us = job->began_us,
				       .ended_us = job->ended_us,
				       .out_size = job->out_size,
				       .err_size = job->err_size};
	if (now || task_steps(&job->task) == 1) {
		was.worker = job->worker;
		was.number = job->number;
	}
	sheet_u64(s, i + 1);
	sheet_text(s, step.name);
	sheet_text(s, now ? job_state_name(job->state) : step_state_name(was.state));
	sheet_worker(d, s, was.worker);
	sheet_u64(s, was.number);
	if (was.ended_us && was.code >= 0 && !now)
		sheet_u64(s, (uint64_t)was.code);
	else
		sheet_nil(s);
	if (was.began_us && was.ended_us && !now)
		sheet_span(s, was.began_us, was.ended_us);
	else
		sheet_nil(s);
	sheet_command(s, step.command, COMMAND_LONG);
	sheet_stamp(s, was.began_us);
	sheet_stamp(s, was.ended_us);
	sheet_u64(s, was.out_size);
	sheet_u64(s, was.err_size);
}

void sheet_steps(struct director *d, const struct reply *to, struct entry *e, struct outbox *o)
{
	struct sheet s;
	struct job job;

	if (director_read(d, e, &job) != OK) {
		call_answer(o, to, EXIT_OTHER, (struct bytes){0}, "the job is no longer known");
		return;
	}
	sheet_init(&s, steps_names, FRAME_MAX / 2);
	for (uint32_t i = 0; i < task_steps(&job.task); i++)
		step_row(d, &s, &job, i);
	sheet_answer(d, to, &s, o);
}

void sheet_hand_state(const struct director *d, struct sheet *s, const struct hand *h)
{
	enum hand_state state = hand_state(&d->crew, h);
	bool drained = state == HAND_DRAINING && hand_is_drained(h);

	sheet_format(s, "%s%s", drained ? "drained" : hand_state_name(state),
		     h->duty.disabled ? ", disabled" : "");
}

/* What a person has to know of it. */
static const char *hand_note_text(const struct director *d, const struct hand *h,
				  char why[HAND_WHY_MAX])
{
	char name[NAME_MAX_LEN + 1];
	uint32_t ghosts = 0;

	for (const struct entry *e = h->jobs; e; e = e->hand_newer)
		ghosts += entry_is_ghost(e);
	if (ghosts == 0)
		return hand_why(&d->crew, h, why);
	snprintf(why, HAND_WHY_MAX,
		 "came back after its removal with %u: `witan node restore %.64s`, or discard",
		 ghosts, hand_name(h, name));
	return why;
}

void sheet_workers(struct director *d, const struct reply *to, struct outbox *o)
{
	uint32_t left = JOBS_SHEET_MAX;
	struct sheet s;

	sheet_init(&s, workers_names, FRAME_MAX / 2);
	for (uint32_t i = 0; i < d->crew.count && left > 0; i++) {
		const struct hand *h = d->crew.hand[i];
		uint64_t over_us = hand_lease_over_us(h, d->config.lease_ms);
		char name[NAME_MAX_LEN + 1], why[HAND_WHY_MAX];

		if (!hand_counts(h))
			continue;
		left--;
		sheet_text(&s, id_text(h->id).s);
		sheet_text(&s, hand_name(h, name));
		if (h->has_facts)
			sheet_text(&s, addr_text(h->addr).s);
		else
			sheet_nil(&s);
		sheet_hand_state(d, &s, h);
		sheet_format(&s, "%u/%u", h->used - h->behind, h->slots);
		sheet_u64(&s, h->used);
		if (h->heard_us)
			sheet_span(&s, h->heard_us, d->now_us);
		else
			sheet_nil(&s);
		sheet_text(&s, h->version);
		sheet_text(&s, hand_note_text(d, h, why));
		sheet_bool(&s, !h->duty.disabled);
		if (h->used && over_us > d->now_us)
			sheet_span(&s, d->now_us, over_us);
		else
			sheet_nil(&s);
	}
	sheet_answer(d, to, &s, o);
}
