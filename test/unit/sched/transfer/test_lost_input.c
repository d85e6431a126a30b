/* When a worker tells a job that no scheduler has its input. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <sodium.h>

#include "sched/files/transfer/internal.h"

static const struct id self = {{1}}, first_job = {{2}}, second_job = {{3}};
static const struct node_info scheduler = {.id = {{4}}, .roles = ROLE_SCHEDULER};
static const struct job_files files = {.input = {.hash = {1}, .size = 10}};

static struct transfer *t;
static struct outbox *outbox;
static uint32_t read_count;
static uint64_t last_read_id;

static enum err list_nothing(void *disk, const char *directory,
			     void (*visit)(void *context, const char *name), void *context)
{
	(void)disk;
	(void)directory;
	(void)visit;
	(void)context;
	return OK;
}

static enum err read_nothing(void *disk, const char *file, struct buffer *out)
{
	(void)disk;
	(void)file;
	(void)out;
	return ERR_NOT_FOUND;
}

static int set_up(void **state)
{
	(void)state;
	outbox = outbox_open();
	read_count = 0;
	t = transfer_open(&(struct transfer_config){.self = self},
			  &(struct disk_reader){.list = list_nothing, .read = read_nothing},
			  SECOND_US);
	schedulers_handle_member(t, &(struct notification){.kind = NOTIFY_MEMBER,
							   .member = {.view = VIEW_ALL,
								      .state = MEMBER_ALIVE,
								      .info = &scheduler}});
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	transfer_close(t);
	outbox_close(outbox);
	return 0;
}

/* As in the node, the jobs ask before the core's turn. */
static enum blob_state want(struct id job)
{
	return transfer_want_input(t, job, &files, t->now_us, outbox);
}

static void end_turn(void)
{
	transfer_turn(t, t->now_us + 1, outbox);
	for (size_t i = 0; i < outbox_count(outbox); i++) {
		if (outbox_at(outbox, i)->kind != EFFECT_FRAME)
			continue;
		read_count++;
		last_read_id = outbox_at(outbox, i)->frame.request_id;
	}
	outbox_clear(outbox);
}

static void fail_round(enum blob_state answer)
{
	const struct rpc_response response = blob_state_error(answer);
	AUTO_BUFFER body = BUFFER_INIT(FRAME_MAX);

	assert_int_equal(want(first_job), BLOB_PENDING);
	end_turn();
	assert_int_equal(rpc_response_encode(&response, &body), OK);
	const struct event event = {.kind = EVENT_FRAME,
				    .now_us = t->now_us,
				    .frame = {.peer.id = scheduler.id,
					      .type = FRAME_RESPONSE,
					      .request_id = last_read_id,
					      .body = buffer_bytes(&body)}};

	transfer_step(t, &event, outbox);
}

static void the_jobs_that_waited_share_one_round(void **state)
{
	(void)state;
	fail_round(BLOB_MISSING);
	assert_int_equal(want(first_job), BLOB_MISSING);
	assert_non_null(transfer_lost_input(t));
	assert_int_equal(want(second_job), BLOB_MISSING);
	assert_non_null(transfer_lost_input(t));
	end_turn();
	assert_int_equal(read_count, 1);
}

/* The input may have been uploaded again for it. */
static void a_later_job_gets_a_round_of_its_own(void **state)
{
	(void)state;
	fail_round(BLOB_MISSING);
	assert_int_equal(want(first_job), BLOB_MISSING);
	end_turn();
	assert_int_equal(want(second_job), BLOB_PENDING);
	assert_null(transfer_lost_input(t));
	end_turn();
	assert_int_equal(read_count, 2);
}

static void other_failures_wait_for_their_retry(void **state)
{
	(void)state;
	fail_round(BLOB_PENDING);
	for (uint32_t i = 0; i < 3; i++) {
		assert_int_equal(want(second_job), BLOB_PENDING);
		end_turn();
	}
	assert_int_equal(read_count, 1);
}

#define transfer_test(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		transfer_test(the_jobs_that_waited_share_one_round),
		transfer_test(a_later_job_gets_a_round_of_its_own),
		transfer_test(other_failures_wait_for_their_retry),
	};

	if (sodium_init() < 0)
		return 1;
	return cmocka_run_group_tests(tests, NULL, NULL);
}
