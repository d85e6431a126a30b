#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "core/proto/identity.h"
#include "core/proto/node_info.h"

#define CLUSTER BYTES("home")

static struct identity me;

static struct node_info signed_facts(void)
{
	struct node_info f = {
		.id = me.id,
		.boot = 7,
		.revision = 2,
		.addr = addr_v4(10, 0, 0, 1, 8081),
		.roles = ROLE_SCHEDULER | ROLE_WORKER,
		.machine_hash = {9},
		.name = "node-a",
		.zone = "eu-1",
		.labels = "disk=ssd",
		.version = "0.1.0",
		.fingerprint = {8},
	};

	memcpy(f.public_key, me.public_key, sizeof(f.public_key));
	assert_int_equal(node_info_sign(&f, me.secret_key, CLUSTER), OK);
	return f;
}

static struct buffer packed(const struct node_info *f)
{
	struct buffer b;

	buffer_init(&b, NODE_INFO_MAX);
	assert_int_equal(node_info_encode(f, &b), OK);
	return b;
}

/* As the door does for a VERIFY. */
static enum err verify(const struct node_info *f, struct bytes cluster)
{
	struct buffer text;

	buffer_init(&text, 2 * NODE_INFO_MAX);
	enum err err = node_info_signed_bytes(f, cluster, &text);
	if (err == OK &&
	    crypto_sign_verify_detached(f->signature, text.data, text.len, f->public_key) != 0)
		err = ERR_AUTH;
	buffer_fini(&text);
	return err;
}

/* What a decoder says to facts that were changed after they were signed. */
static enum err get_changed(const struct node_info *f)
{
	struct buffer b = packed(f);
	struct node_info got = {.boot = 99};
	enum err err = node_info_decode(buffer_bytes(&b), &got);

	if (err != OK)
		assert_int_equal(got.boot, 99);
	buffer_fini(&b);
	return err;
}

static void nobody_can_speak_under_an_id_that_is_not_its_keys(void **state)
{
	struct node_info f = signed_facts();

	(void)state;
	f.id.b[0] ^= 1;
	assert_int_equal(get_changed(&f), ERR_AUTH);
	assert_int_equal(verify(&f, CLUSTER), ERR_AUTH);
	f.id.b[0] ^= 1;
	f.public_key[0] ^= 1;
	assert_int_equal(get_changed(&f), ERR_AUTH);
}

static void nobody_can_change_what_another_signed(void **state)
{
	struct node_info good = signed_facts();
	struct node_info f;
	uint8_t *fields[] = {(uint8_t *)&f.boot,
			     (uint8_t *)&f.revision,
			     f.addr.ip,
			     (uint8_t *)&f.addr.port,
			     &f.roles,
			     f.machine_hash,
			     (uint8_t *)f.name,
			     (uint8_t *)f.zone,
			     (uint8_t *)f.labels,
			     (uint8_t *)f.version,
			     f.fingerprint,
			     f.signature};

	(void)state;
	for (size_t i = 0; i < sizeof(fields) / sizeof(fields[0]); i++) {
		f = good;
		*fields[i] ^= 1;
		assert_int_equal(verify(&f, CLUSTER), ERR_AUTH);
	}
	assert_int_equal(verify(&good, CLUSTER), OK);
}

static void facts_are_not_carried_into_another_cluster(void **state)
{
	struct node_info f = signed_facts();

	(void)state;
	assert_int_equal(verify(&f, BYTES("away")), ERR_AUTH);
	assert_int_equal(verify(&f, BYTES("")), ERR_AUTH);
}

static void facts_without_role_or_address_are_refused(void **state)
{
	struct node_info f = signed_facts();

	(void)state;
	f.roles = 0;
	assert_int_equal(get_changed(&f), ERR_MALFORMED);
	assert_int_equal(node_info_sign(&f, me.secret_key, CLUSTER), ERR_MALFORMED);
	f.roles = 8;
	assert_int_equal(get_changed(&f), ERR_MALFORMED);
	f = signed_facts();
	f.addr = (struct addr){0};
	assert_int_equal(get_changed(&f), ERR_MALFORMED);
	f.addr = addr_v4(10, 0, 0, 1, 0);
	assert_int_equal(get_changed(&f), ERR_MALFORMED);
	f.addr = addr_v4(10, 0, 0, 1, 65000);
	assert_int_equal(get_changed(&f), ERR_MALFORMED);
}

static void a_name_that_would_forge_a_log_line_is_refused(void **state)
{
	struct node_info f = signed_facts();
	char *texts[] = {f.name, f.zone, f.labels, f.version};

	(void)state;
	for (size_t i = 0; i < 4; i++) {
		texts[i][1] = '\n';
		assert_int_equal(get_changed(&f), ERR_MALFORMED);
		texts[i][1] = 'x';
	}
	assert_int_equal(get_changed(&f), OK);
}

