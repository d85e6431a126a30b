/* The transfer core of a single scheduler. `sim --uploads` tests several. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <sodium.h>

#include "sched/files/transfer/limits.h"
#include "sched/files/transfer/transfer.h"
#include "sched/shared/job/records/codec.h"
#include "sched/shared/job/records/state_key.h"

#define QUOTA       10u
#define NO_RESPONSE (-1)

static const struct id worker = {{1}}, job_id = {{2}};

static struct fixture {
	struct transfer *t;
	struct kv *map;
	struct outbox *outbox;
	struct buffer arguments, body;
	uint64_t now_us;
	struct id peer;
	enum err sync_result;
	int code;
	uint32_t responses, removals;
} f;

static uint8_t content[QUOTA]; /* of every file */

static void execute(const struct effect *effect)
{
	struct event event = {.kind = EVENT_DISK, .now_us = f.now_us};
	struct rpc_response response;

	f.removals += effect->kind == EFFECT_REMOVE;
	if (effect->kind == EFFECT_FRAME) {
		assert_int_equal(rpc_response_decode(effect->frame.body, &response), OK);
		buffer_clear(&f.body);
		assert_int_equal(buffer_append(&f.body, response.body), OK);
		f.code = response.code;
		f.responses++;
	} else if (effect->kind == EFFECT_READ) {
		event.kind = EVENT_READ;
		event.read.token = effect->disk.token;
		event.read.body = bytes_of(content, effect->disk.len);
		transfer_step(f.t, &event, f.outbox);
	} else if (effect->kind == EFFECT_APPEND) {
		event.disk.token = effect->disk.token;
		transfer_step(f.t, &event, f.outbox);
	} else if (effect->kind == EFFECT_SYNC || effect->kind == EFFECT_RENAME) {
		event.disk.token = effect->disk.token;
		event.disk.err = f.sync_result;
		transfer_step(f.t, &event, f.outbox);
	}
}

static void advance(uint64_t duration_us)
{
	f.now_us += duration_us;
	transfer_turn(f.t, f.now_us, f.outbox);
	for (size_t i = 0; i < outbox_count(f.outbox); i++) {
		const struct effect effect = *outbox_at(f.outbox, i);

		execute(&effect);
		transfer_turn(f.t, f.now_us, f.outbox);
	}
	outbox_clear(f.outbox);
}

static void notify(struct notification notification)
{
	transfer_step(f.t,
		      &(struct event){.kind = EVENT_NOTIFICATION,
				      .now_us = f.now_us,
				      .notification = notification},
		      f.outbox);
}

static int call(enum rpc_method method, enum err encoded)
{
	const struct event event = {.kind = EVENT_FRAME,
				    .now_us = f.now_us,
				    .frame = {.peer.id = f.peer, .purpose = PURPOSE_BULK}};
	const struct rpc_request request = {.method = (uint8_t)method,
					    .arguments = buffer_bytes(&f.arguments)};

	assert_int_equal(encoded, OK);
	f.code = NO_RESPONSE;
	assert_true(transfer_take_request(f.t, &event, &request, f.outbox));
	buffer_clear(&f.arguments);
	advance(1);
	return f.code;
}

static uint64_t begin(void)
{
	struct upload_session session;

	assert_int_equal(call(RPC_UPLOAD_BEGIN, OK), EXIT_OK);
	assert_int_equal(upload_session_decode(buffer_bytes(&f.body), &session), OK);
	return session.serial;
}

static int write_part(uint64_t serial, uint64_t offset, const char *text, bool last)
{
	return call(RPC_UPLOAD_WRITE,
		    upload_write_encode(&(struct upload_write){.serial = serial,
							       .offset = offset,
							       .data = bytes_str(text),
							       .last = last},
					&f.arguments));
}

static int upload(const char *text)
{
	return write_part(begin(), 0, text, true);
}

static struct blob_id id_of(const char *text)
{
	struct blob_id id = {.size = strlen(text)};

	crypto_generichash(id.hash, sizeof(id.hash), (const uint8_t *)text, id.size, NULL, 0);
	return id;
}

static int ask(enum rpc_method method, const char *text)
{
	return call(method,
		    blob_request_encode(&(struct blob_request){.id = id_of(text), .job = job_id},
					&f.arguments));
}

static bool is_stored(const char *text)
{
	struct blob_status status;

	for (size_t i = 0; text[i]; i++)
		content[i] = (uint8_t)text[i];
	assert_int_equal(ask(RPC_UPLOAD_CONFIRM, text), EXIT_OK);
	assert_int_equal(blob_status_decode(buffer_bytes(&f.body), &status), OK);
	return status.state == BLOB_READY;
}

