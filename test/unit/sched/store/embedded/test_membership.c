/* Who votes, told as stories of small worlds: joint changes, the pace, votes given up, witnesses. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "test/unit/sched/settled.h"

/* What a node was told of its vote. */
struct told {
	uint32_t count;
	enum vote_release_result gave;
	uint64_t at_us;
	const struct world *w;
};

static bool sits(const struct world *w, uint32_t node)
{
	return voters_find_node(set(w), w->node[node].id) != VOTERS_NONE;
}

/* A node that sits and has no vote; or one that has, and does not lead. */
static uint32_t some(const struct world *w, bool voter)
{
	for (uint32_t i = 0; i < w->count; i++)
		if (sits(w, i) && votes(w, i) == voter && i != server(w))
			return i;
	return NODES_MAX;
}

static bool until(struct world *w, uint64_t ms, bool (*is)(struct world *w))
{
	for (uint64_t i = 0; i < ms; i++) {
		if (is(w))
			return true;
		world_run(w, MS);
	}
	return is(w);
}

/* ---- joint changes ---- */

static uint32_t old_leader;

static bool leader_is_joint(struct world *w)
{
	return voters_is_joint(&raft_of(w, old_leader)->voters);
}

static bool all_are_joint(struct world *w)
{
	for (uint32_t i = 0; i < w->count; i++)
		if (w->node[i].store != NULL && !voters_is_joint(&raft_of(w, i)->voters))
			return false;
	return true;
}

/* Once its set is joint, the leader learns nothing of what the others have. */
static bool drop_answers(struct world *w, uint32_t from, uint32_t to, const struct raft_message *m)
{
	(void)from;
	return to == old_leader && m->kind == RAFT_APPEND_ENTRIES_RESPONSE && leader_is_joint(w);
}

/* ... but from who is in the new set only. */
static uint32_t newcomer;

static bool drop_old_answers(struct world *w, uint32_t from, uint32_t to,
			     const struct raft_message *m)
{
	return from != newcomer && drop_answers(w, from, to, m);
}

/* Once its set is joint, nothing of it gets to the others. */
static bool drop_entries(struct world *w, uint32_t from, uint32_t to, const struct raft_message *m)
{
	(void)to;
	return from == old_leader && m->kind == RAFT_APPEND_ENTRIES && m->append.count > 0 &&
	       leader_is_joint(w);
}

/* Four schedulers of which three vote; a voter dies for good. */
static struct world *one_gone(uint64_t seed, uint32_t *gone, uint32_t *heir)
{
	struct world *w = open_world(seed, 4, 4, 1000);

	w->base.replace_after_ms = 3000;
	start_all(w);
	world_run(w, 6000 * MS);
	old_leader = server(w);
	*gone = some(w, true);
	*heir = some(w, false);
	world_kill(w, *gone);
	return w;
}

static void a_dead_voter_is_swapped_in_one_joint_change(void **state)
{
	uint32_t gone, heir, joint = 0;
	struct world *w = one_gone(200, &gone, &heir);

	(void)state;
	for (int i = 0; i < 10000; i++) {
		world_run(w, MS);
		assert_int_equal(voters_voting_count(set(w)), 3);
		joint += voters_is_joint(set(w));
	}
	assert_true(joint > 0);
	assert_true(votes(w, heir) && !sits(w, gone));
	assert_false(voters_is_joint(set(w)));
	assert_true(world_said(&w->node[0], "by=joint why=\"gone for too long\""));
	end(w);
}

static void what_a_joint_set_commits_both_majorities_have(void **state)
{
	uint32_t gone, heir;
	struct world *w = one_gone(201, &gone, &heir);
	uint64_t before;

	(void)state;
	newcomer = heir;
	w->drop = drop_old_answers;
	assert_true(until(w, 9000, leader_is_joint));
	before = raft_of(w, old_leader)->commit_index;
	assert_true(raft_of(w, old_leader)->voters_index > before);
	world_run(w, 300 * MS);
	assert_int_equal(raft_of(w, old_leader)->commit_index, before);
	end(w);
}

