/* Skipping lists of short records, for which the reader has a loop of its own. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "core/base/limits.h"
#include "core/base/must.h"
#include "core/base/pack.h"

enum { RECORDS = 12, LIST_SIZE_MAX = 4096 };

/* Every fourth record has a value that the loop leaves to the general one. */
static void pack_records(struct buffer *out, size_t ends[RECORDS])
{
	static const uint8_t zeros[RECORDS * RECORDS];
	struct pack p = pack_to(out);

	for (uint32_t i = 0; i < RECORDS; i++) {
		pack_array(&p, 3);
		pack_u64(&p, UINT64_C(1) << (5 * i));
		pack_bin(&p, bytes_of(zeros, (size_t)i * i));
		pack_i64(&p, i % 4 == 3 ? -1 : INT64_MAX >> (5 * i));
		ends[i] = out->len;
	}
	assert_int_equal(pack_err(&p), OK);
}

static void records_are_skipped_exactly_wherever_the_input_ends(void **state)
{
	AUTO_BUFFER list = BUFFER_INIT(LIST_SIZE_MAX);
	size_t ends[RECORDS];

	(void)state;
	pack_records(&list, ends);
	for (size_t len = 1; len <= list.len; len++) {
		/* A copy of the exact size lets the sanitizer see a read beyond it. */
		uint8_t *input = memcpy(must_malloc(len), list.data, len);

		for (uint32_t i = 0; i < RECORDS; i++) {
			struct unpack u = unpack_of(bytes_of(input, len));

			unpack_skip(&u, i + 1);
			assert_int_equal(unpack_err(&u), ends[i] <= len ? OK : ERR_TRUNCATED);
			if (ends[i] <= len)
				assert_int_equal(u.remaining.len, len - ends[i]);
		}
		free(input);
	}
}

static enum err skip_nested_arrays(size_t depth)
{
	uint8_t input[LIST_SIZE_MAX] = {0};
	struct unpack u = unpack_of(bytes_of(input, sizeof(input)));

	memset(input, 0x91, depth);
	unpack_skip(&u, 1);
	return unpack_err(&u);
}

static void record_counts_towards_the_depth(void **state)
{
	(void)state;
	assert_int_equal(skip_nested_arrays(PACK_DEPTH_MAX), OK);
	assert_int_equal(skip_nested_arrays(PACK_DEPTH_MAX + 1), ERR_TOO_BIG);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(records_are_skipped_exactly_wherever_the_input_ends),
		cmocka_unit_test(record_counts_towards_the_depth),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
