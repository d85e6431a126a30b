/* Credentials and trust bundles: what each role holds, rotation, merging and the encodings. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <sodium.h>

#include "core/proto/credentials.h"
#include "core/proto/node_info.h"

#define NOW_S UINT64_C(1800000000)
#define DAY_S UINT64_C(86400)

static const uint8_t ca_secret[32] = {1, 2, 3}, scheduler_key[32] = {4}, worker_key[32] = {5};
static struct credentials scheduler, other;
static struct identity ca;
static struct buffer encoded;

static int create_cluster(void **state)
{
	(void)state;
	assert_true(sodium_init() >= 0);
	assert_int_equal(credentials_create(&scheduler, "blue", ca_secret, scheduler_key, NOW_S),
			 OK);
	identity_from_seed(&ca, ca_secret);
	buffer_init(&encoded, CREDENTIALS_MAX);
	return 0;
}

static int clean_up(void **state)
{
	(void)state;
	credentials_buffer_fini(&encoded);
	return 0;
}

static void publish(struct credentials *c)
{
	trust_bundle_publish(&c->bundle, &ca);
	credentials_derive(c);
}

static void rotate(struct credentials *c, uint8_t salt)
{
	trust_bundle_rotate(&c->bundle, (struct key_salt){{salt}}, true);
	trust_bundle_advance(&c->bundle);
	trust_bundle_advance(&c->bundle);
	publish(c);
}

static bool has_store_key(const struct credentials *c, const uint8_t key[32])
{
	for (uint32_t i = 0; keyring_store_key_at(&c->keyring, i); i++)
		if (memcmp(keyring_store_key_at(&c->keyring, i), key, 32) == 0)
			return true;
	return false;
}

static bool can_read(const struct credentials *reader, const struct credentials *writer)
{
	return keyring_find(&reader->keyring, writer->keyring.keys[0].id) &&
	       keyring_find(&reader->scheduler_keyring, writer->scheduler_keyring.keys[0].id) &&
	       has_store_key(reader, writer->keyring.store_key);
}

static void worker_grant_holds_no_scheduler_secret(void **state)
{
	const uint8_t *secrets[] = {ca_secret, scheduler.keyring.store_key,
				    scheduler.keyring.other_store_keys[0],
				    scheduler.scheduler_keyring.keys[0].secret};

	(void)state;
	rotate(&scheduler, 1);
	assert_int_equal(credentials_grant_encode(&scheduler, worker_key, ROLE_WORKER, &encoded),
			 OK);
	assert_int_equal(
		credentials_grant_decode(buffer_bytes(&encoded), ca.public_key, worker_key, &other),
		OK);
	for (size_t i = 0; i < sizeof(secrets) / sizeof(*secrets); i++) {
		assert_null(memmem(encoded.data, encoded.len, secrets[i], 32));
		assert_null(memmem(&other, sizeof(other), secrets[i], 32));
	}
	assert_int_equal(other.keyring.keys[0].id, scheduler.keyring.keys[0].id);
	assert_int_equal(other.trust.certificate.roles, ROLE_WORKER);
}

static void grant_is_bound_to_its_ca_node_and_bytes(void **state)
{
	(void)state;
	assert_int_equal(credentials_grant_encode(&scheduler, worker_key, ROLE_WORKER, &encoded),
			 OK);
	const struct bytes grant = buffer_bytes(&encoded);

	assert_int_equal(credentials_grant_decode(grant, worker_key, worker_key, &other), ERR_AUTH);
	assert_int_equal(credentials_grant_decode(grant, NULL, scheduler_key, &other), ERR_AUTH);
	for (size_t i = 0; i < encoded.len; i++) {
		encoded.data[i] ^= 1;
		assert_int_not_equal(credentials_grant_decode(grant, NULL, worker_key, &other), OK);
		encoded.data[i] ^= 1;
	}
}

static void adjacent_phases_can_read_each_other(void **state)
{
	const uint32_t old_id = scheduler.keyring.keys[0].id;

	(void)state;
	for (int step = 0; step < 3; step++) {
		credentials_copy(&other, &scheduler);
		if (step == 0)
			trust_bundle_rotate(&scheduler.bundle, (struct key_salt){{1}}, true);
		else
			trust_bundle_advance(&scheduler.bundle);
		publish(&scheduler);
		assert_true(can_read(&scheduler, &other) && can_read(&other, &scheduler));
		assert_true(trust_bundle_covers(&scheduler.bundle, &other.bundle));
		assert_false(trust_bundle_covers(&other.bundle, &scheduler.bundle));
	}
	assert_null(keyring_find(&scheduler.keyring, old_id));
}

static void merge_keeps_revocations_and_store_keys_of_both(void **state)
{
	static struct credentials merged, reversed;

	(void)state;
	credentials_copy(&other, &scheduler);
	assert_int_equal(trust_bundle_revoke(&scheduler.bundle, (struct id){{2}}), OK);
	assert_int_equal(trust_bundle_revoke(&other.bundle, (struct id){{1}}), OK);
	rotate(&scheduler, 1);
	rotate(&scheduler, 3);
	rotate(&other, 2);
	other.bundle.version = scheduler.bundle.version; /* the later one lacks a store key */
	trust_bundle_publish(&other.bundle, &ca);
	credentials_copy(&merged, &scheduler);
	credentials_copy(&reversed, &other);
	trust_bundle_merge(&merged.bundle, &other.bundle, &ca);
	trust_bundle_merge(&reversed.bundle, &scheduler.bundle, &ca);
	credentials_derive(&merged);
	assert_int_equal(trust_bundle_digest(&merged.bundle),
			 trust_bundle_digest(&reversed.bundle));
	assert_int_equal(merged.trust.revoked_count, 2);
	assert_true(merged.bundle.rotate_again);
	assert_true(has_store_key(&merged, scheduler.keyring.store_key));
	assert_true(has_store_key(&merged, other.keyring.store_key));
	assert_true(trust_bundle_covers(&merged.bundle, &scheduler.bundle));
	assert_true(trust_bundle_covers(&merged.bundle, &other.bundle));
	assert_true(trust_bundle_verify(&merged.bundle, ca.public_key));
	merged.bundle.revoked_count--;
	assert_false(trust_bundle_verify(&merged.bundle, ca.public_key));
}