static void a_joint_set_that_a_dead_leader_left_is_ended_by_the_next(void **state)
{
	uint32_t gone, heir;
	struct world *w = one_gone(202, &gone, &heir);

	(void)state;
	w->drop = drop_answers;
	assert_true(until(w, 9000, leader_is_joint));
	assert_true(until(w, 300, all_are_joint));
	w->drop = NULL;
	/* The dead voter is back, so that the old set has its majority; the leader is not. */
	world_kill(w, old_leader);
	world_up(w, gone);
	world_run(w, 3000 * MS);
	assert_int_not_equal(server(w), old_leader);
	assert_false(voters_is_joint(set(w)));
	assert_true(votes(w, heir));
	assert_int_equal(voters_voting_count(set(w)), 3);
	world_up(w, old_leader);
	story_commit(w, server(w), 10);
	end(w);
}

static void a_joint_set_that_nobody_else_has_is_rolled_back(void **state)
{
	uint32_t gone, heir;
	struct world *w = one_gone(203, &gone, &heir);

	(void)state;
	w->drop = drop_entries;
	assert_true(until(w, 9000, leader_is_joint));
	world_cut(w, old_leader, true, true);
	world_up(w, gone);
	world_run(w, 3000 * MS);
	assert_int_not_equal(server(w), old_leader);
	assert_true(voters_is_joint(&raft_of(w, old_leader)->voters));
	w->drop = NULL;
	world_heal(w);
	world_run(w, 2000 * MS);
	assert_false(voters_is_joint(&raft_of(w, old_leader)->voters));
	assert_true(voters_has_vote(&raft_of(w, old_leader)->voters, raft_of(w, gone)->wal->voter));
	assert_int_equal(raft_of(w, old_leader)->voters_index, raft_of(w, server(w))->voters_index);
	end(w);
}

static void one_becomes_three_without_being_two(void **state)
{
	struct world *w = open_world(204, 3, 3, 1000);

	(void)state;
	start_all(w);
	for (int i = 0; i < 5000; i++) {
		world_run(w, MS);
		if (world_server(w) != NODES_MAX)
			assert_int_not_equal(voters_voting_count(set(w)), 2);
	}
	assert_int_equal(voters_voting_count(set(w)), 3);
	end(w);
}

/* ---- the pace ---- */

static void a_better_place_is_not_taken_within_a_minute(void **state)
{
	struct world *w = world_open(205, 4, 3);

	(void)state;
	w->node[0].founder = true;
	for (uint32_t i = 0; i < 4; i++)
		if (i != 2)
			world_up(w, i);
	world_run(w, 5000 * MS);
	assert_true(votes(w, 3));
	world_up(w, 2);
	world_run(w, 50000 * MS);
	assert_true(votes(w, 3) && !votes(w, 2));
	world_run(w, 15000 * MS);
	assert_true(votes(w, 2) && !sits(w, 3));
	assert_true(world_said(&w->node[0], "witness=") || world_said(&w->node[0], "dismissed="));
	end(w);
}

static bool drop_appended(struct world *w, uint32_t from, uint32_t to, const struct raft_message *m)
{
	(void)w, (void)from;
	return to == old_leader && m->kind == RAFT_APPEND_ENTRIES_RESPONSE;
}

static void a_leader_that_can_not_prove_that_it_leads_changes_nothing(void **state)
{
	struct world *w = settled_at(206, 4, 4, 1000);
	uint32_t gone = some(w, true);
	uint64_t index = raft_of(w, 0)->voters_index;

	(void)state;
	old_leader = 0;
	w->drop = drop_appended;
	world_tell_member(w, 0, gone, MEMBER_LEFT);
	world_run(w, 200 * MS);
	assert_true(raft_is_leader(raft_of(w, 0)));
	assert_int_equal(raft_of(w, 0)->voters_index, index);
	w->drop = NULL;
	world_run(w, 1000 * MS);
	assert_true(raft_of(w, server(w))->voters_index > index);
	assert_false(votes(w, gone));
	end(w);
}

/* ---- votes given up ---- */

static void hear(void *with, uint32_t at, const struct notification *t)
{
	struct told *told = with;

	(void)at;
	if (t->kind != NOTIFY_VOTE_RELEASED)
		return;
	told->count++;
	told->gave = t->vote_release.result;
	told->at_us = told->w->now;
}

