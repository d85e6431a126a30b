/* Invites in the director: counting uses over slow and failed commits, refusals and the limit. */
#include "sched/director/control/access/invites.h"
#include "sched/shared/api/invites.h"
#include "sched/shared/state/schema_version.h"
#include "test/unit/sched/director_talk.h"

static struct world *open_new_world(void)
{
	struct world *w = world_open(10);
	const struct notification leader = {
		.kind = NOTIFY_LEADER,
		.leader = {.epoch = {1, w->term},
			   .node_id = world_id((uint8_t)(0xd0 + w->leader)),
			   .is_self = true,
			   .serving = true,
			   .store = world_id(0x55),
			   .schema_version = SCHEMA_LATEST}};

	world_tell(w, w->leader, &leader);
	world_pump(w);
	return w;
}

/* This director has no credentials, so it never decodes the bundle. */
static void commit_trust_bundle(struct world *w)
{
	assert_int_equal(kv_put(w->kv, state_key_prefix(STATE_TRUST), BYTES("bundle")), OK);
}

static struct world *open_world(void)
{
	struct world *w = open_new_world();

	commit_trust_bundle(w);
	return w;
}

static const struct heard_answer *call(struct world *w, uint8_t method,
				       struct invite_request request)
{
	struct buffer body;

	request.id = invite_id_of(&request.hash);
	buffer_init(&body, FRAME_MAX);
	return answer_of(w, ask(w, method, 0, invite_request_encode(&request, &body), &body));
}

static struct invite_request create(struct world *w, uint32_t number, uint32_t uses, uint32_t ttl_s)
{
	struct invite_request invite = {.roles = ROLE_WORKER, .uses = uses, .ttl_s = ttl_s};

	put_u32(invite.hash.b, number);
	assert_string_equal(call(w, RPC_INVITE_CREATE, invite)->why, "");
	return invite;
}

static const struct heard_answer *redeem(struct world *w, struct invite_request invite,
					 uint32_t node)
{
	put_u32(invite.node.b, node);
	return call(w, RPC_INVITE_REDEEM, invite);
}

static bool is_granted(const struct heard_answer *answer)
{
	return answer->came && answer->code == EXIT_OK;
}

#define assert_refused(answer, text) assert_non_null(strstr((answer)->why, text))

static void uncommitted_use_counts_and_survives_failover(void **state)
{
	struct world *w = open_world();
	const struct invite_request invite = create(w, 1, 1, 0);

	(void)state;
	w->store = STORE_SLOW;
	const struct heard_answer *first = redeem(w, invite, 1), *retry = redeem(w, invite, 1);

	assert_false(first->came || retry->came);
	assert_refused(redeem(w, invite, 2), "used up");
	world_release(w, STORE_GOOD);
	assert_true(is_granted(first) && is_granted(retry));
	world_fail_over(w);
	create(w, 1, 1, 0); /* a repeated request does not reset the count */
	assert_refused(redeem(w, invite, 2), "used up");
	assert_true(is_granted(redeem(w, invite, 1)));
	world_close(w);
}

static void invite_for_any_role_admits_four_schedulers(void **state)
{
	struct world *w = open_world();
	struct invite_request scheduler = {.roles = INVITE_ANY_ROLE},
			      worker = {.roles = ROLE_WORKER};
	const struct heard_answer *answers[INVITE_SCHEDULERS_MAX];

	(void)state;
	assert_true(is_granted(call(w, RPC_INVITE_CREATE, scheduler)));
	scheduler.roles = ROLE_SCHEDULER;
	assert_true(is_granted(redeem(w, worker, 0))); /* it takes a place only as a scheduler */
	assert_true(is_granted(redeem(w, worker, 8)));
	w->store = STORE_SLOW;
	for (uint32_t node = 0; node < INVITE_SCHEDULERS_MAX; node++)
		answers[node] = redeem(w, scheduler, node);
	assert_refused(redeem(w, scheduler, 9), "only the first five");
	world_release(w, STORE_GOOD);
	world_fail_over(w);
	for (uint32_t node = 0; node < INVITE_SCHEDULERS_MAX; node++)
		assert_true(is_granted(answers[node]) && is_granted(redeem(w, scheduler, node)));
	assert_refused(redeem(w, scheduler, 8), "only the first five");
	assert_true(is_granted(redeem(w, worker, 9)));
	world_close(w);
}

static void fourth_machine_is_told_to_be_a_spare(void **state)
{
	struct world *w = open_world();
	const struct invite_request spare = {.roles = ROLE_SCHEDULER};
	const struct invite_request either = {.roles = ROLE_SCHEDULER, .or_spare = true};

	(void)state;
	call(w, RPC_INVITE_CREATE, (struct invite_request){.roles = INVITE_ANY_ROLE});
	assert_true(is_granted(redeem(w, either, 2)) && is_granted(redeem(w, either, 3)));
	assert_refused(redeem(w, either, 4), "enough schedulers");
	assert_true(is_granted(redeem(w, spare, 4)));
	assert_true(is_granted(redeem(w, either, 3)));
	world_close(w);
}

