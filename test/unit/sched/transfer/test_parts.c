/* Roots and their parts on a single scheduler, whose disk is in memory. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <sodium.h>
#include <stdio.h>

#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "sched/files/transfer/limits.h"
#include "sched/files/transfer/transfer.h"
#include "sched/shared/job/records/codec.h"
#include "sched/shared/job/records/state_key.h"
#include "sched/shared/job/spec/submit_request.h"
#include "sched/shared/proto/files/blob_parts.h"
#include "sched/shared/proto/files/pack_head.h"

#define FILES_MAX   16u
#define ADMITTED    (-1)
#define NO_RESPONSE ADMITTED

static const struct id worker = {{1}}, job_id = {{2}};

static struct world {
	struct transfer *t;
	struct kv *map;
	struct outbox *outbox;
	struct buffer arguments, body;
	struct file {
		char name[FILE_NAME_MAX + 1]; /* empty if unused */
		uint8_t data[256];
		size_t len;
	} files[FILES_MAX];
	uint64_t now_us, limit;
	uint32_t uid;
	enum err sync_result;
	uint32_t syncs;
	int code;
} w;

static struct file *find_file(const char *name)
{
	for (uint32_t i = 0; i < FILES_MAX; i++)
		if (strcmp(w.files[i].name, name) == 0)
			return &w.files[i];
	return NULL;
}

static void execute_on_disk(const struct effect *effect)
{
	struct event event = {
		.kind = EVENT_DISK, .now_us = w.now_us, .disk.token = effect->disk.token};
	struct file *file = find_file(effect->disk.file);

	if (effect->kind == EFFECT_APPEND) {
		file = find_file("");
		must(file);
		snprintf(file->name, sizeof(file->name), "%s", effect->disk.file);
		file->len = effect->disk.body.len;
		memcpy(file->data, effect->disk.body.data, file->len);
		transfer_step(w.t, &event, w.outbox);
		return;
	}
	if (effect->kind == EFFECT_SYNC && !effect->disk.lazy) {
		event.disk.err = w.sync_result;
		w.syncs++;
	}
	if (effect->kind == EFFECT_READ)
		event = (struct event){.kind = EVENT_READ,
				       .now_us = w.now_us,
				       .read = {.token = effect->disk.token, .err = ERR_NOT_FOUND}};
	if (file && effect->kind == EFFECT_READ) {
		event.read.err = OK;
		event.read.body = bytes_of(file->data + effect->disk.offset, effect->disk.len);
	} else if (file && effect->kind != EFFECT_SYNC) {
		snprintf(file->name, sizeof(file->name), "%s",
			 effect->kind == EFFECT_RENAME ? effect->disk.to : "");
	}
	transfer_step(w.t, &event, w.outbox);
}

static void advance(uint64_t duration_us)
{
	struct rpc_response response;

	w.now_us += duration_us;
	transfer_turn(w.t, w.now_us, w.outbox);
	for (size_t i = 0; i < outbox_count(w.outbox); i++) {
		const struct effect effect = *outbox_at(w.outbox, i);

		if (effect.kind == EFFECT_FRAME) {
			assert_int_equal(rpc_response_decode(effect.frame.body, &response), OK);
			buffer_clear(&w.body);
			assert_int_equal(buffer_append(&w.body, response.body), OK);
			w.code = response.code;
		} else if (effect.kind != EFFECT_LOG) {
			execute_on_disk(&effect);
		}
		transfer_turn(w.t, w.now_us, w.outbox);
	}
	outbox_clear(w.outbox);
}

static void notify(struct notification notification)
{
	const struct event event = {
		.kind = EVENT_NOTIFICATION, .now_us = w.now_us, .notification = notification};

	transfer_step(w.t, &event, w.outbox);
}

static int call(enum rpc_method method, enum err encoded)
{
	const struct event event = {.kind = EVENT_FRAME,
				    .now_us = w.now_us,
				    .frame = {.peer.id = worker, .purpose = PURPOSE_BULK}};
	const struct rpc_request request = {
		.method = (uint8_t)method, .uid = w.uid, .arguments = buffer_bytes(&w.arguments)};

	assert_int_equal(encoded, OK);
	w.code = ADMITTED;
	(void)transfer_take_request(w.t, &event, &request, w.outbox);
	buffer_clear(&w.arguments);
	advance(1);
	return w.code;
}

