/* Documents, and what is wanted of them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/pack.h"
#include "net/fetch/reader.h"

static struct buffer packed;
static struct fetch_response f;
static char shown[4096];

static int fresh(void **state)
{
	(void)state;
	buffer_init(&packed, FETCH_MESSAGE_MAX);
	return 0;
}

static int done(void **state)
{
	(void)state;
	buffer_fini(&packed);
	return 0;
}

/* The answer to a question for `wants`, paths joined by spaces. */
static void answer(uint8_t form, const char *wants, uint32_t status, const char *headers,
		   struct bytes document)
{
	struct fetch_request question = {.format = form};
	char paths[512];

	assert_true(strlen(wants) < sizeof(paths));
	strcpy(paths, wants);
	for (char *rest = paths, *path; (path = strsep(&rest, " ")) != NULL;)
		question.paths[question.path_count++] = path;
	reader_build_response(&question, status, bytes_str(headers), document, &packed);
	assert_int_equal(fetch_response_decode(buffer_bytes(&packed), &f), OK);
	assert_int_equal(f.status, status);
}

/* The same, as "0=a 1= 0=b". */
static const char *values(uint8_t form, const char *wants, const char *document)
{
	struct fetch_value v;
	size_t len = 0;

	answer(form, wants, 200, "", bytes_str(document));
	assert_int_equal(f.err, OK);
	shown[0] = '\0';
	while (fetch_response_next(&f, &v)) {
		len += (size_t)snprintf(shown + len, sizeof(shown) - len, "%s%u=%.*s",
					len ? " " : "", v.path_index, (int)v.text.len,
					(const char *)v.text.data);
		assert_true(len < sizeof(shown));
	}
	return shown;
}

static void refused(uint8_t form, enum err err, const char *why, struct bytes document)
{
	answer(form, "a", 200, "", document);
	assert_int_equal(f.err, err);
	assert_int_equal(f.value_count, 0);
	snprintf(shown, sizeof(shown), "%.*s", (int)f.error.len, (const char *)f.error.data);
	assert_string_equal(shown, why);
}

/* `one` repeated, between two ends. */
static void refused_many(uint8_t form, const char *why, const char *first, const char *one,
			 size_t times, const char *last)
{
	size_t len = strlen(one), head = strlen(first);
	char *document = malloc(head + len * times + strlen(last) + 1);

	assert_non_null(document);
	strcpy(document, first);
	for (size_t i = 0; i < times; i++)
		memcpy(document + head + i * len, one, len);
	strcpy(document + head + len * times, last);
	refused(form, ERR_TOO_BIG, why, bytes_str(document));
	free(document);
}

static void one_wrong_byte_refuses_the_whole_document(void **state)
{
	static const char *const wrong[] = {
		"{\"a\":1",       "{\"a\":1}}",
		"{\"a\":1,}",     "{\"a\" 1}",
		"{a:1}",          "{\"a\":[1,]}",
		"{\"a\":[1}]",    "{\"a\":01}",
		"{\"a\":1.}",     "{\"a\":-}",
		"{\"a\":1e}",     "{\"a\":nul}",
		"{\"a\":+1}",     "{\"a\"}",
		"{\"a\":\"1}",    "{\"a\":\"\\x\"}",
		"{\"a\":\"\n\"}", "{,}",
		"[1 2]",          " ",
		"\"\\ud800\"",    "\"\\ud800\\u0041\"",
		"\"\\udc00\"",    "\"\\u00g0\"",
	};

	(void)state;
	for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++) {
		answer(FETCH_JSON, "a", 200, "", bytes_str(wrong[i]));
		assert_int_equal(f.err, ERR_MALFORMED);
		assert_int_equal(f.value_count, 0);
	}
	refused(FETCH_JSON, ERR_MALFORMED, "the response is not valid JSON: line 2, column 7",
		BYTES("{\"a\": \"s3cret\",\n \"b\": s3cret}"));
	refused(FETCH_JSON, ERR_TRUNCATED, "the response is empty", BYTES(""));
	refused(FETCH_JSON, ERR_MALFORMED, "the response is not valid JSON: line 1, column 13",
		BYTES("{\"a\":\"\\u0000\"}"));
	refused(FETCH_XML, ERR_MALFORMED, "the response is not valid XML: line 1, column 12",
		BYTES("<a>s3cret</b>"));
	refused(FETCH_XML, ERR_MALFORMED, "the response is not valid XML: line 1, column 4",
		BYTES("<a>"));
	refused(FETCH_XML, ERR_TRUNCATED, "the response is empty", BYTES(""));
	refused(FETCH_TEXT, ERR_MALFORMED, "a value contains a NUL byte", BYTES("one\nt\0o\n"));
}

