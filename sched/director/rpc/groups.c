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

struct placement_requirements assign_requirements(const struct job_entry *entry,
						  const struct job_spec *spec)
{
	const struct job_class *job_class = entry->flow->job_class;
	struct placement_requirements requirements = placement_class_requirements(job_class);

	requirements.allow_preassign = spec->on_lost == ON_LOST_RESTART;
	requirements.affinity_key = bytes_str(spec->affinity);
	if (!requirements.affinity_key.len && job_class->group->record.policy == POLICY_AFFINITY)
		requirements.affinity_key = bytes_str(spec->name);
	return requirements;
}

void group_records_stage_cursors(struct director *d, struct pending_batch *batch)
{
	for (uint32_t i = 0; i < d->workers.group_count; i++) {
		struct worker_group *group = d->workers.groups[i];
		struct state_key key = state_key_round_robin(i ? group->name : "");

		if (group->last_selected_dirty)
			pending_batch_put(
				&d->batches, batch, state_key_bytes(&key),
				bytes_of(group->last_selected.b, sizeof(group->last_selected.b)));
		group->last_selected_dirty = false;
	}
}

static void copy_name(struct bytes name, char out[NAME_MAX_LEN + 1])
{
	snprintf(out, NAME_MAX_LEN + 1, "%.*s", (int)name.len, (const char *)name.data);
}

void group_records_apply(struct director *d, enum state_kind kind, struct bytes name,
			 struct bytes value)
{
	char text[NAME_MAX_LEN + 1];
	struct worker_group *group;

	copy_name(name, text);
	if (kind == STATE_GROUP) {
		worker_group_set(&d->workers, text, value);
		return;
	}
	group = worker_group_find(&d->workers, text);
	/* Who directs has decided more since that batch left. */
	if (group && !d->serving && value.len == sizeof(group->last_selected.b))
		memcpy(group->last_selected.b, value.data, value.len);
}

void group_records_load(struct director *d)
{
	static const struct {
		enum state_kind kind;
		struct bytes before;
	} rows[] = {{STATE_GROUP, {(const uint8_t *)"group/", 6}},
		    {STATE_GROUP_ROUND_ROBIN, {(const uint8_t *)"turn/", 5}}};
	struct state_key cursor_key = state_key_round_robin("");
	struct bytes key, value, name;

	for (uint32_t i = d->workers.group_count; i-- > 0;)
		if (d->workers.groups[i]->has_record)
			worker_group_set(&d->workers, d->workers.groups[i]->name,
					 (struct bytes){0});
	if (kv_get(d->map, state_key_bytes(&cursor_key), &value) == OK)
		group_records_apply(d, STATE_ROUND_ROBIN, (struct bytes){0}, value);
	for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++)
		for (key = rows[i].before; kv_next(d->map, key, &key, &value) == OK &&
					   state_key_kind(key, &name) == rows[i].kind;)
			group_records_apply(d, rows[i].kind, name, value);
}

const char *admission_check_group(const struct director *d, const struct job_spec *spec,
				  char reason[REASON_TEXT_MAX])
{
	const struct worker_group *group = worker_group_find(&d->workers, spec->group);

	if (group && (group->has_record || group == d->workers.groups[0]))
		return NULL;
	snprintf(reason, REASON_TEXT_MAX, "there is no group %s: see `witan group list`",
		 spec->group);
	return reason;
}

/* --- who takes a job, and who not --- */

static const char *const candidate_columns[] = {"ANSWER", "WORKER", "TAKES IT", "WHY",
						"SLOTS",  "LOAD",   "PRIORITY", "+ID",
						"+STATE", "+FITS",  NULL};

static bool may_start(const struct director *d, const struct placement_requirements *requirements)
{
	return failover_may_assign(d) && !worker_group_is_full(requirements->group) &&
	       !worker_group_is_full(d->workers.groups[0]);
}

