/* The names of the elements' directories, and the index that records them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <strings.h>

#include <cmocka.h>

#include "cli/job/sweep/results_index.h"
#include "core/base/rng.h"

#define SEEDS       50u
#define VALUE_COUNT 200u

/* Few and awkward pieces, so that many values would get the same name. */
static struct bytes random_value(struct rng *rng, struct buffer *storage)
{
	static const char *const pieces[] = {".",   "..", "/", "a",  "A",  "_", "~",
					     "-",   "1",  " ", "\n", "$(", "é", "\xe2\x80\xae",
					     "\xff"};
	const uint64_t padding = rng_below(rng, 8) == 0 ? rng_between(rng, 97, 101) : 0;

	buffer_clear(storage);
	for (uint64_t i = 0; i < padding; i++)
		assert_int_equal(buffer_append(storage, BYTES("x")), OK);
	for (uint64_t left = rng_below(rng, 4); left > 0; left--) {
		const char *piece = pieces[rng_below(rng, sizeof(pieces) / sizeof(*pieces))];

		assert_int_equal(buffer_append(storage, bytes_str(piece)), OK);
	}
	return buffer_bytes(storage);
}

static void any_values_get_distinct_plain_names(void **state)
{
	static char chosen[VALUE_COUNT][ELEMENT_NAME_MAX + 1];
	AUTO_BUFFER storage = BUFFER_INIT(1024);
	struct element_names names;
	struct rng rng;

	(void)state;
	for (uint32_t seed = 0; seed < SEEDS; seed++) {
		rng_init(&rng, seed);
		element_names_init(&names);
		for (uint32_t i = 0; i < VALUE_COUNT; i++) {
			element_names_choose(&names, random_value(&rng, &storage), i, chosen[i]);
			assert_true(chosen[i][0] && chosen[i][0] != '.' && chosen[i][0] != '~');
			assert_null(strpbrk(chosen[i], "/ \n$(\xe2\xff"));
			for (uint32_t earlier = 0; earlier < i; earlier++)
				assert_int_not_equal(strcasecmp(chosen[earlier], chosen[i]), 0);
		}
		element_names_fini(&names);
	}
}

static void ordinary_values_keep_their_text(void **state)
{
	static const char *const cases[][2] = {
		{"0.5", "0.5"},   {"-0.5", "-0.5"}, {"Zürich", "Zürich"},
		{"-rf", "_rf"},   {"", "_"},        {"data/a b.csv", "data_a_b.csv"},
		{"0.5", "0.5~6"},
	};
	char name[ELEMENT_NAME_MAX + 1];
	struct element_names names;

	(void)state;
	element_names_init(&names);
	for (uint32_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		element_names_choose(&names, bytes_str(cases[i][0]), i, name);
		assert_string_equal(name, cases[i][1]);
	}
	element_names_fini(&names);
}

static bool is_accepted(struct results_entry first, struct results_entry second, size_t cut)
{
	AUTO_BUFFER index = BUFFER_INIT(1024);
	struct results_header header = {.named_by = "sample"};
	struct bytes entries;

	assert_int_equal(results_index_add_header(&index, &header), OK);
	assert_int_equal(results_index_add_entry(&index, &first), OK);
	assert_int_equal(results_index_add_entry(&index, &second), OK);
	return results_index_read(bytes_of(index.data, index.len - cut), &header, &entries);
}

static void damaged_index_is_refused(void **state)
{
	const struct results_entry a = {.index = 0, .name = "a"}, b = {.index = 1, .name = "b"};

	(void)state;
	assert_true(is_accepted(a, b, 0));
	assert_false(is_accepted(a, b, 1));
	assert_false(is_accepted(b, a, 0));
	assert_false(is_accepted(a, (struct results_entry){.index = 1, .name = ".."}, 0));
	assert_false(is_accepted(a, (struct results_entry){.index = 1, .name = "a/b"}, 0));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(any_values_get_distinct_plain_names),
		cmocka_unit_test(ordinary_values_keep_their_text),
		cmocka_unit_test(damaged_index_is_refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
