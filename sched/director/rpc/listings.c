/* The tables that the director shows. */
#include <stdio.h>
#include <string.h>

#include "core/base/must.h"
#include "core/base/text.h"
#include "core/proto/listing.h"
#include "sched/director/control/internal.h"

#define COMMAND_SHORT 25u
#define COMMAND_LONG  512u

static const char *const job_list_columns[] = {
	"ID",         "NAME",      "STATE", "WORKER",   "ATTEMPT", "CODE",   "AGE", "+REASON",
	"+SUBMITTED", "+PRIORITY", "+UID",  "+UNKNOWN", "+STEP",   "+ARRAY", NULL};
static const char *const job_detail_columns[] = {
	"ID",      "NAME",      "STATE",           "UNKNOWN",  "WORKER",  "ATTEMPT",   "CODE",
	"SIGNAL",  "REASON",    "COMMAND",         "PRIORITY", "ON LOST", "UID",       "USER",
	"TIMEOUT", "SUBMITTED", "ASSIGNED",        "BEGAN",    "ENDED",   "OUT BYTES", "ERR BYTES",
	"LIMITS",  "ARRAY",     "FAILED ELEMENTS", NULL};
static const char *const step_columns[] = {
	"STEP",    "NAME",   "STATE",  "WORKER",     "ATTEMPT",    "CODE", "TOOK",
	"COMMAND", "+BEGAN", "+ENDED", "+OUT BYTES", "+ERR BYTES", NULL};
static const char *const worker_columns[] = {"ID",    "NAME",     "ADDRESS",     "STATE",
					     "SLOTS", "JOBS",     "LAST HEARD",  "VERSION",
					     "WHY",   "+ENABLED", "+LEASE OVER", NULL};

void reply_listing(struct director *d, const struct reply_target *reply,
		   struct listing_builder *listing, struct outbox *outbox)
{
	buffer_clear(&d->body);
	if (listing_encode(listing, &d->body) == OK)
		reply_send(outbox, reply, EXIT_OK, buffer_bytes(&d->body), "");
	else
		reply_send(outbox, reply, EXIT_ERROR, (struct bytes){0},
			   "the table is too large: ask for fewer rows");
	listing_fini(listing);
}

/* `12s`, `3m 5s`, `2h 10m`, `3d 4h` */
static void rpc_cell_duration(struct listing_builder *listing, uint64_t from_us, uint64_t to_us)
{
	uint64_t total_s = to_us > from_us ? (to_us - from_us) / 1000000 : 0;
	unsigned long long days = total_s / 86400, hours = total_s / 3600, minutes = total_s / 60,
			   seconds = total_s;

	if (days)
		listing_format(listing, "%llud %lluh", days, hours % 24);
	else if (hours)
		listing_format(listing, "%lluh %llum", hours, minutes % 60);
	else if (minutes)
		listing_format(listing, "%llum %llus", minutes, seconds % 60);
	else
		listing_format(listing, "%llus", seconds);
}

/* Seconds since 1970; nil when it has not happened. */
static void add_time_cell(struct listing_builder *listing, uint64_t stamp_us)
{
	if (stamp_us)
		listing_text(listing, text_time(stamp_us).s);
	else
		listing_nil(listing);
}

static void add_worker_cell(const struct director *d, struct listing_builder *listing, struct id id)
{
	const struct worker_entry *worker =
		id_is_none(id) ? NULL : worker_table_find(&d->workers, id);
	char name[NAME_MAX_LEN + 1];

	if (worker)
		listing_text(listing, worker_entry_name(worker, name));
	else if (!id_is_none(id))
		listing_text(listing, id_text(id).s);
	else
		listing_nil(listing);
}

/* Who stands behind others at a worker has been given to it, and does not run. */
static const char *state_text(const struct director *d, const struct job_entry *entry,
			      const struct job *job)
{
	if (job_is_array(job))
		return array_state_text(d, entry, job);
	return job_state_name(entry->preassigned ? JOB_QUEUED : job->state);
}