static void add_candidate_cells(struct director *d, struct listing_builder *listing,
				const struct placement_requirements *requirements,
				const struct worker_entry *worker, bool next, bool fits)
{
	const struct group_member *member =
		worker_group_find_member(&d->workers, requirements->group, worker);
	char name[NAME_MAX_LEN + 1], reason[PLACEMENT_REASON_MAX];

	placement_reject_reason(&d->workers, worker, requirements, reason);
	listing_text(listing, worker_entry_name(worker, name));
	listing_text(listing, next ? "next" : reason[0] ? "no" : "yes");
	listing_text(listing, reason);
	listing_format(listing, "%u/%u", worker->used_slots - worker->preassigned, worker->slots);
	listing_format(listing, "%u%%", worker_entry_load(worker) / 10);
	if (member)
		listing_u64(listing, member->priority);
	else
		listing_nil(listing);
	listing_text(listing, id_text(worker->id).s);
	rpc_workers_add_state_cell(d, listing, worker);
	listing_bool(listing, fits);
}

/* One row for each worker, those whom it may run on, now or later, first. `answer` stands in all of them. */
static void rpc_explain_candidates(struct director *d,
				   const struct placement_requirements *requirements,
				   const char *summary, const struct reply_target *reply,
				   struct outbox *outbox)
{
	const struct worker_entry *next =
		may_start(d, requirements) ? placement_select(&d->workers, requirements) : NULL;
	uint32_t left = JOB_LISTING_ROWS_MAX;
	struct listing_builder listing;

	listing_init(&listing, candidate_columns, FRAME_MAX / 2);
	for (uint32_t i = 0; i < 2 * d->workers.count && left > 0; i++) {
		const struct worker_entry *worker = d->workers.entries[i % d->workers.count];
		enum placement_reject rejection =
			placement_check(&d->workers, worker, requirements);
		bool fits = rejection == PLACEMENT_OK || rejection == PLACEMENT_WORKER_UNAVAILABLE;

		if (!worker_entry_is_listed(worker) || fits != (i < d->workers.count))
			continue;
		left--;
		listing_text(&listing, summary);
		add_candidate_cells(d, &listing, requirements, worker, worker == next, fits);
	}
	if (left == JOB_LISTING_ROWS_MAX) {
		listing_text(&listing, summary);
		for (int i = 0; i < 9; i++)
			listing_nil(&listing);
	}
	reply_listing(d, reply, &listing, outbox);
}

/* Where it would run if it were the next. */
static void rpc_handle_plan(struct director *d, const struct rpc_request *request,
			    const struct reply_target *reply, struct outbox *outbox)
{
	char reason[REASON_TEXT_MAX], name[NAME_MAX_LEN + 1],
		summary[REASON_TEXT_MAX + NAME_MAX_LEN + 32];
	struct job_entry entry = {0};
	const char *refusal;
	struct worker_entry *worker;
	struct submit_request submit;
	struct placement_requirements requirements;
	struct job job;

	if (submit_request_decode(request->arguments, &submit) != OK) {
		reply_refuse(d, reply, EXIT_USAGE,
			     "the job can not be read, or is larger than 64 KiB", outbox);
		return;
	}
	refusal = job_spec_validate(&submit.spec);
	refusal = refusal ? refusal : admission_check_group(d, &submit.spec, reason);
	if (refusal) {
		reply_refuse(d, reply, EXIT_USAGE, refusal, outbox);
		return;
	}
	job = (struct job){.spec = submit.spec}; /* at its first step */
	entry.flow = fair_queue_ref_flow(
		&d->jobs.fair_queue, job_step_group(&job, 0), job_step_constraints(&job, 0),
		job_spec_required_capabilities(&submit.spec), request->uid, submit.spec.priority);
	requirements = assign_requirements(&entry, &submit.spec);
	worker = may_start(d, &requirements) ? placement_select(&d->workers, &requirements) : NULL;
	if (worker)
		snprintf(summary, sizeof(summary), "it would run on %s",
			 worker_entry_name(worker, name));
	else
		snprintf(summary, sizeof(summary), "it would wait: %s",
			 wait_reason_queued(d, &entry, reason));
	rpc_explain_candidates(d, &requirements, summary, reply, outbox);
	fair_queue_unref_flow(&d->jobs.fair_queue, entry.flow);
}