static void xml_with_a_document_type_is_refused(void **state)
{
	(void)state;
	refused(FETCH_XML, ERR_REFUSED, "the XML response has a DOCTYPE, which is not allowed",
		BYTES("<!DOCTYPE a [<!ENTITY e \"x\">]><a>&e;</a>"));
	refused(FETCH_XML, ERR_REFUSED, "the XML response has a DOCTYPE, which is not allowed",
		BYTES("<!DOCTYPE a SYSTEM \"file:///etc/passwd\"><a/>"));
	refused(FETCH_XML, ERR_MALFORMED, "the response is not valid XML: line 1, column 4",
		BYTES("<a>&e;</a>"));
}

static void what_is_too_deep_or_too_much_is_refused(void **state)
{
	char too_long[64];

	(void)state;
	snprintf(too_long, sizeof(too_long), "a value is longer than %u bytes", FETCH_VALUE_MAX);
	refused_many(FETCH_JSON, "the response is larger than 8 MiB", "", " ", (8u << 20) + 1, "");
	refused_many(FETCH_XML, "the response is nested more than 64 levels deep", "", "<a>", 65,
		     "");
	refused_many(FETCH_JSON, too_long, "{\"a\":\"", "x", FETCH_VALUE_MAX + 1, "\"}");
	refused_many(FETCH_XML, too_long, "<a>", "x", FETCH_VALUE_MAX + 1, "</a>");
	refused_many(FETCH_TEXT, too_long, "", "x", FETCH_VALUE_MAX + 1, "");
	refused_many(FETCH_TEXT, "the extracted values exceed 4190208 bytes", "", "0123456\n",
		     480000, "");
}

static void names_lead_to_values(void **state)
{
	const char *json = "{\"a\": {\"b\": \"1\", \"c\": \"2\"}, \"b\": \"3\", \"a/b\": \"4\"}";
	const char *xml = "<?xml version=\"1.0\"?><a x=\"9\"><b>1</b><c>2</c>5<b>3 &lt; 4</b></a>";

	(void)state;
	assert_string_equal(values(FETCH_JSON, "a/b b", json), "0=1 1=3");
	assert_string_equal(values(FETCH_JSON, "b a/c a/c a/b/c bb", json), "1=2 2=2 0=3");
	assert_string_equal(values(FETCH_XML, "a/b b", xml), "0=1 0=3 < 4");
	assert_string_equal(values(FETCH_XML, "a/c a/{}", xml), "1=1 0=2 1=2 1=3 < 4");
}

static void brackets_are_any_element_and_braces_any_name(void **state)
{
	const char *zones = "{\"items\": {\"zones/a\": {\"list\": [\"1\", \"2\"]},"
			    " \"[]\": {\"list\": [\"3\", [\"4\"]]}}}";

	(void)state;
	assert_string_equal(values(FETCH_JSON, "items/{}/list/[]", zones), "0=1 0=2 0=3 0=");
	assert_string_equal(values(FETCH_JSON, "items/[]/list/[]", zones), "");
	assert_string_equal(values(FETCH_JSON, "items/{}/list/{}", zones), "");
	assert_string_equal(values(FETCH_JSON, "[]/a []", "[{\"a\": \"1\"}, \"2\"]"), "1= 0=1 1=2");
}

static void what_has_parts_gives_an_empty_value_where_it_begins(void **state)
{
	(void)state;
	assert_string_equal(values(FETCH_JSON, "l/[] l/[]/a l",
				   "{\"l\": [{\"a\": \"1\"}, {}, {\"b\": [], \"a\": \"2\"}]}"),
			    "2= 0= 1=1 0= 0= 1=2");
	assert_string_equal(values(FETCH_XML, "l/i l/i/a l",
				   "<l>\n <i> <a>1</a> </i> <i/> <i><b>0</b><a>2</a></i></l>"),
			    "2= 0= 1=1 0= 0= 1=2");
}

