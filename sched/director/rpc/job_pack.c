/* Request handler for `witan job fetch ID PATH`.
 *
 * It submits a packing job: an ordinary job of the same owner, on the worker that has the directory,
 * whose supervisor packs the paths from there and runs no command. For several directories, it has a
 * parallel step for each, so that their files are merged like those of any steps. That includes those
 * that are gone, whose steps fail. It passes the checks of a submission, so it can read nothing that the
 * owner's other jobs cannot.
 *
 * The files themselves may have made the worker unhealthy, so it is placed like an admin's exec. It then
 * also passes `node disable`, maintenance windows and a failing prolog. That is safe because it runs no
 * code of its owner's, takes no sessions or signals, and reads nothing outside the directory. */
#include <stdio.h>
#include <string.h>

#include "core/base/must.h"
#include "core/base/text.h"
#include "sched/director/control/access/authorize.h"
#include "sched/director/control/context.h"
#include "sched/director/control/jobs/job_lookup.h"
#include "sched/director/control/reply.h"
#include "sched/director/control/results/job_directories.h"
#include "sched/director/rpc/submit.h"
#include "sched/shared/job/launch.h"
#include "sched/shared/job/spec/certified_label.h"
#include "sched/shared/job/spec/idempotency.h"
#include "sched/shared/proto/exec/reserved_variables.h"

#define ERROR_NO_DIRECTORY                                                                         \
	"the job has left no directory; one stays only if it has missed a --download path (the "   \
	"first ten of an array), if its files could not be packed, or if it has failed and has "   \
	"several steps"

#define ERROR_EARLIER_RESULTS                                                                      \
	"the job has a checkpoint, so its directory may lack the files of earlier attempts; "      \
	"`witan job fetch ID` gets what those have saved, and `--step 1` fetches from the last "   \
	"attempt's directory alone"

struct directory {
	uint32_t step; /* the last that has run in it */
	struct result_source source;
	bool is_kept;
};

struct directories {
	struct directory items[STEPS_MAX];
	uint32_t count;
};

/* What the step that packs one directory borrows from. */
struct step_storage {
	struct buffer command, constraints;
};

static bool is_shared(const struct directory *directory)
{
	return directory->source.attempt.step == STEP_OF_SHARED_WORKDIR;
}

/* The step packs `directory` on the worker of `host`. The caller frees `storage`, also after an error. */
static enum err build_step(const struct job *job, const struct directory *directory,
			   const struct directory *host, struct step_storage *storage,
			   struct job_step *step)
{
	const struct attempt attempt = directory->source.attempt;
	char constraint[sizeof("node=") + ID_TEXT_LEN];
	char name[PACKING_SOURCE_MAX];

	*storage = (struct step_storage){BUFFER_INIT(JOB_TEXT_MAX), BUFFER_INIT(JOB_SIZE_MAX)};
	snprintf(constraint, sizeof(constraint), "node=%s", id_text(host->source.worker).s);
	if (is_shared(directory))
		snprintf(name, sizeof(name), "%s.%u", id_text(attempt.job).s, attempt.number);
	else
		snprintf(name, sizeof(name), "%s.%u.%u%s", id_text(attempt.job).s, attempt.step,
			 attempt.number, job->spec.overlay ? SOURCE_OVERLAY_SUFFIX : "");
	must_ok(string_array_encode((const char *[]){PACK_COMMAND, name}, 2, &storage->command));
	/* Another worker could take the id as its name, so the certified constraints still apply. */
	const enum err err = certified_constraints_copy(
		constraint,
		is_shared(host) ? job->spec.constraints : job_step_constraints(job, host->step),
		&storage->constraints);

	*step = (struct job_step){.command = buffer_bytes(&storage->command),
				  .constraints = buffer_bytes(&storage->constraints)};
	memcpy(step->name, job_spec_step(&job->spec, directory->step).name, sizeof(step->name));
	return err;
}

/* The image is not pulled. It gives the packer the container's users, and confines its links. */
static void copy_image(const struct job_image *from, struct job_image *to)
{
	if (job_image_digest(from).len == 0) /* without one, no container has run */
		return;
	memcpy(to->reference, from->reference, sizeof(to->reference));
	snprintf(to->entrypoint, sizeof(to->entrypoint), PACK_COMMAND);
}