/* `unit on b1, lint on b2, docs is scheduled` */
static void describe_parallel_steps(const struct job_entry *entry, const struct job *job, char *out,
				    size_t size)
{
	char step[STEP_LABEL_MAX], name[NAME_MAX_LEN + 1];
	size_t len = 0;

	out[0] = '\0';
	for (entry = entry->next_step; entry && len < size; entry = entry->next_step) {
		const char *comma = len ? ", " : "";

		job_step_label(job, entry->step, step);
		if (entry->worker)
			len += (size_t)snprintf(out + len, size - len, "%s%s on %s%s", comma, step,
						worker_entry_name(entry->worker, name),
						job_entry_is_unknown(entry) ? " (not reached)"
									    : "");
		else if (!job_state_is_ended(entry->state))
			len += (size_t)snprintf(out + len, size - len, "%s%s is %s", comma, step,
						job_state_name(entry->state));
	}
}

static void describe_job(const struct director *d, const struct job_entry *entry,
			 const struct job *job, char *out, size_t size)
{
	char reason[REASON_TEXT_MAX], name[NAME_MAX_LEN + 1];
	const char *unreachable;

	if (job->state == JOB_QUEUED)
		snprintf(out, size, "it waits: %s", wait_reason_queued(d, entry, reason));
	else if (entry->next_step && !job_state_is_ended(job->state))
		describe_parallel_steps(entry, job, out, size);
	else if (job->state == JOB_PENDING)
		snprintf(out, size, "it %s", wait_reason_pending(d, job, reason));
	else if (entry->worker && (unreachable = wait_reason_unreachable(d, entry, reason)))
		snprintf(out, size, "it is %s on %s, attempt %" PRIu32 "; %s",
			 job_state_name(job->state), worker_entry_name(entry->worker, name),
			 job->attempt, unreachable);
	else if (entry->worker)
		snprintf(out, size, "it is %s on %s, attempt %" PRIu32, job_state_name(job->state),
			 worker_entry_name(entry->worker, name), job->attempt);
	else if (job->state == JOB_DONE || job->state == JOB_EXECUTED)
		snprintf(out, size, "it has ended well");
	else if (job->state == JOB_FAILED || job->state == JOB_ABORTED)
		snprintf(out, size,
			 "it has %s%s%s: see `witan logs` and `witan job show`; `witan job retry` "
			 "begins it again",
			 job->state == JOB_FAILED ? "failed" : "been aborted",
			 job->state == JOB_FAILED && job->reason[0] ? ", " : "",
			 job->state == JOB_FAILED ? job->reason : "");
	else if (job->state == JOB_CANCELLED)
		snprintf(out, size, "it was given up: %s", job->reason);
	else
		snprintf(out, size, "it is %s%s%s", job_state_name(job->state),
			 job->reason[0] ? ": " : "", job->reason);
}

static void rpc_handle_why(struct director *d, const struct rpc_request *request,
			   const struct reply_target *reply, struct outbox *outbox)
{
	static const char *const columns[] = {"ANSWER", NULL};
	char prefix[JOB_REF_LEN + 1], summary[REASON_TEXT_MAX + NAME_MAX_LEN + 128];
	const struct job_entry *waiting;
	struct job_entry *entry;
	struct listing_builder listing;
	struct placement_requirements requirements;
	struct job job;

	if (job_request_decode(request->arguments, prefix) != OK) {
		reply_refuse(d, reply, EXIT_USAGE, "the question can not be read", outbox);
		return;
	}
	entry = job_lookup(d, prefix, reply, outbox);
	if (!entry)
		return;
	if (txn_read_job(d, entry, &job) != OK) {
		reply_refuse(d, reply, EXIT_ERROR, "the job is no longer known", outbox);
		return;
	}
	describe_job(d, entry, &job, summary, sizeof(summary));
	waiting = job_entry_queued_step(entry);
	if (waiting->state == JOB_QUEUED && waiting->flow && !waiting->pinned) {
		requirements = assign_requirements(waiting, &job.spec);
		rpc_explain_candidates(d, &requirements, summary, reply, outbox);
		return;
	}
	listing_init(&listing, columns, FRAME_MAX / 2);
	listing_text(&listing, summary);
	reply_listing(d, reply, &listing, outbox);
}

/* --- what people set --- */

static void add_members_cell(const struct worker_group *group, bool is_all,
			     struct listing_builder *listing)
{
	char text[1024] = "";
	size_t len = 0;
	struct unpack u;
	struct constraint_reader reader;
	struct selector constraint;