static void add_state_cell(const struct director *d, struct listing_builder *listing,
			   const struct job_entry *entry, const struct job *job)
{
	listing_format(listing, "%s%s", state_text(d, entry, job),
		       job_entry_is_unknown(entry) ? " (unknown)" : "");
}

static void add_exit_code_cell(struct listing_builder *listing, const struct job *job)
{
	bool interrupted = job->state == JOB_CANCELLED || job->state == JOB_ABORTED;
	bool reported = !interrupted || job->started_us > 0; /* else nobody told of an end */

	if (job_state_is_ended(job->state) && job->exit_code >= 0 && reported)
		listing_u64(listing, (uint64_t)job->exit_code);
	else
		listing_nil(listing);
}

/* A job that waits always says why, and one whose worker can not be reached says that. */
static void add_reason_cell(const struct director *d, struct listing_builder *listing,
			    const struct job_entry *entry, const struct job *job)
{
	char reason[REASON_TEXT_MAX];

	if (job_is_array(job) && job->state == JOB_QUEUED &&
	    arrays_count_elements(d, entry, job).running > 0)
		listing_text(listing, arrays_progress_text(d, entry, job, reason));
	else if (job->state == JOB_QUEUED && job->reason[0])
		listing_format(listing, "%s; %s", job->reason,
			       wait_reason_queued(d, entry, reason));
	else if (job->state == JOB_QUEUED)
		listing_text(listing, wait_reason_queued(d, entry, reason));
	else if (job->state == JOB_PENDING)
		listing_text(listing, wait_reason_pending(d, job, reason));
	else if (job_entry_is_unknown(entry))
		listing_text(listing, wait_reason_unreachable(d, entry, reason));
	else if (entry->preassigned)
		listing_text(listing, "next at that worker, when a slot is free there");
	else
		listing_text(listing, job->reason);
}

/* A command as one line, cut where it is long. */
static void add_command_cell(struct listing_builder *listing, struct bytes command, size_t size)
{
	char line[COMMAND_LONG];
	size_t used = 0;
	struct unpack u;
	uint32_t n;

	must(size <= sizeof(line));
	unpack_init(&u, command);
	n = unpack_array(&u, 1);
	line[0] = '\0';
	for (uint32_t i = 0; i < n && used < size; i++) {
		struct bytes text = unpack_text(&u, JOB_TEXT_MAX);
		int written = snprintf(line + used, size - used, "%s%.*s", i ? " " : "",
				       (int)text.len, (const char *)text.data);

		must(written >= 0);
		used += (size_t)written;
	}
	listing_text(listing, line);
}

/* What nobody named is known by how its command begins. */
static void add_name_cell(struct listing_builder *listing, const struct job *job)
{
	if (job->spec.name[0])
		listing_text(listing, job->spec.name);
	else
		add_command_cell(listing, job_spec_step(&job->spec, 0).command, COMMAND_SHORT);
}

static void add_job_row(struct director *d, struct listing_builder *listing,
			const struct job_entry *entry)
{
	char reason[REASON_TEXT_MAX];
	struct job job;

	if (entry->pending_submit || job_index_parent_array(&d->jobs, entry) ||
	    txn_read_job(d, entry, &job) != OK)
		return;
	listing_text(listing, id_text(job.id).s);
	add_name_cell(listing, &job);
	add_state_cell(d, listing, entry, &job);
	add_worker_cell(d, listing, job.worker);
	listing_u64(listing, job.attempt);
	add_exit_code_cell(listing, &job);
	rpc_cell_duration(listing, job.submitted_us, d->wall_us);
	add_reason_cell(d, listing, entry, &job);
	add_time_cell(listing, job.submitted_us);
	listing_u64(listing, job.spec.priority);
	listing_u64(listing, job.uid);
	listing_bool(listing, job_entry_is_unknown(entry));
	if (job.parallel_steps.len)
		listing_format(listing, "%u-%u/%u", job.step + 1,
			       job_spec_block_end(&job.spec, job.step),
			       job_spec_step_count(&job.spec));
	else if (job_has_shared_workdir(&job))
		listing_format(listing, "%u/%u %s", job.step + 1, job_spec_step_count(&job.spec),
			       job_spec_step(&job.spec, job.step).name);
	else
		listing_nil(listing);
	if (job_is_array(&job))
		listing_text(listing, arrays_progress_text(d, entry, &job, reason));
	else
		listing_nil(listing);
}