/* It has no command yet. */
static void build_spec(const struct job *job, struct bytes download, struct job_spec *spec)
{
	*spec = (struct job_spec){.on_lost = ON_LOST_FAIL,
				  .priority = job->spec.priority,
				  .is_exec = true,
				  .exec_options.files.download = download};
	if (download.len == 0) {
		spec->exec_options.files.download = job->spec.exec_options.files.download;
		spec->optional_downloads = job->spec.optional_downloads;
	}
	snprintf(spec->name, sizeof(spec->name), "fetch-%.8s", id_text(job->id).s);
	memcpy(spec->user, job->spec.user, sizeof(spec->user));
	copy_image(&job->spec.exec_options.image, &spec->exec_options.image);
}

/* By name, or else by its number from 1. */
static bool find_step(const struct job *job, const char *text, uint32_t *step)
{
	const uint32_t count = job_spec_step_count(&job->spec);
	char label[STEP_LABEL_MAX];
	uint32_t number;

	for (*step = 0; *step < count; ++*step)
		if (strcmp(job_step_label(job, *step, label), text) == 0)
			return true;
	if (text_to_u32(text, &number) != OK || number == 0 || number > count)
		return false;
	*step = number - 1;
	return true;
}

/* A lost attempt has no result. It leaves no directory of its own, but a shared one may remain. */
static void replace_if_lost(const struct job *job, struct directory *directory)
{
	struct result_source sources[STEPS_MAX];

	for (uint32_t i = result_sources_list(job, sources); i-- > 0;) {
		if (!sources[i].was_lost || sources[i].attempt.step != directory->step)
			continue;
		directory->source = sources[i];
		directory->is_kept = false;
		if (!job_step_has_own_placement(job, directory->step))
			directory->source.attempt = (struct attempt){
				job->id, STEP_OF_SHARED_WORKDIR, job->workdir_attempt};
	}
}

static struct directory find_directory(const struct director *d, const struct job *job,
				       uint32_t step)
{
	struct directory directory = {.step = step, .source = job_directories_of_step(job, step)};

	directory.is_kept = job_directories_find_step(d, job, step, &directory.source);
	if (job_has_shared_workdir(job) && !is_shared(&directory))
		replace_if_lost(job, &directory);
	return directory;
}

/* The shared directory comes once, in the place of its last step, as its archive does among the results. */
static void add_directory(struct directories *list, struct directory directory)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < list->count; i++) {
		const struct directory other = list->items[i];

		if (!is_shared(&other) || !is_shared(&directory))
			list->items[count++] = other;
		else if (other.is_kept && !directory.is_kept)
			directory = other;
	}
	list->items[count] = directory;
	list->count = count + 1;
}

/* Also those that are not kept, so that the others' files do not pass for all. */
static void choose_all(const struct director *d, const struct job *job, struct directories *out)
{
	out->count = 0;
	for (uint32_t step = 0; step < job_spec_step_count(&job->spec); step++) {
		const struct directory directory = find_directory(d, job, step);
		const bool has_run =
			job_spec_is_gang(&job->spec) || !id_is_none(directory.source.worker);

		if (has_run)
			add_directory(out, directory);
	}
}

/* NULL if there is none. */
static const struct directory *first_kept(const struct directories *directories)
{
	for (uint32_t i = 0; i < directories->count; i++)
		if (directories->items[i].is_kept)
			return &directories->items[i];
	return NULL;
}

/* They travel in the checkpoint, and are not restored to the directory. */
static bool may_have_earlier_results(const struct job *job)
{
	return job->checkpoint.attempt > 0 && job->attempt > 1;
}

/* Returns NULL, or why the request names none of the job's directories. */
static const char *choose_directories(const struct director *d, const struct job *job,
				      const char *step_name, struct directories *out)
{
	uint32_t step;

	if (job_is_array(job))
		return "each element of an array has its own directory; name one, as in ID.1";
	if (!job_state_is_ended(job->state))
		return "the job has not ended; `witan job wait` waits for it";
	choose_all(d, job, out);
	if (!first_kept(out))
		return ERROR_NO_DIRECTORY;
	if (step_name[0] == '\0')
		return may_have_earlier_results(job) ? ERROR_EARLIER_RESULTS : NULL;
	if (!find_step(job, step_name, &step))
		return "the job has no such step; `witan job steps` lists them";
	out->items[0] = find_directory(d, job, step);
	out->count = 1;
	return out->items[0].is_kept ? NULL : "that step has left no directory";
}

static bool is_reachable(const struct director *d, struct id worker)
{
	return !worker_table_is_removed(&d->workers, worker) &&
	       worker_entry_is_attached(worker_table_find(&d->workers, worker));
}

