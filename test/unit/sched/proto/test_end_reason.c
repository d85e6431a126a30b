#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "sched/shared/proto/end_reason.h"
#include "sched/shared/proto/messages/keeper_protocol.h"
#include "sched/shared/proto/messages/worker_protocol.h"
#include "sched/shared/proto/released_texts.h"

/* Changing one of these strings breaks rolling upgrades. */
static const struct {
	const char *text;
	enum end_reason reason;
	bool lost, drained;
} frozen[] = {
	{"lease", END_REASON_LEASE_EXPIRED, true, false},
	{"the worker's machine or keeper was stopped", END_REASON_WORKER_STOPPED, true, false},
	{"the directory of its steps is not here any more", END_REASON_NO_WORKDIR, false, false},
	{"its worker is drained", END_REASON_DRAINED, false, true},
	{"its worker is drained before it began", END_REASON_DRAINED_UNSTARTED, false, true},
	{"its worker had no room to unpack its files", END_REASON_NO_ROOM, false, false},
	{"timeout", END_REASON_TIMEOUT, false, false},
	{"job output is incomplete: the worker's disk is full", END_REASON_OUTPUT_LOST, false,
	 false},
	{"the worker restarted with no recorded exit status", END_REASON_NO_RESULT, true, false},
	{"cancelled", END_REASON_CANCELLED, false, false},
	{"aborted", END_REASON_ABORTED, false, false},
};

#define FROZEN_COUNT (sizeof(frozen) / sizeof(frozen[0]))

static enum end_reason end_reason_decode(const char *text)
{
	return released_attempt_reason(END_REASON_NONE, text);
}

static void wire_strings_are_frozen(void **state)
{
	(void)state;
	for (size_t i = 0; i < FROZEN_COUNT; i++) {
		assert_string_equal(end_reason_wire_text(frozen[i].reason), frozen[i].text);
		assert_int_equal(end_reason_decode(frozen[i].text), frozen[i].reason);
		assert_int_equal(end_reason_is_lost(frozen[i].reason), frozen[i].lost);
		assert_int_equal(end_reason_is_drained(frozen[i].reason), frozen[i].drained);
	}
}

static void other_text_has_no_effect(void **state)
{
	static const char *const texts[] = {"timeouts", "no lease", "leas", "its worker is",
					    "prolog"};

	(void)state;
	for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++)
		assert_int_equal(end_reason_decode(texts[i]), END_REASON_OTHER);
	assert_false(end_reason_is_lost(END_REASON_OTHER));
	assert_false(end_reason_is_drained(END_REASON_OTHER));
}

static void composed_texts_are_recognized(void **state)
{
	(void)state;
	assert_int_equal(end_reason_decode(""), END_REASON_NONE);
	assert_int_equal(end_reason_decode("its worker is drained!"), END_REASON_DRAINED_UNSTARTED);
	assert_int_equal(end_reason_decode("lease before it began"), END_REASON_UNSTARTED);
	assert_int_equal(end_reason_decode("killed: it needed more than 1GiB of memory"),
			 END_REASON_OUT_OF_MEMORY);
	assert_int_equal(end_reason_decode("killed: the lease from the director expired"),
			 END_REASON_LEASE_EXPIRED);
	assert_int_equal(end_reason_decode("lost when the keeper exited"), END_REASON_NO_RESULT);
	assert_int_equal(end_reason_decode("neither keeper nor spool knows its end"),
			 END_REASON_NO_RESULT);
	assert_int_equal(end_reason_decode("prolog: no scratch disk"), END_REASON_PROLOG_FAILED);
}

static enum end_reason reason_after_sending(enum end_reason reason, const char *text)
{
	struct attempt_report sent = {.attempt.number = 1,
				      .kind = REPORT_ENDED,
				      .end_reason = reason},
			      received;
	AUTO_BUFFER body = BUFFER_INIT(FRAME_MAX);

	snprintf(sent.reason, sizeof(sent.reason), "%s", text);
	assert_int_equal(attempt_report_encode(&sent, &body), OK);
	assert_int_equal(attempt_report_decode(buffer_bytes(&body), &received), OK);
	return received.end_reason;
}

static void text_counts_only_without_a_known_reason(void **state)
{
	(void)state;
	assert_int_equal(reason_after_sending(END_REASON_TIMEOUT, "reworded"), END_REASON_TIMEOUT);
	assert_int_equal(reason_after_sending(END_REASON_OTHER, "timeout"), END_REASON_OTHER);
	assert_int_equal(reason_after_sending(END_REASON_COUNT, "timeout"), END_REASON_TIMEOUT);
}

static void display_text_keeps_what_directors_compare(void **state)
{
	(void)state;
	assert_string_equal(end_reason_display_text(END_REASON_LEASE_EXPIRED, "lease"),
			    "killed: the lease from the director expired");
	assert_string_equal(end_reason_display_text(END_REASON_NO_WORKDIR, ""),
			    "the working directory of the job's earlier steps no longer exists");
	assert_string_equal(end_reason_display_text(END_REASON_OTHER, "timeout"), "timeout");
	for (size_t i = 0; i < FROZEN_COUNT; i++)
		if (frozen[i].drained)
			assert_string_equal(
				end_reason_display_text(frozen[i].reason, frozen[i].text),
				frozen[i].text);
}

static void report_carries_text_and_decodes_to_enum(void **state)
{
	(void)state;
	for (size_t i = 0; i < FROZEN_COUNT; i++) {
		struct attempt_report sent = {.attempt.number = 1, .kind = REPORT_ENDED}, received;
		const size_t len = strlen(frozen[i].text);
		struct buffer body;

		snprintf(sent.reason, sizeof(sent.reason), "%s", frozen[i].text);
		buffer_init(&body, FRAME_MAX);
		assert_int_equal(attempt_report_encode(&sent, &body), OK);
		assert_memory_equal(body.data + body.len - len, frozen[i].text, len);
		assert_int_equal(attempt_report_decode(buffer_bytes(&body), &received), OK);
		assert_int_equal(received.end_reason, frozen[i].reason);
		buffer_fini(&body);
	}
}

/* Job id, step 0, attempt 1. */
#define ATTEMPT                                                                                    \
	"\xc4\x10"                                                                                 \
	"0123456789abcdef"                                                                         \
	"\x00\x01"

static void keeper_messages_decode_to_enum(void **state)
{
	const struct bytes exited =
		BYTES("\x9c\x0e" ATTEMPT "\xcc\x89\x09\x01\x02\x00\x00\xa5lease\xc2");
	const struct bytes refused =
		BYTES("\x95\x0d" ATTEMPT "\xd9\x2fthe directory of its steps is not here any more");
	struct keeper_message message;

	(void)state;
	assert_int_equal(keeper_message_decode(exited, &message), OK);
	assert_int_equal(message.exited.end_reason, END_REASON_LEASE_EXPIRED);
	assert_int_equal(keeper_message_decode(refused, &message), OK);
	assert_int_equal(message.refused.end_reason, END_REASON_NO_WORKDIR);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(wire_strings_are_frozen),
		cmocka_unit_test(other_text_has_no_effect),
		cmocka_unit_test(composed_texts_are_recognized),
		cmocka_unit_test(text_counts_only_without_a_known_reason),
		cmocka_unit_test(display_text_keeps_what_directors_compare),
		cmocka_unit_test(report_carries_text_and_decodes_to_enum),
		cmocka_unit_test(keeper_messages_decode_to_enum),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
