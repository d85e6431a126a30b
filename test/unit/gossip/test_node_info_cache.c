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

static struct facts signed_facts(uint32_t n)
{
	uint8_t seed[32] = {1, (uint8_t)n};
	struct identity me;

	identity_make(&me, seed);
	struct facts f = {.id = me.id,
			  .boot = 1,
			  .tags = 2,
			  .roles = ROLE_WORKER,
			  .addr = addr_v4(10, 0, 0, (uint8_t)n, 8081),
			  .machine = {3},
			  .labels = "disk=ssd,gpu=a100",
			  .version = "0.1.0",
			  .fingerprint = {4}};
	memcpy(f.key, me.public_key, sizeof(f.key));
	snprintf(f.name, sizeof(f.name), "n%u", (unsigned)n);
	snprintf(f.zone, sizeof(f.zone), "zone-%u", (unsigned)n);
	enum err err = facts_sign(&f, me.secret_key, BYTES("test"));
	assert_int_equal(err, OK);
	return f;
}

static void assert_same_facts(const struct facts *a, const struct facts *b)
{
	struct buffer x, y;

	buffer_init(&x, FACTS_MAX);
	buffer_init(&y, FACTS_MAX);
	assert_int_equal(facts_put(a, &x), OK);
	assert_int_equal(facts_put(b, &y), OK);
	assert_true(bytes_same(buffer_bytes(&x), buffer_bytes(&y)));
	buffer_fini(&x);
	buffer_fini(&y);
}

/* More zones than are remembered: the signature of each is over its own. */
static void what_was_signed_comes_back_to_the_byte(void **state)
{
	struct cards *cards = cards_open();
	struct card *card[ZONES];
	struct facts f, back;
	(void)state;

	for (uint32_t i = 0; i < ZONES; i++) {
		f = signed_facts(i);
		card[i] = card_keep(cards, &f);
	}
	for (uint32_t i = 0; i < ZONES; i++) {
		f = signed_facts(i);
		card_facts(card[i], &back);
		assert_same_facts(&f, &back);
		card_drop(cards, card[i]);
	}
	cards_close(cards);
}

static void what_members_have_in_common_is_kept_once(void **state)
{
	struct cards *cards = cards_open();
	struct facts f[3] = {signed_facts(0), signed_facts(1), signed_facts(2)};
	struct card *card[3];
	struct facts back;
	(void)state;

	memcpy(f[1].zone, f[0].zone, sizeof(f[1].zone));
	for (uint32_t i = 0; i < 3; i++)
		card[i] = card_keep(cards, &f[i]);
	assert_ptr_equal(card[0]->breed, card[1]->breed);
	assert_ptr_not_equal(card[0]->breed, card[2]->breed);

	card_drop(cards, card[0]); /* the other holds it still */
	card_facts(card[1], &back);
	assert_string_equal(back.zone, "zone-0");
	card_drop(cards, card[1]);
	card_drop(cards, card[2]);
	cards_close(cards);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(what_was_signed_comes_back_to_the_byte),
		cmocka_unit_test(what_members_have_in_common_is_kept_once),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
