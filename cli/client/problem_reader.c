/* Combines a node's own problems with a scheduler's list. */
#include "cli/client/problem_reader.h"

#include "sched/shared/api/problem_causes.h"
#include "sched/shared/api/problem_listing.h"

/* Returns the exit code of the request. */
static int read_part(struct client *c, enum rpc_method method, int timeout_ms, const char *subject,
		     struct problem_list *part)
{
	struct bytes body;
	int code = client_try(c, method, id_none, PROBLEMS_OF_ALL_KINDS, timeout_ms, &body);

	if (code == EXIT_OK && problem_list_decode(body, part) != OK)
		code = client_fail(c, EXIT_ERROR, "the response could not be read");
	if (code != EXIT_OK)
		problem_add(part, PROBLEM_UNKNOWN, subject, "its problems are not known here: %s",
			    c->error);
	problem_list_finish(part);
	return code;
}

bool problem_reader_read(struct client *c, bool is_scheduler, int timeout_ms,
			 struct problem_list *list)
{
	AUTO_PROBLEMS own = {0};
	AUTO_PROBLEMS cluster = {0};

	if (!is_scheduler)
		(void)read_part(c, RPC_NODE_PROBLEMS, timeout_ms, "this node", &own);
	const int cluster_code =
		read_part(c, RPC_PROBLEMS, timeout_ms, PROBLEM_SUBJECT_CLUSTER, &cluster);

	for (uint32_t i = 0; i < own.count; i++)
		problem_list_put(list, &own.items[i]);
	for (uint32_t i = 0; i < cluster.count; i++)
		if (!problem_list_find(&own, &cluster.items[i]))
			problem_list_put(list, &cluster.items[i]);
	problem_list_finish(list);
	problem_causes_apply(list);
	return cluster_code == EXIT_OK;
}
