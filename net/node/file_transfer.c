/* Connects the transfer core to the node and its worker. */
#include "net/node/file_transfer.h"

#include <sodium.h>
#include <stdio.h>

#include "core/base/minmax.h"
#include "core/proto/status_values.h"
#include "gossip/swim.h"
#include "net/node/access_gate.h"
#include "net/node/dispatch.h"
#include "net/node/host_problems.h"
#include "net/node/role_change.h"
#include "sched/director/director.h"
#include "sched/files/transfer/owner_quota.h"
#include "sched/files/transfer/results.h"
#include "sched/shared/api/job_rerun.h"
#include "sched/shared/auth/owner_limits.h"
#include "sched/shared/auth/records.h"
#include "sched/shared/auth/token_check.h"
#include "sched/store/store.h"
#include "sched/worker/worker.h"

#define TICKET_KEY_LABEL "witan part tickets"

static uint64_t stored_files_limit(const void *context, const struct rpc_request *request)
{
	const struct node *n = context;

	/* The director checks a job's files itself, once it knows that it is no repetition. */
	if (!n->director || request->method == RPC_SUBMIT || rpc_is_job_rerun(request->method))
		return UINT64_MAX;
	struct principal caller = access_gate_caller(n, request);
	struct token_record token;

	/* The director refuses a token that is no longer valid. */
	if (request->has_token)
		(void)token_verify(store_map(n->store), request->token, n->wall_us, &caller,
				   &token);
	const struct owner owner = owner_of_caller(store_map(n->store), &caller);

	return owner_limits_stored_files(store_map(n->store), &owner);
}

static void for_each_pending_record(const void *context,
				    void (*visit)(void *transfer, struct bytes key,
						  struct bytes record),
				    void *transfer)
{
	const struct node *n = context;

	if (n->director)
		director_for_each_pending_record(n->director, visit, transfer);
}

static bool is_leaving(const void *context)
{
	return leave_check_has_withdrawn(context) || role_change_may_drop_files(context);
}

bool node_files_has_blob(void *context, const struct blob_id *id)
{
	const struct node *n = context;

	return transfer_has_blob(n->transfer, id) && !is_leaving(n);
}

bool node_files_find_sole(void *context, const struct sole_file_search *search)
{
	struct node *n = context;

	return transfer_find_sole_files(n->transfer, search, n->now_us);
}

bool node_files_is_unavailable(void *context, const struct blob_id *id)
{
	const struct node *n = context;

	return transfer_is_unavailable(n->transfer, id);
}

uint64_t node_files_spare_room(void *context)
{
	const struct node *n = context;

	return min_u64(transfer_spare_room(n->transfer), host_spare_bytes(n));
}

void node_files_limit_tolerance(const struct node *n, struct store_description *store)
{
	if (store->quorum.tolerance == 0)
		return;
	const struct file_tolerance files = transfer_file_tolerance(n->transfer);
	char *text = store->fault_tolerance;

	if (files.failures >= store->quorum.tolerance)
		return;
	store->quorum.tolerance = files.failures;
	if (files.failures > 0)
		snprintf(text, STORE_TOLERANCE_MAX,
			 SURVIVES_PREFIX_TOLERATES
			 "the loss of any %u; some needed files have only %u copies",
			 files.failures, files.failures + 1);
	else if (files.single_count > 0)
		snprintf(text, STORE_TOLERANCE_MAX,
			 "the loss of one scheduler can lose files: %u without a second copy",
			 files.single_count);
	else if (files.unstored_count > 0)
		snprintf(text, STORE_TOLERANCE_MAX,
			 "the loss of one worker can lose files: %u that no scheduler could store",
			 files.unstored_count);
	else
		snprintf(text, STORE_TOLERANCE_MAX, "the copies of files are being counted");
}

uint8_t node_files_admit(void *context, uint32_t uid, uint64_t limit, const struct job_files *files,
			 char error[RPC_ERROR_MAX])
{
	struct node *n = context;

	return owner_quota_admit(n->transfer, uid, limit, files, n->now_us, error);
}

static bool locate_member(const void *context, struct id id, struct peer *out)
{
	const struct node *n = context;
	const struct member *member = swim_find(n->views[VIEW_ALL], id);

	if (id_equal(id, n->identity->id))
		*out = (struct peer){.id = id, .addr = n->info.addr};
	else if (member && member_is_live(member))
		*out = (struct peer){.id = id, .addr = member->info->addr};
	else
		return false;
	return true;
}

static struct id attached_director(const void *context)
{
	const struct node *n = context;
	struct peer director;

