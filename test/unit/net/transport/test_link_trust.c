/* Certificates on links, and the bounds of enrolment links. `sim --rights` tests whole nodes. */
#include "core/proto/credentials.h"
#include "test/unit/net/link_world.h"

static struct identity ca;
static struct world *world;
static struct side *caller, *server;

static void trust_changed(struct side *s)
{
	links_trust_changed(s->links, world->now_us, 0, s->outbox);
	pump(world);
}

static void certify(struct side *s, const struct identity *issuer, uint64_t expires_s)
{
	s->trust.certificate =
		(struct certificate){.roles = s->hello.roles, .expires_s = expires_s};
	memcpy(s->trust.certificate.key, s->identity.public_key, 32);
	certificate_sign(&s->trust.certificate, issuer);
	trust_changed(s);
}

static int set_up_secure(void **state)
{
	set_up(state);
	world = *state;
	caller = &world->side[0];
	server = &world->side[1];
	identity_from_seed(&ca, (const uint8_t[32]){99});
	for (struct side *s = world->side; s < world->side + SIDES; s++) {
		s->trust.mode = TRUST_SECURE;
		memcpy(s->trust.ca_key, ca.public_key, 32);
		certify(s, &ca, 100);
	}
	return 0;
}

static uint64_t open_links(void)
{
	pump(world);
	return links_stats(server->links).streams;
}

static void every_bit_of_a_certificate_is_signed(void **state)
{
	uint8_t encoded[CERTIFICATE_LEN] = {0};
	struct certificate decoded;

	(void)state;
	for (size_t bit = 0; bit <= 8 * sizeof(encoded); bit++) {
		const bool intact = bit == 8 * sizeof(encoded);

		certificate_encode(&caller->trust.certificate, encoded);
		if (!intact)
			encoded[bit / 8] ^= (uint8_t)(1u << bit % 8);
		assert_int_equal(certificate_decode(bytes_of(encoded, sizeof(encoded)), &decoded) ==
						 OK &&
					 certificate_verify(&decoded, ca.public_key),
				 intact);
	}
}

static void revocation_closes_links_and_refuses_new_ones(void **state)
{
	join(*state, caller, server, PURPOSE_RPC);
	join(*state, server, caller, PURPOSE_STORE);
	server->trust.revoked = &caller->identity.id;
	server->trust.revoked_count = 1;
	trust_changed(server);
	post(caller, peer_of(server), PURPOSE_RPC, FRAME_REQUEST, 1);
	assert_int_equal(open_links(), 0);
	assert_int_equal(server->count, 2);
	assert_link(&server->seen[1], caller, false);
	assert_non_null(strstr(server->log, "it has been revoked"));
}

static void renewal_keeps_a_link_past_the_cutoff(void **state)
{
	join(*state, caller, server, PURPOSE_RPC);
	certify(caller, &ca, 200);
	server->trust.expiry_cutoff_s = 200;
	trust_changed(server);
	assert_int_equal(open_links(), 1);
	assert_int_equal(server->count, 0);
	server->trust.expiry_cutoff_s++;
	trust_changed(server);
	assert_int_equal(open_links(), 0);
}

static void replacement_certificate_is_verified(void **state)
{
	join(*state, caller, server, PURPOSE_RPC);
	certify(caller, &caller->identity, 200);
	assert_int_equal(open_links(), 0);
}

static void new_ca_invalidates_cached_results(void **state)
{
	join(*state, caller, server, PURPOSE_RPC);
	memcpy(server->trust.ca_key, server->identity.public_key, 32);
	trust_changed(server);
	assert_int_equal(open_links(), 0);
}

