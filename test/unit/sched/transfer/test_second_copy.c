/* A director whose disk has failed, and has room again, fetches a blob while it asks the others. A
 * scheduler that is to become a worker asks them for every blob that it has. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <sodium.h>

#include "sched/files/transfer/internal.h"

static const struct id full = {{2}}, holder = {{3}};
static const struct blob_id upload = {.hash = {1}, .size = 10};

static struct transfer *t;
static struct kv *map;
static struct outbox *outbox;

static enum err list_nothing(void *disk, const char *directory,
			     void (*visit)(void *context, const char *name), void *context)
{
	(void)disk;
	(void)directory;
	(void)visit;
	(void)context;
	return OK;
}

static void add_scheduler(struct id id)
{
	const struct node_info info = {.id = id, .roles = ROLE_SCHEDULER};

	schedulers_handle_member(t,
				 &(struct notification){.member = {VIEW_ALL, MEMBER_ALIVE, &info}});
}

static int set_up(void **state)
{
	(void)state;
	map = kv_open(FRAME_MAX);
	outbox = outbox_open();
	t = transfer_open(&(struct transfer_config){.self = {{1}}, .map = map},
			  &(struct disk_reader){.list = list_nothing}, 0);
	transfer_turn(t, SECOND_US, outbox);
	add_scheduler(full);
	add_scheduler(holder);
	t->disk_failed_until_us = t->now_us + DISK_FAILED_US;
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

/* To the latest frame, which is a request for a copy. */
static void answer(struct blob_status of_holder)
{
	const struct effect *request = outbox_at(outbox, outbox_count(outbox) - 1);
	const bool is_holder = id_equal(request->frame.peer.id, holder);
	const struct blob_status status =
		is_holder ? of_holder : (struct blob_status){.state = BLOB_DISK_FAILED};
	AUTO_BUFFER body = BUFFER_INIT(FRAME_MAX);
	AUTO_BUFFER frame = BUFFER_INIT(FRAME_MAX);

	assert_int_equal(blob_status_encode(&status, &body), OK);
	assert_int_equal(
		rpc_response_encode(&(struct rpc_response){.body = buffer_bytes(&body)}, &frame),
		OK);
	transfer_step(t,
		      &(struct event){.kind = EVENT_FRAME,
				      .now_us = t->now_us,
				      .frame = {.peer = request->frame.peer,
						.request_id = request->frame.request_id,
						.body = buffer_bytes(&frame)}},
		      outbox);
}

static enum blob_state confirm(void)
{
	return replicas_want(t, &upload).state;
}

static void arrive_here(void)
{
	blob_table_add(&t->table, &upload, t->now_us);
	blob_mark_verified(blob_table_find(&t->table, &upload), t->now_us);
}

static enum blob_state confirm_with_answers(struct blob_status of_holder)
{
	for (uint32_t i = 0; i < 4 && confirm() == BLOB_PENDING; i++)
		answer(of_holder);
	return confirm();
}

static void expect_ready_if_it_arrives_last(struct blob_status of_holder)
{
	assert_int_equal(confirm(), BLOB_PENDING);
	answer(of_holder);
	answer(of_holder);
	assert_int_equal(confirm(), BLOB_PENDING);
	arrive_here();
	assert_int_equal(confirm_with_answers(of_holder), BLOB_READY);
}

static void own_copy_that_arrives_after_the_answers_counts(void **state)
{
	(void)state;
	expect_ready_if_it_arrives_last((struct blob_status){.state = BLOB_READY});
}

static void it_also_counts_beside_a_holder_that_is_leaving(void **state)
{
	(void)state;
	expect_ready_if_it_arrives_last(
		(struct blob_status){.state = BLOB_READY, .is_leaving = true});
}

static void own_copy_that_arrives_between_the_answers_counts(void **state)
{
	const struct blob_status ready = {.state = BLOB_READY};

	(void)state;
	assert_int_equal(confirm(), BLOB_PENDING);
	assert_true(id_equal(outbox_at(outbox, outbox_count(outbox) - 1)->frame.peer.id, holder));
	answer(ready);
	arrive_here();
	assert_int_equal(confirm_with_answers(ready), BLOB_READY);
}

static void own_copy_alone_is_not_enough(void **state)
{
	(void)state;
	assert_int_equal(confirm(), BLOB_PENDING);
	arrive_here();
	assert_int_equal(confirm_with_answers((struct blob_status){.state = BLOB_DISK_FAILED}),
			 BLOB_DISK_FAILED);
}

#define transfer_test(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		transfer_test(own_copy_that_arrives_after_the_answers_counts),
		transfer_test(it_also_counts_beside_a_holder_that_is_leaving),
		transfer_test(own_copy_that_arrives_between_the_answers_counts),
		transfer_test(own_copy_alone_is_not_enough),
	};

	if (sodium_init() < 0)
		return 1;
	return cmocka_run_group_tests(tests, NULL, NULL);
}
