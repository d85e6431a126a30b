#include "test/unit/sched/director_talk.h"

#include "core/base/pack.h"
#include "core/proto/listing.h"
#include "sched/director/model/audit.h"
#include "sched/director/model/role_codec.h"
#include "sched/shared/api/audit.h"

#undef stop /* a macro of cmocka 2 */

/* --- the world of two schedulers, a and b, and workers that are neither --- */

static struct id node_of(int director)
{
	return world_id((uint8_t)(0xd0 + director));
}

static void tell_life(struct world *w, struct id id, const char *name, uint8_t roles, uint64_t boot)
{
	struct node_info facts = {.id = id, .roles = roles, .boot = boot};
	struct notification t = {
		.kind = NOTIFY_MEMBER,
		.member = {.view = VIEW_ALL, .state = MEMBER_ALIVE, .info = &facts}};

	snprintf(facts.name, sizeof(facts.name), "%s", name);
	for (int i = 0; i < DIRECTORS; i++)
		world_tell(w, i, &t);
}

static void tell_member(struct world *w, struct id id, const char *name, uint8_t roles)
{
	tell_life(w, id, name, roles, 1);
}

struct is {
	bool votes, heard, current;
};
static const struct is ready = {true, true, true};

/* What the leader's store says of the other scheduler. */
static void tell_standby(struct world *w, struct is is)
{
	struct standby other = {node_of(w->leader == 0 ? 1 : 0), is.votes, is.heard, is.current};
	struct notification t = {.kind = NOTIFY_STANDBYS,
				 .standbys = {.list = &other, .count = 1, .has_quorum = true}};

	world_tell(w, w->leader, &t);
	world_pump(w);
}

static void tell_nobody(struct world *w)
{
	struct notification t = {.kind = NOTIFY_STANDBYS};

	world_tell(w, w->leader, &t);
	world_pump(w);
}

static struct world *world_of_two(void)
{
	struct world *w = world_open(100);

	tell_member(w, node_of(0), "a", ROLE_SCHEDULER);
	tell_member(w, node_of(1), "b", ROLE_SCHEDULER);
	tell_member(w, w->worker[0].id, "w", ROLE_WORKER);
	world_connect(w, 0);
	return w;
}

static struct role_record role_in(struct world *w)
{
	struct state_key key = state_key_role();
	struct role_record row;
	struct bytes value;

	assert_int_equal(kv_get(w->kv, state_key_bytes(&key), &value), OK);
	assert_int_equal(role_record_decode(value, &row), OK);
	return row;
}

static bool is_held(struct world *w, struct held_record *out)
{
	struct state_key key = state_key_held();
	struct bytes value;

	if (kv_get(w->kv, state_key_bytes(&key), &value) != OK)
		return false;
	assert_int_equal(held_record_decode(value, out), OK);
	return true;
}

static void expect_role(struct world *w, int who, enum role_cause how, const char *from)
{
	struct role_record row = role_in(w);

	assert_true(id_equal(row.node, node_of(who)));
	assert_int_equal(row.epoch.term, w->term);
	assert_int_equal(row.cause, how);
	assert_string_equal(row.previous_name, from);
}

static void stop(struct world *w, bool hand_over)
{
	struct notification t = {.kind = NOTIFY_STOP,
				 .stop = {.hand_over = hand_over, .hold_s = 900}};

	world_tell(w, w->leader, &t);
	world_pump(w);
}

struct wanted_switch {
	const char *to;
	bool wait, force, preferred;
};

static uint64_t switch_over(struct world *w, struct wanted_switch want)
{
	struct buffer b;
	struct pack p;

	buffer_init(&b, 256);
	pack_init(&p, &b);
	pack_array(&p, 4);
	pack_str(&p, want.to ? want.to : "");
	pack_bool(&p, want.wait);
	pack_bool(&p, want.force);
	pack_bool(&p, want.preferred);
	return ask(w, RPC_SWITCH_OVER, 1000, pack_err(&p), &b);
}