	if (is_all) {
		listing_text(listing, "all workers");
		return;
	}
	for (constraint_reader_init(&reader, group->record.constraints);
	     constraint_reader_next(&reader, &constraint) && len < sizeof(text);)
		len += (size_t)snprintf(text + len, sizeof(text) - len, "%s%.*s%s%.*s",
					len ? "," : "", (int)constraint.name.len,
					(const char *)constraint.name.data,
					constraint.negated ? "!=" : "=", (int)constraint.value.len,
					(const char *)constraint.value.data);
	unpack_init(&u, group->record.members);
	for (uint32_t n = group->record.members.len ? unpack_array(&u, 0) / 2 : 0;
	     n > 0 && len < sizeof(text); n--) {
		struct bytes name = unpack_text(&u, NAME_MAX_LEN);

		len += (size_t)snprintf(text + len, sizeof(text) - len, "%s%.*s:%" PRIu32,
					len ? "," : "", (int)name.len, (const char *)name.data,
					unpack_u32(&u));
	}
	listing_text(listing, text);
}

static void rpc_handle_group_list(struct director *d, const struct reply_target *reply,
				  struct outbox *outbox)
{
	static const char *const columns[] = {"NAME",   "POLICY", "MEMBERS",    "WORKERS",
					      "ACTIVE", "MOST",   "+LAST TURN", NULL};
	char name[NAME_MAX_LEN + 1];
	struct listing_builder listing;

	listing_init(&listing, columns, FRAME_MAX / 2);
	for (uint32_t i = 0; i < d->workers.group_count; i++) {
		struct worker_group *group = d->workers.groups[i];
		uint32_t workers = 0;

		if (i > 0 && !group->has_record)
			continue;
		worker_group_refresh(&d->workers, group);
		for (uint32_t k = 0; k < group->member_count; k++)
			workers += worker_entry_is_listed(group->members[k].worker);
		listing_text(&listing, group->name);
		listing_text(&listing, group_policy_name(group->record.policy));
		add_members_cell(group, i == 0, &listing);
		listing_u64(&listing, workers);
		listing_u64(&listing, group->active_jobs);
		if (group->record.max_active)
			listing_u64(&listing, group->record.max_active);
		else
			listing_nil(&listing);
		listing_text(&listing, failover_node_name(d, group->last_selected, name));
	}
	reply_listing(d, reply, &listing, outbox);
}

static void show_group(struct director *d, const char *name, const struct reply_target *reply,
		       struct outbox *outbox)
{
	struct placement_requirements requirements = {.group =
							      worker_group_find(&d->workers, name)};
	char summary[REASON_TEXT_MAX];
	size_t len;

	len = (size_t)snprintf(summary, sizeof(summary), "%s, %" PRIu32 " active jobs",
			       group_policy_name(requirements.group->record.policy),
			       requirements.group->active_jobs);
	if (requirements.group->record.max_active)
		snprintf(summary + len, sizeof(summary) - len, " of %" PRIu32,
			 requirements.group->record.max_active);
	rpc_explain_candidates(d, &requirements, summary, reply, outbox);
}

/* A row, or its end; both are answered when they are committed, and stand in the audit. */
static void stage_change(struct director *d, const struct rpc_request *request, const char *name,
			 struct bytes record, const struct reply_target *reply,
			 struct outbox *outbox)
{
	struct state_key key = state_key_group(name), cursor_key = state_key_round_robin(name);
	const char *refusal = failover_check_writable(d);
	struct pending_batch *batch;

	if (refusal) {
		reply_refuse(d, reply, EXIT_NO_DIRECTOR, refusal, outbox);
		return;
	}
	batch = pending_batches_current(&d->batches);
	if (record.len) {
		pending_batch_put(&d->batches, batch, state_key_bytes(&key), record);
	} else {
		pending_batch_delete(&d->batches, batch, state_key_bytes(&key));
		if (strcmp(name, GROUP_ALL) != 0)
			pending_batch_delete(&d->batches, batch, state_key_bytes(&cursor_key));
	}
	txn_audit(d, batch, request->uid, reply->peer.id, record.len ? "group set" : "group remove",
		  name);
	pending_batch_on_commit(
		batch, &(struct commit_action){.kind = ON_COMMIT_REPLY_OK, .reply = *reply});
}

