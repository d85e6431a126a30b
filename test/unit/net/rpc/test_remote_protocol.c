#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "net/https_client/pem.h"
#include "net/rpc/remote_protocol.h"

/* SHA-256 of "abc", which is YWJj in base64. */
#define DIGEST_TAIL "16bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"
#define PEM         "-----BEGIN CERTIFICATE-----\nYWJj\n-----END CERTIFICATE-----"

static void addresses_are_normalized(void **state)
{
	static const char *const cases[][2] = {
		{"S1.example", "s1.example:8080"},
		{" a:1, b\tA:1,", "a:1,b:8080"},
		{"https://a/ HTTPS://a:8080", "a:443,a:8080"},
		{"::1 [0::1] [::1]:9 https://[::1]", "[::1]:8080,[::1]:9,[::1]:443"},
	};
	struct remote_addresses list;
	char text[REMOTE_LIST_SIZE];

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		assert_null(remote_addresses_parse(cases[i][0], &list));
		assert_string_equal(remote_addresses_format(&list, text), cases[i][1]);
	}
}

static void bad_addresses_are_rejected(void **state)
{
	static const char *const cases[] = {"",         " ,",    "a:",   ":1",         "a:0",
					    "a:65536",  "a:b:c", "[::1", "[::1]x",     "http://a",
					    "https://", "a/v1",  "u@a",  "a/#token=x", "-a"};
	struct remote_addresses list;
	char text[1024] = "";

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++)
		assert_non_null(remote_addresses_parse(cases[i], &list));
	for (uint32_t count = 1; count <= REMOTE_ADDRESSES_MAX + 1; count++) {
		snprintf(text + strlen(text), 16, "a:%u,", count);
		assert_int_equal(!remote_addresses_parse(text, &list),
				 count <= REMOTE_ADDRESSES_MAX);
	}
	memset(text, 'a', sizeof(text) - 1);
	assert_non_null(remote_addresses_parse(text, &list));
}

static void credentials_are_checked(void **state)
{
	char fingerprint[REMOTE_FINGERPRINT_SIZE];

	(void)state;
	assert_true(remote_fingerprint_parse("BA:78:" DIGEST_TAIL, fingerprint));
	assert_string_equal(fingerprint, "sha256:ba78" DIGEST_TAIL);
	assert_false(remote_fingerprint_parse("sha256:" DIGEST_TAIL, fingerprint));
	assert_false(remote_fingerprint_parse("ba78" DIGEST_TAIL "00", fingerprint));
	assert_false(remote_token_is_valid("token\r\nHost:other"));
}

static void only_the_first_certificate_is_pinned(void **state)
{
	char fingerprint[REMOTE_FINGERPRINT_SIZE];

	(void)state;
	assert_true(
		bytes_equal(pem_first_certificate(BYTES(PEM "\n" PEM), fingerprint), BYTES(PEM)));
	assert_string_equal(fingerprint, "sha256:ba78" DIGEST_TAIL);
	assert_int_equal(
		pem_first_certificate(BYTES("-----BEGIN CERTIFICATE-----\n" PEM), fingerprint).len,
		0);
	assert_int_equal(
		pem_first_certificate(
			BYTES("-----BEGIN CERTIFICATE-----\nYW\0Jj\n-----END CERTIFICATE-----"),
			fingerprint)
			.len,
		0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(addresses_are_normalized),
		cmocka_unit_test(bad_addresses_are_rejected),
		cmocka_unit_test(credentials_are_checked),
		cmocka_unit_test(only_the_first_certificate_is_pinned),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