/* The node ends in order; how long it took to be told, in ms, at most six seconds. */
static uint64_t give_up(struct world *w, uint32_t at, bool leaves, struct told *told)
{
	struct event e = {.kind = EVENT_NOTIFICATION};
	uint64_t began = w->now;

	*told = (struct told){.w = w};
	w->hear = hear;
	w->with = told;
	e.notification.kind = NOTIFY_RELEASE_VOTE;
	e.notification.vote_release.leaving = leaves;
	world_step(w, at, &e);
	for (int i = 0; i < 6000 && told->count == 0; i++)
		world_run(w, MS);
	assert_int_equal(told->count, 1);
	w->hear = NULL;
	return (told->at_us - began) / MS;
}

static void a_follower_that_leaves_is_replaced_before_it_goes(void **state)
{
	struct world *w = settled_at(210, 4, 4, 1000);
	uint32_t leaver = some(w, true), heir = some(w, false);
	struct told told;

	(void)state;
	assert_true(give_up(w, leaver, true, &told) < 500);
	assert_int_equal(told.gave, VOTE_RELEASE_DONE);
	assert_true(!sits(w, leaver) && votes(w, heir));
	/* As long as it is still there it is not seated again. */
	world_run(w, 3000 * MS);
	assert_false(sits(w, leaver));
	end(w);
}

static void one_that_stops_keeps_its_vote_while_the_others_are_a_quorum(void **state)
{
	struct world *w = settled_at(211, 4, 4, 1000);
	uint32_t one = some(w, true);
	struct told told;

	(void)state;
	assert_true(give_up(w, one, false, &told) < 500);
	assert_int_equal(told.gave, VOTE_RELEASE_NOT_NEEDED);
	w->node[one].left = true; /* the views tell no difference */
	world_kill(w, one);
	world_run(w, 9000 * MS);
	assert_true(votes(w, one));
	w->node[one].left = false;
	world_up(w, one);
	world_run(w, 2000 * MS);
	assert_true(votes(w, one));
	end(w);
}

static void one_that_left_without_a_word_is_replaced_at_once(void **state)
{
	struct world *w = settled_at(212, 4, 4, 1000);
	uint32_t one = some(w, true), heir = some(w, false);

	(void)state;
	w->node[one].left = true;
	world_kill(w, one);
	world_run(w, 4000 * MS);
	assert_true(!sits(w, one) && votes(w, heir));
	end(w);
}

static void one_of_two_that_stops_gives_its_vote_up_and_has_it_again(void **state)
{
	struct world *w = settled_at(213, 2, 2, 1000);
	struct told told;
	char text[128];

	(void)state;
	assert_int_equal(voters_voting_count(set(w)), 2);
	assert_string_equal(embedded_fault_tolerance(w->node[0].store, text),
			    "the loss of either stops commits until confirm-loss; nothing "
			    "acknowledged can be lost");
	assert_true(give_up(w, 1, false, &told) < 500);
	assert_int_equal(told.gave, VOTE_RELEASE_DONE);
	assert_true(sits(w, 1) && !votes(w, 1));
	world_kill(w, 1);
	world_run(w, 3000 * MS);
	story_commit(w, 0, 10);
	assert_int_equal(server(w), 0);
	world_up(w, 1);
	world_run(w, 3000 * MS);
	assert_true(votes(w, 1));
	end(w);
}

static void a_leader_that_leaves_hands_over_first(void **state)
{
	struct world *w = settled_at(214, 4, 4, 1000);
	struct told told;

	(void)state;
	assert_true(give_up(w, 0, true, &told) < 500);
	assert_int_equal(told.gave, VOTE_RELEASE_DONE);
	assert_false(raft_is_leader(raft_of(w, 0)));
	world_run(w, 100 * MS);
	assert_int_not_equal(server(w), 0);
	assert_false(sits(w, 0));
	assert_int_equal(voters_voting_count(set(w)), 3);
	end(w);
}

static void a_leader_of_two_that_stops_leaves_the_other_alone(void **state)
{
	struct world *w = settled_at(215, 2, 2, 1000);
	struct told told;

	(void)state;
	assert_true(give_up(w, 0, false, &told) < 500);
	assert_int_equal(told.gave, VOTE_RELEASE_DONE);
	world_kill(w, 0);
	world_run(w, 1000 * MS);
	assert_int_equal(server(w), 1);
	assert_int_equal(voters_voting_count(set(w)), 1);
	story_commit(w, 1, 5);
	end(w);
}

