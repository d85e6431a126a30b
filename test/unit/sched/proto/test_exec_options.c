#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "core/base/bytes.h"
#include "sched/proto/exec_options.h"

#define LS BYTES("\x91\xa2ls")

static enum err read(struct bytes packed, struct terms *out, struct bytes *command)
{
	struct unpack u;

	unpack_init(&u, packed);
	terms_get(&u, out, command);
	return unpack_err(&u) == OK && !unpack_done(&u) ? ERR_MALFORMED : unpack_err(&u);
}

static void write(const struct terms *t, struct buffer *b)
{
	struct pack p;

	buffer_clear(b);
	pack_init(&p, b);
	terms_put(&p, t, LS);
	assert_int_equal(pack_err(&p), OK);
}

static void a_term_that_is_not_known_is_refused_and_not_skipped(void **state)
{
	struct terms in = {.bounds.processes = 5}, out;
	struct bytes command = {0};
	struct buffer b;

	(void)state;
	buffer_init(&b, 4096);
	write(&in, &b);
	assert_int_equal(read(buffer_bytes(&b), &out, &command), OK);
	assert_int_equal(b.at[b.len - 2], 4); /* the tag */
	b.at[b.len - 2] = 99;
	assert_int_equal(read(buffer_bytes(&b), &out, &command), ERR_VERSION);
	b.at[b.len - 2] = 1; /* again, with another type */
	assert_int_equal(read(buffer_bytes(&b), &out, &command), ERR_MALFORMED);
	buffer_fini(&b);
}

static void terms_without_a_command_and_a_command_without_terms_are_refused(void **state)
{
	struct bytes command = {0};
	struct terms out;

	(void)state;
	assert_int_equal(read(BYTES("\x92\x04\x05"), &out, &command), ERR_MALFORMED);
	assert_int_equal(read(BYTES("\x92\x01\xc4\x01\x90"), &out, &command), ERR_MALFORMED);
	assert_int_equal(read(BYTES("\x94\x01\xc4\x01\x90\x04\x00"), &out, &command),
			 ERR_MALFORMED); /* a limit of none is no limit */
	assert_int_equal(read(BYTES("\x90"), &out, &command), OK);
	assert_int_equal(command.len, 0);
}

static void a_secret_has_a_name_that_a_variable_can_have_and_no_other_has_it(void **state)
{
	struct unpack u;

	(void)state;
	assert_true(secret_is_named("DB_2"));
	assert_false(secret_is_named("2DB"));
	assert_false(secret_is_named("A=B"));
	assert_false(secret_is_named("A/B"));
	assert_false(secret_is_named(""));
	unpack_init(&u, BYTES("\x92\xa1=\xc4\x01x"));
	assert_int_equal(secrets_get(&u).len, 0);
	assert_int_equal(unpack_err(&u), ERR_MALFORMED);
	unpack_init(&u, BYTES("\x94\xa1"
			      "A\xc4\x01x\xa1"
			      "A\xc4\x01y"));
	assert_int_equal(secrets_get(&u).len, 0);
	assert_int_equal(unpack_err(&u), ERR_MALFORMED);
}

static void all_terms_come_over(void **state)
{
	struct terms in = {.bounds = {.memory = 1u << 30, .cpu_percent = 150, .processes = 64},
			   .secrets = BYTES("\x92\xa1"
					    "A\xc4\x01x")},
		     out;
	struct secret secret[SECRETS_MAX];
	struct bytes command = {0};
	struct buffer b;

	(void)state;
	buffer_init(&b, 4096);
	write(&in, &b);
	for (size_t len = 0; len < b.len; len++)
		assert_int_not_equal(read(bytes_of(b.at, len), &out, &command), OK);
	assert_int_equal(read(buffer_bytes(&b), &out, &command), OK);
	assert_true(bytes_same(command, LS));
	assert_int_equal(out.bounds.memory, 1u << 30);
	assert_int_equal(out.bounds.cpu_percent, 150);
	assert_int_equal(out.bounds.processes, 64);
	assert_int_equal(secrets_read(out.secrets, secret), 1);
	assert_string_equal(secret[0].name, "A");
	assert_true(bytes_same(secret[0].value, BYTES("x")));
	assert_string_equal(bounds_text(&out.bounds).s, "memory=1GiB cpu=1.50 processes=64");
	buffer_fini(&b);
}

static void who_can_not_hold_a_term_refuses_and_says_which(void **state)
{
	const struct terms cpu = {.bounds.cpu_percent = 50}, none = {0},
			   secret = {.withheld = true};

	(void)state;
	assert_string_equal(terms_refusal(&cpu, 0),
			    "its program is older than the job's limits and secrets");
	assert_string_equal(terms_refusal(&cpu, HOLDS_MEMORY | HOLDS_SECRETS),
			    "it can not limit a job's cpu: no cgroup there is ours");
	assert_string_equal(terms_refusal(&secret, HOLDS_MEMORY), "it can not hand over secrets");
	assert_null(terms_refusal(&cpu, HOLDS_CPU));
	assert_null(terms_refusal(&none, 0));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_term_that_is_not_known_is_refused_and_not_skipped),
		cmocka_unit_test(terms_without_a_command_and_a_command_without_terms_are_refused),
		cmocka_unit_test(a_secret_has_a_name_that_a_variable_can_have_and_no_other_has_it),
		cmocka_unit_test(all_terms_come_over),
		cmocka_unit_test(who_can_not_hold_a_term_refuses_and_says_which),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
