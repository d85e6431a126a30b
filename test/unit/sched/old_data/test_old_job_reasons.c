/* A job record without typed reasons gets them from its sentence, and keeps them when it is rewritten. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "sched/shared/job/records/codec.h"

static const struct {
	const char *text;
	uint32_t attempt;
	enum end_reason reason;
	enum job_state archived_state;
} cases[] = {
	{"", 1, END_REASON_NONE, JOB_FAILED},
	{"", 0, END_REASON_NONE, JOB_CANCELLED},
	{"timeout", 1, END_REASON_TIMEOUT, JOB_FAILED},
	{"timeouts", 1, END_REASON_OTHER, JOB_FAILED},
	{"killed: it needed more than 1GiB of memory", 1, END_REASON_OUT_OF_MEMORY, JOB_FAILED},
	{"cancelled", 1, END_REASON_OTHER, JOB_CANCELLED},
	{"aborted: another task has failed", 1, END_REASON_OTHER, JOB_ABORTED},
	{"prerequisite job 7f3a failed", 1, END_REASON_UNMET_DEPENDENCY, JOB_CANCELLED},
	{"the result of prerequisite 7f3a is no longer available", 1, END_REASON_UNMET_DEPENDENCY,
	 JOB_CANCELLED},
	{"the prerequisite's element did not succeed", 1, END_REASON_UNMET_ELEMENT, JOB_CANCELLED},
};

static void store_and_read(const struct job *job, struct buffer *record, struct job *out)
{
	assert_int_equal(job_encode(job, record), OK);
	assert_int_equal(job_decode(buffer_bytes(record), out), OK);
}

/* Absent fields are decoded as zeros, so a record with zeros stands for an old one. */
static void reasons_come_from_the_sentence(void **state)
{
	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		struct job old = {.state = JOB_DONE,
				  .archived_unsuccessful = true,
				  .attempt = cases[i].attempt,
				  .spec.command = BYTES("\x91\xa4true")};
		AUTO_BUFFER first = BUFFER_INIT(JOB_RECORD_MAX);
		AUTO_BUFFER second = BUFFER_INIT(JOB_RECORD_MAX);
		struct job read, rewritten;

		snprintf(old.reason, sizeof(old.reason), "%s", cases[i].text);
		store_and_read(&old, &first, &read);
		assert_int_equal(read.end_reason, cases[i].reason);
		assert_int_equal(read.archived_state, cases[i].archived_state);

		store_and_read(&read, &second, &rewritten);
		assert_int_equal(rewritten.end_reason, cases[i].reason);
		assert_int_equal(rewritten.archived_state, cases[i].archived_state);
		assert_string_equal(rewritten.reason, cases[i].text);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(reasons_come_from_the_sentence),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
