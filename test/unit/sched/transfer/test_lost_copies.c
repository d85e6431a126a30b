/* What two schedulers say to each other about a pinned blob that they have lost. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "sched/files/transfer/ledger.h"
#include "sched/shared/job/records/state_key.h"

#define EXCHANGES_MAX 100u

static const struct blob_id blob = {.hash = {1}, .size = 10};

struct scheduler {
	struct node_info info;
	struct transfer *t;
	struct outbox *outbox;
};

static struct kv *map;
static struct scheduler a, b;

static enum err list_nothing(void *, const char *, void (*)(void *, const char *), void *)
{
	return OK;
}

static void take_turn(struct scheduler *s)
{
	transfer_turn(s->t, SECOND_US, s->outbox);
}

static void start(struct scheduler *s, const struct scheduler *other)
{
	const struct event joined = {
		.kind = EVENT_NOTIFICATION,
		.notification = {.kind = NOTIFY_MEMBER,
				 .member = {VIEW_ALL, MEMBER_ALIVE, &other->info}}};

	s->outbox = outbox_open();
	s->t = transfer_open(&(struct transfer_config){.self = s->info.id, .map = map},
			     &(struct disk_reader){.list = list_nothing}, 0);
	transfer_step(s->t, &joined, s->outbox);
	take_turn(s);
}

static void stop(struct scheduler *s)
{
	transfer_close(s->t);
	outbox_close(s->outbox);
}

static int set_up(void **)
{
	map = kv_open(FRAME_MAX);
	a.info = (struct node_info){.id = {{1}}, .roles = ROLE_SCHEDULER};
	b.info = (struct node_info){.id = {{2}}, .roles = ROLE_SCHEDULER};
	start(&a, &b);
	start(&b, &a);
	return 0;
}

static int tear_down(void **)
{
	stop(&a);
	stop(&b);
	kv_close(map);
	return 0;
}

static void visit_in_scan(struct scheduler *s)
{
	const struct state_key key = state_key_job((struct id){{3}});

	s->t->ledger->scan_serial++;
	ledger_enter(s->t, state_key_bytes(&key), &blob, NEED_ACTIVE);
}

static void receive_copy(struct scheduler *s)
{
	blob_table_add(&s->t->table, &blob, SECOND_US);
	blob_mark_verified(blob_table_find(&s->t->table, &blob), SECOND_US);
}

static void deliver_frames(struct scheduler *from, struct scheduler *to)
{
	for (size_t i = 0; i < outbox_count(from->outbox); i++) {
		const struct effect *effect = outbox_at(from->outbox, i);
		struct rpc_request request;

		if (effect->kind != EFFECT_FRAME)
			continue;
		const struct event event = {.kind = EVENT_FRAME,
					    .now_us = SECOND_US,
					    .frame = {.peer.id = from->info.id,
						      .purpose = effect->frame.purpose,
						      .request_id = effect->frame.request_id,
						      .body = effect->frame.body}};

		if (effect->frame.type == FRAME_RESPONSE) {
			transfer_step(to->t, &event, to->outbox);
		} else {
			assert_int_equal(rpc_request_decode(event.frame.body, &request), OK);
			assert_true(transfer_take_request(to->t, &event, &request, to->outbox));
		}
		take_turn(to);
	}
	outbox_clear(from->outbox);
}

/* No time passes, so nothing is repeated after a pause. */
static void talk_until_silent(void)
{
	take_turn(&a);
	for (uint32_t i = 0; outbox_count(a.outbox) + outbox_count(b.outbox) > 0; i++) {
		assert_true(i < EXCHANGES_MAX);
		deliver_frames(&a, &b);
		deliver_frames(&b, &a);
	}
}

static enum holding holding_of_other(const struct scheduler *s)
{
	return s->t->ledger->peers[0].answers[0].holding;
}

static void copies_that_arrive_between_scans_end_the_questions(void **)
{
	visit_in_scan(&a);
	visit_in_scan(&b);
	receive_copy(&a);
	receive_copy(&b);
	talk_until_silent();
	assert_int_equal(holding_of_other(&a), HOLDING_HELD);
	assert_int_equal(holding_of_other(&b), HOLDING_HELD);
}

static void lost_copy_no_longer_counts_elsewhere(void **)
{
	receive_copy(&a);
	receive_copy(&b);
	visit_in_scan(&a);
	visit_in_scan(&b);
	talk_until_silent();
	assert_int_equal(holding_of_other(&b), HOLDING_HELD);

	blob_table_remove(&a.t->table, &blob, a.outbox);
	a.t->table.quota = 1; /* so that it cannot fetch another */
	visit_in_scan(&a);
	talk_until_silent();
	assert_int_equal(holding_of_other(&a), HOLDING_HELD);
	assert_int_equal(holding_of_other(&b), HOLDING_NO_ROOM);
}

#define transfer_test(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		transfer_test(copies_that_arrive_between_scans_end_the_questions),
		transfer_test(lost_copy_no_longer_counts_elsewhere),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
