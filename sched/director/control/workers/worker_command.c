/* Commands that start and end attempts on a worker. */
#include "sched/director/control/workers/worker_command.h"
#include "sched/director/control/workers/core_environment.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "core/base/minmax.h"
#include "core/base/must.h"
#include "sched/director/control/context.h"
#include "sched/director/control/jobs/job_attempts.h"
#include "sched/director/control/jobs/job_numbers.h"
#include "sched/director/control/queue/given_back.h"
#include "sched/director/control/results/job_directories.h"
#include "sched/director/control/role/schema_upgrade.h"
#include "sched/director/control/txn.h"
#include "sched/director/control/workers/announce.h"
#include "sched/director/control/workers/launch_tickets.h"
#include "sched/director/control/workers/leases.h"
#include "sched/director/control/workers/preassign.h"
#include "sched/director/control/workers/task_environment.h"
#include "sched/director/model/record_authors.h"
#include "sched/shared/auth/owner.h"
#include "sched/shared/job/arrays/row_files.h"
#include "sched/shared/job/launch.h"
#include "sched/shared/job/records/job_number.h"
#include "sched/shared/proto/end_reason.h"
#include "sched/shared/proto/exec/reserved_variables.h"
#include "sched/shared/proto/exec/slurm_job.h"

/* Without a digest, the attempt only resolves the tag (control/jobs/image_pin.h). */
static void complete_image(const struct director *d, const struct job *job,
			   struct assignment *assignment)
{
	struct exec_options *options = &assignment->options;

	snprintf(options->image.owner, sizeof(options->image.owner), "%s",
		 OWNER_OF(d->map, job).key);
	const bool has_steps = job_has_shared_workdir(job) && !job_spec_is_gang(&job->spec);

	options->image.uses_job_directory =
		job->spec.directory[0] || has_steps || job->spec.checkpoint[0] ||
		options->files.upload.size > 0 || options->files.inputs.text.len > 0 ||
		options->files.download.len > 0;
	if (!job_image_is_pending(&options->image))
		return;
	/* Whatever creates a shared workdir has to unpack the files. */
	const struct exec_options all = *options;

	*options = (struct exec_options){.secrets = all.secrets, .image = all.image};
	if (assignment->run != 0 || job_image_is_in_job_directory(&all.image))
		options->files =
			(struct job_files){.upload = all.files.upload, .inputs = all.files.inputs};
	if (all.image.awaits_pulls)
		options->limits = all.limits;
	options->image.resolve_only = true;
	assignment->noop = false;
}

/* The worker refuses this attempt if it would refuse the task. Like a pull, it prints something. */
static void reduce_to_here_check(struct assignment *assignment)
{
	assignment->command = BYTES("\x93\xa7/bin/sh\xa2-c\xaa"
				    "echo ready");
	assignment->options = (struct exec_options){.here = assignment->options.here};
	assignment->noop = false;
}

#define INPUT_PROCESSES 2u /* the supervisor and the session's helper */
#define CHECK_PROCESSES 3u /* the supervisor, the runner and the shell */

/* A job's limit does not count the processes that witan adds. */
static void allow_own_processes(struct exec_options *options, uint32_t count)
{
	if (options->limits.processes > 0)
		options->limits.processes =
			(uint32_t)min_u64((uint64_t)options->limits.processes + count, UINT32_MAX);
}

static void add_input(const struct worker_entry *worker, const struct job *job,
		      struct exec_options *options)
{
	options->withholds_input =
		job->spec.input.is_withheld && (worker->capabilities & EXEC_CAP_INPUT);
	if (id_parse(job->spec.input.session, &options->session.id) != OK)
		return;
	options->session.kind = SESSION_INPUT;
	allow_own_processes(options, INPUT_PROCESSES);
}

/* Only an array's record has the variables that its elements inherit. */
static bool read_inherited(const struct director *d, const struct job *job, struct bytes *out)
{
	struct job array;

	*out = job->spec.inherited_env;
	if (!job_is_element(job) || job->spec.exec_options.here.len == 0)
		return true;
	const struct job_entry *entry = job_index_find(&d->jobs, job->array_id);

	if (!entry || txn_read_job(d, entry, &array) != OK)
		return false;
	*out = array.spec.inherited_env;
	return true;
}