/* Returns NULL, or why they cannot be packed now. */
static const char *check_workers(const struct director *d, const struct job *job,
				 const struct directories *directories, char text[RPC_ERROR_MAX])
{
	const struct directory *absent = NULL;
	char label[STEP_LABEL_MAX];
	bool has_others = false;

	for (uint32_t i = 0; i < directories->count; i++) {
		const struct directory *directory = &directories->items[i];

		if (!directory->is_kept)
			continue;
		if (is_reachable(d, directory->source.worker))
			has_others = true;
		else if (!absent)
			absent = directory;
	}
	if (!absent)
		return NULL;
	const bool is_removed = worker_table_is_removed(&d->workers, absent->source.worker);
	const char *place = is_removed ? "was on a worker that has been removed"
				       : "is on a worker that is not connected";
	const char *advice = is_removed ? "" : "; try again once it is back";

	if (has_others)
		advice = "; choose the others with --step, as `witan job steps` lists them";
	if (directories->count == 1)
		snprintf(text, RPC_ERROR_MAX, "the job's directory %s%s", place, advice);
	else
		snprintf(text, RPC_ERROR_MAX, "the directory of step %s %s%s",
			 job_step_label(job, absent->step, label), place, advice);
	return text;
}

static void submit_packing_job(struct director *d, const struct job *job,
			       const struct directories *directories,
			       const struct job_pack_request *args,
			       const struct submit_origin *origin)
{
	AUTO_BUFFER encoded_steps = BUFFER_INIT(JOB_SIZE_MAX);
	struct step_storage storage[STEPS_MAX];
	struct job_step steps[STEPS_MAX];
	struct submit_request submit;
	bool fits = true;

	must(directories->count > 0);
	memcpy(submit.key, args->key, sizeof(submit.key));
	build_spec(job, args->download, &submit.spec);
	for (uint32_t i = 0; i < directories->count; i++) {
		const struct directory *directory = &directories->items[i];
		/* One that is not kept fails like one that was evicted, whether or not its worker is there. */
		const struct directory *host =
			directory->is_kept ? directory : first_kept(directories);

		if (build_step(job, directory, host, &storage[i], &steps[i]) != OK)
			fits = false;
		steps[i].with_previous = i > 0;
	}
	if (directories->count == 1) {
		submit.spec.command = steps[0].command;
		submit.spec.constraints = steps[0].constraints;
	} else if (fits) {
		fits = job_steps_encode(steps, directories->count, &encoded_steps) == OK;
		submit.spec.steps = buffer_bytes(&encoded_steps);
	}
	if (fits)
		rpc_submit_job(d, &submit, origin);
	else
		reply_refuse(d, &origin->reply, EXIT_USAGE, ERROR_JOB_TOO_LARGE);
	for (uint32_t i = 0; i < directories->count; i++) {
		buffer_fini(&storage[i].command);
		buffer_fini(&storage[i].constraints);
	}
}

static void send_plan(struct director *d, const struct job *job,
		      const struct directories *directories, const struct reply_target *reply)
{
	struct packing_plan plan = {.has_downloads = job->spec.exec_options.files.download.len > 0,
				    .count = directories->count};

	for (uint32_t i = 0; i < directories->count; i++)
		plan.directories[i] = (struct planned_directory){directories->items[i].step,
								 directories->items[i].is_kept};
	reply_body(reply, ENCODE_BODY(d, packing_plan_encode, &plan), d->outbox);
}

void rpc_handle_job_pack(struct director *d, const struct rpc_request *request,
			 const struct reply_target *reply)
{
	struct job_pack_request args;
	struct directories directories;
	char text[RPC_ERROR_MAX];
	AUTO_JOB_VIEW view = {0};

	if (!DECODE_OR_REFUSE(d, request, reply, job_pack_request_decode, &args))
		return;
	if (!job_lookup_view(d, args.prefix, &view, reply) ||
	    !authorize_own_job(d, &view.job, reply))
		return;
	const struct owner owner = OWNER_OF(d->map, &view.job);
	const char *conflict = choose_directories(d, &view.job, args.step, &directories);
	const struct submit_origin origin = {
		.author_uid = request->uid,
		.digest = idempotency_digest(request->arguments, request->uid),
		.reply = *reply,
		.is_packing_job = true};

	if (!conflict)
		conflict = check_workers(d, &view.job, &directories, text);
	if (!owner_is_caller(&owner, &reply->caller))
		reply_refuse(d, reply, EXIT_DENIED,
			     "only its owner can fetch files from a job's directory; `witan job "
			     "show` says where they are if they could not be packed");
	else if (conflict)
		reply_conflict(d, reply, conflict);
	else if (args.only_plans)
		send_plan(d, &view.job, &directories, reply);
	else
		submit_packing_job(d, &view.job, &directories, &args, &origin);
}