static void expect_refused(struct world *w, struct wanted_switch want, uint8_t code,
			   const char *why)
{
	int leader = w->leader;
	uint64_t request = switch_over(w, want);

	assert_true(answer_of(w, request)->came);
	assert_int_equal(answer_of(w, request)->code, code);
	assert_non_null(strstr(answer_of(w, request)->why, why));
	assert_int_equal(w->leader, leader);
	assert_int_equal(w->offers, 0);
}

static void expect_moved(struct world *w, uint64_t request, const char *to, const char *from)
{
	const struct heard_answer *a = answer_of(w, request);
	char text[2][NAME_MAX_LEN + 1];
	struct unpack u;

	assert_true(a->came);
	assert_int_equal(a->code, EXIT_OK);
	unpack_init(&u, bytes_of(a->body, a->len));
	assert_int_equal(unpack_array(&u, 3), 3);
	unpack_str(&u, text[0], sizeof(text[0]));
	unpack_str(&u, text[1], sizeof(text[1]));
	assert_string_equal(text[0], to);
	assert_string_equal(text[1], from);
}

static void end_all(struct world *w)
{
	for (int i = 0; i < WORKERS; i++) {
		struct fake *f = &w->worker[i];

		while (f->count && f->held[0].state == HELD_RUNNING) {
			f->held[0].state = HELD_ENDED;
			fake_report(w, f, f->held[0].attempt, REPORT_ENDED, 0);
			world_pump(w);
		}
	}
}

/* --- refusals --- */

static void a_switch_over_that_makes_no_sense_is_refused_with_the_reason(void **state)
{
	struct world *w = world_of_two();
	struct buffer b;
	uint64_t request;

	(void)state;
	buffer_init(&b, 16);
	request = ask(w, RPC_SWITCH_OVER, 0, OK, &b);
	assert_int_equal(answer_of(w, request)->code, EXIT_USAGE);
	expect_refused(w, (struct wanted_switch){0}, EXIT_ERROR, "cannot switch over: no standby");
	expect_refused(w, (struct wanted_switch){.to = "b"}, EXIT_ERROR, "b is unreachable");
	tell_standby(w, (struct is){.heard = true});
	expect_refused(w, (struct wanted_switch){.to = "b"}, EXIT_ERROR, "b is not a voter yet");
	tell_standby(w, (struct is){.heard = true, .votes = true});
	expect_refused(w, (struct wanted_switch){.to = "b"}, EXIT_ERROR, "b is not up to date");
	expect_refused(w, (struct wanted_switch){0}, EXIT_ERROR, "uncoupled");
	tell_standby(w, (struct is){.current = true, .votes = true});
	expect_refused(w, (struct wanted_switch){.to = "b"}, EXIT_ERROR, "b is unreachable");
	tell_standby(w, ready);
	expect_refused(w, (struct wanted_switch){.to = "nobody"}, EXIT_USAGE, "no node is called");
	expect_refused(w, (struct wanted_switch){.to = "w"}, EXIT_ERROR, "w is a worker");
	expect_refused(w, (struct wanted_switch){.to = "a"}, EXIT_ERROR, "a is the director");
	tell_member(w, world_id(0xd9), "b", ROLE_SCHEDULER);
	expect_refused(w, (struct wanted_switch){.to = "b"}, EXIT_USAGE, "more than one node");
	world_close(w);
}

/* The director's own worker is the first fake, under the director's id. */
static struct world *world_of_busy_director(void)
{
	struct world *w = world_open(100);

	tell_member(w, node_of(0), "a", ROLE_SCHEDULER | ROLE_WORKER);
	tell_member(w, node_of(1), "b", ROLE_SCHEDULER);
	w->worker[0].id = node_of(0);
	world_connect(w, 0);
	submit(w, (struct wanted){.key = "one"});
	assert_int_equal(w->orders, 1);
	tell_standby(w, ready);
	return w;
}