static void saved_credentials_have_the_store_keys_of_later_rotations(void **state)
{
	static struct credentials later;

	(void)state;
	credentials_copy(&other, &scheduler);
	credentials_later_store_keys(&other, &later.keyring);
	for (uint8_t i = 1; i <= LATER_STORE_KEYS; i++) {
		rotate(&scheduler, i);
		assert_false(has_store_key(&other, scheduler.keyring.store_key));
		assert_true(has_store_key(&later, scheduler.keyring.store_key));
		assert_true(has_store_key(&scheduler, other.keyring.store_key));
	}
	credentials_issue(&scheduler, worker_key, ROLE_WORKER, &other);
	credentials_later_store_keys(&other, &later.keyring);
	assert_false(keyring_has_store_key(&later.keyring));
}

static void renewal_at_any_time_leaves_current_certificates_valid(void **state)
{
	const uint64_t times_s[] = {NOW_S + 30 * DAY_S, NOW_S + 4000 * DAY_S, 0, NOW_S,
				    NOW_S + 400 * DAY_S};
	const uint64_t first_expires_s = scheduler.bundle.expires_s;

	(void)state;
	for (size_t i = 0; i < sizeof(times_s) / sizeof(*times_s); i++) {
		const uint64_t expires_s = scheduler.bundle.expires_s;

		trust_bundle_renew(&scheduler.bundle, times_s[i]);
		assert_true(scheduler.bundle.expiry_cutoff_s <= expires_s);
		assert_true(scheduler.bundle.expiry_cutoff_s < scheduler.bundle.expires_s);
	}
	assert_true(scheduler.bundle.expiry_cutoff_s > first_expires_s);
}

static void full_lists_fit_in_a_grant(void **state)
{
	struct id node = {0};

	(void)state;
	for (uint32_t i = 0; i <= REVOKED_NODES_MAX; i++) {
		node = (struct id){{(uint8_t)(i >> 8), (uint8_t)i}};
		assert_int_equal(trust_bundle_revoke(&scheduler.bundle, node),
				 i < REVOKED_NODES_MAX ? OK : ERR_FULL);
	}
	scheduler.shared_store_key[0] = 1;
	for (uint8_t salt = 1; salt <= STORE_SALTS_MAX + 1; salt++) {
		credentials_copy(&other, &scheduler);
		rotate(&scheduler, salt);
		assert_true(trust_bundle_covers(&scheduler.bundle, &other.bundle));
	}
	scheduler.bundle.scheduler_count = CONVERTED_SCHEDULERS_MAX;
	publish(&scheduler);
	assert_int_equal(credentials_grant_encode(&scheduler, worker_key, ROLE_SCHEDULER, &encoded),
			 OK);
	assert_int_equal(credentials_grant_decode(buffer_bytes(&encoded), NULL, worker_key, &other),
			 OK);
	assert_true(can_read(&other, &scheduler));
	assert_true(has_store_key(&other, scheduler.shared_store_key));
	assert_false(trust_is_revoked(&other.trust, node));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, create_cluster, clean_up)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(worker_grant_holds_no_scheduler_secret),
		TEST(grant_is_bound_to_its_ca_node_and_bytes),
		TEST(adjacent_phases_can_read_each_other),
		TEST(merge_keeps_revocations_and_store_keys_of_both),
		TEST(saved_credentials_have_the_store_keys_of_later_rotations),
		TEST(renewal_at_any_time_leaves_current_certificates_valid),
		TEST(full_lists_fit_in_a_grant),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
