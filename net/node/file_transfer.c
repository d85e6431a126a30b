/* Connects the transfer core to the node and its worker. */
#include "net/node/file_transfer.h"

#include "net/node/dispatch.h"
#include "sched/director/director.h"
#include "sched/store/store.h"
#include "sched/worker/worker.h"

static bool workers_take_parts(const void *director)
{
	return director_workers_support(director, EXEC_CAP_FILES, EXEC_CAP_UPLOAD_PARTS);
}

struct transfer *node_files_open(const struct node *n, const struct node_options *options,
				 uint64_t seed)
{
	const struct transfer_config config = {
		.self = n->identity->id,
		.name = n->info.name,
		.seed = seed,
		.quota = n->config->files_max ? n->config->files_max : options->disk_size / 10,
		.workers_take_parts = workers_take_parts,
		.context = n->director,
		.map = n->director ? store_map(n->store) : NULL};

	return transfer_open(&config, options->disk, options->now_us);
}

static struct input_status look_up_input(void *context, struct id job,
					 const struct job_files *files)
{
	struct node *n = context;

	node_dispatch_effects(n, COMPONENT_WORKER);
	const enum blob_state state =
		transfer_want_input(n->transfer, job, files, n->now_us, n->effects);

	node_dispatch_effects(n, COMPONENT_TRANSFER);
	return (struct input_status){.ready = state == BLOB_READY,
				     .error = state > BLOB_PENDING ? blob_state_text(state) : NULL,
				     .permanent = state == BLOB_TOO_LARGE};
}

void node_files_turn(struct node *n)
{
	struct job_files suspect;

	if (n->worker && worker_take_suspect_input(n->worker, &suspect))
		transfer_suspect_input(n->transfer, &suspect);
	if (n->worker)
		worker_check_inputs(n->worker, n->now_us, n->wall_us, look_up_input, n, n->effects);
	node_dispatch_effects(n, COMPONENT_WORKER);
	transfer_turn(n->transfer, n->now_us, n->effects);
	node_dispatch_effects(n, COMPONENT_TRANSFER);
}