static void facts_cut_short_or_with_something_behind_are_refused(void **state)
{
	struct node_info f = signed_facts(), got;
	struct buffer b = packed(&f);
	uint8_t longer[NODE_INFO_MAX + 1] = {0};

	(void)state;
	for (size_t cut = 0; cut < b.len; cut++) {
		uint8_t *part = malloc(cut + 1);

		memcpy(part, b.data, cut);
		assert_int_not_equal(node_info_decode(bytes_of(part, cut), &got), OK);
		free(part);
	}
	memcpy(longer, b.data, b.len);
	assert_int_equal(node_info_decode(bytes_of(longer, b.len + 1), &got), ERR_MALFORMED);
	assert_int_equal(node_info_decode(bytes_of(longer, NODE_INFO_MAX + 1), &got), ERR_TOO_BIG);
	longer[0]++;
	assert_int_equal(node_info_decode(bytes_of(longer, b.len + 1), &got), ERR_VERSION);
	buffer_fini(&b);
}

static void what_is_packed_is_what_is_unpacked(void **state)
{
	struct node_info f = signed_facts(), got;
	struct buffer b = packed(&f), again;

	(void)state;
	assert_int_equal(node_info_decode(buffer_bytes(&b), &got), OK);
	assert_int_equal(verify(&got, CLUSTER), OK);
	assert_string_equal(got.name, "node-a");
	assert_string_equal(got.zone, "eu-1");
	assert_string_equal(got.labels, "disk=ssd");
	assert_string_equal(got.version, "0.1.0");
	assert_true(addr_equal(got.addr, f.addr));
	again = packed(&got);
	assert_true(bytes_equal(buffer_bytes(&b), buffer_bytes(&again)));
	buffer_fini(&b);
	buffer_fini(&again);
}

static void the_longest_facts_fit_their_bound(void **state)
{
	struct node_info f = signed_facts();

	(void)state;
	f.boot = f.revision = UINT64_MAX;
	f.addr = (struct addr){.family = ADDR_V6, .ip = {0xfd}, .port = 8081};
	memset(f.name, 'n', NAME_MAX_LEN);
	memset(f.zone, 'z', NAME_MAX_LEN);
	memset(f.labels, 'l', LABELS_MAX_LEN);
	memset(f.version, 'v', VERSION_MAX_LEN);
	char cluster[CLUSTER_ID_MAX_LEN];
	memset(cluster, 'c', sizeof(cluster));
	assert_int_equal(node_info_sign(&f, me.secret_key, bytes_of(cluster, sizeof(cluster))), OK);
	assert_int_equal(verify(&f, bytes_of(cluster, sizeof(cluster))), OK);
	assert_int_equal(get_changed(&f), OK);
}

static void a_full_buffer_is_left_as_it_was(void **state)
{
	struct node_info f = signed_facts();
	struct buffer b;

	(void)state;
	buffer_init(&b, 100);
	assert_int_equal(buffer_append(&b, BYTES("head")), OK);
	assert_int_equal(node_info_encode(&f, &b), ERR_FULL);
	assert_int_equal(node_info_signed_bytes(&f, CLUSTER, &b), ERR_FULL);
	assert_true(bytes_equal(buffer_bytes(&b), BYTES("head")));
	buffer_fini(&b);
}

static void what_verify_is_asked_is_what_was_signed(void **state)
{
	struct node_info f = signed_facts();
	struct buffer b;

	(void)state;
	buffer_init(&b, 1000);
	assert_int_equal(node_info_signed_bytes(&f, CLUSTER, &b), OK);
	assert_true(identity_verify(f.public_key, buffer_bytes(&b), f.signature));
	assert_memory_equal(b.data, "witan-facts-1\xa4home\xc4\x10", 20);
	buffer_fini(&b);
}

static void equal_content_has_equal_digests(void **state)
{
	struct node_info a = signed_facts(), b = signed_facts();

	(void)state;
	assert_true(node_info_digest(&a) == node_info_digest(&b));
	b.revision++;
	assert_false(node_info_digest(&a) == node_info_digest(&b));
}

static int make_me(void **state)
{
	uint8_t seed[32] = {1};

	(void)state;
	identity_from_seed(&me, seed);
	return 0;
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(nobody_can_speak_under_an_id_that_is_not_its_keys),
		cmocka_unit_test(nobody_can_change_what_another_signed),
		cmocka_unit_test(facts_are_not_carried_into_another_cluster),
		cmocka_unit_test(facts_without_role_or_address_are_refused),
		cmocka_unit_test(a_name_that_would_forge_a_log_line_is_refused),
		cmocka_unit_test(facts_cut_short_or_with_something_behind_are_refused),
		cmocka_unit_test(what_is_packed_is_what_is_unpacked),
		cmocka_unit_test(the_longest_facts_fit_their_bound),
		cmocka_unit_test(a_full_buffer_is_left_as_it_was),
		cmocka_unit_test(what_verify_is_asked_is_what_was_signed),
		cmocka_unit_test(equal_content_has_equal_digests),
	};
	return sodium_init() < 0 ? 1 : cmocka_run_group_tests(tests, make_me, NULL);
}