static void build_assignment(struct director *d, const struct worker_entry *worker,
			     const struct job *job, struct bytes inherited,
			     const struct task_nodes *nodes, struct assignment *assignment)
{
	const struct job_step step = job_spec_step(&job->spec, job->step);
	const uint32_t number = job_numbers_of(d, job);
	const struct job_authors authors = record_authors(&d->jobs, job);
	struct launch_variables variables = {0};

	if (number > 0)
		launch_add(&variables, JOB_NUMBER_VARIABLE "%u", number);
	if (job->spec.timeout_ms > 0 &&
	    slurm_invocation_parse(step.command).role != SLURM_ROLE_NONE)
		launch_add(&variables, SLURM_TIMEOUT_VARIABLE "=%" PRIu64,
			   job->spec.timeout_ms / 1000);
	if (job->spec.always)
		launch_add(&variables, FENCE_VARIABLE "=%" PRIu64, job->always.fence);
	if (job_directories_may_keep(d, job, job->step))
		launch_add(&variables, KEEP_VARIABLE "=1");
	if (launch_is_packing_job(&job->spec))
		launch_add(&variables, SOURCE_VARIABLE "=%.*s",
			   BYTES_ARG(launch_packing_source(step.command)));
	core_environment_add(&job->spec, inherited, step.command, worker->capacity.cpu_percent,
			     &variables);
	task_environment_add(nodes, job, task_port_seed(d, job, job->attempt), &variables);
	*assignment = (struct assignment){
		.fence = d->fence,
		.serial = worker->attach_serial,
		.attempt = job_attempt(job),
		.on_lost = job->spec.on_lost,
		.kill_after_ms = job->spec.kill_after_ms,
		.timeout_ms = step.timeout_ms ? step.timeout_ms : job->spec.timeout_ms,
		.max_output = job->spec.max_output,
		.command = step.command,
		.env = launch_environment(job, &variables, &d->scratch.env),
		.run = job->spec.directory[0] || !id_equal(job->worker, job->workdir_worker)
			       ? 0
			       : job->workdir_attempt,
		.creates_workdir = !job_workdir_exists(job),
		.noop = job->spec.noop,
		.is_admin_exec = job->spec.is_admin_exec,
		.optional_downloads = job->spec.optional_downloads,
		.requeues_shortages = schema_upgrade_reached(d, SCHEMA_SHORTAGES),
		.authors = record_authors_follow_links(d->map, &authors),
		.own_lease = {.ms = job->spec.lease_ms, .is_always = job->spec.always},
		.options = job->spec.exec_options};
	assignment->env = launch_inherit(assignment->env, inherited, &d->scratch.merged_env);
	assignment->options.files.checkpoint =
		(struct attempt_checkpoint){bytes_str(job->spec.checkpoint), job->checkpoint.blob};
	/* A no-op step creates no directory, so the next would find it missing. */
	if (job_step_has_own_placement(job, job->step) || job->spec.noop)
		assignment->run = 0; /* use a private workdir */
	device_masks_apply(&job->devices, job->spec.resources, &assignment->resources);
	snprintf(assignment->owner, sizeof(assignment->owner), "%s", worker_command_owner(job).s);
	memcpy(assignment->name, job->spec.name, sizeof(assignment->name));
	memcpy(assignment->user, job->spec.user, sizeof(assignment->user));
	memcpy(assignment->directory, job->spec.directory, sizeof(assignment->directory));
	if (id_parse(job->spec.terminal, &assignment->options.session.id) == OK)
		assignment->options.session.kind = SESSION_JOB;
	add_input(worker, job, &assignment->options);
	assignment->options.image.outer_words = 0;
	if (assignment->options.image.reference[0])
		complete_image(d, job, assignment);
	else if (exec_options_await_here_check(&assignment->options))
		reduce_to_here_check(assignment);
}

/* Steps share their directory, the tasks on a node share memory only within one user namespace, a
 * small upload is not a tree, and no other job has a row's files. Such jobs get a copy. */
static void add_overlay(const struct director *d, const struct worker_entry *worker,
			const struct job *job, struct supervision *supervision)
{
	if (!job->spec.overlay || !(worker->capabilities & EXEC_CAP_SUPERVISION))
		return;
	if (job_has_shared_workdir(job) && !job_step_has_own_placement(job, job->step))
		return;
	if (job->spec.terminal[0] || job->spec.tasks_per_node > 1 ||
	    job->spec.exec_options.files.upload.parts_size == 0 ||
	    row_files_of(&job->spec).whole.size > 0)
		return;
	supervision->overlays_upload = true;
	snprintf(supervision->owner, sizeof(supervision->owner), "%s", OWNER_OF(d->map, job).key);
}