static uint64_t begin(void)
{
	struct upload_session session;

	assert_int_equal(call(RPC_UPLOAD_BEGIN, OK), EXIT_OK);
	assert_int_equal(upload_session_decode(buffer_bytes(&w.body), &session), OK);
	return session.serial;
}

static struct blob_id store(struct bytes content, uint64_t parts_size)
{
	struct blob_status status;
	const struct upload_write write = {
		.serial = begin(), .data = content, .last = true, .parts_size = parts_size};

	assert_int_equal(call(RPC_UPLOAD_WRITE, upload_write_encode(&write, &w.arguments)),
			 EXIT_OK);
	assert_int_equal(blob_status_decode(buffer_bytes(&w.body), &status), OK);
	return status.id;
}

static struct blob_id part(const char *text)
{
	return store(bytes_str(text), 0);
}

static struct blob_id root_of(struct blob_id a, struct blob_id b)
{
	struct buffer list;

	buffer_init(&list, BLOB_ROOT_SIZE_MAX);
	assert_int_equal(blob_parts_encode((struct blob_id[]){a, b}, 2, true, &list), OK);
	const struct blob_id root = store(buffer_bytes(&list), a.size + b.size);

	buffer_fini(&list);
	return root;
}

static int query(struct blob_id id)
{
	buffer_clear(&w.body);
	assert_int_equal(blob_parts_encode(&id, 1, true, &w.body), OK);
	return call(
		RPC_UPLOAD_QUERY,
		upload_query_encode(&(struct upload_query){buffer_bytes(&w.body)}, &w.arguments));
}

static bool is_reported(struct blob_id id)
{
	assert_int_equal(query(id), EXIT_OK);
	assert_int_equal(w.body.len, 1);
	return w.body.data[0];
}

static struct job_spec spec_with(struct blob_id upload)
{
	return (struct job_spec){.command = BYTES("\x91\xa1x"),
				 .exec_options.files.upload = upload};
}

/* Like a client, it repeats a request that may pass by itself. */
static int submit(struct blob_id upload)
{
	const struct submit_request request = {.spec = spec_with(upload)};

	for (uint32_t i = 0; i < 10; i++) {
		if (call(RPC_SUBMIT, submit_request_encode(&request, &w.arguments)) !=
		    EXIT_NO_DIRECTOR)
			break;
		advance(SECOND_US / 2);
	}
	return w.code;
}

static int worker_reads(struct blob_id id, bool was_damaged)
{
	const struct blob_request request = {.id = id, .job = job_id, .was_damaged = was_damaged};

	return call(RPC_BLOB_READ, blob_request_encode(&request, &w.arguments));
}

static void put(struct bytes key, enum err encoded)
{
	assert_int_equal(encoded, OK);
	assert_int_equal(kv_put(w.map, key, buffer_bytes(&w.arguments)), OK);
	buffer_clear(&w.arguments);
	notify((struct notification){.kind = NOTIFY_APPLIED});
}

static void put_job(struct blob_id upload, bool has_failed)
{
	struct job job = {.id = job_id, .spec = spec_with(upload)};
	const struct state_key key = state_key_job(job_id);

	job_submit(&job);
	job_assign(&job, worker, 1, 1);
	if (has_failed)
		job_fail(&job, "failed", 2);
	put(state_key_bytes(&key), job_encode(&job, &w.arguments));
}

static uint64_t stored_files_limit(const void *context, const struct rpc_request *request)
{
	(void)context;
	(void)request;
	return w.limit;
}

static enum err list_nothing(void *self, const char *directory,
			     void (*visit)(void *context, const char *name), void *context)
{
	(void)self;
	(void)directory;
	(void)visit;
	(void)context;
	return OK;
}

static int set_up(void **state)
{
	(void)state;
	w = (struct world){.map = kv_open(FRAME_MAX), .outbox = outbox_open(), .limit = UINT64_MAX};
	w.t = transfer_open(
		&(struct transfer_config){.map = w.map, .stored_files_limit = stored_files_limit},
		&(struct disk_reader){.list = list_nothing}, 0);
	buffer_init(&w.arguments, FRAME_MAX);
	buffer_init(&w.body, FRAME_MAX);
	notify((struct notification){.kind = NOTIFY_LEADER, .leader.node_id = {{3}}});
	advance(1);
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	transfer_close(w.t);
	kv_close(w.map);
	outbox_close(w.outbox);
	buffer_fini(&w.arguments);
	buffer_fini(&w.body);
	return 0;
}

