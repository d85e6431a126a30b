/* Released encodings of the access, file and cluster administration RPCs, and the shorter forms
 * that older nodes send. The escapes are those of test_wire_format.c. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "sched/shared/api/access.h"
#include "sched/shared/api/backup.h"
#include "sched/shared/api/files.h"
#include "sched/shared/api/groups.h"
#include "sched/shared/api/invites.h"
#include "sched/shared/api/jobs.h"
#include "sched/shared/api/keys.h"

#define ZEROS_15 "\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0"
/* An id or a hash of which only the first byte is set. */
#define ID(first)   "\304\020" first ZEROS_15
#define HASH(first) "\304\040" first ZEROS_15 ZEROS_15 "\0"
#define BLOB        "\223" HASH("h") "\011\010"
#define STATUS_BASE ID("j") "\004" ID("w") "\001\002\375\011\241r\005\006\304\001o\304\001e\303\007"

static void expect_and_clear(struct buffer *actual, struct bytes expected)
{
	assert_int_equal(actual->len, expected.len);
	assert_memory_equal(actual->data, expected.data, expected.len);
	buffer_clear(actual);
}

/* The message with these members encodes to `current`, and is what `received` decodes to. */
#define EXPECT_DECODED(type, received, current, ...)                                               \
	do {                                                                                       \
		struct type value = {__VA_ARGS__}, decoded;                                        \
		struct buffer out;                                                                 \
                                                                                                   \
		buffer_init(&out, 256);                                                            \
		assert_int_equal(type##_encode(&value, &out), OK);                                 \
		expect_and_clear(&out, BYTES(current));                                            \
		assert_int_equal(type##_decode(BYTES(received), &decoded), OK);                    \
		assert_int_equal(type##_encode(&decoded, &out), OK);                               \
		expect_and_clear(&out, BYTES(current));                                            \
		buffer_fini(&out);                                                                 \
	} while (0)
#define EXPECT_WIRE(type, literal, ...) EXPECT_DECODED(type, literal, literal, __VA_ARGS__)

#define EXPECT_REFUSED(type, literal)                                                              \
	assert_int_not_equal(type##_decode(BYTES(literal), &(struct type){0}), OK)

static void access_messages_keep_their_bytes(void **state)
{
	(void)state;
	EXPECT_WIRE(access_request, "\225\241n\003\241p" HASH("t") "\005", .name = "n",
		    .role = ACCESS_ADMIN, .password_hash = "p", .token.b = "t", .ttl_s = 5);
	EXPECT_WIRE(whoami_response, "\225\007\241n\002\303\005",
		    .principal = {7, "n", ACCESS_OPERATOR, "", false}, .is_session = true,
		    .expires_us = 5);
	EXPECT_WIRE(authorize_request, "\223\050" ID("j") "\241e", .method = RPC_OUTPUT,
		    .job.b = "j", .event_name = "e");
}

static void administration_messages_keep_their_bytes(void **state)
{
	(void)state;
	EXPECT_WIRE(backup_request, "\222\001\002", .session = 1, .offset = 2);
	EXPECT_WIRE(backup_response, "\223\001\303\304\001d", .session = 1, .is_last = true,
		    .data = BYTES("d"));
	EXPECT_WIRE(invite_request, "\226\241i" HASH("h") "\001\002\003" ID("n"), .id.s = "i",
		    .hash.b = "h", .roles = 1, .uses = 2, .ttl_s = 3, .node.b = "n");
	EXPECT_WIRE(keys_request, "\223\002\303" ID("n"), .action = KEYS_REVOKE, .force = true,
		    .node.b = "n");
}

static void file_messages_keep_their_bytes(void **state)
{
	const struct blob_id blob = {.hash = "h", .size = 9, .uid = 8};

	(void)state;
	EXPECT_WIRE(upload_session, "\224" ID("n") "\001\303\002", .node.b = "n", .serial = 1,
		    .forwarded = true, .size_max = 2);
	EXPECT_WIRE(upload_write, "\224\001\002\303\304\001d", .serial = 1, .offset = 2,
		    .last = true, .data = BYTES("d"));
	EXPECT_WIRE(blob_request, "\223" BLOB ID("j") "\003", .id = blob, .job.b = "j",
		    .offset = 3);
	EXPECT_WIRE(blob_status, "\223\002" BLOB "\303", .state = BLOB_MISSING, .id = blob,
		    .degraded = true);
	EXPECT_WIRE(results_request, "\222\241p\001", .prefix = "p", .cursor = 1);
	EXPECT_WIRE(
		results_page,
		"\226" ID("j") "\241d\001\002\221\226" ID("e") "\003\004" ID("w") "\303\005\006",
		.job.b = "j", .download = BYTES("d"), .cursor = 1, .forgotten = 2, .count = 1,
		.sources = {{.attempt = {{"e"}, 3, 4},
			     .worker = {"w"},
			     .succeeded = true,
			     .index = 5}},
		.age_us = 6);
}

static void missing_fields_take_their_defaults(void **state)
{
	(void)state;
	EXPECT_DECODED(upload_session, "\223" ID("n") "\001\302", "\224" ID("n") "\001\302\000",
		       .node.b = "n", .serial = 1);
	EXPECT_DECODED(job_list_request, "\222\303\004", "\223\303\004\302", .all = true,
		       .limit = 4);
	EXPECT_DECODED(group_set_request, "\222\241g\304\000", "\223\241g\304\000\007", .name = "g",
		       .fields = GROUP_FIELDS_ALL);
	EXPECT_DECODED(job_status, "\236" STATUS_BASE,
		       "\334\000\025" STATUS_BASE "\302\001\220\220\240\220\302", .job.b = "j",
		       .state = JOB_EXECUTING, .worker.b = "w", .step = 1, .attempt = 2,
		       .exit_code = -3, .signal = 9, .reason = "r", .out_size = 5, .err_size = 6,
		       .out_tail = BYTES("o"), .err_tail = BYTES("e"), .unknown = true, .cursor = 7,
		       .step_count = 1);
}

static void unknown_blob_state_reads_as_unsupported(void **state)
{
	(void)state;
	EXPECT_DECODED(blob_status, "\223\177\300\302", "\223\010\300\302",
		       .state = BLOB_UNSUPPORTED);
}

static void values_out_of_range_are_refused(void **state)
{
	(void)state;
	EXPECT_REFUSED(whoami_response, "\225\007\241n\004\303\005"); /* unknown role */
	EXPECT_REFUSED(keys_request, "\223\000\302" ID("n"));         /* rotating names no node */
	EXPECT_REFUSED(blob_request, "\223" BLOB ID("j") "\011");     /* offset at the end */
	EXPECT_REFUSED(invite_request,                                /* 1,001 uses */
		       "\226\241i" HASH("h") "\001\315\003\351\003" ID("n"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(access_messages_keep_their_bytes),
		cmocka_unit_test(administration_messages_keep_their_bytes),
		cmocka_unit_test(file_messages_keep_their_bytes),
		cmocka_unit_test(missing_fields_take_their_defaults),
		cmocka_unit_test(unknown_blob_state_reads_as_unsupported),
		cmocka_unit_test(values_out_of_range_are_refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
