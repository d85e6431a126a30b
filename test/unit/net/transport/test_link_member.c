/* The links of member-only nodes. */
#include "core/proto/credentials.h"
#include "test/unit/net/link_world.h"

/* Sides 0 and 1 both claim the worker role, and side 0 has a certificate with `roles`. */
static void secure_world(struct world *w, uint8_t roles)
{
	struct identity ca;

	identity_from_seed(&ca, (const uint8_t[32]){99});
	for (struct side *s = w->side; s < w->side + 2; s++) {
		s->hello.roles = ROLE_WORKER;
		s->trust.mode = TRUST_SECURE;
		memcpy(s->trust.ca_key, ca.public_key, 32);
		s->trust.certificate.roles = s == w->side ? roles : ROLE_WORKER;
		memcpy(s->trust.certificate.key, s->identity.public_key, 32);
		certificate_sign(&s->trust.certificate, &ca);
		links_trust_changed(s->links, w->now_us, 0, s->outbox);
	}
	join(w, &w->side[0], &w->side[1], PURPOSE_RPC);
}

static bool is_delivered(struct world *w, uint8_t type)
{
	const uint64_t before = links_stats(w->side[1].links).frames_in;

	post(&w->side[0], peer_of(&w->side[1]), PURPOSE_RPC, type, 1);
	pump(w);
	return links_stats(w->side[1].links).frames_in > before;
}

static const uint8_t worker_frames[] = {FRAME_ATTACH, FRAME_REPORT, FRAME_LEASE_REQUEST,
					FRAME_STORE};

static void worker_certificate_carries_worker_frames(void **state)
{
	secure_world(*state, ROLE_WORKER);
	for (size_t i = 0; i < sizeof(worker_frames); i++)
		assert_true(is_delivered(*state, worker_frames[i]));
}

static void member_certificate_carries_only_gossip_and_requests(void **state)
{
	secure_world(*state, ROLE_WORKER | ROLE_MEMBER);
	for (size_t i = 0; i < sizeof(worker_frames); i++)
		assert_false(is_delivered(*state, worker_frames[i]));
	assert_true(is_delivered(*state, FRAME_GOSSIP));
	assert_true(is_delivered(*state, FRAME_REQUEST));
	assert_true(is_delivered(*state, FRAME_RESPONSE));
}

static uint64_t links_after(struct world *w, uint64_t idle_ms)
{
	w->now_us += idle_ms * 1000;
	wake(w);
	pump(w);
	return links_stats(w->side[1].links).streams;
}

static void member_closes_idle_links_in_both_directions(void **state)
{
	struct world *w = *state;
	struct side *member = &w->side[0], *scheduler = &w->side[1];
	const struct links_config config = {.identity = &member->identity,
					    .keyring = &member->ring,
					    .reject_log = &member->strangers,
					    .close_idle = true,
					    .context = member,
					    .fill_hello = fill_hello,
					    .deliver = deliver};

	links_close(member->links);
	member->links = links_open(&config);
	join(w, member, scheduler, PURPOSE_RPC);
	join(w, scheduler, member, PURPOSE_BULK);
	assert_int_equal(links_after(w, FORWARD_TIMEOUT_MS), 2);
	assert_true(is_delivered(w, FRAME_REQUEST));
	assert_int_equal(links_after(w, FORWARD_TIMEOUT_MS), 1);
	assert_int_equal(links_after(w, LINK_IDLE_GOSSIP_MS), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(worker_certificate_carries_worker_frames, set_up,
						tear_down),
		cmocka_unit_test_setup_teardown(member_certificate_carries_only_gossip_and_requests,
						set_up, tear_down),
		cmocka_unit_test_setup_teardown(member_closes_idle_links_in_both_directions, set_up,
						tear_down),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