static void while_the_directors_own_worker_runs_something_it_is_refused(void **state)
{
	struct world *w = world_of_busy_director();

	(void)state;
	expect_refused(w, (struct wanted_switch){0}, EXIT_ERROR,
		       "own worker is running 1 job(s); use --wait");
	world_close(w);
}

static void one_that_waits_gives_its_own_worker_nothing_more_and_then_moves(void **state)
{
	struct world *w = world_of_busy_director();
	uint64_t request = switch_over(w, (struct wanted_switch){.wait = true});

	(void)state;
	assert_false(answer_of(w, request)->came);
	submit(w, (struct wanted){.key = "two"});
	assert_int_equal(w->orders, 1); /* it has a second slot */
	end_all(w);
	assert_int_equal(w->leader, 1);
	expect_moved(w, request, "b", "a");
	world_close(w);
}

static void one_that_waits_too_long_is_told_so_and_nothing_has_changed(void **state)
{
	struct world *w = world_of_busy_director();
	uint64_t request = switch_over(w, (struct wanted_switch){.wait = true});

	(void)state;
	for (int i = 0; i < 8; i++) {
		fake_ask(w, &w->worker[0]);
		world_pass(w, 4 * SECOND);
	}
	assert_int_equal(answer_of(w, request)->code, EXIT_TIMEOUT);
	assert_int_equal(w->leader, 0);
	submit(w, (struct wanted){.key = "two"});
	assert_true(w->orders >= 2);
	world_close(w);
}

static void one_that_waited_and_that_nobody_took_leaves_its_own_worker_free(void **state)
{
	struct world *w = world_of_busy_director();
	uint64_t request = switch_over(w, (struct wanted_switch){.wait = true});

	(void)state;
	w->nobody_takes = true;
	end_all(w);
	world_pass(w, 4 * SECOND);
	assert_non_null(strstr(answer_of(w, request)->why, "b did not take over"));
	submit(w, (struct wanted){.key = "two"});
	assert_int_equal(w->orders, 2);
	world_close(w);
}

static void forced_it_moves_though_its_own_worker_runs_on(void **state)
{
	struct world *w = world_of_busy_director();
	uint64_t request = switch_over(w, (struct wanted_switch){.force = true});

	(void)state;
	expect_moved(w, request, "b", "a");
	world_close(w);
}

/* --- how the role came --- */

static void the_first_has_founded_and_the_next_one_after_a_loss_has_failed_over(void **state)
{
	struct world *w = world_of_two();
	struct held_record held;

	(void)state;
	expect_role(w, 0, ROLE_CAUSE_FOUNDED, "");
	world_fail_over(w);
	expect_role(w, 1, ROLE_CAUSE_FAILED_OVER, "a");
	assert_false(is_held(w, &held));
	world_close(w);
}

static void who_is_elected_again_has_not_moved(void **state)
{
	struct world *w = world_of_two();
	uint64_t since_us;

	(void)state;
	world_fail_over(w);
	since_us = role_in(w).since_us;
	world_pass(w, SECOND);
	world_lead(w, 1);
	expect_role(w, 1, ROLE_CAUSE_FAILED_OVER, "a");
	assert_int_equal(role_in(w).since_us, since_us);
	world_close(w);
}

static void a_row_that_was_not_committed_is_written_again(void **state)
{
	struct world *w = world_of_two();

	(void)state;
	w->store = STORE_FULL;
	world_lead(w, 1);
	assert_true(id_equal(role_in(w).node, node_of(0)));
	w->store = STORE_GOOD;
	world_pass(w, 2 * SECOND);
	expect_role(w, 1, ROLE_CAUSE_FAILED_OVER, "a");
	world_close(w);
}

/* --- switch-over --- */

