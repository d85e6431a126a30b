/* The exact bytes of messages and stored records. Older nodes and stored data depend on them, so
 * a string here changes only to gain an optional field at its end. Members have distinct values,
 * which exposes two fields that have changed places. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>
#include <sodium.h>

#include "core/proto/credentials.h"
#include "core/proto/enrol_info.h"
#include "core/proto/https_relay.h"
#include "core/proto/node_rpc.h"
#include "core/proto/user_event.h"
#include "net/node/contact_list.h"
#include "net/rpc/remote_protocol.h"
#include "net/transport/hello.h"
#include "sched/director/model/audit.h"
#include "sched/director/model/role_codec.h"
#include "sched/shared/api/invites.h"
#include "sched/shared/api/jobs.h"
#include "sched/shared/api/policy.h"
#include "sched/shared/api/services.h"
#include "sched/shared/auth/invite_record.h"
#include "sched/shared/auth/records.h"
#include "sched/shared/calendar/calendar.h"
#include "sched/shared/job/file/service.h"
#include "sched/shared/job/parallel_steps.h"
#include "sched/shared/job/records/codec.h"
#include "sched/shared/job/records/step_results.h"
#include "sched/shared/job/records/worker_record.h"
#include "sched/shared/job/spec/idempotency.h"
#include "sched/shared/job/spec/submit_request.h"
#include "sched/shared/proto/messages/keeper_protocol.h"
#include "sched/shared/proto/messages/output_protocol.h"
#include "sched/shared/proto/messages/session_protocol.h"
#include "sched/shared/proto/results/held_results.h"
#include "sched/store/external/layout.h"
#include "sched/store/external/peers.h"
#include "sched/store/raft/raft_message.h"
#include "sched/worker/spool.h"

enum { ENCODED_MAX = 512 };

static const struct id a = {{0xaa}}, b = {{0xbb}}, c = {{0xcc}};
static const struct fence fence = {.store = {{0xff}}, .epoch = {.generation = 101, .term = 102}};
static const struct attempt attempt = {.job = {{0xee}}, .step = 103, .number = 104};
static const struct addr addr = {.family = ADDR_V4, .ip = {192, 0, 2, 1}, .port = 8081};
static const uint8_t signature[USER_EVENT_SIGNATURE_LEN] = {9};

static struct buffer out;

/* The result is valid until the next call. */
static struct bytes from_hex(const char *hex)
{
	static uint8_t data[ENCODED_MAX];
	size_t len = 0;

	assert_int_equal(sodium_hex2bin(data, sizeof(data), hex, strlen(hex), NULL, &len, NULL), 0);
	return bytes_of(data, len);
}

static void expect_output(const char *expected)
{
	char hex[2 * ENCODED_MAX + 1];

	assert_string_equal(sodium_bin2hex(hex, sizeof(hex), out.data, out.len), expected);
	buffer_clear(&out);
}

