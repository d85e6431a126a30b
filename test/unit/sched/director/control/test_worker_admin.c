/* What a person decides about workers, and what becomes of their jobs. */
#include "core/base/pack.h"
#include "sched/director/model/audit.h"
#include "sched/shared/state/schema_version.h"
#include "test/unit/sched/director_talk.h"

static const char same[] = "protocol=1 lease_s=10";

static struct world *world_of(int workers)
{
	struct world *w = world_open(100);

	for (uint8_t i = 0; i < DIRECTORS; i++) {
		struct director_config config = {.self = world_id((uint8_t)(0xd0 + i)),
						 .boot = 1,
						 .seed = 7,
						 .lease_ms = LEASE_MS,
						 .restart_grace_ms = 9 * LEASE_MS};

		memcpy(config.compat_settings, same, sizeof(same));
		director_close(w->director[i]);
		w->director[i] = director_open(&config, w->kv);
	}
	world_lead(w, 0);
	for (int i = 0; i < workers; i++) {
		world_connect(w, i);
		world_member(w, i, MEMBER_ALIVE);
	}
	return w;
}

static void decide_good(struct world *w, const char *act, const char *node)
{
	const struct heard_answer *a = decide(w, act, node);

	assert_true(a->came);
	assert_string_equal(a->why, "");
	assert_int_equal(a->code, EXIT_OK);
}

static void refuses(const struct heard_answer *a, uint8_t code, const char *why)
{
	assert_true(a->came);
	assert_string_equal(a->why, why);
	assert_int_equal(a->code, code);
}

/* The reason that a queued job shows. */
static const char *why_of(struct world *w, struct id job)
{
	static struct job_status n;

	n = look(w, job);
	return n.reason;
}

/* --- refusals --- */

static void what_is_no_worker_or_more_than_one_is_refused(void **state)
{
	struct world *w = world_of(2);

	(void)state;
	refuses(decide(w, "drain", "w7"), EXIT_USAGE,
		"no worker is called w7: see `witan workers`");
	refuses(decide(w, "drain", "1"), EXIT_USAGE,
		"more than one worker is called 1: give its id");
	refuses(decide(w, "push", "w0"), EXIT_USAGE, "cannot decode the request's arguments");
	refuses(decide(w, "drain", ""), EXIT_USAGE, "cannot decode the request's arguments");
	refuses(decide(w, "remove", "w0"), EXIT_ERROR,
		"cannot remove w0 while it is connected; run `witan node leave` on that node");
	refuses(decide(w, "restore", "w0"), EXIT_ERROR,
		"the worker has no stale jobs from before a removal");
	world_close(w);
}

/* After a power loss, gossip notices the death long before the connection times out. */
static void dead_worker_is_not_advised_to_leave(void **state)
{
	struct world *w = world_of(2);
	char expected[128];

	(void)state;
	snprintf(expected, sizeof(expected),
		 "w0 still counts as connected; if it has just lost power, try again in %u s",
		 (unsigned)LEASE_MS / 2000);
	world_member(w, 0, MEMBER_DEAD);
	refuses(decide(w, "remove", "w0"), EXIT_ERROR, expected);
	world_close(w);
}

/* --- disabled --- */

static void a_disabled_worker_gets_nothing_new_from_any_director(void **state)
{
	struct world *w = world_of(1);
	struct id first = submit_good(w, ON_LOST_RESTART), second;
	uint32_t commits;

	(void)state;
	decide_good(w, "disable", "w0");
	commits = w->commits;
	decide_good(w, "disable", "w0"); /* said already */
	assert_int_equal(w->commits, commits);
	second = submit_good(w, ON_LOST_RESTART);
	assert_string_equal(why_of(w, second), "1 disabled; no worker is free");
	world_fail_over(w);
	world_pass(w, SECOND);
	assert_int_equal(look(w, first).state, JOB_EXECUTING);
	assert_int_equal(look(w, second).state, JOB_QUEUED);
	decide_good(w, "enable", id_text(w->worker[0].id).s);
	assert_int_equal(look(w, second).state, JOB_EXECUTING);
	world_close(w);
}

static void it_counts_before_its_commit_and_no_longer_when_that_fails(void **state)
{
	struct world *w = world_of(1);
	struct id job;
	struct heard_answer *a;

	(void)state;
	w->store = STORE_SLOW;
	a = decide(w, "disable", "w0");
	assert_false(a->came);
	w->store = STORE_GOOD;
	world_pass(w, GATHERED_US);
	job = submit_good(w, ON_LOST_RESTART);
	assert_int_equal(look(w, job).state, JOB_QUEUED);
	world_release(w, STORE_FORGETS);
	refuses(a, EXIT_NO_DIRECTOR, "cannot confirm that the change was committed; try again");
	world_pass(w, 2 * SECOND);
	assert_int_equal(look(w, job).state, JOB_EXECUTING);
	world_close(w);
}