/* The assignment borrows from `paths`. */
static void add_supervision(struct director *d, const struct worker_entry *worker,
			    const struct job *job, struct output_path paths[2],
			    struct assignment *assignment)
{
	assignment->options.supervision = launch_supervision(job, job_numbers_of(d, job), paths);
	add_overlay(d, worker, job, &assignment->options.supervision);
	if (assignment->options.supervision.check.len > 0)
		allow_own_processes(&assignment->options, CHECK_PROCESSES);
}

static bool may_send(const struct job_entry *entry)
{
	return entry->worker && worker_entry_is_accepted(entry->worker) &&
	       !worker_entry_must_reattach(entry->worker) && !job_entry_is_given_back(entry) &&
	       (entry->state == JOB_EXECUTING || entry->state == JOB_STOPPING);
}

static void send_assignment(struct director *d, struct job_entry *entry, const struct job *job,
			    const struct task_nodes *nodes, bool may_have_run)
{
	struct worker_entry *worker = entry->worker;
	struct assignment assignment;
	uint8_t ticket[LAUNCH_TICKET_MAX];
	struct hook_storage hook_storage;
	struct output_path paths[2];
	struct bytes inherited;

	must(job->state == entry->state);
	must(id_equal(job->worker, worker->id));
	if (!read_inherited(d, job, &inherited) || !preassign_claim_slot(d, entry))
		return;
	const size_t size = job_spec_size(&job->spec) - job->spec.inherited_env.len + inherited.len;

	if (size > JOB_TEXT_MAX && !outbox_has_space(d->outbox)) {
		announce_require_reattach(d, worker); /* the assignment is repeated then */
		return;
	}
	build_assignment(d, worker, job, inherited, nodes, &assignment);
	if (!entry->resolves_image)
		add_supervision(d, worker, job, paths, &assignment);
	const char *reason = exec_options_reject_reason(&assignment.options, worker->capabilities);

	reason = reason ? reason : launch_tickets_refusal(d, worker, job);
	if (reason && job_entry_is_acknowledged(entry))
		return; /* the worker has the attempt, and repeats its report */
	if (reason) {
		struct attempt_report report = {.kind = REPORT_REFUSED,
						.attempt = assignment.attempt,
						.code = may_have_run ? CODE_LOST : 0};
		snprintf(report.reason, sizeof(report.reason), "%s", reason);
		job_attempts_handle_refusal(d, entry, &report, &worker->peer);
		return;
	}
	launch_tickets_attach(d, worker, job, &assignment, ticket);
	launch_tickets_attach_hooks(d, worker, job, &assignment, &hook_storage);
	outbox_frame(d->outbox, &worker->peer, PURPOSE_RPC, FRAME_ASSIGNMENT, 0,
		     ENCODE_BODY(d, assignment_encode, &assignment));
	leases_extend_for(d, entry);
	d->stats.assigned++;
}

void worker_command_start(struct director *d, struct job_entry *entry, bool may_have_run)
{
	struct task_nodes nodes;
	struct job job;

	if (!may_send(entry) || txn_read_job(d, entry, &job) != OK)
		return;
	task_nodes_list(&d->workers, &job, &nodes);
	send_assignment(d, entry, &job, &nodes, may_have_run);
}

/* After a checkpoint's copy, a commit repeats an attempt that has already run. */
static void note_if_undelivered(struct job_entry *entry)
{
	if (entry->delivery == DELIVERY_UNCONFIRMED && entry->worker &&
	    (!worker_entry_is_accepted(entry->worker) || worker_entry_must_reattach(entry->worker)))
		delivery_move(entry, DELIVERY_UNDELIVERED);
}

void worker_command_start_committed(struct director *d, struct job_entry *entry)
{
	note_if_undelivered(entry);
	worker_command_start(d, entry, false);
}

void worker_command_start_steps(struct director *d, struct job_entry *root)
{
	struct parallel_step steps[STEPS_MAX];
	struct task_nodes nodes;
	struct job job;

	if (txn_read_job(d, root, &job) != OK)
		return;
	const uint32_t count = parallel_steps_list(&job, steps);

	task_nodes_list(&d->workers, &job, &nodes);
	for (uint32_t i = 0; i < count; i++) {
		struct job view = job;

		parallel_view_step(&view, &steps[i]);
		/* A refusal of one step changes the others' entries. */
		struct job_entry *entry = job_index_find_step(&d->jobs, job_attempt(&view));

		if (!entry->parent || !attempt_equal(job_entry_attempt(entry), job_attempt(&view)))
			continue;
		note_if_undelivered(entry);
		if (may_send(entry))
			send_assignment(d, entry, &view, &nodes, false);
	}
}

