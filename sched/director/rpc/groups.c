/* The director and groups of workers: their rows, whose turn it is in each; and clients who ask where a job would run, why
 * one waits, and what the groups are. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "core/base/must.h"
#include "core/base/pack.h"
#include "sched/director/control/internal.h"
#include "sched/director/model/constraint.h"

/* --- the state --- */

struct want group_wanted(const struct entry *e, const struct task *task)
{
	const struct class *c = e->line->class;
	struct want w = class_want(c);

	w.behind = task->on_lost == ON_LOST_RESTART;
	w.key = bytes_str(task->affinity);
	if (!w.key.len && c->group->row.policy == POLICY_AFFINITY)
		w.key = bytes_str(task->name);
	return w;
}

void group_put_turns(struct director *d, struct flight *flight)
{
	for (uint32_t i = 0; i < d->crew.groups; i++) {
		struct group *g = d->crew.group[i];
		struct state_key key = state_key_turn(i ? g->name : "");

		if (g->turned)
			flight_put(&d->flights, flight, state_key_bytes(&key),
				   bytes_of(g->turn.b, sizeof(g->turn.b)));
		g->turned = false;
	}
}

static void name_of(struct bytes name, char out[NAME_MAX_LEN + 1])
{
	snprintf(out, NAME_MAX_LEN + 1, "%.*s", (int)name.len, (const char *)name.at);
}

void group_note(struct director *d, enum state_kind kind, struct bytes name, struct bytes value)
{
	char text[NAME_MAX_LEN + 1];
	struct group *g;

	name_of(name, text);
	if (kind == STATE_GROUP) {
		group_set(&d->crew, text, value);
		return;
	}
	g = group_find(&d->crew, text);
	/* Who directs has decided more since that batch left. */
	if (g && !d->serving && value.len == sizeof(g->turn.b))
		memcpy(g->turn.b, value.at, value.len);
}

void group_load(struct director *d)
{
	static const struct {
		enum state_kind kind;
		struct bytes before;
	} rows[] = {{STATE_GROUP, {(const uint8_t *)"group/", 6}},
		    {STATE_GROUP_TURN, {(const uint8_t *)"turn/", 5}}};
	struct state_key turn = state_key_turn("");
	struct bytes key, value, name;

	for (uint32_t i = d->crew.groups; i-- > 0;)
		if (d->crew.group[i]->is_set)
			group_set(&d->crew, d->crew.group[i]->name, (struct bytes){0});
	if (kv_get(d->map, state_key_bytes(&turn), &value) == OK)
		group_note(d, STATE_TURN, (struct bytes){0}, value);
	for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++)
		for (key = rows[i].before; kv_next(d->map, key, &key, &value) == OK &&
					   state_key_kind(key, &name) == rows[i].kind;)
			group_note(d, rows[i].kind, name, value);
}

const char *group_refusal(const struct director *d, const struct task *task, char why[WHY_MAX])
{
	const struct group *g = group_find(&d->crew, task->group);

	if (g && (g->is_set || g == d->crew.group[0]))
		return NULL;
	snprintf(why, WHY_MAX, "there is no group %s: see `witan group list`", task->group);
	return why;
}

/* --- who takes a job, and who not --- */

static const char *const workers_names[] = {"ANSWER", "WORKER", "TAKES IT", "WHY",
					    "SLOTS",  "LOAD",   "PRIORITY", "+ID",
					    "+STATE", "+FITS",  NULL};

static bool may_begin(const struct director *d, const struct want *w)
{
	return role_assigns(d) && !group_is_full(w->group) && !group_is_full(d->crew.group[0]);
}

static void worker_row(struct director *d, struct sheet *s, const struct want *w,
		       const struct hand *h, bool next, bool fits)
{
	const struct seat *seat = group_seat(&d->crew, w->group, h);
	char name[NAME_MAX_LEN + 1], why[PLACE_WHY_MAX];

	place_bar_text(&d->crew, h, w, why);
	sheet_text(s, hand_name(h, name));
	sheet_text(s, next ? "next" : why[0] ? "no" : "yes");
	sheet_text(s, why);
	sheet_format(s, "%u/%u", h->used - h->behind, h->slots);
	sheet_format(s, "%u%%", hand_load(h) / 10);
	if (seat)
		sheet_u64(s, seat->priority);
	else
		sheet_nil(s);
	sheet_text(s, id_text(h->id).s);
	sheet_hand_state(d, s, h);
	sheet_bool(s, fits);
}