static void a_person_is_found_in_the_audit(void **state)
{
	struct world *w = world_of(1);
	struct bytes key = BYTES("audit/"), value;
	struct audit_record row;

	(void)state;
	decide_until(w, "drain", "w0", true, 90000);
	assert_int_equal(kv_next(w->kv, key, &key, &value), OK);
	assert_int_equal(audit_record_decode(value, &row), OK);
	assert_int_equal(row.uid, 1000);
	assert_string_equal(row.action, "drain");
	assert_string_equal(row.text, "w0 10101010-1010-1010-1010-101010101010 deadline=90s");
	world_close(w);
}

/* --- draining --- */

/* The worker was told to end what it runs, and says that it did. */
static void end_drained(struct world *w, int i, struct id job, const char *why)
{
	struct fake *f = &w->worker[i];
	struct attempt_report r = {.node = f->id, .kind = REPORT_ENDED, .code = 143};
	struct buffer b;

	snprintf(r.reason, sizeof(r.reason), "%s", why);
	for (uint32_t k = 0; k < f->count; k++)
		if (id_equal(f->held[k].attempt.job, job)) {
			f->held[k].state = HELD_ENDED;
			r.attempt = f->held[k].attempt;
		}
	buffer_init(&b, FRAME_MAX);
	fake_say(w, f, FRAME_REPORT, attempt_report_encode(&r, &b), &b);
	world_pump(w);
}

static void at_its_deadline_what_runs_there_ends_and_on_lost_decides(void **state)
{
	struct world *w = world_of(1);
	struct id restarts = submit_good(w, ON_LOST_RESTART), fails = submit_good(w, ON_LOST_FAIL);

	(void)state;
	w->worker[0].mute = true;
	decide_until(w, "drain", "w0", true, 5000);
	world_pass(w, 4 * SECOND);
	assert_int_equal(w->ends, 0);
	fake_ask(w, &w->worker[0]);
	world_pass(w, 2 * SECOND);
	assert_int_equal(w->ends, 2);
	end_drained(w, 0, restarts, "its worker is drained");
	end_drained(w, 0, fails, "its worker is drained");
	assert_int_equal(look(w, restarts).state, JOB_QUEUED);
	assert_string_equal(why_of(w, restarts), "worker w0 was drained and the deadline passed");
	assert_int_equal(look(w, fails).state, JOB_FAILED);
	assert_int_equal(w->worker[0].count, 0); /* acknowledged */
	world_member(w, 1, MEMBER_ALIVE);
	world_connect(w, 1);
	assert_int_equal(look(w, restarts).attempt, 2);
	world_close(w);
}

static void what_had_not_begun_by_then_waits_again_whatever_its_on_lost(void **state)
{
	struct world *w = world_of(1);
	struct id job = submit_good(w, ON_LOST_FAIL);

	(void)state;
	w->worker[0].mute = true;
	decide_until(w, "drain", "w0", true, 5000);
	world_pass(w, 4 * SECOND);
	fake_ask(w, &w->worker[0]);
	world_pass(w, 2 * SECOND);
	end_drained(w, 0, job, "its worker is drained before it began");
	assert_int_equal(look(w, job).state, JOB_QUEUED);
	assert_int_equal(w->worker[0].count, 0); /* acknowledged */
	world_member(w, 1, MEMBER_ALIVE);
	world_connect(w, 1);
	assert_int_equal(look(w, job).state, JOB_EXECUTING);
	world_close(w);
}

static void a_later_director_keeps_the_deadline(void **state)
{
	struct world *w = world_of(1);
	struct id job = submit_good(w, ON_LOST_HOLD);

	(void)state;
	decide_until(w, "drain", "w0", true, 5000);
	decide_good(w, "drain", "w0"); /* it stays as it was set */
	world_fail_over(w);
	assert_int_equal(w->ends, 0);
	world_pass(w, 3 * SECOND);
	fake_ask(w, &w->worker[0]);
	world_pass(w, 3 * SECOND);
	assert_int_equal(w->ends, 1);
	assert_int_equal(look(w, job).state, JOB_FAILED);
	world_close(w);
}

/* --- settings --- */

