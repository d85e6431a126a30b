/* Request handler for `witan job fetch ID PATH`.
 *
 * It submits a packing job: an ordinary job of the same owner, on the worker that has the directory,
 * whose supervisor packs the paths from there and runs no command. It passes the checks of a submission,
 * so it can read nothing that the owner's other jobs cannot. The files themselves may have made that worker
 * unhealthy, so it is placed like an admin's exec. So it also passes `node disable`, maintenance windows
 * and a failing prolog. That is safe because it runs no code of its owner's, takes no sessions or signals,
 * and reads nothing outside the directory. */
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
#include "sched/job/launch.h"
#include "sched/job/spec/certified_label.h"
#include "sched/job/spec/idempotency.h"
#include "sched/proto/exec/reserved_variables.h"

#define ERROR_NO_DIRECTORY                                                                         \
	"the job has left no directory; one stays only if it has missed a --download path (the "   \
	"first ten of an array), if its files could not be packed, or if it has failed and has "   \
	"several steps"

/* What a packing job's spec borrows from. */
struct spec_storage {
	struct buffer command, env, constraints;
};

static void encode_lists(const struct job *job, const struct result_source *source,
			 struct spec_storage *storage)
{
	const struct attempt attempt = source->attempt;
	char constraint[sizeof("node=") + ID_TEXT_LEN];
	char variable[sizeof(SOURCE_VARIABLE SOURCE_OVERLAY_SUFFIX) + ID_TEXT_LEN + 32];

	snprintf(constraint, sizeof(constraint), "node=%s", id_text(source->worker).s);
	if (attempt.step == STEP_OF_SHARED_WORKDIR)
		snprintf(variable, sizeof(variable), SOURCE_VARIABLE "=%s.%u",
			 id_text(attempt.job).s, attempt.number);
	else
		snprintf(variable, sizeof(variable), SOURCE_VARIABLE "=%s.%u.%u%s",
			 id_text(attempt.job).s, attempt.step, attempt.number,
			 job->spec.overlay ? SOURCE_OVERLAY_SUFFIX : "");
	must_ok(string_array_encode((const char *[]){PACK_COMMAND}, 1, &storage->command));
	must_ok(string_array_encode((const char *[]){variable}, 1, &storage->env));
	/* Another worker could take the id as its name, so the certified constraints still apply. */
	if (certified_constraints_copy(constraint, job->spec.constraints, &storage->constraints) !=
	    OK)
		buffer_clear(&storage->constraints);
}

/* The image is not pulled. It gives the packer the container's users, and confines its links. */
static void copy_image(const struct job_image *from, struct job_image *to)
{
	if (job_image_digest(from).len == 0) /* without one, no container has run */
		return;
	memcpy(to->reference, from->reference, sizeof(to->reference));
	snprintf(to->entrypoint, sizeof(to->entrypoint), PACK_COMMAND);
}

static void build_spec(const struct job *job, struct bytes download,
		       const struct spec_storage *storage, struct job_spec *spec)
{
	*spec = (struct job_spec){.command = buffer_bytes(&storage->command),
				  .env = buffer_bytes(&storage->env),
				  .constraints = buffer_bytes(&storage->constraints),
				  .on_lost = ON_LOST_FAIL,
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

/* Returns NULL, or why the request does not name one of the job's directories. */
static const char *choose_directory(const struct director *d, const struct job *job,
				    const char *step_name, struct result_source *source)
{
	uint32_t step;

	if (step_name[0] == '\0')
		return job_directories_are_several(d, job)
			       ? "several steps have left files that could not be packed; fetch "
				 "those of each with --step, by its name or number"
			       : NULL;
	if (!find_step(job, step_name, &step))
		return "the job has no such step; `witan job show` lists its steps";
	if (!job_directories_find_step(d, job, step, source) || id_is_none(source->worker))
		return "that step has left no directory";
	return NULL;
}

/* Returns NULL, or why there is no directory to pack. */
static const char *find_source(const struct director *d, const struct job *job, const char *step,
			       struct result_source *source)
{
	if (job_is_array(job))
		return "each element of an array has its own directory; name one, as in ID.1";
	if (!job_state_is_ended(job->state))
		return "the job has not ended; `witan job wait` waits for it";
	if (job_directories_find(d, job, source) == DIRECTORY_NONE || id_is_none(source->worker))
		return ERROR_NO_DIRECTORY;
	const char *problem = choose_directory(d, job, step, source);

	if (problem)
		return problem;
	if (worker_table_is_removed(&d->workers, source->worker))
		return "the job's directory was on a worker that has been removed";
	const struct worker_entry *worker = worker_table_find(&d->workers, source->worker);

	if (!worker || !worker_entry_is_attached(worker))
		return "the job's directory is on a worker that is not connected; try again once "
		       "it is back";
	return NULL;
}

static void submit_packing_job(struct director *d, const struct job *job,
			       const struct result_source *source,
			       const struct job_pack_request *args,
			       const struct submit_origin *origin)
{
	struct spec_storage storage = {.command = BUFFER_INIT(JOB_TEXT_MAX),
				       .env = BUFFER_INIT(JOB_TEXT_MAX),
				       .constraints = BUFFER_INIT(JOB_SIZE_MAX)};
	struct submit_request submit;

	encode_lists(job, source, &storage);
	memcpy(submit.key, args->key, sizeof(submit.key));
	build_spec(job, args->download, &storage, &submit.spec);
	if (storage.constraints.len == 0)
		reply_refuse(d, &origin->reply, EXIT_USAGE, ERROR_JOB_TOO_LARGE);
	else
		rpc_submit_job(d, &submit, origin);
	buffer_fini(&storage.command);
	buffer_fini(&storage.env);
	buffer_fini(&storage.constraints);
}

void rpc_handle_job_pack(struct director *d, const struct rpc_request *request,
			 const struct reply_target *reply)
{
	struct job_pack_request args;
	struct result_source source;
	AUTO_JOB_VIEW view = {0};

	if (!DECODE_OR_REFUSE(d, request, reply, job_pack_request_decode, &args))
		return;
	if (!job_lookup_view(d, args.prefix, &view, reply) ||
	    !authorize_own_job(d, &view.job, reply))
		return;
	const struct owner owner = OWNER_OF(d->map, &view.job);
	const char *conflict = find_source(d, &view.job, args.step, &source);
	const struct submit_origin origin = {
		.author_uid = request->uid,
		.digest = idempotency_digest(request->arguments, request->uid),
		.reply = *reply,
		.is_packing_job = true};

	if (!owner_is_caller(&owner, &reply->caller))
		reply_refuse(d, reply, EXIT_DENIED,
			     "only its owner can fetch files from a job's directory; `witan job "
			     "show` says where they are if they could not be packed");
	else if (conflict)
		reply_conflict(d, reply, conflict);
	else
		submit_packing_job(d, &view.job, &source, &args, &origin);
}
