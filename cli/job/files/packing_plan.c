/* Sends RPC_JOB_PACK with `only_plans`. */
#include "cli/job/files/packing_plan.h"

#include <stdio.h>

#include "cli/client/arguments.h"

#define PLAN_TIMEOUT_MS 10000

int packing_plan_request(struct client *c, const char *job, const char *step,
			 struct packing_plan *out)
{
	struct job_pack_request request = {.only_plans = true};
	struct bytes body = {0};

	snprintf(request.prefix, sizeof(request.prefix), "%s", job);
	snprintf(request.step, sizeof(request.step), "%s", step);
	const int code =
		client_call(c, RPC_JOB_PACK, id_none, ARGUMENTS(job_pack_request_encode, &request),
			    PLAN_TIMEOUT_MS, &body);

	if (code == EXIT_OK && packing_plan_decode(body, out) != OK)
		return client_fail(c, EXIT_ERROR, "cannot decode the director's response");
	return code;
}