/* One row for each worker, those whom it may run on, now or later, first. `answer` stands in all of them. */
static void answer_workers(struct director *d, const struct want *w, const char *answer,
			   const struct reply *to, struct outbox *o)
{
	const struct hand *next = may_begin(d, w) ? place_pick(&d->crew, w) : NULL;
	uint32_t left = JOBS_SHEET_MAX;
	struct sheet s;

	sheet_init(&s, workers_names, FRAME_MAX / 2);
	for (uint32_t i = 0; i < 2 * d->crew.count && left > 0; i++) {
		const struct hand *h = d->crew.hand[i % d->crew.count];
		enum bar bar = place_bar(&d->crew, h, w);
		bool fits = bar == BAR_NONE || bar == BAR_HAND;

		if (!hand_counts(h) || fits != (i < d->crew.count))
			continue;
		left--;
		sheet_text(&s, answer);
		worker_row(d, &s, w, h, h == next, fits);
	}
	if (left == JOBS_SHEET_MAX) {
		sheet_text(&s, answer);
		for (int i = 0; i < 9; i++)
			sheet_nil(&s);
	}
	sheet_answer(d, to, &s, o);
}

/* Where it would run if it were the next. */
static void plan(struct director *d, const struct call *c, const struct reply *to, struct outbox *o)
{
	char why[WHY_MAX], name[NAME_MAX_LEN + 1], answer[WHY_MAX + NAME_MAX_LEN + 32];
	struct entry e = {0};
	const char *refusal;
	struct hand *h;
	struct submit s;
	struct want w;
	struct job job;

	if (submit_get(c->arguments, &s) != OK) {
		call_refuse(d, to, EXIT_USAGE, "the job can not be read, or is larger than 64 KiB",
			    o);
		return;
	}
	refusal = task_check(&s.task);
	refusal = refusal ? refusal : group_refusal(d, &s.task, why);
	if (refusal) {
		call_refuse(d, to, EXIT_USAGE, refusal, o);
		return;
	}
	job = (struct job){.task = s.task}; /* at its first step */
	e.line = turns_know(&d->ledger.turns, job_group(&job, 0), job_on(&job, 0),
			    task_needs(&s.task), c->uid, s.task.priority);
	w = group_wanted(&e, &s.task);
	h = may_begin(d, &w) ? place_pick(&d->crew, &w) : NULL;
	if (h)
		snprintf(answer, sizeof(answer), "it would run on %s", hand_name(h, name));
	else
		snprintf(answer, sizeof(answer), "it would wait: %s", role_why(d, &e, why));
	answer_workers(d, &w, answer, to, o);
	turns_forget(&d->ledger.turns, e.line);
}

/* `unit on b1, lint on b2, docs is scheduled` */
static void say_strands(const struct entry *e, const struct job *job, char *out, size_t size)
{
	char step[STEP_TEXT_MAX], name[NAME_MAX_LEN + 1];
	size_t at = 0;

	out[0] = '\0';
	for (e = e->strand; e && at < size; e = e->strand) {
		const char *comma = at ? ", " : "";

		job_step_text(job, e->step, step);
		if (e->hand)
			at += (size_t)snprintf(out + at, size - at, "%s%s on %s%s", comma, step,
					       hand_name(e->hand, name),
					       entry_is_unknown(e) ? " (not reached)" : "");
		else if (!job_is_ended(e->state))
			at += (size_t)snprintf(out + at, size - at, "%s%s is %s", comma, step,
					       job_state_name(e->state));
	}
}

static void say_where(const struct director *d, const struct entry *e, const struct job *job,
		      char *out, size_t size)
{
	char why[WHY_MAX], name[NAME_MAX_LEN + 1];
	const char *away;

	if (job->state == JOB_QUEUED)
		snprintf(out, size, "it waits: %s", role_why(d, e, why));
	else if (e->strand && !job_is_ended(job->state))
		say_strands(e, job, out, size);
	else if (job->state == JOB_PENDING)
		snprintf(out, size, "it %s", after_why(d, job, why));
	else if (e->hand && (away = hand_refusal(d, e, why)))
		snprintf(out, size, "it is %s on %s, attempt %" PRIu32 "; %s",
			 job_state_name(job->state), hand_name(e->hand, name), job->number, away);
	else if (e->hand)
		snprintf(out, size, "it is %s on %s, attempt %" PRIu32, job_state_name(job->state),
			 hand_name(e->hand, name), job->number);
	else if (job->state == JOB_DONE || job->state == JOB_EXECUTED)
		snprintf(out, size, "it has ended well");
	else if (job->state == JOB_FAILED || job->state == JOB_ABORTED)
		snprintf(out, size,
			 "it has %s%s%s: see `witan logs` and `witan job show`; `witan job retry` "
			 "begins it again",
			 job->state == JOB_FAILED ? "failed" : "been aborted",
			 job->state == JOB_FAILED && job->why[0] ? ", " : "",
			 job->state == JOB_FAILED ? job->why : "");
	else if (job->state == JOB_CANCELLED)
		snprintf(out, size, "it was given up: %s", job->why);
	else
		snprintf(out, size, "it is %s%s%s", job_state_name(job->state),
			 job->why[0] ? ": " : "", job->why);
}

