#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "core/base/bytes.h"
#include "sched/shared/job/spec/attribute.h"
#include "sched/shared/proto/exec/exec_options.h"

#define LS BYTES("\x91\xa2ls")

static enum err read(struct bytes packed, struct exec_options *out, struct bytes *command)
{
	struct unpack u;

	unpack_init(&u, packed);
	exec_options_decode(&u, out, command);
	return unpack_err(&u) == OK && !unpack_done(&u) ? ERR_MALFORMED : unpack_err(&u);
}

static void write(const struct exec_options *t, struct buffer *b)
{
	struct pack p;

	buffer_clear(b);
	pack_init(&p, b);
	exec_options_encode(&p, t, LS);
	assert_int_equal(pack_err(&p), OK);
}

static void a_term_that_is_not_known_is_refused_and_not_skipped(void **state)
{
	struct exec_options in = {.limits.processes = 5}, out;
	struct bytes command = {0};
	struct buffer b;

	(void)state;
	buffer_init(&b, 4096);
	write(&in, &b);
	assert_int_equal(read(buffer_bytes(&b), &out, &command), OK);
	assert_int_equal(b.data[b.len - 2], 4); /* the tag */
	b.data[b.len - 2] = 99;
	assert_int_equal(read(buffer_bytes(&b), &out, &command), ERR_VERSION);
	b.data[b.len - 2] = 1; /* again, with another type */
	assert_int_equal(read(buffer_bytes(&b), &out, &command), ERR_MALFORMED);
	buffer_fini(&b);
}

static void terms_without_a_command_and_a_command_without_terms_are_refused(void **state)
{
	struct bytes command = {0};
	struct exec_options out;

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
	assert_true(secret_name_is_valid("DB_2"));
	assert_false(secret_name_is_valid("2DB"));
	assert_false(secret_name_is_valid("A=B"));
	assert_false(secret_name_is_valid("A/B"));
	assert_false(secret_name_is_valid(""));
	unpack_init(&u, BYTES("\x92\xa1=\xc4\x01x"));
	assert_int_equal(secrets_decode(&u).len, 0);
	assert_int_equal(unpack_err(&u), ERR_MALFORMED);
	unpack_init(&u, BYTES("\x94\xa1"
			      "A\xc4\x01x\xa1"
			      "A\xc4\x01y"));
	assert_int_equal(secrets_decode(&u).len, 0);
	assert_int_equal(unpack_err(&u), ERR_MALFORMED);
}

static void all_terms_come_over(void **state)
{
	struct exec_options in = {.limits = {.memory = 1u << 30,
					     .cpu_percent = 150,
					     .processes = 64},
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
		assert_int_not_equal(read(bytes_of(b.data, len), &out, &command), OK);
	assert_int_equal(read(buffer_bytes(&b), &out, &command), OK);
	assert_true(bytes_equal(command, LS));
	assert_int_equal(out.limits.memory, 1u << 30);
	assert_int_equal(out.limits.cpu_percent, 150);
	assert_int_equal(out.limits.processes, 64);
	assert_int_equal(secrets_list(out.secrets, secret), 1);
	assert_string_equal(secret[0].name, "A");
	assert_true(bytes_equal(secret[0].value, BYTES("x")));
	assert_string_equal(resource_limits_text(&out.limits).s,
			    "memory=1GiB cpu=1.50 processes=64");
	buffer_fini(&b);
}

static void who_can_not_hold_a_term_refuses_and_says_which(void **state)
{
	const struct exec_options cpu = {.limits.cpu_percent = 50}, none = {0};

	(void)state;
	assert_string_equal(
		exec_options_reject_reason(&cpu, EXEC_CAP_MEMORY | EXEC_CAP_SECRETS),
		"cannot enforce --cpu: the worker has no delegated cgroup (see job_cgroup)");
	assert_null(exec_options_reject_reason(&cpu, EXEC_CAP_CPU));
	assert_null(exec_options_reject_reason(&none, 0));
}

static void cpu_is_read_as_cores_or_millicores(void **state)
{
	static const struct {
		const char *text;
		uint32_t percent;
	} valid[] = {{"2", 200},    {"0.5", 50}, {".5", 50},     {"1.25", 125},
		     {"0.333", 33}, {"10m", 1},  {"1500m", 150}, {"1024", 102400}};
	static const char *const invalid[] = {
		"",      "0",    "9m",   "0.009",  "42949673",
		"10m.5", "1.5m", "500M", "m",      "1.",
		"1,5",   "-1",   "1 2",  "2cores", "99999999999999999999"};
	const struct job_attribute *cpu = job_attribute_named("cpu");
	struct attribute_text expected;
	uint64_t percent;

	(void)state;
	for (size_t i = 0; i < sizeof(valid) / sizeof(*valid); i++) {
		assert_true(job_attribute_parse(cpu, valid[i].text, &percent, &expected));
		assert_int_equal(percent, valid[i].percent);
	}
	for (size_t i = 0; i < sizeof(invalid) / sizeof(*invalid); i++)
		assert_false(job_attribute_parse(cpu, invalid[i], &percent, &expected));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(cpu_is_read_as_cores_or_millicores),
		cmocka_unit_test(a_term_that_is_not_known_is_refused_and_not_skipped),
		cmocka_unit_test(terms_without_a_command_and_a_command_without_terms_are_refused),
		cmocka_unit_test(a_secret_has_a_name_that_a_variable_can_have_and_no_other_has_it),
		cmocka_unit_test(all_terms_come_over),
		cmocka_unit_test(who_can_not_hold_a_term_refuses_and_says_which),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
