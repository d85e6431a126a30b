#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "net/http/base/relay_header.h"

static const uint8_t key[HTTPS_RELAY_KEY_SIZE] = {1};
static const struct relay_challenge challenge = {.greeting = RELAY_GREETING, .nonce = {2}};

static void encode(struct buffer *header)
{
	const struct relay_introduction introduction = {.client = "::1", .names = BYTES("a,b")};

	assert_int_equal(relay_header_encode(&introduction, &challenge, key, header), OK);
}

static void introduction_is_read_to_its_end_and_no_further(void **state)
{
	AUTO_BUFFER header = BUFFER_INIT(RELAY_HEADER_MAX);
	struct relay_introduction decoded;

	(void)state;
	encode(&header);
	assert_memory_equal(header.data,
			    "\x09\x00\x92\xa3::1\xa3"
			    "a,b",
			    11);
	for (size_t len = 0; len < header.len; len++)
		assert_in_range(relay_header_len(bytes_of(header.data, len)), len + 1, header.len);
	assert_int_equal(relay_header_len(buffer_bytes(&header)), header.len);
	assert_int_equal(relay_header_decode(buffer_bytes(&header), &challenge, key, &decoded), OK);
	assert_string_equal(decoded.client, "::1");
	assert_true(bytes_equal(decoded.names, BYTES("a,b")));
	assert_int_equal(relay_header_len(BYTES("\xff\xff")), 0);
}

static void introduction_needs_its_key_its_nonce_and_its_bytes(void **state)
{
	const struct relay_challenge later = {.greeting = RELAY_GREETING, .nonce = {3}};
	const uint8_t other_key[HTTPS_RELAY_KEY_SIZE] = {4};
	AUTO_BUFFER header = BUFFER_INIT(RELAY_HEADER_MAX);
	struct relay_introduction decoded;

	(void)state;
	encode(&header);
	const struct bytes bytes = buffer_bytes(&header);

	assert_int_equal(relay_header_decode(bytes, &later, key, &decoded), ERR_AUTH);
	assert_int_equal(relay_header_decode(bytes, &challenge, other_key, &decoded), ERR_AUTH);
	for (size_t i = 2; i < header.len; i++) {
		header.data[i] ^= 1;
		assert_int_equal(relay_header_decode(bytes, &challenge, key, &decoded), ERR_AUTH);
		header.data[i] ^= 1;
	}
}

static void helper_that_was_given_no_key_accepts_no_relay(void **state)
{
	const struct relay_introduction introduction = {.client = "::1", .names = BYTES("a,b")};
	const uint8_t no_key[HTTPS_RELAY_KEY_SIZE] = {0};
	AUTO_BUFFER header = BUFFER_INIT(RELAY_HEADER_MAX);
	struct relay_introduction decoded;

	(void)state;
	assert_int_equal(relay_header_encode(&introduction, &challenge, no_key, &header), OK);
	assert_int_equal(relay_header_decode(buffer_bytes(&header), &challenge, no_key, &decoded),
			 ERR_AUTH);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(introduction_is_read_to_its_end_and_no_further),
		cmocka_unit_test(introduction_needs_its_key_its_nonce_and_its_bytes),
		cmocka_unit_test(helper_that_was_given_no_key_accepts_no_relay),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
