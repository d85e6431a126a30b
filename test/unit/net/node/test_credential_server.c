/* Which credentials a scheduler gives to which caller. */
#include "net/node/credential_server.h"
#include "sched/shared/api/keys.h"
#include "test/unit/net/node/scheduler_fixture.h"

static const uint8_t peer_key[32] = {7};
static struct credentials granted;

static void change(struct keys_request request)
{
	assert_int_equal(keys_request_encode(&request, &f.arguments), OK);
	assert_ok(call(&root, RPC_KEYS_CHANGE));
}

static void convert(void)
{
	change((struct keys_request){.action = KEYS_CONVERT});
	run_for(10 * SECOND_US);
	assert_true(trust_is_secure(f.node->trust));
}

/* Ask for a scheduler's credentials, as the holder of `peer_key`. Returns the roles granted. */
static uint8_t ask(const uint8_t claimed_key[32], struct certificate certificate,
		   enum link_purpose purpose)
{
	struct credentials_request args = {.roles = ROLE_SCHEDULER, .certificate = certificate};
	const struct event event = {
		.kind = EVENT_FRAME,
		.frame = {.peer.id = id_from_key(peer_key), .purpose = purpose}};
	struct rpc_request request = {.method = RPC_CREDENTIALS};
	struct rpc_response response;

	memcpy(args.key, claimed_key, sizeof(args.key));
	assert_int_equal(credentials_request_encode(&args, &f.arguments), OK);
	request.arguments = buffer_bytes(&f.arguments);
	assert_true(credential_server_handle(f.node, &event, &request, NULL));
	assert_int_equal(outbox_count(f.node->effects), 1);
	assert_int_equal(rpc_response_decode(outbox_at(f.node->effects, 0)->frame.body, &response),
			 OK);
	credentials_wipe(&granted);
	if (response.code == EXIT_OK)
		assert_int_equal(
			credentials_grant_decode(response.body, NULL, claimed_key, &granted), OK);
	outbox_clear(f.node->effects);
	buffer_clear(&f.arguments);
	return granted.trust.certificate.roles;
}

static struct certificate worker_certificate(void)
{
	credentials_issue(f.node->credentials, peer_key, ROLE_WORKER, &granted);
	return granted.trust.certificate;
}

static void worker_gets_only_a_workers_credentials(void **state)
{
	(void)state;
	convert();
	struct certificate certificate = worker_certificate();

	assert_int_equal(ask(peer_key, certificate, PURPOSE_ENROL), ROLE_WORKER);
	assert_int_equal(ask(peer_key, certificate, PURPOSE_LOCAL), 0);
	assert_int_equal(ask(peer_key, f.node->trust->certificate, PURPOSE_RPC), 0);
	assert_int_equal(ask(f.identity.public_key, f.node->trust->certificate, PURPOSE_RPC), 0);
	certificate.roles |= ROLE_SCHEDULER;
	assert_int_equal(ask(peer_key, certificate, PURPOSE_RPC), 0);
}

static void stranger_gets_nothing_at_any_stage_of_a_conversion(void **state)
{
	(void)state;
	for (int second = 0; second < 10; second++) {
		if (second == 1)
			change((struct keys_request){.action = KEYS_CONVERT});
		assert_int_equal(ask(peer_key, (struct certificate){0}, PURPOSE_RPC), 0);
		assert_int_equal(ask(peer_key, (struct certificate){0}, PURPOSE_ENROL), 0);
		run_for(SECOND_US);
	}
	assert_true(trust_is_secure(f.node->trust));
}

static void revoked_node_gets_nothing(void **state)
{
	(void)state;
	convert();
	change((struct keys_request){.action = KEYS_REVOKE, .node = id_from_key(peer_key)});
	assert_int_equal(ask(peer_key, worker_certificate(), PURPOSE_ENROL), 0);
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, start_scheduler, stop_scheduler)

int main(void)
{
	const struct CMUnitTest tests[] = {
		CASE(worker_gets_only_a_workers_credentials),
		CASE(stranger_gets_nothing_at_any_stage_of_a_conversion),
		CASE(revoked_node_gets_nothing),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