/* Whoever runs, by their workers: those that wait may be a million. What is left of `left`. */
static uint32_t add_running_rows(struct director *d, struct listing_builder *listing, uint32_t left)
{
	for (uint32_t i = 0; i < d->workers.count; i++)
		for (const struct job_entry *entry = d->workers.entries[i]->jobs; entry && left > 0;
		     entry = entry->worker_next, left--)
			add_job_row(d, listing, entry);
	return left;
}

static void add_failed_rows(struct director *d, struct listing_builder *listing, uint32_t left)
{
	for (const struct job_entry *entry = d->jobs.ended.newest; entry && left > 0;
	     entry = entry->older) {
		if (entry->state != JOB_FAILED && entry->state != JOB_ABORTED)
			continue;
		add_job_row(d, listing, entry);
		left--;
	}
}

/* Newest first: those not ended, then, when asked for, those that have. Where a whole list has too few rows for that, whoever
 * runs comes first, and a quarter is for those that ended. */
void rpc_handle_job_list(struct director *d, const struct reply_target *reply,
			 struct bytes arguments, struct outbox *outbox)
{
	const char *columns[sizeof(job_list_columns) / sizeof(job_list_columns[0])];
	struct job_list_request args;
	uint32_t left, ended = 0;
	bool truncated;
	struct listing_builder listing;

	if (job_list_request_decode(arguments, &args) != OK) {
		reply_send(outbox, reply, EXIT_USAGE, (struct bytes){0},
			   "the question can not be read");
		return;
	}
	left = args.limit && args.limit < JOB_LISTING_ROWS_MAX ? args.limit : JOB_LISTING_ROWS_MAX;
	memcpy(columns, job_list_columns, sizeof(columns));
	if (d->jobs.arrays.by_id.count > 0)
		columns[sizeof(columns) / sizeof(columns[0]) -
			2]++; /* shown, and not only on demand */
	listing_init(&listing, columns, FRAME_MAX / 2);
	if (args.failed_only) {
		add_failed_rows(d, &listing, left);
		reply_listing(d, reply, &listing, outbox);
		return;
	}
	if (args.all && left == JOB_LISTING_ROWS_MAX)
		ended = d->jobs.ended.count < left / 4 ? d->jobs.ended.count : left / 4;
	truncated = left == JOB_LISTING_ROWS_MAX && d->jobs.active.count > left - ended;
	left -= ended;
	if (truncated)
		left = add_running_rows(d, &listing, left);
	for (const struct job_entry *entry = d->jobs.active.newest; entry && left > 0;
	     entry = entry->older) {
		if (truncated && entry->worker)
			continue;
		add_job_row(d, &listing, entry);
		left--;
	}
	left += ended;
	for (const struct job_entry *entry = args.all ? d->jobs.ended.newest : NULL;
	     entry && left > 0; entry = entry->older, left--)
		add_job_row(d, &listing, entry);
	reply_listing(d, reply, &listing, outbox);
}

static const char *on_lost_name(enum on_lost on_lost)
{
	static const char *const name[] = {"restart", "fail", "hold"};

	must(on_lost <= ON_LOST_HOLD);
	return name[on_lost];
}