static void switched_over_both_say_so_and_it_stands_in_the_audit(void **state)
{
	struct world *w = world_of_two();
	struct held_record held;
	struct listing_cursor audit;
	struct buffer arguments;
	uint64_t request;

	(void)state;
	tell_standby(w, ready);
	request = switch_over(w, (struct wanted_switch){.to = "b"});
	expect_moved(w, request, "b", "a");
	expect_role(w, 1, ROLE_CAUSE_SWITCHED_OVER, "a");
	assert_true(role_in(w).by_operator);
	assert_false(is_held(w, &held));
	submit(w, (struct wanted){.key = "after"});
	assert_int_equal(w->orders, 1);
	buffer_init(&arguments, 16);
	enum err err = audit_request_encode(&(struct audit_request){0}, &arguments);
	const struct heard_answer *answer = answer_of(w, ask(w, RPC_AUDIT, 0, err, &arguments));
	assert_int_equal(listing_cursor_init(bytes_of(answer->body, answer->len), &audit), OK);
	assert_int_equal(audit.row_count, 1);
	world_close(w);
}

static void nothing_is_assigned_once_the_mark_is_on_its_way(void **state)
{
	struct world *w = world_of_two();

	(void)state;
	tell_standby(w, ready);
	w->store = STORE_SLOW;
	switch_over(w, (struct wanted_switch){0});
	submit(w, (struct wanted){.key = "late"});
	world_pass(w, GATHERED_US);
	assert_int_equal(w->slow_count, 2); /* the mark; the job, accepted alone */
	assert_int_equal(w->orders, 0);
	world_close(w);
}

static void when_nobody_takes_it_the_mark_is_lifted_and_all_goes_on(void **state)
{
	struct world *w = world_of_two();
	struct held_record held;
	uint64_t request;

	(void)state;
	tell_standby(w, ready);
	w->nobody_takes = true;
	request = switch_over(w, (struct wanted_switch){0});
	assert_false(answer_of(w, request)->came);
	assert_true(is_held(w, &held));
	assert_true(id_equal(held.node, node_of(1)));
	world_pass(w, 4 * SECOND);
	assert_int_equal(answer_of(w, request)->code, EXIT_ERROR);
	assert_non_null(strstr(answer_of(w, request)->why, "b did not take over"));
	assert_false(is_held(w, &held));
	expect_role(w, 0, ROLE_CAUSE_FOUNDED, "");
	submit(w, (struct wanted){.key = "on"});
	assert_int_equal(w->orders, 1);
	world_close(w);
}

static void a_preference_does_not_undo_what_a_person_did(void **state)
{
	struct world *w = world_of_two();

	(void)state;
	tell_standby(w, ready);
	switch_over(w, (struct wanted_switch){.to = "b"});
	assert_int_equal(w->leader, 1);
	tell_standby(w, ready);
	w->offers = 0;
	expect_refused(w, (struct wanted_switch){.to = "a", .preferred = true}, EXIT_ERROR,
		       "preference ignored");
	world_close(w);
}

static void a_preference_takes_the_role_back_after_a_fail_over(void **state)
{
	struct world *w = world_of_two();
	uint64_t request;

	(void)state;
	world_fail_over(w);
	w->director[0] = world_director(w, 0, 100);
	tell_standby(w, ready);
	request = switch_over(
		w, (struct wanted_switch){.to = id_text(node_of(0)).s, .preferred = true});
	assert_int_equal(answer_of(w, request)->code, EXIT_OK);
	assert_int_equal(w->leader, 0);
	assert_false(role_in(w).by_operator);
	world_close(w);
}

/* --- held --- */

/* a was stopped normally: b leads, and the role is held for a. */
static struct world *world_held(void)
{
	struct world *w = world_of_two();
	struct held_record held;

	submit(w, (struct wanted){.key = "before"});
	assert_int_equal(w->orders, 1);
	tell_standby(w, ready);
	stop(w, false);
	assert_int_equal(w->stopped, 1);
	assert_int_equal(w->leader, 1);
	assert_true(is_held(w, &held));
	assert_true(id_equal(held.node, node_of(0)));
	w->offers = 0;
	return w;
}

