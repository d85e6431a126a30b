#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "net/http/server/tls.h"

#define NOW 1798848000 /* the start of a renewal period */
#define DAY 86400

static const struct https_settings settings = {
	.ca_seed = {1}, .name = "not a host name", .names = "10.0.0.1,*.example.org"};

/* If this fails, an upgrade would invalidate every saved login. */
static void ca_fingerprint_never_changes(void **state)
{
	struct authority ca, other;

	(void)state;
	assert_true(authority_init(&ca, settings.ca_seed));
	assert_string_equal(
		ca.fingerprint,
		"sha256:ab2f699660d993112f8ce4f0d0e5a23b785ff8d676a796a55b47f87204bdc289");
	assert_true(authority_init(&other, (uint8_t[32]){2}));
	assert_string_not_equal(ca.id, other.id);
	authority_fini(&ca);
	authority_fini(&other);
}

static void certificate_is_renewed_when_due_or_after_a_clock_step(void **state)
{
	struct tls tls;

	(void)state;
	assert_true(tls_init(&tls, &settings, NOW));
	assert_string_equal(tls.status.error, "");
	struct tls_pair *in_use = tls_acquire(&tls);

	assert_false(tls_renew(&tls, NOW + 29 * DAY));
	assert_true(tls_renew(&tls, NOW + 30 * DAY));
	assert_int_equal(tls.status.expires_us / 1000000, NOW + 120 * DAY);
	assert_true(tls_renew(&tls, NOW));
	assert_int_equal(in_use->references, 1);
	tls_release(in_use);
	tls_fini(&tls);
}

static bool same_certificate(const struct https_settings *other, time_t later)
{
	struct tls first, second;
	gnutls_datum_t a, b;

	assert_true(tls_init(&first, &settings, NOW + DAY));
	assert_true(tls_init(&second, other, later));
	assert_int_equal(gnutls_certificate_get_crt_raw(first.current->credentials, 0, 0, &a), 0);
	assert_int_equal(gnutls_certificate_get_crt_raw(second.current->credentials, 0, 0, &b), 0);
	const bool same = bytes_equal(bytes_of(a.data, a.size), bytes_of(b.data, b.size));

	tls_fini(&first);
	tls_fini(&second);
	return same;
}

static void restart_keeps_the_certificate_until_it_is_due(void **state)
{
	struct https_settings renamed = settings, converted = settings;

	(void)state;
	renamed.names[0] = '2';
	converted.ca_seed[0] = 2;
	assert_true(same_certificate(&settings, NOW + 29 * DAY));
	assert_false(same_certificate(&settings, NOW + 30 * DAY));
	assert_false(same_certificate(&renamed, NOW + DAY));
	assert_false(same_certificate(&converted, NOW + DAY));
}

static void client_of_a_relay_gets_the_certificate_that_the_relay_had(void **state)
{
	struct https_settings successor = settings;
	struct tls former, present;
	gnutls_datum_t before, after;

	(void)state;
	successor.names[0] = '2';
	assert_true(tls_init(&former, &settings, NOW));
	assert_true(tls_init(&present, &successor, NOW + DAY));
	struct tls_pair *pair = tls_acquire_for(&present, former.issued_names);

	assert_int_equal(gnutls_certificate_get_crt_raw(former.current->credentials, 0, 0, &before),
			 0);
	assert_int_equal(gnutls_certificate_get_crt_raw(pair->credentials, 0, 0, &after), 0);
	assert_true(
		bytes_equal(bytes_of(before.data, before.size), bytes_of(after.data, after.size)));
	tls_release(pair);
	tls_fini(&former);
	tls_fini(&present);
}

static void certificate_for_a_relay_is_signed_once_in_a_period(void **state)
{
	struct tls tls;

	(void)state;
	assert_true(tls_init(&tls, &settings, NOW));
	struct tls_pair *first = tls_acquire_for(&tls, "one.example");
	struct tls_pair *other = tls_acquire_for(&tls, "two.example");
	struct tls_pair *again = tls_acquire_for(&tls, "one.example");

	assert_ptr_equal(again, first);
	assert_ptr_not_equal(other, first);
	assert_true(tls_renew(&tls, NOW + 30 * DAY));
	struct tls_pair *renewed = tls_acquire_for(&tls, "one.example");

	assert_ptr_not_equal(renewed, first);
	tls_release(first);
	tls_release(other);
	tls_release(again);
	tls_release(renewed);
	tls_fini(&tls);
}

static void unusable_files_at_startup_fall_back_to_a_generated_certificate(void **state)
{
	const struct https_settings own = {.cert_file = "/dev/zero", .key_file = "/dev/zero"};
	struct tls tls;

	(void)state;
	assert_true(tls_init(&tls, &own, NOW));
	assert_non_null(strstr(tls.status.error, "not a regular file"));
	assert_string_equal(tls.status.fingerprint, tls.ca.fingerprint);
	tls_fini(&tls);
}

static void names_are_validated(void **state)
{
	static const char *const valid[] = {"a",        "a-1.example", "*.example",
					    "10.0.0.1", "fd00::1",     NULL};
	static const char *const invalid[] = {"",    "*",     "*.",        "a..b",        "a.",
					      "a b", "a.*.b", "https://a", "10.0.0.1:80", NULL};

	(void)state;
	for (size_t i = 0; valid[i]; i++)
		assert_true(authority_name_is_valid(bytes_str(valid[i])));
	for (size_t i = 0; invalid[i]; i++)
		assert_false(authority_name_is_valid(bytes_str(invalid[i])));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(ca_fingerprint_never_changes),
		cmocka_unit_test(certificate_is_renewed_when_due_or_after_a_clock_step),
		cmocka_unit_test(restart_keeps_the_certificate_until_it_is_due),
		cmocka_unit_test(client_of_a_relay_gets_the_certificate_that_the_relay_had),
		cmocka_unit_test(certificate_for_a_relay_is_signed_once_in_a_period),
		cmocka_unit_test(unusable_files_at_startup_fall_back_to_a_generated_certificate),
		cmocka_unit_test(names_are_validated),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