static void the_only_voter_can_not_give_up(void **state)
{
	struct world *w = settled_at(216, 1, 1, 1000);
	struct told told;
	uint64_t took;

	(void)state;
	assert_true(give_up(w, 0, false, &told) < 10); /* it comes back: nobody is waited for */
	assert_int_equal(told.gave, VOTE_RELEASE_FAILED);
	took = give_up(w, 0, true, &told);
	assert_int_equal(told.gave, VOTE_RELEASE_FAILED);
	assert_true(took >= 4900 && took <= 5100);
	assert_int_equal(server(w), 0);
	end(w);
}

static void without_a_leader_a_vote_is_not_given_up_and_nobody_waits_for_ever(void **state)
{
	struct world *w = settled_at(217, 3, 3, 1000);
	struct told told;
	uint64_t took;

	(void)state;
	world_kill(w, 0);
	world_kill(w, 1);
	world_run(w, 1000 * MS);
	took = give_up(w, 2, true, &told);
	assert_int_equal(told.gave, VOTE_RELEASE_FAILED);
	assert_true(took >= 4900 && took <= 5100);
	end(w);
}

static void who_has_no_vote_is_told_so_at_once(void **state)
{
	struct world *w = settled_at(218, 4, 4, 1000);
	struct told told;

	(void)state;
	assert_true(give_up(w, some(w, false), false, &told) < 10);
	assert_int_equal(told.gave, VOTE_RELEASE_NOT_NEEDED);
	end(w);
}

/* ---- replacing machines ---- */

static void failed_voter_is_replaced_within_15_s(void **state)
{
	struct world *w = settled_at(220, 4, 4, 0);

	(void)state;
	/* The second failure is within the rate limit's minute, and hits the leader. */
	for (int i = 0; i < 2; i++) {
		uint32_t failed = i == 0 ? some(w, true) : server(w), spare = some(w, false);

		world_kill(w, failed);
		world_run(w, 15000 * MS);
		assert_true(votes(w, spare));
		world_up(w, failed);
		world_run(w, 5000 * MS);
		assert_true(sits(w, failed) && !votes(w, failed));
	}
	end(w);
}

static void voter_with_a_hung_disk_is_replaced(void **state)
{
	struct world *w = settled_at(226, 4, 4, 0);
	uint32_t hung = some(w, true), spare = some(w, false);

	(void)state;
	w->node[hung].lane_us = w->now + 60000 * MS;
	story_commit(w, 0, 1);
	world_run(w, 15000 * MS);
	assert_true(votes(w, spare) && !votes(w, hung));
	end(w);
}

static void failed_witness_is_replaced_and_learns_of_it(void **state)
{
	struct world *w = settled_at(227, 4, 2, 0);
	uint32_t failed = votes(w, 2) ? 2 : 3, other = failed == 2 ? 3 : 2;

	(void)state;
	world_kill(w, failed);
	world_run(w, 15000 * MS);
	assert_true(votes(w, other));
	world_up(w, failed);
	world_run(w, 5000 * MS);
	assert_false(sits(w, failed));
	assert_false(raft_is_voter(raft_of(w, failed)));
	end(w);
}

static void rolling_restart_moves_no_vote(void **state)
{
	struct world *w = settled_at(221, 4, 4, 0);
	uint32_t spare = some(w, false);
	struct told told;

	(void)state;
	for (uint32_t i = 0; i < 4; i++) {
		give_up(w, i, false, &told);
		world_kill(w, i);
		world_run(w, 8000 * MS);
		world_up(w, i);
		world_run(w, 3000 * MS);
		assert_false(votes(w, spare));
	}
	end(w);
}

static void remove_node(struct world *w, uint32_t node)
{
	struct event event = {.kind = EVENT_NOTIFICATION};

	world_kill(w, node);
	event.notification.kind = NOTIFY_RELEASE_VOTE;
	event.notification.vote_release.node = w->node[node].id;
	event.notification.vote_release.leaving = true;
	world_step(w, server(w), &event);
	world_run(w, 500 * MS);
	assert_false(sits(w, node));
}

static void removal_moves_the_vote_at_once(void **state)
{
	struct world *w = settled_at(222, 5, 5, 0);

	(void)state;
	remove_node(w, some(w, false));
	remove_node(w, some(w, true));
	assert_int_equal(voters_voting_count(set(w)), 3);
	end(w);
}