/* Of an array how its elements are, and who has failed; of an element whose it is. */
static void add_array_cells(const struct director *d, struct listing_builder *listing,
			    const struct job_entry *entry, const struct job *job)
{
	char text[REASON_TEXT_MAX];

	if (job_is_array(job))
		listing_format(listing, "%s: %s", job_array_text(&job->spec.array).s,
			       arrays_progress_text(d, entry, job, text));
	else if (job_is_element(job))
		listing_format(listing, "%s.%u", id_text(job->array_id).s, job->array_index);
	else
		listing_nil(listing);
	if (job_is_array(job))
		listing_text(listing, failed_indexes_text(d, entry, job, text));
	else
		listing_nil(listing);
}

void show_job(struct director *d, const struct reply_target *reply, struct job_entry *entry,
	      struct outbox *outbox)
{
	struct listing_builder listing;
	struct job job;

	if (txn_read_job(d, entry, &job) != OK) {
		reply_send(outbox, reply, EXIT_ERROR, (struct bytes){0},
			   "the job is no longer known");
		return;
	}
	listing_init(&listing, job_detail_columns, FRAME_MAX / 2);
	listing_text(&listing, id_text(job.id).s);
	listing_text(&listing, job.spec.name);
	listing_text(&listing, state_text(d, entry, &job));
	listing_bool(&listing, job_entry_is_unknown(entry));
	add_worker_cell(d, &listing, job.worker);
	listing_u64(&listing, job.attempt);
	add_exit_code_cell(&listing, &job);
	if (job.signal > 0)
		listing_u64(&listing, (uint64_t)job.signal);
	else
		listing_nil(&listing);
	add_reason_cell(d, &listing, entry, &job);
	add_command_cell(&listing, job_spec_step(&job.spec, job.step).command, COMMAND_LONG);
	listing_u64(&listing, job.spec.priority);
	listing_text(&listing, on_lost_name(job.spec.on_lost));
	listing_u64(&listing, job.uid);
	listing_text(&listing, job.spec.user);
	if (job.spec.timeout_ms)
		rpc_cell_duration(&listing, 0, job.spec.timeout_ms * 1000);
	else
		listing_nil(&listing);
	add_time_cell(&listing, job.submitted_us);
	add_time_cell(&listing, job.assigned_us);
	add_time_cell(&listing,
		      job_state_is_assigned(job.state) ? entry->ended_us : job.started_us);
	add_time_cell(&listing, job.ended_us);
	listing_u64(&listing, job.out_size);
	listing_u64(&listing, job.err_size);
	listing_text(&listing, resource_limits_text(&job.spec.exec_options.limits).s);
	add_array_cells(d, &listing, entry, &job);
	reply_listing(d, reply, &listing, outbox);
}

/* A step that is under way, or is to come next, is as its job is; another as it was left. */
static void add_step_row(const struct director *d, struct listing_builder *listing,
			 const struct job *parent, uint32_t i)
{
	struct job step_view = *parent;
	const struct job *job = parent->parallel_steps.len && parallel_select_step(&step_view, i)
					? &step_view
					: parent;
	struct step_result result = step_results_at(job->step_results, i);
	struct job_step step = job_spec_step(&job->spec, i);
	bool is_current = i == job->step && !job_state_is_ended(job->state) &&
			  (job != parent || !parent->parallel_steps.len);

	if (job_spec_step_count(&job->spec) == 1 && job_state_is_ended(job->state))
		result = (struct step_result){.state = job->exit_code == 0 ? STEP_SUCCEEDED
									   : STEP_FAILED,
					      .exit_code = job->exit_code,
					      .started_us = job->started_us,
					      .ended_us = job->ended_us,
					      .out_size = job->out_size,
					      .err_size = job->err_size};
	if (is_current || job_spec_step_count(&job->spec) == 1) {
		result.worker = job->worker;
		result.attempt = job->attempt;
	}
	listing_u64(listing, i + 1);
	listing_text(listing, step.name);
	listing_text(listing,
		     is_current ? job_state_name(job->state) : step_state_name(result.state));
	add_worker_cell(d, listing, result.worker);
	listing_u64(listing, result.attempt);
	if (result.ended_us && result.exit_code >= 0 && !is_current)
		listing_u64(listing, (uint64_t)result.exit_code);
	else
		listing_nil(listing);
	if (result.started_us && result.ended_us && !is_current)
		rpc_cell_duration(listing, result.started_us, result.ended_us);
	else
		listing_nil(listing);
	add_command_cell(listing, step.command, COMMAND_LONG);
	add_time_cell(listing, result.started_us);
	add_time_cell(listing, result.ended_us);
	listing_u64(listing, result.out_size);
	listing_u64(listing, result.err_size);
}