/* The struct with these members encodes to `hex`, and so does what `hex` decodes to. */
#define EXPECT(name, hex, ...)                                                                     \
	do {                                                                                       \
		const struct name message = {__VA_ARGS__};                                         \
		struct name decoded;                                                               \
		assert_int_equal(name##_encode(&message, &out), OK);                               \
		expect_output(hex);                                                                \
		assert_int_equal(name##_decode(from_hex(hex), &decoded), OK);                      \
		assert_int_equal(name##_encode(&decoded, &out), OK);                               \
		expect_output(hex);                                                                \
	} while (0)

static void worker_protocol(void **state)
{
	(void)state;
	EXPECT(attach_request,
	       "dc0010c410aa00000000000000000000000000000001c41002000000000000000000000000000000"
	       "c410ff000000000000000000000000000000656603c39194c410ee00000000000000000000000000"
	       "0000676802040506a173a16c9201a16493070890",
	       .node = a, .boot = 1, .machine_boot = {2}, .highest_fence = fence, .slots = 3,
	       .serial = 4, .complete = true, .schema_version = 5, .held_count = 1,
	       .held = {{attempt, HELD_ENDED}}, .capabilities = 6, .lost_reason = "l",
	       .shared_settings = "s", .self_test = {SELF_TEST_PASSED, "d", false, 0},
	       .capacity = {.cpu_percent = 7, .memory = 8});
	EXPECT(attach_response, "99c410ff0000000000000000000000000000006566c3c201a17202a164",
	       .fence = fence, .accepted = true, .lease_ms = 1, .serial = 2, .reason = "r",
	       .config_diff = "d");
	EXPECT(assignment,
	       "dc0015c410ff0000000000000000000000000000006566c410ee0000000000000000000000000000"
	       "00676801020304c40190c40190a175a1640605c39401c40391a1780207c2a16f90",
	       .fence = fence, .attempt = attempt, .serial = 6, .on_lost = ON_LOST_FAIL,
	       .kill_after_ms = 2, .timeout_ms = 3, .max_output = 4, .command = BYTES("\x91\xa1x"),
	       .env = BYTES("\x90"), .user = "u", .directory = "d", .run = 5,
	       .creates_workdir = true, .options.limits.memory = 7, .owner = "o");
	EXPECT(attempt_report,
	       "dc0010c410aa000000000000000000000000000000c410ee00000000000000000000000000000067"
	       "6802ff0304050607c4016fc40165a1720809",
	       .node = a, .attempt = attempt, .kind = REPORT_ENDED, .code = -1, .signal = 3,
	       .started_wall_us = 4, .ended_wall_us = 5, .out_size = 6, .err_size = 7,
	       .out_tail = BYTES("o"), .err_tail = BYTES("e"), .reason = "r",
	       .usage = {.cpu_us = 8, .peak_memory = 9});
	EXPECT(attempt_report,
	       "9ec41000000000000000000000000000000000c410ee000000000000000000000000000000676800"
	       "000000000000c400c400a0",
	       .attempt = attempt);
	EXPECT(report_ack,
	       "97c410ff0000000000000000000000000000006566c410ee00000000000000000000000000000067"
	       "68c3",
	       .fence = fence, .attempt = attempt, .release_workdir = true);
	EXPECT(lease_request, "94c410aa0000000000000000000000000000000102c3", .node = a,
	       .sent_us = 1, .load = 2, .restarting = true);
	EXPECT(lease_grant, "96c410ff00000000000000000000000000000065660102c3", .fence = fence,
	       .sent_us = 1, .lease_ms = 2, .wants_load = true);
	EXPECT(kill_request,
	       "99c410ff0000000000000000000000000000006566c410ee00000000000000000000000000000067"
	       "68c3a1720e",
	       .fence = fence, .attempt = attempt, .force = true, .reason = "r",
	       .end_reason = END_REASON_CANCELLED);
	EXPECT(kill_request,
	       "98c410ff0000000000000000000000000000006566c410ee00000000000000000000000000000067"
	       "68c3a172",
	       .fence = fence, .attempt = attempt, .force = true, .reason = "r");
	EXPECT(director_announce, "93c410ff0000000000000000000000000000006566", .fence = fence);
	EXPECT(held_results,
	       "95c410aa000000000000000000000000000000a16ec410bb00000000000000000000000000000001"
	       "02",
	       .worker = a, .name = "n", .jobs = bytes_of(&b, sizeof(b)), .bytes = 1, .running = 2);
}

static void keeper_protocol(void **state)
{
	(void)state;
	EXPECT(keeper_message, "920102", .type = KEEPER_LIST);
	EXPECT(keeper_message, "93020304", .type = KEEPER_LEASE,
	       .lease = {.expires_us = 3, .lease_ms = 4});
	EXPECT(keeper_message,
	       "dc001203c410ee00000000000000000000000000000067680102030491a17890a22f64a175a22f6f"
	       "a22f65c390c2a169",
	       .type = KEEPER_SPAWN, .attempt = attempt,
	       .spawn = {.on_lost = ON_LOST_FAIL,
			 .kill_after_ms = 2,
			 .timeout_ms = 3,
			 .max_output = 4,
			 .argv = BYTES("\x91\xa1x"),
			 .env = BYTES("\x90"),
			 .directory = "/d",
			 .user = "u",
			 .out_path = "/o",
			 .err_path = "/e",
			 .create_workdir = true,
			 .isolated_owner = "i"});
	EXPECT(keeper_message, "9604c410ee0000000000000000000000000000006768c3a172",
	       .type = KEEPER_KILL, .attempt = attempt, .kill = {.force = true, .reason = "r"});
	EXPECT(keeper_message, "9405c410ee0000000000000000000000000000006768", .type = KEEPER_ACK,
	       .attempt = attempt);
	EXPECT(keeper_message, "9606c410ee00000000000000000000000000000067680102",
	       .type = KEEPER_FOLLOW, .attempt = attempt, .follow = {.out_size = 1, .err_size = 2});
	EXPECT(keeper_message, "9507c410ee000000000000000000000000000000676801",
	       .type = KEEPER_TIMEOUT, .attempt = attempt, .timeout_ms = 1);
	EXPECT(keeper_message, "950ac410ee000000000000000000000000000000676801",
	       .type = KEEPER_RUNNING, .attempt = attempt, .running.pid = 1);
	EXPECT(keeper_message, "990b0102030405069201a1739203a169", .type = KEEPER_LIST_END,
	       .list_end = {.version = 1,
			    .started_us = 2,
			    .lease_expires_us = 3,
			    .count = 4,
			    .pid = 5,
			    .capabilities = 6,
			    .self_test = {SELF_TEST_PASSED, "s", false, 0},
			    .isolation_test = {SELF_TEST_FAILED, "i", false, 0}});
	EXPECT(keeper_message, "950dc410ee0000000000000000000000000000006768a172",
	       .type = KEEPER_REFUSED, .attempt = attempt, .refused.reason = "r");
	EXPECT(keeper_message, "9e0ec410ee0000000000000000000000000000006768010203040506a172c30708",
	       .type = KEEPER_EXITED, .attempt = attempt,
	       .exited = {.code = 1,
			  .signal = 2,
			  .started_wall_us = 3,
			  .ended_wall_us = 4,
			  .out_size = 5,
			  .err_size = 6,
			  .reason = "r",
			  .clean = true,
			  .cpu_us = 7,
			  .peak_memory = 8});
}

static void output_protocol(void **state)
{
	const struct output_chunk chunk = {
		.eof = true, .total = {1, 2}, .body = {BYTES("o"), BYTES("e")}, .offset = {3, 4}};

	(void)state;
	EXPECT(output_request, "9ac410ee0000000000000000000000000000006768010205640304c3",
	       .attempt = attempt, .offset = {1, 2}, .len = {3, 4}, .index_offset = 100,
	       .wait_ms = 5, .results = true);
	assert_int_equal(output_chunk_encode(&chunk, &out), OK);
	expect_output("98c30102c4016fc40165c4000304");
}

static void session_protocol(void **state)
{
	(void)state;
	EXPECT(session_request,
	       "96c410aa000000000000000000000000000000c42001000000000000000000000000000000000000"
	       "0000000000000000000000000002cd03e8c3940000c400c400",
	       .job = a, .key = {1}, .generation = 2, .timeout_ms = 1000, .close = true);
	EXPECT(session_request,
	       "97c410aa000000000000000000000000000000c42001000000000000000000000000000000000000"
	       "0000000000000000000000000002cd03e8c3940000c400c400c410bb000000000000000000000000"
	       "000000",
	       .job = a, .key = {1}, .generation = 2, .timeout_ms = 1000, .close = true,
	       .helper = b);
}

static void standard_input(void **state)
{
	const struct job_stdin input = {.session = "i", .is_withheld = true};

	(void)state;
	EXPECT(service_submit_request, "96a16ba1739002a169c3", .key = "k", .name = "s",
	       .settings = BYTES("\x90"), .not_before_us = 2, .input = input);
	EXPECT(submit_request, "9ca16b9090a0a0a00000000000960191a17827a1693cc3", .key = "k",
	       .spec = {.command = BYTES("\x91\xa1x"), .input = input});
	EXPECT(assignment,
	       "dc0015c410ff0000000000000000000000000000006566c410ee0000000000000000000000000000"
	       "00676800000000c40190c40190a0a00000c29601c40391a1780f9305c410aa000000000000000000"
	       "000000000000001ec3c2a090",
	       .fence = fence, .attempt = attempt, .command = BYTES("\x91\xa1x"),
	       .env = BYTES("\x90"),
	       .options = {.session = {.kind = SESSION_INPUT, .id = a}, .withholds_input = true});
	EXPECT(job_status,
	       "dc001dc410aa00000000000000000000000000000004c41000000000000000000000000000000000"
	       "00000000a00000c400c400c200c2019090a090c2c2c2c2c2c200c2c3",
	       .job = a, .state = JOB_EXECUTING, .step_count = 1, .input_is_withheld = true);
}

static void health_check(void **state)
{
	(void)state;
	EXPECT(submit_request, "9ca16b9090a0a0a00000000000940191a17817a163", .key = "k",
	       .spec = {.command = BYTES("\x91\xa1x"), .check = "c"});
	EXPECT(assignment,
	       "dc0015c410ff0000000000000000000000000000006566c410ee0000000000000000000000000000"
	       "00676800000000c40190c40190a0a00000c29401c40391a1781297a0a00000c2a0a163c2a090",
	       .fence = fence, .attempt = attempt, .command = BYTES("\x91\xa1x"),
	       .env = BYTES("\x90"), .options.supervision.check = BYTES("c"));
}

static void job_records(void **state)
{
	/* The second has the same job, from before its end reason and archived state were stored. */
	static const char archived[] =
		"dc004901c410aa000000000000000000000000000000040001c410bb000000000000000000000000"
		"0000000203050607089a91a17890a0a0a00000000000090a0b0c0dc4016fc40165a1720ec410cc00"
		"00000000000000000000000000000f109090c311121314c2c410ff00000000000000000000000000"
		"000015a17716179118191ac3a00090c200c0000000c2c20000000000c200c2c2c20000c2c200c200"
		"c20108";
	static const char archived_without_reasons[] =
		"dc002a01c410aa000000000000000000000000000000040001c410bb000000000000000000000000"
		"0000000203050607089a91a17890a0a0a00000000000090a0b0c0dc4016fc40165a1720ec410cc00"
		"00000000000000000000000000000f109090c311121314c2c410ff00000000000000000000000000"
		"000015a17716179118191ac3";
	struct job old;
	const struct job_spec spec = {.command = BYTES("\x91\xa1x")};
	const struct step_result result = {.state = 1,
					   .worker = a,
					   .attempt = 2,
					   .exit_code = 3,
					   .started_us = 4,
					   .ended_us = 5,
					   .out_size = 6,
					   .err_size = 7};
	const struct parallel_step step = {.step = 1,
					   .state = JOB_EXECUTING,
					   .attempt = 2,
					   .worker = a,
					   .worker_boot = 3,
					   .rejections = 5,
					   .assigned_us = 6,
					   .failed_tries = 7,
					   .due_us = 8,
					   .devices = {{9}}};

	(void)state;
	EXPECT(job,
	       "dc001501c410aa000000000000000000000000000000030000c41000000000000000000000000000"
	       "0000000000000000009a91a17890a0a0a000000000000000000000c400c400a0",
	       .id = a, .state = JOB_QUEUED, .spec = spec);
	EXPECT(job, archived, .id = a, .state = JOB_EXECUTING, .attempt = 1, .worker = b,
	       .worker_boot = 2, .rejections = 3, .uid = 5, .submitted_us = 6, .assigned_us = 7,
	       .ended_us = 8, .spec = spec, .exit_code = 9, .signal = 10, .started_us = 11,
	       .out_size = 12, .err_size = 13, .out_tail = BYTES("o"), .err_tail = BYTES("e"),
	       .reason = "r", .failed_tries = 14, .workdir_worker = c, .workdir_attempt = 15,
	       .due_us = 16, .archived_unsuccessful = true,
	       .progress = {.next_index = 17, .succeeded = 18, .failed = 19, .retried_us = 20},
	       .array_id = fence.store, .array_index = 21, .owner = "w",
	       .usage = {.cpu_us = 22, .peak_memory = 23}, .devices = {{24}},
	       .losses = {.count = 25, .last_attempt = 26, .limit_reached = true},
	       .end_reason = END_REASON_OTHER, .archived_state = JOB_FAILED);
	assert_int_equal(job_decode(from_hex(archived_without_reasons), &old), OK);
	assert_int_equal(job_encode(&old, &out), OK);
	expect_output(archived);
	step_results_set((struct bytes){0}, 1, &result, &out);
	expect_output("92909801c410aa000000000000000000000000000000020304050607");
	parallel_steps_encode(true, &step, 1, &out);
	expect_output("92c39a010402c410aa00000000000000000000000000000003050607089109");
	EXPECT(idempotency_record, "93c410aa0000000000000000000000000000000102", .job = a,
	       .digest = 1, .expires_us = 2);
	EXPECT(idempotency_record,
	       "98c410aa00000000000000000000000000000001020000c41000000000000000000000000000000000a"
	       "177c3",
	       .job = a, .digest = 1, .expires_us = 2, .warning = "w", .is_unfinished = true);
	EXPECT(service_record, "940102a174a16f", .uid = 1, .updated_us = 2, .text = BYTES("t"),
	       .owner = "o");
	EXPECT(calendar_record,
	       "9ca6406461696c79a3555443960090000095000000000095000000000002c3c20304a090a174a16f",
	       .cron = "@daily", .zone_name = "UTC", .zone = timezone_utc, .catchup = CATCHUP_ALL,
	       .no_overlap = true, .uid = 3, .updated_us = 4, .settings = BYTES("\x90"),
	       .text = BYTES("t"), .owner = "o");
	EXPECT(fired_record, "9601c410aa000000000000000000000000000000a172020391920405",
	       .time_s = 1, .job = a, .reason = "r",
	       .history = {.floor_s = 2, .since_s = 3, .early = {{4, 5}}, .early_count = 1});
}

static void cluster_records(void **state)
{
	(void)state;
	EXPECT(worker_record, "97a16ec4100000000000000000000000000000000000c2c20000", .name = "n");
	EXPECT(worker_record, "9aa16ec4100100000000000000000000000000000002c3c2030405c393000690",
	       .name = "n", .machine_boot = {1}, .registered_us = 2,
	       .admin = {.mode = WORKER_ADMIN_DISABLED,
			 .drain_deadline_us = 3,
			 .restart_grace_ms = 4},
	       .absence = {.since_us = 5, .left = true}, .capacity.memory = 6);
	EXPECT(drain_record, "9602a1720304a175c2",
	       .admin = {.mode = WORKER_ADMIN_DRAINING,
			 .reason = "r",
			 .author = {.time_us = 3, .uid = 4, .name = "u"}});
	EXPECT(role_record,
	       "9ac410aa00000000000000000000000000000065660201c410bb0000000000000000000000000000"
	       "0003c3a16ea170",
	       .node = a, .epoch = fence.epoch, .since_us = 2, .cause = 1, .previous = b,
	       .outage_ms = 3, .by_operator = true, .name = "n", .previous_name = "p");
	EXPECT(held_record,
	       "98c410aa0000000000000000000000000000000102c3a16ec20391c410bb00000000000000000000"
	       "0000000000",
	       .node = a, .since_us = 1, .expires_us = 2, .is_voter = true, .name = "n", .boot = 3,
	       .scheduler_count = 1, .schedulers = {b});
	EXPECT(audit_record, "9501c410aa000000000000000000000000000000a161a174a16f", .uid = 1,
	       .node = a, .action = "a", .text = "t", .owner = "o");
	EXPECT(user_record, "9403a1680708", .role = ACCESS_ADMIN, .password_hash = "h",
	       .created_us = 7, .password_us = 8);
	EXPECT(token_record, "96a16e03070809a163", .name = "n", .role = ACCESS_ADMIN,
	       .created_us = 7, .expires_us = 8, .password_us = 9, .creator = "c");
	EXPECT(invite_record,
	       "99c42007000000000000000000000000000000000000000000000000000000000000000102030405"
	       "c3a163c410aa000000000000000000000000000000",
	       .hash = {{7}}, .roles = 1, .uses = 2, .used = 3, .created_us = 4, .expires_us = 5,
	       .revoked = true, .creator = "c", .nodes = bytes_of(&a, sizeof(a)));
	EXPECT(invite_record,
	       "9cc42007000000000000000000000000000000000000000000000000000000000000000300000000"
	       "c2a0c400a0a0c410aa000000000000000000000000000000",
	       .hash = {{7}}, .roles = INVITE_ANY_ROLE, .schedulers = bytes_of(&a, sizeof(a)));
}

static void spool_files(void **state)
{
	const struct spool_entry entry = {.state = SPOOL_ACKED,
					  .accepted_us = 11,
					  .code = 2,
					  .signal = 3,
					  .started_wall_us = 4,
					  .ended_wall_us = 5,
					  .out_size = 6,
					  .err_size = 7,
					  .reason = "r",
					  .disk_bytes = 8,
					  .usage = {.cpu_us = 9, .peak_memory = 10},
					  .results = {.end = 12, .owner = 13, .shared = true}};

	(void)state;
	assert_int_equal(spool_assignment_encode(&entry, a.b, &out), OK);
	expect_output("9401c410aa0000000000000000000000000000000bc400");
	assert_int_equal(spool_status_encode(&entry, &out), OK);
	expect_output("dc00110101020304050607c400c400a17208090a0cc30d");
	assert_int_equal(spool_epoch_encode(&fence, &out), OK);
	expect_output("9401c410ff0000000000000000000000000000006566");
}

/* These records are only written encrypted, so the test decodes them. */
static void external_store_records(void **state)
{
	struct store_head head;
	struct contact_list contacts;

	(void)state;
	assert_int_equal(layout_decode_head(from_hex("dc001d00c410aa0000000000000000000000000000000"
						     "10203c410bb000000000000000000000000"
						     "000000040506c410cc000000000000000000000000000"
						     "0000708090a0b0c0d0e0f10111213"
						     "9192c410aa00000000000000000000000000000014a16"
						     "ec410bb0000000000000000000000000000"
						     "00c410cc0000000000000000000000000000001516"),
					    &head),
			 OK);
	assert_true(id_equal(head.store, a) && id_equal(head.leader, b) &&
		    id_equal(head.successor, c));
	assert_true(head.epoch.generation == 1 && head.epoch.term == 2 && head.revision == 3);
	assert_true(head.leader_boot == 4 && head.leader_peers == 5 && head.leader_members == 6);
	assert_true(head.log_first == 7 && head.snapshot.record == 8 &&
		    head.snapshot.position == 9);
	assert_true(head.snapshot.chain == 10 && head.snapshot.bytes == 11 &&
		    head.log.record == 12);
	assert_true(head.chunks_first == 16 && head.snapshot_first == 17 && head.chunks_end == 19);
	assert_true(head.scheduler_count == 1 && head.schedulers[0].schema_version == 20);
	assert_true(id_equal(head.import.migration, b) && head.import.restored_us == 21);
	assert_int_equal(
		contact_list_decode(
			from_hex("9194c410aa000000000000000000000000000000c406c0000201911f0102"),
			&contacts),
		OK);
	assert_true(contacts.count == 1 && addr_equal(contacts.items[0].addr, addr));
	assert_true(contacts.items[0].roles == 1 && contacts.items[0].renewed_us == 2);
}

static void embedded_store_messages(void **state)
{
	static const char voters[] =
		"\x91\x98\xc4\x10\xaa\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0"
		"\xc4\x10\xbb\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\xc3\xc3\0\0\xc2\xc2";

	(void)state;
	EXPECT(raft_message,
	       "dc00160bc4100000000000000000000000000000000000c410000000000000000000000000000000"
	       "00c4100000000000000000000000000000000000000000c2c2000000000000c3c2c2c307",
	       .kind = RAFT_HELLO_RESPONSE,
	       .hello = {.is_agent = true, .is_unhealthy = true, .uptime_s = 7});
	EXPECT(raft_message,
	       "9e32c4100000000000000000000000000000000000c41000000000000000000000000000000000c4"
	       "1000000000000000000000000000000000000000010203c2c290",
	       .kind = RAFT_PROBE_RESPONSE,
	       .probe_response = {.token = 1, .last_index = 2, .last_term = 3});
	EXPECT(raft_message,
	       "9f32c4100000000000000000000000000000000000c41000000000000000000000000000000000c4"
	       "1000000000000000000000000000000000000000010203c2c290c42c9198c410aa00000000000000"
	       "0000000000000000c410bb000000000000000000000000000000c3c30000c2c2",
	       .kind = RAFT_PROBE_RESPONSE,
	       .probe_response = {.token = 1,
				  .last_index = 2,
				  .last_term = 3,
				  .voters = bytes_of(voters, sizeof(voters) - 1)});
	EXPECT(recovery_request, "93c30792a27331a27332", .execute = true, .digest = 7,
	       .name_count = 2, .names = {"s1", "s2"});
	EXPECT(recovery_request, "94c20791a161c3", .digest = 7, .name_count = 1, .names = {"a"},
	       .force = true);
}

static void node_messages(void **state)
{
	(void)state;
	EXPECT(hello,
	       "9fc4200900000000000000000000000000000000000000000000000000000000000000c400a16301"
	       "02c410aa000000000000000000000000000000656603040506c3c410bb0000000000000000000000"
	       "00000000c406c0000201911f",
	       .key = {9}, .cluster = "c", .version_min = 1, .version_max = 2, .store = a,
	       .epoch = fence.epoch, .boot = 3, .purpose = 4, .roles = 5, .port = 6,
	       .wants_relay = true, .director = b, .director_addr = addr);
	EXPECT(peer_hello, "9b64c410aa0000000000000000000000000000006566010203c3c3c2c2", .store = a,
	       .epoch = fence.epoch, .revision = 1, .position = 2, .schema_version = 3,
	       .leading = true, .ready = true);
	EXPECT(peer_hello, "9b64c410000000000000000000000000000000000000000000c3c2c3c2",
	       .leading = true, .stopping = true);
	EXPECT(peer_hello, "9c64c410000000000000000000000000000000000000000000c2c2c2c207",
	       .leader_silent_us = 7);
	EXPECT(credentials_request,
	       "96c420090000000000000000000000000000000000000000000000000000000000000001c40002c4"
	       "0169c40162",
	       .key = {9}, .roles = 1, .saved_digest = 2, .invite = BYTES("i"),
	       .bundle = BYTES("b"));
	EXPECT(credentials_request,
	       "97c420090000000000000000000000000000000000000000000000000000000000000001c40000c4"
	       "00c400c3",
	       .key = {9}, .roles = 1, .or_spare = true);
	EXPECT(invite_request,
	       "99a0c420070000000000000000000000000000000000000000000000000000000000000001"
	       "0000c410aa000000000000000000000000000000a0a0c3",
	       .hash = {{7}}, .roles = 1, .node = a, .or_spare = true);
	EXPECT(enrol_info, "9403a16590c3", .scheduler_count = 3, .store = "e",
	       .takes_spares = true);
	EXPECT(https_settings,
	       "97c4200900000000000000000000000000000000000000000000000000000000000000a173a16ea1"
	       "6da163a16ba170",
	       .ca_seed = {9}, .socket = "s", .name = "n", .names = "m", .cert_file = "c",
	       .key_file = "k", .proxies = "p");
	EXPECT(https_status, "9703a175a166a16309a165c3", .state = HTTPS_FAILED, .url = "u",
	       .fingerprint = "f", .ca_pem = "c", .expires_us = 9, .error = "e",
	       .failure_is_warning = true);
	EXPECT(https_settings,
	       "99c4200000000000000000000000000000000000000000000000000000000000000000a0a0a0a0a0a0"
	       "c4200900000000000000000000000000000000000000000000000000000000000000c3",
	       .relay_key = {9}, .is_relay = true);
	EXPECT(https_status, "9902a0a0a000a0c2a16e07", .state = HTTPS_LISTENING,
	       .certified_name = "n", .relay_key_id = 7);
	EXPECT(https_status_request, "91c3", .sender_has_changed = true);
	EXPECT(https_schedulers, "919192c406c0000201911fa16e", .count = 1,
	       .items = {{.addr = addr, .certified_name = "n"}});
	EXPECT(https_relay_record,
	       "92cd1f90c4200900000000000000000000000000000000000000000000000000000000000000",
	       .port = 8080, .key = {9});
	EXPECT(remote_news, "92a173a161", .schedulers = "s", .answering = "a");
}

static void user_events(void **state)
{
	const struct user_event event = {.origin = a,
					 .boot = 1,
					 .lamport_time = 2,
					 .uid = 3,
					 .age_ms = 4,
					 .wait_ms = 5,
					 .name = BYTES("n"),
					 .payload = BYTES("p"),
					 .incarnation = 6,
					 .signature = signature};
	const struct query_response response = {.origin = a,
						.boot = 1,
						.lamport_time = 2,
						.from = b,
						.code = 3,
						.truncated = true,
						.payload = BYTES("p")};
	struct pack p;

	(void)state;
	pack_init(&p, &out);
	user_event_encode(&p, &event);
	expect_output(
		"9bc410aa0000000000000000000000000000000102030405a16ea0a17006c4400900000000000000"
		"00000000000000000000000000000000000000000000000000000000000000000000000000000000"
		"00000000000000000000000000000000");
	query_response_encode(&p, &response);
	expect_output(
		"97c410aa0000000000000000000000000000000102c410bb00000000000000000000000000000003"
		"c3c40170");
}

static void cluster_policy(void **state)
{
	(void)state;
	EXPECT(policy_record, "92a96c656173655f733d393c", .settings = BYTES("lease_s=9"),
	       .former_lease_s = 60);
	EXPECT(policy_change, "91a96c656173655f733d39", .settings = BYTES("lease_s=9"));
	EXPECT(policy_status, "93a96c656173655f733d39a96c656173655f733d38a172",
	       .settings = BYTES("lease_s=9"), .edits = BYTES("lease_s=8"), .refusal = "r");
	EXPECT(attach_response,
	       "9fc410ff0000000000000000000000000000006566c3c201a17202a164c2c2c2c2c2"
	       "a96c656173655f733d39",
	       .fence = fence, .accepted = true, .lease_ms = 1, .serial = 2, .reason = "r",
	       .config_diff = "d", .policy = BYTES("lease_s=9"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(worker_protocol),
		cmocka_unit_test(keeper_protocol),
		cmocka_unit_test(output_protocol),
		cmocka_unit_test(session_protocol),
		cmocka_unit_test(standard_input),
		cmocka_unit_test(health_check),
		cmocka_unit_test(job_records),
		cmocka_unit_test(cluster_records),
		cmocka_unit_test(cluster_policy),
		cmocka_unit_test(spool_files),
		cmocka_unit_test(external_store_records),
		cmocka_unit_test(node_messages),
		cmocka_unit_test(user_events),
		cmocka_unit_test(embedded_store_messages),
	};

	buffer_init(&out, ENCODED_MAX);
	const int failed = cmocka_run_group_tests(tests, NULL, NULL);

	buffer_fini(&out);
	return failed;
}