	return n->worker && worker_director(n->worker, &director) ? director.id : id_none;
}

struct transfer *node_files_open(const struct node *n, const struct node_options *options,
				 uint64_t seed)
{
	struct transfer_config config = {.self = n->identity->id,
					 .name = n->info.name,
					 .seed = seed,
					 .shares_parts = n->policy.current.share_uploads,
					 .director = attached_director,
					 .compress = options->compress,
					 .locate = locate_member,
					 .is_leaving = is_leaving,
					 .context = n,
					 .quota = n->config->files_max ? n->config->files_max
								       : options->disk_size / 10,
					 .stored_files_limit = stored_files_limit,
					 .for_each_pending_record = for_each_pending_record,
					 .map = n->director ? store_map(n->store) : NULL};

	crypto_generichash(config.ticket_key, sizeof(config.ticket_key),
			   (const uint8_t *)TICKET_KEY_LABEL, strlen(TICKET_KEY_LABEL),
			   options->random, sizeof(options->random));
	return transfer_open(&config, options->disk, options->now_us);
}

static struct input_status look_up_input(void *context, struct id job,
					 const struct job_files *files)
{
	struct node *n = context;

	node_dispatch_effects(n, COMPONENT_WORKER);
	const enum blob_state state =
		transfer_want_input(n->transfer, job, files, n->now_us, n->effects);
	const char *lost = transfer_lost_input(n->transfer);
	struct bundle_status bundle = {.ready = true};

	if (files->inputs.bundle.size > 0)
		bundle = transfer_want_bundle(n->transfer, job, &files->inputs.bundle, n->now_us,
					      n->effects);
	node_dispatch_effects(n, COMPONENT_TRANSFER);
	if (state == BLOB_MISSING && lost)
		return (struct input_status){.error = lost, .permanent = true, .is_lost = true};
	if (state == BLOB_MISSING) /* it may be a checkpoint, which cannot be sent again */
		return (struct input_status){
			.error = "no running scheduler has its files; submit the job again"};
	if (!bundle.ready && state <= BLOB_PENDING)
		return (struct input_status){.error = bundle.error,
					     .permanent = bundle.permanent,
					     .lacks_room = bundle.lacks_room};
	return (struct input_status){.ready = state == BLOB_READY,
				     .error = state > BLOB_PENDING ? blob_state_text(state) : NULL,
				     .permanent = state == BLOB_TOO_LARGE,
				     .parts = transfer_input_progress(n->transfer),
				     .lacks_room = blob_state_is_storage_failure(state)};
}

static struct copy_outcome look_up_copy(void *context, const struct copy_task *task)
{
	struct node *n = context;

	node_dispatch_effects(n, COMPONENT_DIRECTOR);
	const struct copy_outcome outcome =
		transfer_want_copy(n->transfer, task, n->now_us, n->effects);

	node_dispatch_effects(n, COMPONENT_TRANSFER);
	return outcome;
}

static void keep_input(void *context, const struct job_files *files)
{
	transfer_keep_input(context, files);
}

void node_files_turn(struct node *n)
{
	struct job_files suspect;
	struct blob_id upload;
	uint64_t room;

	/* A scheduler's files are no cache, so it stores them for as long as it can. */
	if (n->worker && !n->director && worker_take_input_room(n->worker, &room)) {
		transfer_set_disk_room(n->transfer, room);
		if (room > 0) /* on a full disk, running jobs need the space more */
			worker_visit_used_inputs(n->worker, keep_input, n->transfer);
	}
	if (n->worker && worker_take_suspect_input(n->worker, &suspect))
		transfer_suspect_input(n->transfer, &suspect);
	while (n->director && director_take_suspect_upload(n->director, &upload))
		transfer_suspect_input(n->transfer, &(struct job_files){.upload = upload});
	if (n->director)
		director_copy_results(n->director, n->now_us, n->wall_us, look_up_copy, n,
				      n->effects);
	node_dispatch_effects(n, COMPONENT_DIRECTOR);
	if (n->worker)
		worker_check_inputs(n->worker, n->now_us, n->wall_us, look_up_input, n, n->effects);
	node_dispatch_effects(n, COMPONENT_WORKER);
	transfer_turn(n->transfer, n->now_us, n->effects);
	node_dispatch_effects(n, COMPONENT_TRANSFER);
}

bool node_files_take_download(struct node *n, const struct event *event,
			      const struct rpc_request *request)
{
	node_dispatch_effects(n, COMPONENT_RPC);
	const bool taken = transfer_take_download(n->transfer, event, request, n->effects);

	node_dispatch_effects(n, COMPONENT_TRANSFER);
	return taken;
}
