/* When the transfer core lets its node sleep, another turn at the same time would find no work. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <sodium.h>

#include "sched/files/transfer/part_list.h"
#include "sched/files/transfer/results.h"
#include "sched/shared/proto/files/blob_parts.h"

static const struct id self = {{1}}, job = {{2}};
static const struct blob_id stored = {.hash = {1}, .size = 10}, missing = {.hash = {2}, .size = 10};

static struct transfer *t;
static struct kv *map;
static struct outbox *outbox;

static enum err list_stored(void *disk, const char *directory,
			    void (*visit)(void *context, const char *name), void *context)
{
	(void)disk;
	if (strcmp(directory, BLOB_DIRECTORY) == 0)
		visit(context, strrchr(blob_id_path(&stored).s, '/') + 1);
	return OK;
}

static void turn_after(uint64_t duration_us)
{
	outbox_clear(outbox);
	transfer_turn(t, t->now_us + duration_us, outbox);
}

static int set_up(void **state)
{
	(void)state;
	map = kv_open(FRAME_MAX);
	outbox = outbox_open();
	t = transfer_open(&(struct transfer_config){.self = self, .map = map},
			  &(struct disk_reader){.list = list_stored}, 0);
	turn_after(SECOND_US);
	blob_mark_verified(blob_table_find(&t->table, &stored), t->now_us);
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	transfer_close(t);
	outbox_close(outbox);
	kv_close(map);
	return 0;
}

/* A scheduler that is also a worker asks itself, and has the response as soon as the turn ends. */
static void response_from_this_node_gets_a_turn(void **state)
{
	const struct input_entry entry = {
		.attempt = {job, 0, 1}, .worker = {{3}}, .archive = {.hash = {3}, .size = 2048}};
	const struct blob_id bundle = {.hash = {4}, .size = INPUT_ENTRY_SIZE + 2048};
	uint8_t encoded[INPUT_ENTRY_SIZE];
	struct buffer page, frame;

	(void)state;
	input_entry_encode(&entry, encoded);
	buffer_init(&page, FRAME_MAX);
	buffer_init(&frame, FRAME_MAX);
	assert_int_equal(
		input_page_encode(
			&(struct input_page){.entries = bytes_of(encoded, sizeof(encoded))}, &page),
		OK);
	assert_int_equal(
		rpc_response_encode(&(struct rpc_response){.body = buffer_bytes(&page)}, &frame),
		OK);

	(void)transfer_want_bundle(t, job, &bundle, t->now_us, outbox);
	turn_after(0);
	const struct event response = {.kind = EVENT_FRAME,
				       .now_us = t->now_us,
				       .frame = {.peer.id = self,
						 .request_id = t->last_serial,
						 .body = buffer_bytes(&frame)}};

	transfer_step(t, &response, outbox);
	buffer_fini(&page);
	buffer_fini(&frame);
	assert_int_equal(transfer_deadline_us(t), t->now_us);
	turn_after(0);
	assert_int_equal(outbox_count(outbox), 1);
	assert_true(transfer_deadline_us(t) > t->now_us);
}

static void failed_copy_can_start_again_once_it_is_forgotten(void **state)
{
	const struct node_info peer = {.id = {{3}}, .roles = ROLE_SCHEDULER};
	const struct notification joined = {
		.kind = NOTIFY_MEMBER,
		.member = {.view = VIEW_ALL, .state = MEMBER_ALIVE, .info = &peer}};

	(void)state;
	schedulers_handle_member(t, &joined);
	assert_int_equal(replicas_want(t, &stored).state, BLOB_PENDING);
	turn_after(PEER_TIMEOUT_US);
	assert_int_equal(t->copy_count, 1);
	turn_after(RETRY_US);
	assert_int_equal(t->copy_count, 0);
	assert_int_equal(transfer_deadline_us(t), t->now_us);
}

static void worker_does_not_check_its_parts_again_while_one_is_missing(void **state)
{
	struct buffer list;

	(void)state;
	buffer_init(&list, BLOB_ROOT_SIZE_MAX);
	assert_int_equal(blob_parts_encode((struct blob_id[]){stored, missing}, 2, true, &list),
			 OK);
	const struct job_files files = {.upload = {.hash = {3},
						   .size = list.len,
						   .parts_size = stored.size + missing.size}};

	part_list_load(t, &files.upload, buffer_bytes(&list));
	buffer_fini(&list);
	assert_int_equal(transfer_want_input(t, job, &files, t->now_us, outbox), BLOB_MISSING);
	turn_after(BLOB_CHECK_US);
	assert_int_equal(transfer_want_input(t, job, &files, t->now_us, outbox), BLOB_MISSING);
	assert_int_equal(t->read_count, 0);
}

#define transfer_test(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		transfer_test(response_from_this_node_gets_a_turn),
		transfer_test(failed_copy_can_start_again_once_it_is_forgotten),
		transfer_test(worker_does_not_check_its_parts_again_while_one_is_missing),
	};

	if (sodium_init() < 0)
		return 1;
	return cmocka_run_group_tests(tests, NULL, NULL);
}