static void numbers_and_truths_stand_as_they_are_and_null_is_nothing(void **state)
{
	(void)state;
	assert_string_equal(
		values(FETCH_JSON, "l/[]",
		       "{\"l\" : [ -1234567890123456789 , 0.5,1E+2, true,false , null, \"\" ]}"),
		"0=-1234567890123456789 0=0.5 0=100 0=true 0=false 0=");
	assert_string_equal(values(FETCH_JSON, "[]", "\xef\xbb\xbf[7]\r\n"), "0=7");
	assert_string_equal(values(FETCH_JSON, "", "7"), "0=7");
}

static void what_a_string_escapes_is_what_it_means(void **state)
{
	(void)state;
	assert_string_equal(
		values(FETCH_JSON, "a/b", "{\"\\u0061\": {\"b\": \"\\\"\\\\\\/\\b\\f\\n\\r\\t\"}}"),
		"0=\"\\/\b\f\n\r\t");
	assert_string_equal(values(FETCH_JSON, "[]", "[\"x\\u00e9\\u20AC\\ud83d\\ude00y\"]"),
			    "0=x\xc3\xa9\xe2\x82\xac\xf0\x9f\x98\x80y");
}

static void each_line_of_a_text_is_a_value(void **state)
{
	(void)state;
	assert_string_equal(values(FETCH_TEXT, "any/path b", "one\r\n\n two\nthree"),
			    "0=one 0= two 0=three");
	assert_string_equal(values(FETCH_TEXT, "any/path b", ""), "");
}

static void headers_are_found_whatever_their_case(void **state)
{
	const char *headers = "HTTP/1.1 200 OK\r\nretry-after:  30 \r\nRetry: 1\r\nX\r\n\r\n";
	struct fetch_value v;

	(void)state;
	answer(FETCH_JSON, "a @Retry-After", 200, headers,
	       BYTES("{\"a\": 1, \"@Retry-After\": 2}"));
	assert_int_equal(f.value_count, 2);
	assert_true(fetch_response_next(&f, &v));
	assert_int_equal(v.path_index, 1);
	assert_true(bytes_equal(v.text, BYTES("30")));
}

static void the_status_of_an_error_says_more_than_its_document(void **state)
{
	struct fetch_value v;

	(void)state;
	answer(FETCH_XML, "html/p @Retry-After", 503, "Retry-After: 9\n",
	       BYTES("<html><p>busy</p><br></html>"));
	assert_int_equal(f.err, OK);
	assert_int_equal(f.value_count, 1);
	assert_true(fetch_response_next(&f, &v));
	assert_true(bytes_equal(v.text, BYTES("9")));
	answer(FETCH_JSON, "error/code", 403, "", BYTES("{\"error\": {\"code\": 403}}"));
	assert_int_equal(f.value_count, 1);
}

static void where_there_was_no_answer_there_is_a_sentence(void **state)
{
	(void)state;
	reader_build_error(ERR_TIMEOUT, "no answer in 5 s", &packed);
	assert_int_equal(fetch_response_decode(buffer_bytes(&packed), &f), OK);
	assert_int_equal(f.err, ERR_TIMEOUT);
	assert_true(bytes_equal(f.error, BYTES("no answer in 5 s")));
}

#define test(name) cmocka_unit_test_setup_teardown(name, fresh, done)

int main(void)
{
	const struct CMUnitTest tests[] = {
		test(one_wrong_byte_refuses_the_whole_document),
		test(xml_with_a_document_type_is_refused),
		test(what_is_too_deep_or_too_much_is_refused),
		test(names_lead_to_values),
		test(brackets_are_any_element_and_braces_any_name),
		test(what_has_parts_gives_an_empty_value_where_it_begins),
		test(numbers_and_truths_stand_as_they_are_and_null_is_nothing),
		test(what_a_string_escapes_is_what_it_means),
		test(each_line_of_a_text_is_a_value),
		test(headers_are_found_whatever_their_case),
		test(the_status_of_an_error_says_more_than_its_document),
		test(where_there_was_no_answer_there_is_a_sentence),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