static void while_held_all_goes_on_but_new_assignments(void **state)
{
	struct world *w = world_held();
	uint64_t request;
	struct id job;

	(void)state;
	request = submit(w, (struct wanted){.key = "during"});
	job = submitted_id(w, request); /* accepted: durable */
	assert_int_equal(w->orders, 1);
	end_all(w);
	assert_int_equal(w->reported, 1);
	fake_ask(w, &w->worker[0]);
	world_pump(w);
	assert_int_equal(w->worker[0].leases, 1);
	assert_int_equal(answer_of(w, cancel(w, job))->code, EXIT_OK);
	assert_true(id_equal(role_in(w).node, node_of(0)));
	world_close(w);
}

static void a_client_that_waits_is_told_for_whom_it_is_held(void **state)
{
	struct world *w = world_held();
	struct job_wait_request ask_for = {.wait_ms = 0};
	struct job_status news;
	struct buffer b;
	uint64_t request;

	(void)state;
	id_format(submitted_id(w, submit(w, (struct wanted){.key = "during"})), ask_for.prefix);
	buffer_init(&b, 256);
	assert_int_equal(job_wait_request_encode(&ask_for, &b), OK);
	request = ask(w, RPC_JOB_WAIT, 0, OK, &b);
	assert_int_equal(
		job_status_decode(bytes_of(answer_of(w, request)->body, answer_of(w, request)->len),
				  &news),
		OK);
	assert_true(news.held);
	assert_non_null(strstr(news.reason, "held for a since "));
	assert_non_null(strstr(news.reason, "`witan director switch-over` resumes it"));
	world_close(w);
}

static void when_it_is_back_and_up_to_date_the_role_returns(void **state)
{
	struct world *w = world_held();
	struct held_record held;

	(void)state;
	submit(w, (struct wanted){.key = "during"});
	tell_standby(w, ready);
	assert_int_equal(w->leader, 1); /* its last moments: it is the life that ends */
	director_close(w->director[0]);
	w->director[0] = world_director(w, 0, 100);
	tell_standby(w, (struct is){.heard = true});
	tell_life(w, node_of(0), "a", ROLE_SCHEDULER, 2);
	assert_int_equal(w->leader, 1); /* it only learns yet */
	tell_standby(w, (struct is){.heard = true, .votes = true});
	assert_int_equal(w->leader, 1);
	tell_standby(w, ready);
	assert_int_equal(w->leader, 0);
	assert_int_equal(role_in(w).cause, ROLE_CAUSE_RETURNED);
	assert_false(is_held(w, &held));
	world_connect(w, 0);
	assert_int_equal(w->orders, 2);
	world_close(w);
}

static void a_transfer_back_that_fails_is_tried_again(void **state)
{
	struct world *w = world_held();

	(void)state;
	w->nobody_takes = true;
	tell_life(w, node_of(0), "a", ROLE_SCHEDULER, 2);
	tell_standby(w, ready);
	assert_int_equal(w->offers, 1);
	world_pass(w, SECOND);
	assert_int_equal(w->offers, 2);
	w->nobody_takes = false;
	world_pass(w, SECOND);
	assert_int_equal(w->leader, 0);
	world_close(w);
}

static void it_ends_after_its_time_as_a_switch_over(void **state)
{
	struct world *w = world_held();
	struct held_record held;

	(void)state;
	submit(w, (struct wanted){.key = "during"});
	world_pass(w, 899 * SECOND);
	assert_int_equal(w->orders, 1);
	world_pass(w, 2 * SECOND);
	expect_role(w, 1, ROLE_CAUSE_SWITCHED_OVER, "a");
	assert_false(role_in(w).by_operator);
	assert_false(is_held(w, &held));
	world_connect(w, 0);
	assert_true(w->orders >= 2); /* the one of before has begun again, too */
	world_close(w);
}

static void a_person_ends_it_by_a_switch_over(void **state)
{
	struct world *w = world_held();
	struct held_record held;
	uint64_t request;

	(void)state;
	submit(w, (struct wanted){.key = "during"});
	request = switch_over(w, (struct wanted_switch){0});
	expect_moved(w, request, "b", "a");
	expect_role(w, 1, ROLE_CAUSE_SWITCHED_OVER, "a");
	assert_true(role_in(w).by_operator);
	assert_false(is_held(w, &held));
	assert_int_equal(w->orders, 2);
	world_close(w);
}

