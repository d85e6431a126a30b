#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "core/proto/identity.h"
#include "gossip/node_info_cache.h"

#define ZONES 100u

static struct node_info signed_facts(uint32_t n)
{
	uint8_t seed[32] = {1, (uint8_t)n};
	struct identity me;

	identity_from_seed(&me, seed);
	struct node_info f = {.id = me.id,
			      .boot = 1,
			      .revision = 2,
			      .roles = ROLE_WORKER,
			      .addr = addr_v4(10, 0, 0, (uint8_t)n, 8081),
			      .machine_hash = {3},
			      .labels = "disk=ssd,gpu=a100",
			      .version = "0.1.0",
			      .fingerprint = {4}};
	memcpy(f.public_key, me.public_key, sizeof(f.public_key));
	snprintf(f.name, sizeof(f.name), "n%u", (unsigned)n);
	snprintf(f.zone, sizeof(f.zone), "zone-%u", (unsigned)n);
	enum err err = node_info_sign(&f, me.secret_key, BYTES("test"));
	assert_int_equal(err, OK);
	return f;
}

static void assert_same_facts(const struct node_info *a, const struct node_info *b)
{
	struct buffer x, y;

	buffer_init(&x, NODE_INFO_MAX);
	buffer_init(&y, NODE_INFO_MAX);
	assert_int_equal(node_info_encode(a, &x), OK);
	assert_int_equal(node_info_encode(b, &y), OK);
	assert_true(bytes_equal(buffer_bytes(&x), buffer_bytes(&y)));
	buffer_fini(&x);
	buffer_fini(&y);
}

/* More zones than are remembered: the signature of each is over its own. */
static void what_was_signed_comes_back_to_the_byte(void **state)
{
	struct node_info_cache *cards = node_info_cache_open();
	struct cached_node_info *card[ZONES];
	struct node_info f, back;
	(void)state;

	for (uint32_t i = 0; i < ZONES; i++) {
		f = signed_facts(i);
		card[i] = node_info_cache_intern(cards, &f);
	}
	for (uint32_t i = 0; i < ZONES; i++) {
		f = signed_facts(i);
		node_info_cache_expand(card[i], &back);
		assert_same_facts(&f, &back);
		node_info_cache_release(cards, card[i]);
	}
	node_info_cache_close(cards);
}

static void what_members_have_in_common_is_kept_once(void **state)
{
	struct node_info_cache *cards = node_info_cache_open();
	struct node_info f[3] = {signed_facts(0), signed_facts(1), signed_facts(2)};
	struct cached_node_info *card[3];
	struct node_info back;
	(void)state;

	memcpy(f[1].zone, f[0].zone, sizeof(f[1].zone));
	for (uint32_t i = 0; i < 3; i++)
		card[i] = node_info_cache_intern(cards, &f[i]);
	assert_ptr_equal(card[0]->shared, card[1]->shared);
	assert_ptr_not_equal(card[0]->shared, card[2]->shared);

	node_info_cache_release(cards, card[0]); /* the other holds it still */
	node_info_cache_expand(card[1], &back);
	assert_string_equal(back.zone, "zone-0");
	node_info_cache_release(cards, card[1]);
	node_info_cache_release(cards, card[2]);
	node_info_cache_close(cards);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(what_was_signed_comes_back_to_the_byte),
		cmocka_unit_test(what_members_have_in_common_is_kept_once),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