static void enrolment_needs_no_key_and_carries_only_requests(void **state)
{
	caller->ring.count = 0;
	caller->trust.certificate = (struct certificate){0};
	join(*state, caller, server, PURPOSE_ENROL);
	post(caller, caller->seen[0].peer, PURPOSE_ENROL, FRAME_ASSIGNMENT, 1);
	post(server, server->seen[0].peer, PURPOSE_ENROL, FRAME_RESPONSE, 1);
	assert_int_equal(open_links(), 1);
	assert_int_equal(links_stats(server->links).refused_type, 1);
	assert_int_equal(caller->count, 1);
	world->now_us += ENROLMENT_LINK_TTL_MS * 1000;
	wake(world);
	assert_int_equal(open_links(), 0);
}

static void enrolment_key_opens_no_other_link(void **state)
{
	(void)state;
	trust_enrolment_keyring("blue", ca.public_key, &caller->ring);
	post(caller, peer_of(server), PURPOSE_RPC, FRAME_REQUEST, 1);
	assert_int_equal(open_links(), 0);
	assert_int_equal(server->count, 0);
}

static void enrolment_request_never_reaches_an_impostor(void **state)
{
	certify(server, &server->identity, 100);
	join(*state, server, caller, PURPOSE_ENROL); /* an inbound link must not be reused */
	post(caller, peer_of(server), PURPOSE_ENROL, FRAME_REQUEST, 1);
	pump(world);
	assert_int_equal(server->count, 0);
}

static void enrolment_requests_are_bounded(void **state)
{
	(void)state;
	for (uint32_t i = 0; i <= ENROLMENT_REQUESTS_MAX; i++)
		post_len(caller, peer_of(server), PURPOSE_ENROL, FRAME_REQUEST, i, CREDENTIALS_MAX);
	assert_int_equal(open_links(), 0);
	post_len(caller, peer_of(server), PURPOSE_ENROL, FRAME_REQUEST, 1, CREDENTIALS_MAX + 1);
	assert_int_equal(open_links(), 0);
	assert_int_equal(links_stats(server->links).frames_in, ENROLMENT_REQUESTS_MAX);
}

static void enrolment_links_are_bounded(void **state)
{
	for (uint32_t i = 0; i <= ENROLMENT_LINKS_MAX; i++) {
		open_side(*state, 0, "blue", 0x11); /* forgets its links without closing them */
		world->wires = caller->count = server->count = 0;
		post(caller, peer_of(server), PURPOSE_ENROL, FRAME_REQUEST, 1);
		pump(world);
	}
	assert_int_equal(open_links(), ENROLMENT_LINKS_MAX);
}

/* Otherwise a revoked node could keep watching the members after its key has been retired. */
static void busy_guest_link_expires(void **state)
{
	caller->hello.port = 0;
	caller->trust.certificate = (struct certificate){0};
	join(*state, caller, server, PURPOSE_RPC);
	world->now_us += LINK_IDLE_GOSSIP_MS * 1000 / 2;
	post(caller, peer_of(server), PURPOSE_RPC, FRAME_REQUEST, 1);
	assert_int_equal(open_links(), 1);
	world->now_us += LINK_IDLE_GOSSIP_MS * 1000 / 2;
	wake(world);
	assert_int_equal(open_links(), 0);
}

int main(void)
{
#define T(name) cmocka_unit_test_setup_teardown(name, set_up_secure, tear_down)
	const struct CMUnitTest tests[] = {
		T(every_bit_of_a_certificate_is_signed),
		T(revocation_closes_links_and_refuses_new_ones),
		T(renewal_keeps_a_link_past_the_cutoff),
		T(replacement_certificate_is_verified),
		T(new_ca_invalidates_cached_results),
		T(enrolment_needs_no_key_and_carries_only_requests),
		T(enrolment_key_opens_no_other_link),
		T(enrolment_request_never_reaches_an_impostor),
		T(enrolment_requests_are_bounded),
		T(enrolment_links_are_bounded),
		T(busy_guest_link_expires),
	};

	return sodium_init() < 0 ? 1 : cmocka_run_group_tests(tests, NULL, NULL);
}