static void invite_for_schedulers_admits_any_number(void **state)
{
	struct world *w = open_world();
	const struct invite_request invite = {.roles = ROLE_SCHEDULER};

	(void)state;
	assert_true(is_granted(call(w, RPC_INVITE_CREATE, invite)));
	for (uint32_t node = 0; node <= INVITE_SCHEDULERS_MAX; node++)
		assert_true(is_granted(redeem(w, invite, node)));
	world_close(w);
}

static void unknown_invite_is_retried_while_the_cluster_starts(void **state)
{
	struct world *w = open_new_world();
	const struct invite_request from_init = {.roles = ROLE_WORKER};

	(void)state;
	create(w, 1, 1, 0);
	assert_int_equal(redeem(w, from_init, 1)->code, EXIT_NO_DIRECTOR);
	commit_trust_bundle(w);
	assert_int_equal(redeem(w, from_init, 1)->code, EXIT_DENIED);
	world_close(w);
}

static void failed_commit_is_not_a_use(void **state)
{
	struct world *w = open_world();
	const struct invite_request invite = create(w, 1, 1, 0);

	(void)state;
	w->store = STORE_FULL;
	assert_int_equal(redeem(w, invite, 1)->code, EXIT_NO_DIRECTOR);
	w->store = STORE_GOOD;
	world_pass(w, 5 * SECOND);
	assert_true(is_granted(redeem(w, invite, 2)));
	assert_refused(redeem(w, invite, 1), "used up");
	world_close(w);
}

static void role_hash_expiry_and_revocation_are_enforced(void **state)
{
	struct world *w = open_world();
	const struct invite_request invite = create(w, 1, 0, 2);
	struct invite_request promoted = invite, same_id = invite;

	(void)state;
	promoted.roles = INVITE_ANY_ROLE;
	same_id.hash.b[31] = 1;
	assert_refused(redeem(w, same_id, 1), "no record");
	assert_true(is_granted(redeem(w, invite, 1)));
	assert_refused(redeem(w, promoted, 1), "is for a worker");
	world_pass(w, 3 * SECOND);
	assert_refused(redeem(w, invite, 1), "expired");
	assert_true(is_granted(call(w, RPC_INVITE_REVOKE, invite)));
	assert_refused(redeem(w, invite, 1), "revoked");
	world_close(w);
}

static void largest_invite_remembers_every_node(void **state)
{
	struct world *w = open_world();
	const struct invite_request limited = create(w, 1, INVITE_USES_MAX, 0);
	const struct invite_request unlimited = create(w, 2, 0, 0);

	(void)state;
	for (uint32_t node = 0; node <= INVITE_USES_MAX; node++) {
		assert_int_equal(is_granted(redeem(w, limited, node)), node < INVITE_USES_MAX);
		assert_true(is_granted(redeem(w, unlimited, node)));
	}
	assert_true(is_granted(redeem(w, limited, 0)));
	world_close(w);
}

static void only_ended_invites_make_room(void **state)
{
	struct world *w = open_world();
	const struct invite_request extra = {.roles = ROLE_WORKER}, first = create(w, 1, 1, 0);

	(void)state;
	for (uint32_t number = 2; number <= INVITES_MAX; number++)
		create(w, number, 1, 0);
	assert_refused(call(w, RPC_INVITE_CREATE, extra), "too many");
	assert_true(is_granted(call(w, RPC_INVITE_REVOKE, first)));
	assert_true(is_granted(call(w, RPC_INVITE_CREATE, extra)));
	assert_refused(redeem(w, first, 1), "no record");
	world_close(w);
}

static void deposed_director_does_not_deny_an_invite(void **state)
{
	struct world *w = open_world();
	const struct invite_request unknown = {.roles = ROLE_WORKER, .hash = {{1}}};

	(void)state;
	w->fences_rest = true;
	const struct heard_answer *redeemed = redeem(w, unknown, 1);
	const struct heard_answer *revoked = call(w, RPC_INVITE_REVOKE, unknown);

	world_lead(w, 1 - w->leader);
	assert_int_equal(redeemed->code, EXIT_NO_DIRECTOR);
	assert_int_equal(revoked->code, EXIT_NO_DIRECTOR);
	world_close(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(uncommitted_use_counts_and_survives_failover),
		cmocka_unit_test(invite_for_any_role_admits_four_schedulers),
		cmocka_unit_test(fourth_machine_is_told_to_be_a_spare),
		cmocka_unit_test(invite_for_schedulers_admits_any_number),
		cmocka_unit_test(unknown_invite_is_retried_while_the_cluster_starts),
		cmocka_unit_test(failed_commit_is_not_a_use),
		cmocka_unit_test(role_hash_expiry_and_revocation_are_enforced),
		cmocka_unit_test(largest_invite_remembers_every_node),
		cmocka_unit_test(only_ended_invites_make_room),
		cmocka_unit_test(deposed_director_does_not_deny_an_invite),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