static void a_hash_gives_no_access_to_another_owners_part(void **state)
{
	const struct blob_id secret = part("secret");

	(void)state;
	assert_true(is_reported(secret));
	w.uid = 1000;
	assert_false(is_reported(secret));
	const struct blob_id root = root_of(secret, part("own"));

	assert_int_equal(submit(root), EXIT_USAGE);
	put_job(root, false);
	assert_int_equal(worker_reads(secret, false), EXIT_DENIED);
}

static void admission_needs_a_valid_root_and_every_part(void **state)
{
	const struct blob_id a = part("a"), root = root_of(a, part("b"));

	(void)state;
	assert_int_equal(submit(root), ADMITTED);
	assert_int_equal(submit(store(BYTES("no list"), 2)), EXIT_USAGE);
	find_file(blob_id_path(&a).s)->name[0] = '\0';
	advance(BLOB_CHECK_US);
	assert_int_equal(submit(root), EXIT_USAGE);
	assert_false(is_reported(a));
}

static void only_the_parts_of_a_job_are_kept_and_served(void **state)
{
	const struct blob_id a = part("a"), b = part("b"), other = part("other");

	(void)state;
	put_job(root_of(a, b), false);
	advance(2 * SCAN_PAUSE_US);
	assert_int_equal(worker_reads(other, false), EXIT_DENIED);
	advance(2 * BLOB_EXPIRY_US);
	assert_false(is_reported(other));
	assert_int_equal(worker_reads(a, false), EXIT_OK);
	assert_int_equal(worker_reads(b, false), EXIT_OK);
}

static void a_report_of_damage_deletes_only_a_damaged_copy(void **state)
{
	const struct blob_id a = part("a"), b = part("b");

	(void)state;
	put_job(root_of(a, b), false);
	advance(2 * SCAN_PAUSE_US);
	find_file(blob_id_path(&b).s)->data[0] ^= 1;
	(void)worker_reads(a, true);
	(void)worker_reads(b, true);
	assert_int_equal(worker_reads(a, false), EXIT_OK);
	assert_null(find_file(blob_id_path(&b).s));
}

static void an_owners_limit_counts_needed_parts_once(void **state)
{
	const struct blob_id shared = part("a part that both uploads have");
	const struct blob_id first = root_of(shared, part("1")),
			     second = root_of(shared, part("2"));

	(void)state;
	w.limit = first.size + first.parts_size;
	assert_int_equal(submit(first), ADMITTED);
	put_job(first, false);
	assert_int_equal(submit(first), ADMITTED);
	assert_int_equal(submit(second), EXIT_DENIED);
	put_job(first, true);
	assert_int_equal(submit(second), ADMITTED);
	put_job(second, false);
	w.limit += first.size + 1;
	assert_int_equal(submit(first), ADMITTED);
}

static int stream(uint64_t serial, uint32_t index, const char *text, bool continues)
{
	const struct upload_write write = {.serial = serial,
					   .index = index,
					   .data = bytes_str(text),
					   .last = true,
					   .continues = continues};

	return call(RPC_UPLOAD_WRITE, upload_write_encode(&write, &w.arguments));
}

static struct blob_id id_of(const char *text)
{
	struct blob_id id = {.size = strlen(text), .uid = w.uid};

	crypto_generichash(id.hash, sizeof(id.hash), (const uint8_t *)text, id.size, NULL, 0);
	return id;
}

static bool has_name(const char *text)
{
	const struct blob_id id = id_of(text);

	return find_file(blob_id_path(&id).s) != NULL;
}

