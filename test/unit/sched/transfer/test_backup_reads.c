/* What a director answers to a backup while its disk cannot read a blob. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "sched/files/transfer/internal.h"

static const struct node_info standby = {.id = {{4}}, .roles = ROLE_SCHEDULER};
static const struct blob_id blob = {.hash = {1}, .size = 10};

static struct kv *map;
static struct transfer *t;
static struct outbox *outbox;

static enum err list_blob(void *, const char *, void (*visit)(void *context, const char *name),
			  void *context)
{
	visit(context, blob_id_text(&blob).s);
	return OK;
}

static enum err read_nothing(void *, const char *, struct buffer *)
{
	return ERR_NOT_FOUND;
}

static int set_up(void **)
{
	map = kv_open(1 << 20);
	outbox = outbox_open();
	t = transfer_open(&(struct transfer_config){.self = {{1}}, .map = map},
			  &(struct disk_reader){.list = list_blob, .read = read_nothing},
			  SECOND_US);
	return 0;
}

static int tear_down(void **)
{
	transfer_close(t);
	outbox_close(outbox);
	kv_close(map);
	return 0;
}

static void fail_latest_read(void)
{
	const struct event event = {.kind = EVENT_READ,
				    .now_us = t->now_us,
				    .read = {.token = t->last_serial, .err = ERR_CORRUPT}};

	transfer_step(t, &event, outbox);
}

static void request_chunk(void)
{
	const struct event event = {.kind = EVENT_FRAME,
				    .now_us = t->now_us,
				    .frame = {.purpose = PURPOSE_LOCAL, .request_id = 1}};
	AUTO_BUFFER arguments = BUFFER_INIT(FILE_MESSAGE_MAX);

	assert_int_equal(blob_request_encode(&(struct blob_request){.id = blob}, &arguments), OK);
	const struct rpc_request request = {.method = RPC_BACKUP_READ,
					    .arguments = buffer_bytes(&arguments)};

	assert_true(transfer_take_request(t, &event, &request, outbox));
}

static int code_after_disk_errors(void)
{
	struct rpc_response response;

	request_chunk();
	fail_latest_read();
	fail_latest_read(); /* that of the verification */
	request_chunk();
	const struct effect *last = outbox_at(outbox, outbox_count(outbox) - 1);

	assert_int_equal(last->kind, EFFECT_FRAME);
	assert_int_equal(rpc_response_decode(last->frame.body, &response), OK);
	return response.code;
}

static void backup_waits_for_another_copy(void **)
{
	schedulers_handle_member(
		t, &(struct notification){
			   .kind = NOTIFY_MEMBER,
			   .member = {.view = VIEW_ALL, .state = MEMBER_ALIVE, .info = &standby}});
	assert_int_equal(code_after_disk_errors(), blob_state_error(BLOB_PENDING).code);
}

static void only_scheduler_refuses_the_file(void **)
{
	assert_int_equal(code_after_disk_errors(), blob_state_error(BLOB_DISK_FAILED).code);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(backup_waits_for_another_copy, set_up, tear_down),
		cmocka_unit_test_setup_teardown(only_scheduler_refuses_the_file, set_up, tear_down),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
