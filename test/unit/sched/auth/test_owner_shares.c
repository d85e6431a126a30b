/* Cuts of any size, on random input. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "core/base/minmax.h"
#include "core/base/rng.h"
#include "sched/shared/auth/owner_shares.h"

enum { SEEDS = 40, CHANGES = 500 };

static void check_cut(const struct owner_shares *shares, uint64_t excess)
{
	const struct share_cut cut = owner_shares_cut(shares, excess);
	uint64_t lost = 0, most_left = 0, least_at_a_loss = UINT64_MAX;

	for (uint32_t rank = 0; rank < shares->count; rank++) {
		const uint64_t amount = shares->by_amount[rank]->amount;
		const uint64_t loss =
			rank < cut.owner_count ? owner_shares_loss(shares, cut, rank) : 0;

		assert_true(loss <= amount);
		lost += loss;
		most_left = max_u64(most_left, amount - loss);
		if (loss > 0)
			least_at_a_loss = min_u64(least_at_a_loss, amount - loss + 1);
	}
	assert_int_equal(lost, excess);
	assert_true(most_left <= least_at_a_loss);
}

static void a_cut_takes_each_unit_from_an_owner_who_has_the_most(void **state)
{
	(void)state;
	for (uint64_t seed = 1; seed <= SEEDS; seed++) {
		struct owner_shares shares = {0};
		int64_t amounts[SEEDS] = {0};
		struct rng rng;

		rng_init(&rng, seed);
		for (uint32_t i = 0; i < CHANGES; i++) {
			const uint32_t owner = (uint32_t)rng_below(&rng, seed);
			const int64_t amount = (int64_t)rng_below(&rng, seed % 2 ? 4 : 100);

			assert_int_equal(owner_shares_amount(&shares, owner), amounts[owner]);
			owner_shares_add(&shares, owner, amount - amounts[owner]);
			amounts[owner] = amount;
			check_cut(&shares, rng_below(&rng, shares.total + 1));
		}
		owner_shares_fini(&shares);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_cut_takes_each_unit_from_an_owner_who_has_the_most),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