void show_steps(struct director *d, const struct reply_target *reply, struct job_entry *entry,
		struct outbox *outbox)
{
	struct listing_builder listing;
	struct job job;

	if (txn_read_job(d, entry, &job) != OK) {
		reply_send(outbox, reply, EXIT_ERROR, (struct bytes){0},
			   "the job is no longer known");
		return;
	}
	listing_init(&listing, step_columns, FRAME_MAX / 2);
	for (uint32_t i = 0; i < job_spec_step_count(&job.spec); i++)
		add_step_row(d, &listing, &job, i);
	reply_listing(d, reply, &listing, outbox);
}

void rpc_workers_add_state_cell(const struct director *d, struct listing_builder *listing,
				const struct worker_entry *worker)
{
	enum worker_status state = worker_entry_status(&d->workers, worker);
	bool drained = state == WORKER_STATUS_DRAINING && worker_entry_is_drained(worker);

	listing_format(listing, "%s%s", drained ? "drained" : worker_status_name(state),
		       worker->admin.disabled ? ", disabled" : "");
}

/* What a person has to know of it. */
static const char *worker_note(const struct director *d, const struct worker_entry *worker,
			       char reason[WORKER_ENTRY_REASON_MAX])
{
	char name[NAME_MAX_LEN + 1];
	uint32_t stale_count = 0;

	for (const struct job_entry *entry = worker->jobs; entry; entry = entry->worker_next)
		stale_count += job_entry_is_stale(entry);
	if (stale_count == 0)
		return worker_entry_status_reason(&d->workers, worker, reason);
	snprintf(reason, WORKER_ENTRY_REASON_MAX,
		 "came back after its removal with %u: `witan node restore %.64s`, or discard",
		 stale_count, worker_entry_name(worker, name));
	return reason;
}

void rpc_handle_worker_list(struct director *d, const struct reply_target *reply,
			    struct outbox *outbox)
{
	uint32_t left = JOB_LISTING_ROWS_MAX;
	struct listing_builder listing;

	listing_init(&listing, worker_columns, FRAME_MAX / 2);
	for (uint32_t i = 0; i < d->workers.count && left > 0; i++) {
		const struct worker_entry *worker = d->workers.entries[i];
		uint64_t expiry_us = worker_entry_lease_expiry_us(worker, d->config.lease_ms);
		char name[NAME_MAX_LEN + 1], reason[WORKER_ENTRY_REASON_MAX];

		if (!worker_entry_is_listed(worker))
			continue;
		left--;
		listing_text(&listing, id_text(worker->id).s);
		listing_text(&listing, worker_entry_name(worker, name));
		if (worker->has_node_info)
			listing_text(&listing, addr_text(worker->addr).s);
		else
			listing_nil(&listing);
		rpc_workers_add_state_cell(d, &listing, worker);
		listing_format(&listing, "%u/%u", worker->used_slots - worker->preassigned,
			       worker->slots);
		listing_u64(&listing, worker->used_slots);
		if (worker->last_contact_us)
			rpc_cell_duration(&listing, worker->last_contact_us, d->now_us);
		else
			listing_nil(&listing);
		listing_text(&listing, worker->version);
		listing_text(&listing, worker_note(d, worker, reason));
		listing_bool(&listing, !worker->admin.disabled);
		if (worker->used_slots && expiry_us > d->now_us)
			rpc_cell_duration(&listing, d->now_us, expiry_us);
		else
			listing_nil(&listing);
	}
	reply_listing(d, reply, &listing, outbox);
}