static void streamed_parts_are_synced_with_the_final_blob(void **state)
{
	const uint64_t serial = begin();

	(void)state;
	assert_int_equal(stream(serial, 1, "b", true), NO_RESPONSE);
	assert_int_equal(stream(serial, 0, "a", true), EXIT_OK);
	assert_int_equal(stream(serial, 1, "again", true), EXIT_USAGE);
	assert_int_equal(stream(serial, 2, "a", true), EXIT_OK);
	assert_true(is_reported(id_of("a")) && is_reported(id_of("b")));
	assert_false(has_name("a") || has_name("b"));
	assert_int_equal(w.syncs, 0);
	assert_int_equal(stream(serial, 3, "final", false), EXIT_OK);
	assert_true(has_name("a") && has_name("b") && has_name("final"));
	assert_int_equal(w.syncs, 3);
}

static void admission_syncs_the_parts_of_an_earlier_try(void **state)
{
	(void)state;
	assert_int_equal(stream(begin(), 0, "a", true), EXIT_OK);
	w.uid = 1000;
	assert_false(is_reported(id_of("a")));
	assert_int_equal(stream(begin(), 0, "other", true), EXIT_OK);
	w.uid = 0;
	assert_int_equal(submit(root_of(id_of("a"), part("b"))), ADMITTED);
	assert_true(has_name("a"));
	w.uid = 1000;
	assert_false(has_name("other"));
	advance(STAGING_IDLE_US);
	assert_true(has_name("other"));
}

static void a_part_whose_sync_fails_is_not_stored(void **state)
{
	const struct blob_id root = root_of(id_of("a"), part("b"));

	(void)state;
	assert_int_equal(stream(begin(), 0, "a", true), EXIT_OK);
	w.sync_result = ERR_IO;
	assert_int_not_equal(submit(root), ADMITTED);
	assert_false(is_reported(id_of("a")) || has_name("a"));
}

/* Every such pack has the same head, and so the same name. */
static struct blob_id store_pack(struct bytes body)
{
	const struct pack_segment segment = pack_segment_of(BYTES("12345"));
	AUTO_BUFFER segments = BUFFER_INIT(PACK_SEGMENT_SIZE);
	AUTO_BUFFER pack = BUFFER_INIT(sizeof(w.files[0].data));
	struct blob_status status;

	pack_segment_append(&segments, &segment);
	pack_head_encode(buffer_bytes(&segments), BYTES("12345"), PACK_HEAD_ALIGNMENT, &pack);
	buffer_must_append(&pack, body);
	const struct upload_write write = {
		.serial = begin(), .data = buffer_bytes(&pack), .last = true, .is_pack = true};

	assert_int_equal(call(RPC_UPLOAD_WRITE, upload_write_encode(&write, &w.arguments)),
			 EXIT_OK);
	assert_int_equal(blob_status_decode(buffer_bytes(&w.body), &status), OK);
	assert_int_equal(status.state, BLOB_READY);
	return status.id;
}

static void a_wrong_pack_affects_only_its_owner(void **state)
{
	/* "12345" with the polynomial of CRC-32C added. */
	const struct blob_id wrong = store_pack(BYTES("\xc0\x44\xdf\x31\x34"));

	(void)state;
	put_job(root_of(wrong, part("a")), false);
	advance(2 * SCAN_PAUSE_US);
	w.uid = 1000;
	assert_false(is_reported(wrong));
	const struct blob_id right = store_pack(BYTES("12345"));
	const struct file *file = find_file(blob_id_path(&right).s);

	assert_memory_equal(right.hash, wrong.hash, BLOB_HASH_SIZE);
	(void)worker_reads(wrong, true);
	assert_true(is_reported(right));
	w.uid = 0;
	assert_false(is_reported(wrong));
	(void)store_pack(BYTES("\xc0\x44\xdf\x31\x34"));
	assert_memory_equal(file->data + file->len - 5, "12345", 5);
	assert_string_equal(file->name, blob_id_path(&right).s);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_hash_gives_no_access_to_another_owners_part),
		TEST(admission_needs_a_valid_root_and_every_part),
		TEST(only_the_parts_of_a_job_are_kept_and_served),
		TEST(a_report_of_damage_deletes_only_a_damaged_copy),
		TEST(an_owners_limit_counts_needed_parts_once),
		TEST(streamed_parts_are_synced_with_the_final_blob),
		TEST(admission_syncs_the_parts_of_an_earlier_try),
		TEST(a_part_whose_sync_fails_is_not_stored),
		TEST(a_wrong_pack_affects_only_its_owner),
	};

	return sodium_init() < 0 || cmocka_run_group_tests(tests, NULL, NULL);
}