static void it_ends_when_the_stopped_one_was_replaced_as_voter(void **state)
{
	struct world *w = world_held();
	struct node_info facts = {.id = node_of(0), .roles = ROLE_SCHEDULER, .name = "a"};
	struct notification t = {
		.kind = NOTIFY_MEMBER,
		.member = {.view = VIEW_ALL, .state = MEMBER_LEFT, .info = &facts}};
	struct held_record held;

	(void)state;
	world_tell(w, 1, &t);
	tell_standby(w, (struct is){.votes = true});
	assert_true(is_held(w, &held));
	tell_standby(w, (struct is){0}); /* a learner: everybody was stopped */
	assert_true(is_held(w, &held));
	tell_nobody(w);
	assert_false(is_held(w, &held));
	expect_role(w, 1, ROLE_CAUSE_SWITCHED_OVER, "a");
	world_close(w);
}

static void who_leads_meanwhile_and_is_lost_loses_nothing_of_the_mark(void **state)
{
	struct world *w = world_held();
	struct held_record held;

	(void)state;
	world_cut(w, 0);
	world_connect(w, 0); /* a worker comes back meanwhile */
	submit(w, (struct wanted){.key = "during"});
	world_lead(w, 1); /* elected again */
	assert_int_equal(w->orders, 1);
	assert_true(is_held(w, &held));
	stop(w, false); /* it stops, too: the role is not its own to keep */
	assert_true(is_held(w, &held) == false || id_equal(held.node, node_of(0)));
	assert_int_equal(w->stopped, 2);
	world_close(w);
}

static void handed_over_at_a_stop_it_is_not_held(void **state)
{
	struct world *w = world_of_two();
	struct held_record held;

	(void)state;
	tell_standby(w, ready);
	stop(w, true);
	assert_int_equal(w->stopped, 1);
	assert_false(is_held(w, &held));
	expect_role(w, 1, ROLE_CAUSE_SWITCHED_OVER, "a");
	world_close(w);
}

static void alone_it_keeps_the_role_for_itself_and_ends_at_once(void **state)
{
	struct world *w = world_of_two();
	struct held_record held;

	(void)state;
	stop(w, false);
	assert_int_equal(w->stopped, 1);
	assert_int_equal(w->offers, 0);
	assert_true(is_held(w, &held));
	submitted_id(w, submit(w, (struct wanted){.key = "late"})); /* accepted, and */
	assert_int_equal(w->orders, 0);
	director_close(w->director[0]);
	w->director[0] = world_director(w, 0, 100);
	world_lead(w, 0);
	assert_int_equal(role_in(w).cause, ROLE_CAUSE_RETURNED);
	assert_false(is_held(w, &held));
	world_close(w);
}

static void who_does_not_direct_may_end_at_once(void **state)
{
	struct world *w = world_of_two();
	struct notification t = {.kind = NOTIFY_STOP};

	(void)state;
	world_tell(w, 1, &t);
	world_pump(w);
	assert_int_equal(w->stopped, 1);
	assert_int_equal(w->leader, 0);
	world_close(w);
}

/* --- the audit --- */

static void the_audit_is_bounded_and_the_oldest_row_goes(void **state)
{
	struct kv *map = kv_open(16u << 20);
	struct audit_record row = {
		.uid = 7, .node = {{1}}, .action = "switch-over", .text = "a -> b"};
	struct state_key first = audit_key(1);
	struct bytes oldest;
	struct buffer b;

	(void)state;
	buffer_init(&b, 1024);
	assert_int_equal(audit_record_encode(&row, &b), OK);
	assert_false(audit_find_evictable(map, &oldest));
	for (uint64_t stamp = 1; stamp <= AUDIT_MAX; stamp++) {
		struct state_key key = audit_key(stamp);

		assert_false(audit_find_evictable(map, &oldest));
		assert_int_equal(kv_put(map, state_key_bytes(&key), buffer_bytes(&b)), OK);
	}
	assert_true(audit_find_evictable(map, &oldest));
	assert_true(bytes_equal(oldest, state_key_bytes(&first)));
	for (size_t len = 0; len < b.len; len++)
		assert_int_not_equal(audit_record_decode(bytes_of(b.data, len), &row), OK);
	buffer_fini(&b);
	kv_close(map);
}