static void attach_with(struct world *w, int i, const char *settings)
{
	struct fake *f = &w->worker[i];
	struct attach_request a = {.node = f->id,
				   .boot = f->boot,
				   .serial = ++f->serial,
				   .slots = f->slots,
				   .complete = true,
				   .schema_version = SCHEMA_LATEST,
				   .capabilities = EXEC_CAPS_ALWAYS,
				   .held_count = f->count};
	struct buffer b;

	memcpy(a.machine_boot, f->machine_boot, 16);
	memcpy(a.held, f->held, a.held_count * sizeof(struct held_attempt));
	snprintf(a.shared_settings, sizeof(a.shared_settings), "%s", settings);
	buffer_init(&b, FRAME_MAX);
	fake_say(w, f, FRAME_ATTACH, attach_request_encode(&a, &b), &b);
	world_pump(w);
}

static void who_differs_in_what_must_be_identical_goes_on_and_gets_nothing_new(void **state)
{
	struct world *w = world_of(1);
	struct id first = submit_good(w, ON_LOST_RESTART), second;

	(void)state;
	attach_with(w, 0, "protocol=1 lease_s=20");
	second = submit_good(w, ON_LOST_RESTART);
	assert_string_equal(why_of(w, second),
			    "1 incompatible (lease_s is 20, the director's 10); no worker is free");
	end_job(w, 0, first, 0);
	assert_int_equal(look(w, first).state, JOB_DONE);
	assert_int_equal(look(w, second).state, JOB_QUEUED);
	attach_with(w, 0, "lease_s=10 protocol=1 unheard_of=5");
	assert_int_equal(look(w, second).state, JOB_EXECUTING);
	world_close(w);
}

/* Gossip says that it lives a later life: what attaches is its copy, or itself before its disk was put back. */
static void an_earlier_life_of_a_worker_is_refused(void **state)
{
	struct world *w = world_of(1);
	struct node_info facts = {.id = w->worker[0].id, .boot = 7, .roles = ROLE_WORKER};
	struct notification t = {
		.kind = NOTIFY_MEMBER,
		.member = {.view = VIEW_ALL, .state = MEMBER_ALIVE, .info = &facts}};

	(void)state;
	world_tell(w, w->leader, &t);
	w->worker[0].boot = 6;
	world_cut(w, 0);
	world_connect(w, 0);
	assert_false(w->worker[0].attached);
	assert_string_equal(w->worker[0].refused, "the cluster knows a newer boot of this node; "
						  "its data directory was copied or restored");
	w->worker[0].boot = 7;
	world_cut(w, 0);
	world_connect(w, 0);
	assert_true(w->worker[0].attached);
	world_close(w);
}

/* --- removed, and back --- */

/* A job that holds is left with a worker that was removed and has come back with it. */
static struct world *world_of_ghost(struct id *job)
{
	struct world *w = world_of(1);

	*job = submit_good(w, ON_LOST_HOLD);
	world_cut(w, 0);
	refuses(decide(w, "remove", "w0"), EXIT_ERROR,
		"cannot remove the worker yet: 1 job(s) may still run on w0; its lease expires in "
		"12 s; see --powered-off");
	world_pass(w, LEASE_OVER_US);
	decide_good(w, "remove", "w0");
	assert_int_equal(look(w, *job).state, JOB_EXECUTING);
	refuses(decide(w, "enable", "w0"), EXIT_USAGE,
		"no worker is called w0: see `witan workers`");
	world_connect(w, 0);
	assert_true(w->worker[0].attached);
	assert_true(look(w, *job).unknown);
	assert_int_equal(w->worker[0].count, 1);
	assert_int_equal(w->ends, 0);
	return w;
}

static void a_ghost_neither_ends_nor_counts_until_it_is_restored(void **state)
{
	struct id job;
	struct world *w = world_of_ghost(&job);

	(void)state;
	end_job(w, 0, job, 3);
	assert_int_equal(look(w, job).state, JOB_EXECUTING);
	assert_int_equal(w->worker[0].count, 1); /* it keeps the result */
	world_fail_over(w);
	assert_true(look(w, job).unknown);
	decide_good(w, "restore", "w0");
	assert_false(look(w, job).unknown);
	end_job(w, 0, job, 3);
	assert_int_equal(look(w, job).state, JOB_FAILED);
	assert_int_equal(look(w, job).exit_code, 3);
	world_close(w);
}

static void a_ghost_that_is_discarded_ends(void **state)
{
	struct id job;
	struct world *w = world_of_ghost(&job);

	(void)state;
	decide_good(w, "discard", "w0");
	assert_int_equal(look(w, job).state, JOB_FAILED);
	assert_string_equal(why_of(w, job),
			    "discarded by an operator after its worker was removed");
	assert_int_equal(w->ends, 1);
	assert_int_equal(w->worker[0].count, 0);
	world_close(w);
}

