/* Reads the problem list, and matches its entries with nodes. */
#include "cli/slurm/listings/node_problems.h"

#include <stdlib.h>
#include <string.h>

#include "cli/slurm/cluster.h"
#include "cli/slurm/listings/time_format.h"
#include "sched/shared/api/problem_listing.h"

/* Where Slurm takes a node out of service by itself, it names its own user. */
#define PROBLEM_USER "witan"

/* With these, a worker is connected and enabled, and yet jobs pass it by. */
static bool withholds_jobs(enum problem_kind kind)
{
	return kind == PROBLEM_WORKER_PAUSED || kind == PROBLEM_WORKER_REFUSING;
}

/* The worker's own reason often describes one of its problems already. */
static const char *joined_reason(const char *reason, const struct problem *problem)
{
	const char *detail = problem->detail;

	if (!reason || strstr(detail, reason))
		return slurm_copy(bytes_str(detail));
	if (strstr(reason, detail) || strstr(reason, problem_describe(problem->kind)->problem))
		return reason;
	return slurm_printf("%s; %s", reason, detail);
}

static void add_problem(struct slurm_node_info *node, const struct problem *problem)
{
	node->has_problem = true;
	/* The state and the reason already say why a node does not respond. */
	if (node->is_responding)
		node->reason = joined_reason(node->reason, problem);
	if (withholds_jobs(problem->kind) && node->state >= SLURM_NODE_MIXED)
		node->state =
			node->state == SLURM_NODE_IDLE ? SLURM_NODE_DRAINED : SLURM_NODE_DRAINING;
	if (node->drain.exists || node->drain.time || problem->since_us == 0)
		return;
	node->drain.time = slurm_time_format(problem->since_us);
	node->drain.user = node->drain.user_with_uid = PROBLEM_USER;
}

void slurm_nodes_add_problems(const struct slurm_nodes *nodes)
{
	const struct rpc_response response =
		slurm_try(RPC_PROBLEMS, PROBLEMS_OF_ALL_KINDS, SLURM_RETRY_MS);
	AUTO_PROBLEMS problems = {0};

	if (response.code != EXIT_OK)
		slurm_exit_after(&response);
	if (problem_list_decode(response.body, &problems) != OK)
		exit(slurm_fail("the list of problems could not be read"));
	problem_list_finish(&problems);
	for (uint32_t i = 0; i < problems.count; i++) {
		const struct id_text id = id_text(problems.items[i].node);

		for (uint32_t k = 0; k < nodes->count; k++)
			if (strcmp(nodes->items[k].id, id.s) == 0)
				add_problem(&nodes->items[k], &problems.items[i]);
	}
}
