#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <string.h>

#include "core/proto/fetch.h"

static struct buffer packed, texts;

static int fresh(void **state)
{
	(void)state;
	buffer_init(&packed, FRAME_MAX);
	buffer_init(&texts, 2 * FETCH_ASK_MAX);
	return 0;
}

static int done(void **state)
{
	(void)state;
	buffer_fini(&packed);
	buffer_fini(&texts);
	return 0;
}

static struct fetch question(void)
{
	return (struct fetch){
		.method = "POST",
		.url = "https://api.example/x?y=1",
		.headers = "Accept: application/json\nAuthorization: Bearer ",
		.body = BYTES("a=1"),
		.file = "/run/token",
		.place = FETCH_IN_HEADER,
		.authority = "",
		.sign = "aws:amz:eu-west-1:ec2",
		.user = "AKIA",
		.secret = "geheim",
		.first_line = true,
		.form = FETCH_JSON,
		.max_ms = 10000,
		.wants = 2,
		.want = {"items/[]/ip", "@Retry-After"},
	};
}

static enum err got(struct fetch *out)
{
	return fetch_get(buffer_bytes(&packed), &texts, out);
}

static void a_question_that_makes_no_sense_is_refused(void **state)
{
	struct fetch f = question(), out = {.max_ms = 99};

	(void)state;
	f.url = "";
	assert_int_equal(fetch_put(&f, &packed), OK);
	assert_int_equal(got(&out), ERR_MALFORMED);
	f = question();
	f.place = FETCH_IN_BODY + 1;
	buffer_clear(&packed);
	assert_int_equal(fetch_put(&f, &packed), OK);
	assert_int_equal(got(&out), ERR_MALFORMED);
	f = question();
	f.form = FETCH_XML + 1;
	buffer_clear(&packed);
	assert_int_equal(fetch_put(&f, &packed), OK);
	assert_int_equal(got(&out), ERR_MALFORMED);
	assert_int_equal(out.max_ms, 99);
}

static void every_cut_of_a_good_question_is_refused(void **state)
{
	struct fetch f = question(), out;

	(void)state;
	assert_int_equal(fetch_put(&f, &packed), OK);
	for (size_t len = 0; len < packed.len; len++)
		assert_int_not_equal(fetch_get(bytes_of(packed.at, len), &texts, &out), OK);
}

static void a_question_comes_out_as_it_was_put(void **state)
{
	struct fetch f = question(), out;

	(void)state;
	assert_int_equal(fetch_put(&f, &packed), OK);
	assert_int_equal(got(&out), OK);
	assert_string_equal(out.method, f.method);
	assert_string_equal(out.url, f.url);
	assert_string_equal(out.headers, f.headers);
	assert_true(bytes_same(out.body, f.body));
	assert_string_equal(out.file, f.file);
	assert_int_equal(out.place, f.place);
	assert_string_equal(out.authority, "");
	assert_string_equal(out.sign, f.sign);
	assert_string_equal(out.user, f.user);
	assert_string_equal(out.secret, f.secret);
	assert_false(out.direct);
	assert_true(out.first_line);
	assert_int_equal(out.form, FETCH_JSON);
	assert_int_equal(out.max_ms, 10000);
	assert_int_equal(out.wants, 2);
	assert_string_equal(out.want[0], f.want[0]);
	assert_string_equal(out.want[1], f.want[1]);
}

static void put_answer(uint32_t want, uint32_t count)
{
	struct fetched f = {.status = 200, .why = BYTES("")};
	struct buffer values;
	struct pack p;

	buffer_init(&values, 4096);
	pack_init(&p, &values);
	pack_u64(&p, want);
	pack_text(&p, BYTES("10.0.0.1"));
	fetched_value_put(&p, 1, BYTES(""));
	assert_int_equal(pack_end(&p), OK);
	buffer_clear(&packed);
	assert_int_equal(fetched_put(&f, count, buffer_bytes(&values), &packed), OK);
	buffer_fini(&values);
}

static void an_answer_whose_values_are_not_as_counted_is_refused(void **state)
{
	struct fetched out;

	(void)state;
	put_answer(0, 1);
	assert_int_equal(fetched_get(buffer_bytes(&packed), &out), ERR_MALFORMED);
	put_answer(0, 3);
	assert_int_equal(fetched_get(buffer_bytes(&packed), &out), ERR_MALFORMED);
	put_answer(FETCH_WANTS_MAX, 2);
	assert_int_equal(fetched_get(buffer_bytes(&packed), &out), ERR_MALFORMED);
	put_answer(0, 2);
	for (size_t len = 0; len < packed.len; len++)
		assert_int_not_equal(fetched_get(bytes_of(packed.at, len), &out), OK);
}

static void values_come_in_their_order(void **state)
{
	struct fetched_value v;
	struct fetched out;

	(void)state;
	put_answer(0, 2);
	assert_int_equal(fetched_get(buffer_bytes(&packed), &out), OK);
	assert_int_equal(out.status, 200);
	assert_true(fetched_next(&out, &v));
	assert_int_equal(v.want, 0);
	assert_true(bytes_same(v.text, BYTES("10.0.0.1")));
	assert_true(fetched_next(&out, &v));
	assert_int_equal(v.want, 1);
	assert_int_equal(v.text.len, 0);
	assert_false(fetched_next(&out, &v));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(a_question_that_makes_no_sense_is_refused, fresh,
						done),
		cmocka_unit_test_setup_teardown(every_cut_of_a_good_question_is_refused, fresh,
						done),
		cmocka_unit_test_setup_teardown(a_question_comes_out_as_it_was_put, fresh, done),
		cmocka_unit_test_setup_teardown(
			an_answer_whose_values_are_not_as_counted_is_refused, fresh, done),
		cmocka_unit_test_setup_teardown(values_come_in_their_order, fresh, done),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
