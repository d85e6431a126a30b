/* The error of a forwarded request that finds no director. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "net/rpc/router.h"

static void reason_outlives_the_callers_buffer(void **state)
{
	char reason[] = "no quorum";
	const struct router_view view = {.self = {{1}},
					 .is_scheduler = true,
					 .relay.id = {{2}},
					 .no_director_reason = reason};
	const struct event request = {.kind = EVENT_FRAME,
				      .frame = {.peer.link = 9, .purpose = PURPOSE_LOCAL}};
	const struct event link_down = {.kind = EVENT_LINK,
					.link = {.peer = view.relay, .purpose = PURPOSE_RPC}};
	struct router *router = router_open(1);
	struct outbox *outbox = outbox_open();
	struct rpc_response response;

	(void)state;
	assert_int_equal(router_route(router, &request, &(struct rpc_request){.method = RPC_JOBS},
				      &view, outbox),
			 ROUTER_HANDLED);
	outbox_clear(outbox);
	reason[0] = '\0';
	router_step(router, &link_down, outbox);
	assert_int_equal(rpc_response_decode(outbox_at(outbox, 0)->frame.body, &response), OK);
	assert_true(bytes_equal(response.error, BYTES("no quorum")));
	router_close(router);
	outbox_close(outbox);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(reason_outlives_the_callers_buffer),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
