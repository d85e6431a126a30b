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
	buffer_init(&texts, 2 * FETCH_REQUEST_MAX);
	return 0;
}

static int done(void **state)
{
	(void)state;
	buffer_fini(&packed);
	buffer_fini(&texts);
	return 0;
}

static struct fetch_request question(void)
{
	return (struct fetch_request){
		.method = "POST",
		.url = "https://api.example/x?y=1",
		.headers = "Accept: application/json\nAuthorization: Bearer ",
		.body = BYTES("a=1"),
		.file = "/run/token",
		.file_use = FETCH_FILE_IN_HEADER,
		.ca_file = "",
		.cert_file = "",
		.key_file = "",
		.user = "",
		.sigv4 = "aws:amz:eu-west-1:ec2",
		.access_key = "AKIA",
		.secret_key = "geheim",
		.first_line_only = true,
		.format = FETCH_JSON,
		.timeout_ms = 10000,
		.path_count = 2,
		.paths = {"items/[]/ip", "@Retry-After"},
	};
}

static enum err got(struct fetch_request *out)
{
	return fetch_request_decode(buffer_bytes(&packed), &texts, out);
}

static void a_question_that_makes_no_sense_is_refused(void **state)
{
	struct fetch_request f = question(), out = {.timeout_ms = 99};

	(void)state;
	f.url = "";
	assert_int_equal(fetch_request_encode(&f, &packed), OK);
	assert_int_equal(got(&out), ERR_MALFORMED);
	f = question();
	f.file_use = FETCH_FILE_IN_BODY + 1;
	buffer_clear(&packed);
	assert_int_equal(fetch_request_encode(&f, &packed), OK);
	assert_int_equal(got(&out), ERR_MALFORMED);
	f = question();
	f.format = FETCH_XML + 1;
	buffer_clear(&packed);
	assert_int_equal(fetch_request_encode(&f, &packed), OK);
	assert_int_equal(got(&out), ERR_MALFORMED);
	assert_int_equal(out.timeout_ms, 99);
}

static void every_cut_of_a_good_question_is_refused(void **state)
{
	struct fetch_request f = question(), out;

	(void)state;
	assert_int_equal(fetch_request_encode(&f, &packed), OK);
	for (size_t len = 0; len < packed.len; len++)
		assert_int_not_equal(fetch_request_decode(bytes_of(packed.data, len), &texts, &out),
				     OK);
}

static void a_question_comes_out_as_it_was_put(void **state)
{
	struct fetch_request f = question(), out;

	(void)state;
	assert_int_equal(fetch_request_encode(&f, &packed), OK);
	assert_int_equal(got(&out), OK);
	assert_string_equal(out.method, f.method);
	assert_string_equal(out.url, f.url);
	assert_string_equal(out.headers, f.headers);
	assert_true(bytes_equal(out.body, f.body));
	assert_string_equal(out.file, f.file);
	assert_int_equal(out.file_use, f.file_use);
	assert_string_equal(out.ca_file, "");
	assert_string_equal(out.sigv4, f.sigv4);
	assert_string_equal(out.access_key, f.access_key);
	assert_string_equal(out.secret_key, f.secret_key);
	assert_false(out.no_proxy);
	assert_true(out.first_line_only);
	assert_int_equal(out.format, FETCH_JSON);
	assert_int_equal(out.timeout_ms, 10000);
	assert_int_equal(out.path_count, 2);
	assert_string_equal(out.paths[0], f.paths[0]);
	assert_string_equal(out.paths[1], f.paths[1]);
}

static void put_answer(uint32_t want, uint32_t count)
{
	struct fetch_response f = {.status = 200, .error = BYTES("")};
	struct buffer values;
	struct pack p;

	buffer_init(&values, 4096);
	pack_init(&p, &values);
	pack_u64(&p, want);
	pack_text(&p, BYTES("10.0.0.1"));
	fetch_value_encode(&p, 1, BYTES(""));
	assert_int_equal(pack_end(&p), OK);
	buffer_clear(&packed);
	assert_int_equal(fetch_response_encode(&f, count, buffer_bytes(&values), &packed), OK);
	buffer_fini(&values);
}

static void an_answer_whose_values_are_not_as_counted_is_refused(void **state)
{
	struct fetch_response out;

	(void)state;
	put_answer(0, 1);
	assert_int_equal(fetch_response_decode(buffer_bytes(&packed), &out), ERR_MALFORMED);
	put_answer(0, 3);
	assert_int_equal(fetch_response_decode(buffer_bytes(&packed), &out), ERR_MALFORMED);
	put_answer(FETCH_PATHS_MAX, 2);
	assert_int_equal(fetch_response_decode(buffer_bytes(&packed), &out), ERR_MALFORMED);
	put_answer(0, 2);
	for (size_t len = 0; len < packed.len; len++)
		assert_int_not_equal(fetch_response_decode(bytes_of(packed.data, len), &out), OK);
}

static void values_come_in_their_order(void **state)
{
	struct fetch_value v;
	struct fetch_response out;

	(void)state;
	put_answer(0, 2);
	assert_int_equal(fetch_response_decode(buffer_bytes(&packed), &out), OK);
	assert_int_equal(out.status, 200);
	assert_true(fetch_response_next(&out, &v));
	assert_int_equal(v.path_index, 0);
	assert_true(bytes_equal(v.text, BYTES("10.0.0.1")));
	assert_true(fetch_response_next(&out, &v));
	assert_int_equal(v.path_index, 1);
	assert_int_equal(v.text.len, 0);
	assert_false(fetch_response_next(&out, &v));
}

/* Each added field is one byte when it is unset. */
static void remove_last_fields(uint8_t count)
{
	packed.data[packed.data[0] == 0xdc ? 2 : 0] -= count; /* array 16, or fixarray */
	packed.len -= count;
}

static void messages_of_the_previous_release_are_accepted(void **state)
{
	struct fetch_request request = question();
	struct fetch_response response;

	(void)state;
	assert_int_equal(fetch_request_encode(&request, &packed), OK);
	remove_last_fields(3);
	assert_int_equal(got(&request), OK);
	assert_string_equal(request.cert_file, "");
	assert_false(fetch_request_is_database(buffer_bytes(&packed)));
	put_answer(0, 2);
	remove_last_fields(1);
	assert_int_equal(fetch_response_decode(buffer_bytes(&packed), &response), OK);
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
		cmocka_unit_test_setup_teardown(messages_of_the_previous_release_are_accepted,
						fresh, done),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