static bool is_registered(const struct world *w, int i)
{
	struct state_key key = state_key_worker(w->worker[i].id);
	struct bytes row;

	return kv_get(w->kv, state_key_bytes(&key), &row) == OK;
}

static void who_leaves_for_good_is_struck_off_by_its_own_word_only(void **state)
{
	struct world *w = world_of(2);

	(void)state;
	refuses(decide(w, "leave", "w0"), EXIT_ERROR,
		"a leave request must come from the node itself; run `witan node leave` there");
	assert_true(is_registered(w, 0));
	w->worker[0].mute = true; /* it attaches no more */
	say_leave(w, 0);
	assert_false(is_registered(w, 0));
	refuses(decide(w, "drain", "w0"), EXIT_USAGE,
		"no worker is called w0: see `witan workers`");
	world_close(w);
}

/* What registers it and what strikes it off stand in one batch. */
static void who_comes_and_leaves_at_once_is_not_registered(void **state)
{
	struct world *w = world_of(1);
	struct fake *f = &w->worker[1];

	(void)state;
	f->connected = true;
	f->link = ++w->link;
	world_link(w, f, true);
	fake_attach(w, f);
	f->mute = true;
	say_leave(w, 1);
	assert_false(is_registered(w, 1));
	assert_false(f->attached);
	world_close(w);
}

/* --- an agent is started again --- */

static void announce_restart(struct world *w, int i)
{
	struct fake *f = &w->worker[i];
	struct lease_request a = {.node = f->id, .sent_us = w->now_us, .restarting = true};
	struct buffer b;

	buffer_init(&b, FRAME_MAX);
	fake_say(w, f, FRAME_LEASE_REQUEST, lease_request_encode(&a, &b), &b);
	world_pump(w);
	assert_true(f->lease_us == w->now_us + 9 * LEASE_MS * UINT64_C(1000));
}

static void an_announced_restart_may_take_as_long_as_it_was_granted(void **state)
{
	struct world *w = world_of(2);
	struct id job = submit_good(w, ON_LOST_RESTART);
	int at = id_equal(look(w, job).worker, w->worker[0].id) ? 0 : 1;

	(void)state;
	announce_restart(w, at);
	world_cut(w, at);
	world_pass(w, 5 * LEASE_OVER_US);
	assert_int_equal(look(w, job).attempt, 1);
	world_fail_over(w); /* it knows, and counts from its own beginning */
	world_pass(w, 8 * LEASE_OVER_US);
	assert_int_equal(look(w, job).attempt, 1);
	world_pass(w, 2 * LEASE_OVER_US);
	assert_int_not_equal(look(w, job).state, JOB_EXECUTING);
	world_close(w);
}

static void once_that_is_over_a_loss_is_found_out_as_soon_as_any(void **state)
{
	struct world *w = world_of(1);
	struct id job = submit_good(w, ON_LOST_RESTART);

	(void)state;
	announce_restart(w, 0);
	world_cut(w, 0);
	world_connect(w, 0);
	for (int i = 0; i < 30; i++) {
		fake_ask(w, &w->worker[0]);
		world_pass(w, 4 * SECOND);
	}
	world_fail_over(w);
	world_cut(w, 0);
	world_pass(w, LEASE_OVER_US + SECOND);
	assert_int_equal(look(w, job).state, JOB_QUEUED);
	world_close(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(what_is_no_worker_or_more_than_one_is_refused),
		cmocka_unit_test(dead_worker_is_not_advised_to_leave),
		cmocka_unit_test(a_disabled_worker_gets_nothing_new_from_any_director),
		cmocka_unit_test(it_counts_before_its_commit_and_no_longer_when_that_fails),
		cmocka_unit_test(a_person_is_found_in_the_audit),
		cmocka_unit_test(at_its_deadline_what_runs_there_ends_and_on_lost_decides),
		cmocka_unit_test(what_had_not_begun_by_then_waits_again_whatever_its_on_lost),
		cmocka_unit_test(a_later_director_keeps_the_deadline),
		cmocka_unit_test(
			who_differs_in_what_must_be_identical_goes_on_and_gets_nothing_new),
		cmocka_unit_test(a_ghost_neither_ends_nor_counts_until_it_is_restored),
		cmocka_unit_test(a_ghost_that_is_discarded_ends),
		cmocka_unit_test(who_leaves_for_good_is_struck_off_by_its_own_word_only),
		cmocka_unit_test(who_comes_and_leaves_at_once_is_not_registered),
		cmocka_unit_test(an_announced_restart_may_take_as_long_as_it_was_granted),
		cmocka_unit_test(once_that_is_over_a_loss_is_found_out_as_soon_as_any),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