static void new_leader_does_not_count_on_a_dead_voter(void **state)
{
	struct world *w = settled_at(223, 4, 4, 0);
	struct told told;

	(void)state;
	world_kill(w, some(w, true));
	world_run(w, 1000 * MS);
	world_resign(w, 0, id_none);
	world_run(w, 100 * MS);
	assert_int_not_equal(server(w), 0);
	give_up(w, 0, false, &told);
	assert_int_equal(told.gave, VOTE_RELEASE_DONE);
	world_kill(w, 0);
	world_run(w, 3000 * MS);
	assert_false(votes(w, 0));
	end(w);
}

static void two_voters_can_stop_together_if_there_is_a_spare(void **state)
{
	struct world *w = settled_at(224, 4, 4, 0);
	uint32_t spare = some(w, false);
	struct told told;

	(void)state;
	for (uint32_t i = 1; i < 4; i++) {
		if (i == spare)
			continue;
		give_up(w, i, false, &told);
		world_kill(w, i);
	}
	world_run(w, 3000 * MS);
	assert_true(votes(w, spare));
	end(w);
}

static void dead_schedulers_do_not_keep_a_new_one_out(void **state)
{
	struct world *w = open_world(225, 2, 2, 0);

	(void)state;
	world_up(w, 0);
	world_run(w, 1000 * MS);
	for (uint32_t i = 0; i < STORE_MEMBERS_MAX; i++) {
		struct known_nodes *table = &w->node[0].store->known_nodes;
		struct node_info info = {.id = {{0xee, (uint8_t)i}}, .roles = ROLE_SCHEDULER};

		known_nodes_update(table, VIEW_ALL, MEMBER_ALIVE, &info, w->now);
		assert_non_null(known_nodes_find(table, info.id));
		known_nodes_update(table, VIEW_ALL, MEMBER_DEAD, &info, w->now);
	}
	world_up(w, 1);
	world_run(w, 15000 * MS);
	assert_true(sits(w, 1));
	end(w);
}

/* ---- leaders in trouble ---- */

static void a_leader_that_is_not_answered_steps_down(void **state)
{
	struct world *w = settled_at(240, 3, 3, 1000);

	(void)state;
	world_cut(w, 0, true, false);
	world_run(w, 1000 * MS);
	assert_false(raft_is_leader(raft_of(w, 0)));
	world_run(w, 2000 * MS);
	assert_int_not_equal(server(w), 0);
	story_commit(w, server(w), 5);
	assert_true(w->acked >= 5);
	end(w);
}

static void leadership_moves_under_load_and_loses_nothing(void **state)
{
	struct world *w = settled_at(241, 3, 3, 1000);
	uint32_t moved = 0;

	(void)state;
	for (int i = 0; i < 30; i++) {
		uint32_t at = server(w), next;

		for (int k = 0; k < 40; k++)
			world_commit(w, at);
		next = (at + 1) % 3;
		world_resign(w, at, w->node[next].id);
		for (int k = 0; k < 40; k++)
			world_commit(w, at);
		world_run(w, 150 * MS);
		moved += server(w) == next;
	}
	assert_int_equal(moved, 30);
	assert_true(w->acked >= 30 * 40);
	end(w);
}

static bool is_receiving(struct world *w)
{
	return w->node[3].store->incoming.active;
}

static void the_set_changes_while_a_snapshot_is_shipped(void **state)
{
	struct world *w = open_world(242, 4, 4, 1000);
	struct told told;

	(void)state;
	w->base.snapshot_every = w->base.wal_file_size = 200000;
	for (uint32_t i = 0; i < 3; i++)
		world_up(w, i);
	world_run(w, 5000 * MS);
	for (int i = 0; i < 200; i++)
		world_commit_of(w, 0, 20000);
	world_run(w, 2000 * MS);
	w->delay_min = 20000;
	w->delay_max = 30000;
	world_up(w, 3);
	assert_true(until(w, 5000, is_receiving));
	give_up(w, some(w, true), true, &told);
	assert_int_equal(told.gave, VOTE_RELEASE_DONE);
	world_run(w, 5000 * MS);
	assert_true(world_said(&w->node[3], "snapshot installed: position="));
	assert_true(votes(w, 3));
	assert_int_equal(world_map_crc(w->node[3].store), world_map_crc(w->node[server(w)].store));
	end(w);
}