static void put_job(const char *input, bool failed)
{
	struct job job = {
		.id = job_id,
		.spec = {.command = BYTES("\x91\xa1x"), .exec_options.files.input = id_of(input)}};
	const struct state_key key = state_key_job(job_id);

	job_submit(&job);
	job_assign(&job, worker, 1, 1);
	if (failed)
		job_fail(&job, "failed", 2);
	buffer_clear(&f.body);
	assert_int_equal(job_encode(&job, &f.body), OK);
	assert_int_equal(kv_put(f.map, state_key_bytes(&key), buffer_bytes(&f.body)), OK);
	notify((struct notification){.kind = NOTIFY_APPLIED});
}

static enum err list_leftover(void *self, const char *directory,
			      void (*visit)(void *context, const char *name), void *context)
{
	(void)self;
	(void)directory;
	visit(context, "partial-1");
	return OK;
}

static int set_up(void **state)
{
	(void)state;
	f = (struct fixture){.map = kv_open(FRAME_MAX), .outbox = outbox_open(), .peer = worker};
	f.t = transfer_open(&(struct transfer_config){.quota = QUOTA, .map = f.map},
			    &(struct disk_reader){.list = list_leftover}, 0);
	buffer_init(&f.arguments, FRAME_MAX);
	buffer_init(&f.body, FRAME_MAX);
	notify((struct notification){.kind = NOTIFY_LEADER, .leader.node_id = {{3}}});
	advance(1);
	assert_int_equal(f.removals--, 1);
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	transfer_close(f.t);
	kv_close(f.map);
	outbox_close(f.outbox);
	buffer_fini(&f.arguments);
	buffer_fini(&f.body);
	return 0;
}

static void writes_are_put_in_order(void **state)
{
	const uint64_t serial = begin();

	(void)state;
	assert_int_equal(write_part(serial, 4, "", true), NO_RESPONSE);
	assert_int_equal(write_part(serial, 2, "cd", false), NO_RESPONSE);
	assert_int_equal(write_part(serial, 0, "ab", false), EXIT_OK);
	assert_int_equal(f.responses, 4);
	assert_true(is_stored("abcd"));
}

static void failed_uploads_free_their_space(void **state)
{
	(void)state;
	assert_int_equal(upload("above the quota"), EXIT_USAGE);
	assert_int_equal(write_part(begin(), 0, "abandoned", false), EXIT_OK);
	advance(UPLOAD_IDLE_US);
	f.sync_result = ERR_NO_SPACE;
	assert_int_equal(upload("unsynced"), EXIT_ERROR);
	assert_false(is_stored("unsynced"));
	assert_int_equal(f.removals, 2);
	f.sync_result = OK;
	assert_int_equal(upload("0123456789"), EXIT_OK);
}

static void recent_and_needed_content_is_kept(void **state)
{
	(void)state;
	assert_int_equal(upload("needed"), EXIT_OK);
	assert_int_equal(upload("another"), EXIT_NO_DIRECTOR);
	put_job("needed", false);
	advance(2 * BLOB_EXPIRY_US);
	assert_int_equal(upload("another"), EXIT_NO_DIRECTOR);
	assert_true(is_stored("needed"));
}

static void input_of_a_failed_job_is_evicted_last(void **state)
{
	(void)state;
	assert_int_equal(upload("fail"), EXIT_OK);
	put_job("fail", true);
	assert_int_equal(upload("idle"), EXIT_OK);
	advance(2 * GRACE_US);
	assert_int_equal(upload("next"), EXIT_OK);
	assert_false(is_stored("idle"));
	advance(2 * BLOB_EXPIRY_US);
	assert_false(is_stored("next"));
	assert_true(is_stored("fail"));
}

static void a_scheduler_without_a_leader_collects_nothing(void **state)
{
	(void)state;
	assert_int_equal(upload("unsure"), EXIT_OK);
	notify((struct notification){.kind = NOTIFY_LEADER});
	advance(2 * BLOB_EXPIRY_US);
	assert_true(is_stored("unsure"));
}

static void a_worker_reads_only_the_input_of_its_jobs(void **state)
{
	(void)state;
	assert_int_equal(upload("its"), EXIT_OK);
	assert_int_equal(upload("other"), EXIT_OK);
	put_job("its", false);
	assert_int_equal(ask(RPC_BLOB_READ, "its"), EXIT_OK);
	assert_int_equal(ask(RPC_BLOB_READ, "other"), EXIT_DENIED);
	assert_int_equal(ask(RPC_BLOB_COPY, "its"), EXIT_DENIED);
	f.peer = (struct id){{9}};
	assert_int_equal(ask(RPC_BLOB_READ, "its"), EXIT_DENIED);
	f.peer = worker;
	put_job("its", true);
	assert_int_equal(ask(RPC_BLOB_READ, "its"), EXIT_DENIED);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(writes_are_put_in_order),
		TEST(failed_uploads_free_their_space),
		TEST(recent_and_needed_content_is_kept),
		TEST(input_of_a_failed_job_is_evicted_last),
		TEST(a_scheduler_without_a_leader_collects_nothing),
		TEST(a_worker_reads_only_the_input_of_its_jobs),
	};

	return sodium_init() < 0 || cmocka_run_group_tests(tests, NULL, NULL);
}
