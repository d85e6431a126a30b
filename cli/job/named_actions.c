/* The requests and the messages of actions on named jobs. */
#include "cli/job/named_actions.h"

#include <stdio.h>

#include "cli/base/fail.h"
#include "cli/client/item_list.h"
#include "cli/job/set_warning.h"
#include "sched/shared/api/files.h"

struct named_jobs {
	const struct job_action_request *action;
	const char *const *jobs;
	uint32_t count;
	int code;
	uint32_t failed_item; /* whose code that is */
};

/* A job that has to be tried again is answered after later ones. */
static void note_failure(struct named_jobs *named, uint32_t item, int code)
{
	if (named->code != EXIT_OK && named->failed_item < item)
		return;
	named->code = code;
	named->failed_item = item;
}

static enum err encode_action(void *context, uint32_t item, struct buffer *arguments)
{
	const struct named_jobs *named = context;

	return job_action_encode_like(named->action, named->jobs[item], arguments);
}

static bool handle_action(void *context, uint32_t item, const struct rpc_response *response)
{
	struct named_jobs *named = context;

	if (response->code == EXIT_OK) {
		set_warning_print(named->jobs[item], response->body);
		return true;
	}
	if (named->count > 1)
		fail(response->code, "%s: %.*s", named->jobs[item], BYTES_ARG(response->error));
	else
		fail(response->code, "%.*s", BYTES_ARG(response->error));
	note_failure(named, item, response->code);
	return true;
}

int named_actions_apply(struct client *c, const struct job_action_request *action,
			const char *const *jobs, uint32_t count)
{
	struct named_jobs named = {.action = action, .jobs = jobs, .count = count};
	const struct pipeline requests = {.method = job_action_method(action->action),
					  .item_count = count,
					  .context = &named,
					  .encode = encode_action,
					  .handle = handle_action};

	item_list_call(&requests, c);
	return named.code;
}

static enum err encode_deletion(void *context, uint32_t item, struct buffer *arguments)
{
	const struct named_jobs *named = context;
	struct results_release_request request = {0};

	snprintf(request.prefix, sizeof(request.prefix), "%s", named->jobs[item]);
	return results_release_request_encode(&request, arguments);
}

static bool handle_deletion(void *context, uint32_t item, const struct rpc_response *response)
{
	struct named_jobs *named = context;

	if (response->code != EXIT_OK) {
		fail(response->code, "cannot delete the results of %s: %.*s", named->jobs[item],
		     BYTES_ARG(response->error));
		note_failure(named, item, response->code);
	}
	return true;
}

int named_actions_delete_results(struct client *c, const char *const *jobs, uint32_t count)
{
	struct named_jobs named = {.jobs = jobs, .count = count};
	const struct pipeline requests = {.method = RPC_RESULTS_DELETE,
					  .item_count = count,
					  .context = &named,
					  .encode = encode_deletion,
					  .handle = handle_deletion};

	item_list_call(&requests, c);
	return named.code;
}