static void why(struct director *d, const struct call *c, const struct reply *to, struct outbox *o)
{
	static const char *const names[] = {"ANSWER", NULL};
	char prefix[JOB_NAME_LEN + 1], answer[WHY_MAX + NAME_MAX_LEN + 128];
	const struct entry *waits;
	struct entry *e;
	struct sheet s;
	struct want w;
	struct job job;

	if (job_name_get(c->arguments, prefix) != OK) {
		call_refuse(d, to, EXIT_USAGE, "the question can not be read", o);
		return;
	}
	e = call_find(d, prefix, to, o);
	if (!e)
		return;
	if (director_read(d, e, &job) != OK) {
		call_refuse(d, to, EXIT_OTHER, "the job is no longer known", o);
		return;
	}
	say_where(d, e, &job, answer, sizeof(answer));
	waits = entry_waiting(e);
	if (waits->state == JOB_QUEUED && waits->line && !waits->homing) {
		w = group_wanted(waits, &job.task);
		answer_workers(d, &w, answer, to, o);
		return;
	}
	sheet_init(&s, names, FRAME_MAX / 2);
	sheet_text(&s, answer);
	sheet_answer(d, to, &s, o);
}

/* --- what people set --- */

static void sheet_members(const struct group *g, bool is_all, struct sheet *s)
{
	char text[1024] = "";
	size_t at = 0;
	struct unpack u;
	struct on_reader r;
	struct on on;

	if (is_all) {
		sheet_text(s, "all workers");
		return;
	}
	for (on_first(&r, g->row.on); on_next(&r, &on) && at < sizeof(text);)
		at += (size_t)snprintf(text + at, sizeof(text) - at, "%s%.*s%s%.*s", at ? "," : "",
				       (int)on.name.len, (const char *)on.name.at,
				       on.differs ? "!=" : "=", (int)on.value.len,
				       (const char *)on.value.at);
	unpack_init(&u, g->row.members);
	for (uint32_t n = g->row.members.len ? unpack_array(&u, 0) / 2 : 0;
	     n > 0 && at < sizeof(text); n--) {
		struct bytes name = unpack_text(&u, NAME_MAX_LEN);

		at += (size_t)snprintf(text + at, sizeof(text) - at, "%s%.*s:%" PRIu32,
				       at ? "," : "", (int)name.len, (const char *)name.at,
				       unpack_u32(&u));
	}
	sheet_text(s, text);
}

static void groups(struct director *d, const struct reply *to, struct outbox *o)
{
	static const char *const names[] = {"NAME",   "POLICY", "MEMBERS",    "WORKERS",
					    "ACTIVE", "MOST",   "+LAST TURN", NULL};
	char name[NAME_MAX_LEN + 1];
	struct sheet s;

	sheet_init(&s, names, FRAME_MAX / 2);
	for (uint32_t i = 0; i < d->crew.groups; i++) {
		struct group *g = d->crew.group[i];
		uint32_t workers = 0;

		if (i > 0 && !g->is_set)
			continue;
		group_arrange(&d->crew, g);
		for (uint32_t k = 0; k < g->seats; k++)
			workers += hand_counts(g->seat[k].hand);
		sheet_text(&s, g->name);
		sheet_text(&s, policy_name(g->row.policy));
		sheet_members(g, i == 0, &s);
		sheet_u64(&s, workers);
		sheet_u64(&s, g->active);
		if (g->row.max_active)
			sheet_u64(&s, g->row.max_active);
		else
			sheet_nil(&s);
		sheet_text(&s, role_name(d, g->turn, name));
	}
	sheet_answer(d, to, &s, o);
}

static void show(struct director *d, const char *name, const struct reply *to, struct outbox *o)
{
	struct want w = {.group = group_find(&d->crew, name)};
	char answer[WHY_MAX];
	size_t at;

	at = (size_t)snprintf(answer, sizeof(answer), "%s, %" PRIu32 " active jobs",
			      policy_name(w.group->row.policy), w.group->active);
	if (w.group->row.max_active)
		snprintf(answer + at, sizeof(answer) - at, " of %" PRIu32, w.group->row.max_active);
	answer_workers(d, &w, answer, to, o);
}

