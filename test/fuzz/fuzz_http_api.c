/* Requests to the HTTP API. The input is a request in the format of fake_init(), and then RPC
 * responses, each as a form feed, an exit code and a body. */
#include "sched/shared/api/calendar.h"
#include "sched/shared/api/groups.h"
#include "sched/shared/api/services.h"
#include "sched/shared/job/spec/submit_request.h"
#include "test/unit/net/http/api/fake_exchange.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* The director must be able to decode whatever passed validation. */
static void check_rpc(const struct rpc_request *rpc)
{

	if (rpc->method == RPC_SUBMIT)
		must(submit_request_decode(rpc->arguments, &(struct submit_request){0}) == OK);
	if (rpc->method == RPC_SERVICE_SUBMIT)
		must(service_submit_request_decode(rpc->arguments,
						   &(struct service_submit_request){0}) == OK);
	if (rpc->method == RPC_GROUP_SET)
		must(group_set_request_decode(rpc->arguments, &(struct group_set_request){0}) ==
		     OK);
	if (rpc->method == RPC_CALENDAR_PUT)
		must(calendar_put_request_decode(rpc->arguments,
						 &(struct calendar_put_request){0}) == OK);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct bytes rest = bytes_of(data, size);
	struct fake f;

	fake_init(&f, bytes_split(rest, '\f', &rest));
	must((f.finished && f.status < 500) || f.rpc_done);
	check_rpc(&f.rpc);
	while (f.rpc_done && !f.finished && rest.len > 0) {
		struct rpc_response response = {.code = rest.data[0], .error = BYTES("failed")};

		response.body = bytes_split(bytes_of(rest.data + 1, rest.len - 1), '\f', &rest);
		fake_answer(&f, response);
	}
	if (f.status >= 400) {
		json_t *body = json_loadb((const char *)f.output.data, f.output.len, 0, NULL);

		must(json_is_string(json_object_get(json_object_get(body, "error"), "message")));
		json_decref(body);
	}
	fake_fini(&f);
	return 0;
}