bool worker_command_session(struct director *d, const struct job_entry *entry,
			    const struct job *job, const struct session_open_request *request)
{
	struct assignment assignment;
	uint8_t ticket[LAUNCH_TICKET_MAX];
	struct task_nodes nodes;
	struct bytes inherited;

	if (!read_inherited(d, job, &inherited))
		return false;
	task_nodes_list(&d->workers, job, &nodes);
	build_assignment(d, entry->worker, job, inherited, &nodes, &assignment);
	/* An assignment needs a command, even if it only forwards a port. */
	assignment.command = request->command.len > 0 ? request->command : BYTES("\x91\xa1-");
	assignment.options.session = request->spec;
	if (request->spec.kind != SESSION_EXEC) /* only that has a command for the image */
		assignment.options.image = (struct job_image){0};
	else
		add_overlay(d, entry->worker, job, &assignment.options.supervision);
	assignment.options.files = (struct job_files){0};
	if (assignment.command.len + assignment.env.len + assignment.options.secrets.len >
	    JOB_SIZE_MAX)
		return false;
	launch_tickets_attach(d, entry->worker, job, &assignment, ticket);
	outbox_frame(d->outbox, &entry->worker->peer, PURPOSE_RPC, FRAME_SESSION, 0,
		     ENCODE_BODY(d, assignment_encode, &assignment));
	return true;
}

void worker_command_set_timeout(struct director *d, const struct job_entry *entry,
				uint64_t timeout_ms, uint64_t serial)
{
	const struct worker_entry *worker = entry->worker;
	const struct timeout_change change = {d->fence, job_entry_attempt(entry), timeout_ms,
					      serial};

	if (worker_entry_is_accepted(worker))
		outbox_frame(d->outbox, &worker->peer, PURPOSE_RPC, FRAME_TIMEOUT, 0,
			     ENCODE_BODY(d, timeout_change_encode, &change));
}

void worker_command_kill(struct director *d, const struct worker_entry *worker,
			 struct attempt attempt, bool force, enum end_reason reason)
{
	struct kill_request request = {
		.fence = d->fence, .attempt = attempt, .force = force, .end_reason = reason};
	struct job_entry *entry = job_index_find(&d->jobs, attempt.job);

	if (!worker_entry_is_accepted(worker))
		return;
	if (entry && entry->attempt == attempt.number && entry->delivery == DELIVERY_PREASSIGNED)
		delivery_move(entry, DELIVERY_WITHHELD);
	snprintf(request.reason, sizeof(request.reason), "%s", end_reason_wire_text(reason));
	outbox_frame(d->outbox, &worker->peer, PURPOSE_RPC, FRAME_KILL, 0,
		     ENCODE_BODY(d, kill_request_encode, &request));
}

static enum end_reason kill_reason(const struct job_entry *entry)
{
	if (entry->state == JOB_CANCELLING)
		return END_REASON_CANCELLED;
	if (job_entry_is_preempted(entry))
		return END_REASON_PREEMPTED;
	return entry->parent && entry->parent->state == JOB_FAILING ? END_REASON_TASK_FAILED
								    : END_REASON_ABORTED;
}

void worker_command_cancel(struct director *d, const struct job_entry *entry)
{
	if (entry->worker && (entry->state == JOB_ABORTING || entry->state == JOB_CANCELLING))
		worker_command_kill(d, entry->worker, job_entry_attempt(entry), false,
				    kill_reason(entry));
}

void worker_command_drain(struct director *d, const struct job_entry *entry)
{
	if (!entry->worker || (entry->state != JOB_EXECUTING && entry->state != JOB_STOPPING))
		return;
	if (entry->flow->job_class->size.is_admin_exec &&
	    entry->assigned_us >= entry->worker->admin.drain_deadline_us)
		return; /* the deadline was for the jobs before it */
	worker_command_kill(d, entry->worker, job_entry_attempt(entry), false, END_REASON_DRAINED);
}

/* A login that is or was linked goes by its uid. */
struct principal_text worker_command_owner(const struct job *job)
{
	const bool is_named = job->owner[0] && job->uid == principal_uid(job->owner);

	return principal_text(job->uid, is_named ? job->owner : "");
}