/* What was not said stays as it is. A sentence when that can not be. */
static const char *merge_update(const struct group_record *current, uint32_t fields,
				struct group_record *record)
{
	const bool was_fixed = current->policy == POLICY_FIXED_PRIORITY;
	const bool will_be_fixed =
		fields & GROUP_FIELD_POLICY ? record->policy == POLICY_FIXED_PRIORITY : was_fixed;

	/* who hands in the members numbers them, as the policy wants it */
	if (will_be_fixed &&
	    ((fields & GROUP_FIELD_MEMBERS) ? !(fields & GROUP_FIELD_POLICY) : !was_fixed))
		return "fixed-priority goes by the order of the members: say policy and members";
	if (!(fields & GROUP_FIELD_POLICY))
		record->policy = current->policy;
	if (!(fields & GROUP_FIELD_MEMBERS)) {
		record->members = current->members;
		record->constraints = current->constraints;
	}
	if (!(fields & GROUP_FIELD_MAX_ACTIVE))
		record->max_active = current->max_active;
	return NULL;
}

static void set_group(struct director *d, const struct rpc_request *request, const char *name,
		      struct bytes packed, uint32_t fields, const struct reply_target *reply,
		      struct outbox *outbox)
{
	const struct worker_group *current = worker_group_find(&d->workers, name);
	const char *error = NULL;
	struct group_record record;

	if (group_record_decode(packed, &record) != OK) {
		reply_refuse(d, reply, EXIT_USAGE, "the group can not be read", outbox);
		return;
	}
	if (current && current->has_record && fields != GROUP_FIELDS_ALL) {
		error = merge_update(&current->record, fields, &record);
		buffer_clear(&d->record);
		if (!error && group_record_encode(&record, &d->record) != OK)
			error = "that is too long for a group";
		packed = buffer_bytes(&d->record);
	}
	error = error ? error : group_record_validate(name, &record);
	if (!error && d->workers.group_count > WORKER_GROUPS_MAX)
		error = "there are too many groups";
	if (error)
		reply_refuse(d, reply, EXIT_USAGE, error, outbox);
	else if (d->level.committed < SCHEMA_GROUPS)
		reply_refuse(
			d, reply, EXIT_ERROR,
			"groups need a newer version on every scheduler: see `witan director -o "
			"wide`",
			outbox);
	else
		stage_change(d, request, name, packed, reply, outbox);
}

void rpc_handle_group(struct director *d, const struct rpc_request *request,
		      const struct reply_target *reply, struct outbox *outbox)
{
	char name[NAME_MAX_LEN + 1];
	uint32_t n, read = 1, fields = GROUP_FIELDS_ALL;
	struct bytes record = {0};
	const struct worker_group *group;
	struct unpack u;

	if (request->method == RPC_PLAN) {
		rpc_handle_plan(d, request, reply, outbox);
		return;
	}
	if (request->method == RPC_JOB_EXPLAIN) {
		rpc_handle_why(d, request, reply, outbox);
		return;
	}
	if (request->method == RPC_GROUPS) {
		rpc_handle_group_list(d, reply, outbox);
		return;
	}
	unpack_init(&u, request->arguments);
	n = unpack_array(&u, request->method == RPC_GROUP_SET ? 2 : 1);
	unpack_str(&u, name, sizeof(name));
	if (request->method == RPC_GROUP_SET) {
		record = unpack_bin(&u, JOB_TEXT_MAX);
		read = n > 2 ? 3 : 2;
		if (n > 2)
			fields = unpack_u32(&u);
	}
	if (unpack_err(&u) == OK)
		unpack_skip(&u, n - read);
	if (unpack_err(&u) != OK) {
		reply_refuse(d, reply, EXIT_USAGE, "the question can not be read", outbox);
		return;
	}
	group = worker_group_find(&d->workers, name);
	if (request->method == RPC_GROUP_SET)
		set_group(d, request, name, record, fields, reply, outbox);
	else if (!group || (!group->has_record && group != d->workers.groups[0]))
		reply_refuse(d, reply, EXIT_USAGE, "there is no such group: see `witan group list`",
			     outbox);
	else if (request->method == RPC_GROUP)
		show_group(d, name, reply, outbox);
	else
		stage_change(d, request, name, record, reply, outbox);
}