static void shutdown_without_standby_fails_switchover_while_transferring(void **state)
{
	struct world *w = world_of_two();
	uint64_t request;

	(void)state;
	tell_standby(w, ready);
	w->nobody_takes = true;
	request = switch_over(w, (struct wanted_switch){0});
	stop(w, false);
	assert_false(answer_of(w, request)->came);
	tell_nobody(w);
	assert_int_equal(answer_of(w, request)->code, EXIT_NO_DIRECTOR);
	assert_int_equal(w->stopped, 1);
	world_close(w);
}

static void shutdown_without_standby_fails_switchover_while_marking(void **state)
{
	struct world *w = world_of_two();
	uint64_t request;

	(void)state;
	tell_standby(w, ready);
	w->store = STORE_SLOW;
	request = switch_over(w, (struct wanted_switch){0});
	stop(w, false);
	assert_false(answer_of(w, request)->came);
	tell_nobody(w);
	world_release(w, STORE_GOOD);
	assert_int_equal(answer_of(w, request)->code, EXIT_NO_DIRECTOR);
	assert_int_equal(w->stopped, 1);
	world_close(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_switch_over_that_makes_no_sense_is_refused_with_the_reason),
		cmocka_unit_test(while_the_directors_own_worker_runs_something_it_is_refused),
		cmocka_unit_test(one_that_waits_gives_its_own_worker_nothing_more_and_then_moves),
		cmocka_unit_test(one_that_waits_too_long_is_told_so_and_nothing_has_changed),
		cmocka_unit_test(one_that_waited_and_that_nobody_took_leaves_its_own_worker_free),
		cmocka_unit_test(forced_it_moves_though_its_own_worker_runs_on),
		cmocka_unit_test(
			the_first_has_founded_and_the_next_one_after_a_loss_has_failed_over),
		cmocka_unit_test(who_is_elected_again_has_not_moved),
		cmocka_unit_test(a_row_that_was_not_committed_is_written_again),
		cmocka_unit_test(switched_over_both_say_so_and_it_stands_in_the_audit),
		cmocka_unit_test(nothing_is_assigned_once_the_mark_is_on_its_way),
		cmocka_unit_test(when_nobody_takes_it_the_mark_is_lifted_and_all_goes_on),
		cmocka_unit_test(a_preference_does_not_undo_what_a_person_did),
		cmocka_unit_test(a_preference_takes_the_role_back_after_a_fail_over),
		cmocka_unit_test(while_held_all_goes_on_but_new_assignments),
		cmocka_unit_test(a_client_that_waits_is_told_for_whom_it_is_held),
		cmocka_unit_test(when_it_is_back_and_up_to_date_the_role_returns),
		cmocka_unit_test(a_transfer_back_that_fails_is_tried_again),
		cmocka_unit_test(it_ends_after_its_time_as_a_switch_over),
		cmocka_unit_test(a_person_ends_it_by_a_switch_over),
		cmocka_unit_test(it_ends_when_the_stopped_one_was_replaced_as_voter),
		cmocka_unit_test(who_leads_meanwhile_and_is_lost_loses_nothing_of_the_mark),
		cmocka_unit_test(handed_over_at_a_stop_it_is_not_held),
		cmocka_unit_test(alone_it_keeps_the_role_for_itself_and_ends_at_once),
		cmocka_unit_test(who_does_not_direct_may_end_at_once),
		cmocka_unit_test(the_audit_is_bounded_and_the_oldest_row_goes),
		cmocka_unit_test(shutdown_without_standby_fails_switchover_while_transferring),
		cmocka_unit_test(shutdown_without_standby_fails_switchover_while_marking),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