/* A row, or its end; both are answered when they are committed, and stand in the audit. */
static void change(struct director *d, const struct call *c, const char *name, struct bytes row,
		   const struct reply *to, struct outbox *o)
{
	struct state_key key = state_key_group(name), turn = state_key_turn(name);
	const char *refusal = role_refusal(d);
	struct flight *flight;

	if (refusal) {
		call_refuse(d, to, EXIT_NO_DIRECTOR, refusal, o);
		return;
	}
	flight = flights_open(&d->flights);
	if (row.len) {
		flight_put(&d->flights, flight, state_key_bytes(&key), row);
	} else {
		flight_drop(&d->flights, flight, state_key_bytes(&key));
		if (strcmp(name, GROUP_ALL) != 0)
			flight_drop(&d->flights, flight, state_key_bytes(&turn));
	}
	role_put_audit(d, flight, c->uid, to->peer.id, row.len ? "group set" : "group remove",
		       name);
	flight_promise(flight, &(struct promise){.kind = PROMISE_GOOD, .to = *to});
}

/* What was not said stays as it is. A sentence when that can not be. */
static const char *complete(const struct group_row *is, uint32_t says, struct group_row *row)
{
	const bool was = is->policy == POLICY_FIXED_PRIORITY;
	const bool will = says & GROUP_POLICY ? row->policy == POLICY_FIXED_PRIORITY : was;

	/* who hands in the members numbers them, as the policy wants it */
	if (will && ((says & GROUP_WHO) ? !(says & GROUP_POLICY) : !was))
		return "fixed-priority goes by the order of the members: say policy and members";
	if (!(says & GROUP_POLICY))
		row->policy = is->policy;
	if (!(says & GROUP_WHO)) {
		row->members = is->members;
		row->on = is->on;
	}
	if (!(says & GROUP_MAX_ACTIVE))
		row->max_active = is->max_active;
	return NULL;
}

static void set(struct director *d, const struct call *c, const char *name, struct bytes packed,
		uint32_t says, const struct reply *to, struct outbox *o)
{
	const struct group *is = group_find(&d->crew, name);
	const char *wrong = NULL;
	struct group_row row;

	if (group_row_get(packed, &row) != OK) {
		call_refuse(d, to, EXIT_USAGE, "the group can not be read", o);
		return;
	}
	if (is && is->is_set && says != GROUP_WHOLE) {
		wrong = complete(&is->row, says, &row);
		buffer_clear(&d->record);
		if (!wrong && group_row_put(&row, &d->record) != OK)
			wrong = "that is too long for a group";
		packed = buffer_bytes(&d->record);
	}
	wrong = wrong ? wrong : group_row_check(name, &row);
	if (!wrong && d->crew.groups > GROUP_ROWS_MAX)
		wrong = "there are too many groups";
	if (wrong)
		call_refuse(d, to, EXIT_USAGE, wrong, o);
	else if (d->level.state < LEVEL_GROUPS)
		call_refuse(
			d, to, EXIT_OTHER,
			"groups need a newer version on every scheduler: see `witan director -o "
			"wide`",
			o);
	else
		change(d, c, name, packed, to, o);
}

void group_call(struct director *d, const struct call *c, const struct reply *to, struct outbox *o)
{
	char name[NAME_MAX_LEN + 1];
	uint32_t n, read = 1, says = GROUP_WHOLE;
	struct bytes row = {0};
	const struct group *g;
	struct unpack u;

	if (c->verb == CALL_PLAN) {
		plan(d, c, to, o);
		return;
	}
	if (c->verb == CALL_WHY) {
		why(d, c, to, o);
		return;
	}
	if (c->verb == CALL_GROUPS) {
		groups(d, to, o);
		return;
	}
	unpack_init(&u, c->arguments);
	n = unpack_array(&u, c->verb == CALL_GROUP_SET ? 2 : 1);
	unpack_str(&u, name, sizeof(name));
	if (c->verb == CALL_GROUP_SET) {
		row = unpack_bin(&u, JOB_TEXT_MAX);
		read = n > 2 ? 3 : 2;
		if (n > 2)
			says = unpack_u32(&u);
	}
	if (unpack_err(&u) == OK)
		unpack_rest(&u, n - read);
	if (unpack_err(&u) != OK) {
		call_refuse(d, to, EXIT_USAGE, "the question can not be read", o);
		return;
	}
	g = group_find(&d->crew, name);
	if (c->verb == CALL_GROUP_SET)
		set(d, c, name, row, says, to, o);
	else if (!g || (!g->is_set && g != d->crew.group[0]))
		call_refuse(d, to, EXIT_USAGE, "there is no such group: see `witan group list`", o);
	else if (c->verb == CALL_GROUP)
		show(d, name, to, o);
	else
		change(d, c, name, row, to, o);
}