/* ---- witnesses ---- */

static void a_witness_holds_a_tail_and_brings_a_scheduler_up_to_date_from_its_disk(void **state)
{
	struct world *w = open_world(250, 3, 2, 1000);
	const struct raft_log *log;
	size_t most = 0;

	(void)state;
	w->apart = true; /* the watch wants to see every body */
	w->base.snapshot_every = 64 << 20;
	w->base.wal_file_size = 3 << 20;
	start_all(w);
	world_run(w, 5000 * MS);
	assert_true(votes(w, 2));
	world_kill(w, 1);
	log = &raft_of(w, 2)->log;
	for (int i = 0; i < 24; i++) {
		world_commit_of(w, 0, 300000 + (size_t)i);
		world_run(w, 20 * MS);
		most = log->resident_size > most ? log->resident_size : most;
	}
	assert_int_equal(w->acked, 24);
	assert_true(log->size > 24 * 300000);
	assert_true(most <= WITNESS_TAIL_MAX && most > WITNESS_TAIL_MAX / 2);
	/* A start holds no more than that either. */
	world_kill(w, 2);
	world_up(w, 2);
	log = &raft_of(w, 2)->log;
	assert_true(log->size > 24 * 300000 && log->resident_size <= WITNESS_TAIL_MAX);
	world_kill(w, 0);
	world_up(w, 1);
	for (int i = 0; i < 20000; i++) {
		world_run(w, MS);
		assert_true(log->resident_size <= WITNESS_TAIL_MAX);
	}
	assert_int_equal(server(w), 1);
	assert_int_equal(w->node[1].store->applied, w->node[1].store->raft.commit_index);
	story_commit(w, 1, 3);
	assert_int_equal(w->acked, 27);
	world_up(w, 0);
	world_run(w, 5000 * MS);
	assert_int_equal(world_map_crc(w->node[0].store), world_map_crc(w->node[1].store));
	end(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_dead_voter_is_swapped_in_one_joint_change),
		cmocka_unit_test(what_a_joint_set_commits_both_majorities_have),
		cmocka_unit_test(a_joint_set_that_a_dead_leader_left_is_ended_by_the_next),
		cmocka_unit_test(a_joint_set_that_nobody_else_has_is_rolled_back),
		cmocka_unit_test(one_becomes_three_without_being_two),
		cmocka_unit_test(a_better_place_is_not_taken_within_a_minute),
		cmocka_unit_test(a_leader_that_can_not_prove_that_it_leads_changes_nothing),
		cmocka_unit_test(a_follower_that_leaves_is_replaced_before_it_goes),
		cmocka_unit_test(one_that_stops_keeps_its_vote_while_the_others_are_a_quorum),
		cmocka_unit_test(one_that_left_without_a_word_is_replaced_at_once),
		cmocka_unit_test(one_of_two_that_stops_gives_its_vote_up_and_has_it_again),
		cmocka_unit_test(a_leader_that_leaves_hands_over_first),
		cmocka_unit_test(a_leader_of_two_that_stops_leaves_the_other_alone),
		cmocka_unit_test(the_only_voter_can_not_give_up),
		cmocka_unit_test(without_a_leader_a_vote_is_not_given_up_and_nobody_waits_for_ever),
		cmocka_unit_test(who_has_no_vote_is_told_so_at_once),
		cmocka_unit_test(failed_voter_is_replaced_within_15_s),
		cmocka_unit_test(voter_with_a_hung_disk_is_replaced),
		cmocka_unit_test(failed_witness_is_replaced_and_learns_of_it),
		cmocka_unit_test(rolling_restart_moves_no_vote),
		cmocka_unit_test(removal_moves_the_vote_at_once),
		cmocka_unit_test(new_leader_does_not_count_on_a_dead_voter),
		cmocka_unit_test(two_voters_can_stop_together_if_there_is_a_spare),
		cmocka_unit_test(dead_schedulers_do_not_keep_a_new_one_out),
		cmocka_unit_test(a_leader_that_is_not_answered_steps_down),
		cmocka_unit_test(leadership_moves_under_load_and_loses_nothing),
		cmocka_unit_test(the_set_changes_while_a_snapshot_is_shipped),
		cmocka_unit_test(
			a_witness_holds_a_tail_and_brings_a_scheduler_up_to_date_from_its_disk),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
