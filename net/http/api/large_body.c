/* Admits a large body, and keeps its decoding off the event loop. */
#include "net/http/api/large_body.h"

#include <stdlib.h>

#include "core/base/must.h"
#include "net/http/base/limits.h"
#include "sched/shared/api/access.h"

static void on_identified(struct exchange *x, uint32_t tag, const struct rpc_response *response)
{
	struct whoami_response sender;

	(void)tag;
	if (response->code != EXIT_OK)
		api_fail_rpc(x->state, response);
	else if (whoami_response_decode(response->body, &sender) != OK)
		api_fail_bad_response(x->state);
	else
		exchange_receive_body(x, sender.principal.uid);
}

void large_body_admit(struct exchange *x, const struct api_operation *operation)
{
	if (!operation->large_fields) {
		exchange_fail(x, 413, "too_large", ERROR_BODY_TOO_LARGE);
		return;
	}
	(void)api_call_open(x, operation);
	exchange_rpc(x, RPC_WHOAMI, id_none, RPC_NO_ARGUMENTS, 0, on_identified);
}

bool large_body_check_rest(struct api_call *call, json_t *body)
{
	if (call->x->body.len <= HTTP_BODY_MAX)
		return true;
	json_auto_t *rest = json_copy(body);

	for (const char *const *name = call->operation->large_fields; *name; name++)
		json_object_del(rest, *name);
	return (rest && json_dumpb(rest, NULL, 0, JSON_COMPACT) <= HTTP_BODY_MAX) ||
	       api_fail(call, 413, NULL, "without its table, the body is larger than %u MiB",
			HTTP_BODY_MAX >> 20);
}

static void run_work(void *state)
{
	struct api_call *call = state;

	call->offloaded->has_succeeded = call->offloaded->work(call);
}

static void on_work_done(struct exchange *x)
{
	struct api_call *call = x->state;
	struct api_offloaded *result = call->offloaded;

	call->offloaded = NULL;
	if (result->has_succeeded)
		result->done(call);
	else
		api_fail(call, result->status, result->field[0] ? result->field : NULL, "%s",
			 result->message);
	free(result);
}

void large_body_process(struct api_call *call, api_work_fn *work, api_fn *done)
{
	if (call->x->body.len <= HTTP_BODY_MAX) {
		if (work(call))
			done(call);
		return;
	}
	call->offloaded = must_calloc(1, sizeof(*call->offloaded));
	*call->offloaded = (struct api_offloaded){.work = work, .done = done};
	static_assert(HTTP_LARGE_BODIES_MAX <= HTTP_OFFLOADS_MAX,
		      "the queue holds every large body");
	const bool is_queued = exchange_offload(call->x, run_work, on_work_done);

	must(is_queued);
}
