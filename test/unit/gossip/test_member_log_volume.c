/* Above log_members_max, the log grows with the changes and not with the members. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "gossip/member_log.h"

#define SECOND      UINT64_C(1000000)
#define LIST_MAX    256u
#define CHANGES     60u
#define CHANGEABLE  20u /* the members in slots 1 to 20 */
#define BLOCK_LINES 4u  /* without its rows */

struct world {
	struct member_log log;
	struct member_table table;
	struct node_info_cache *cache;
	struct outbox *outbox;
	struct rng table_rng;
	uint64_t now_us;
	uint32_t entries, lines, duplicate_warnings;
};

static void count_output(struct world *w)
{
	for (size_t i = 0; i < outbox_count(w->outbox); i++) {
		const char *text = outbox_at(w->outbox, i)->log.text;

		w->entries++;
		w->duplicate_warnings += strstr(text, "not unique") != NULL;
		for (; text != NULL; text = strchr(text + 1, '\n'))
			w->lines++;
	}
	outbox_clear(w->outbox);
}

static void advance(struct world *w, uint64_t delay_us)
{
	const uint64_t end_us = w->now_us + delay_us;

	while (member_log_deadline_us(&w->log) <= end_us) {
		if (member_log_deadline_us(&w->log) > w->now_us)
			w->now_us = member_log_deadline_us(&w->log);
		assert_true(member_log_begin_flush(&w->log, w->now_us));
		assert_true(member_log_flush(&w->log, &w->table, id_none, w->now_us, w->outbox));
	}
	w->now_us = end_us;
	count_output(w);
}

/* The first member is this node. */
static void add_member(struct world *w, const char *name, uint32_t host)
{
	const bool is_self = w->table.slot_count == 0;
	struct node_info info = {
		.id = id_random(&w->table_rng),
		.boot = 1,
		.roles = ROLE_WORKER,
		.addr = addr_v4(10, 0, (uint8_t)(host >> 8), (uint8_t)host, 8081),
	};

	snprintf(info.name, sizeof(info.name), "%s", name);
	member_table_add(&w->table, node_info_cache_intern(w->cache, &info), 0, is_self,
			 &w->table_rng, w->now_us);
	if (is_self)
		return;
	member_log_event(&w->log, LOG_EVENT_JOINED, &info, w->now_us, w->outbox);
	member_log_joined(&w->log, &info, w->now_us);
}

/* Start a node, and let it sync with a cluster of `size` members. The counts begin at that sync. */
static void world_init(struct world *w, uint32_t size)
{
	char name[16];

	*w = (struct world){.cache = node_info_cache_open(), .outbox = outbox_open()};
	rng_init(&w->table_rng, 1);
	member_table_init(&w->table);
	member_log_init(&w->log, VIEW_ALL, LIST_MAX, 0, 0);
	add_member(w, "self", 0);
	advance(w, SECOND);
	w->entries = w->lines = 0;
	member_log_peer_size(&w->log, size);
	for (uint32_t host = 1; host < size; host++) {
		snprintf(name, sizeof(name), "h%u", (unsigned)host);
		add_member(w, name, host);
	}
	member_log_adopt_version(&w->log, 0, w->now_us);
	advance(w, 60 * SECOND);
}

static void world_fini(struct world *w)
{
	member_log_fini(&w->log);
	member_table_fini(&w->table, w->cache);
	node_info_cache_close(w->cache);
	outbox_close(w->outbox);
}

static void set_state(struct world *w, uint32_t slot, enum member_state state)
{
	member_table_set_state(&w->table, slot, state, member_table_at(&w->table, slot)->boot + 1,
			       0, &w->table_rng, w->now_us);
}

static void change_a_member(struct world *w, struct rng *rng)
{
	const uint32_t slot = 1 + (uint32_t)rng_below(rng, CHANGEABLE);
	const struct member *member = member_table_at(&w->table, slot);
	const struct member_failure failure = {.size_before = w->table.live.count + 1};
	const uint64_t choice = rng_below(rng, 3);
	struct node_info info;

	node_info_cache_expand(member->info, &info);
	if (!member_is_live(member)) {
		set_state(w, slot, MEMBER_ALIVE);
		member_log_returned(&w->log, &info, true, SECOND, w->now_us, w->outbox);
		member_log_joined(&w->log, &info, w->now_us);
	} else if (choice == 0) {
		set_state(w, slot, MEMBER_DEAD);
		member_log_failure(&w->log, &info, &failure, w->now_us, w->outbox);
	} else if (choice == 1) {
		set_state(w, slot, MEMBER_LEFT);
		member_log_event(&w->log, LOG_EVENT_LEFT, &info, w->now_us, w->outbox);
		member_log_left(&w->log, &info, w->now_us);
	} else {
		member_log_event(&w->log, LOG_EVENT_RESTARTED, &info, w->now_us, w->outbox);
		member_log_restarted(&w->log, &info, w->now_us);
	}
}

/* Returns the number of lines for the changes that `seed` chooses. */
static uint32_t lines_for_changes(uint32_t size, uint64_t seed)
{
	struct world w;
	struct rng rng;

	world_init(&w, size);
	w.lines = 0;
	rng_init(&rng, seed);
	for (uint32_t i = 0; i < CHANGES; i++) {
		change_a_member(&w, &rng);
		advance(&w, rng_below(&rng, (30 * SECOND) >> rng_below(&rng, 10)));
		member_log_adopt_version(&w.log, w.log.version + rng_below(&rng, 3), w.now_us);
		advance(&w, rng_below(&rng, 2) * 2 * SECOND);
	}
	advance(&w, 3600 * SECOND);
	world_fini(&w);
	return w.lines;
}

static void the_same_changes_write_as_many_lines_at_any_size(void **state)
{
	(void)state;
	for (uint64_t seed = 1; seed <= 20; seed++) {
		const uint32_t lines = lines_for_changes(300, seed);

		/* Each change has an entry and a row, and at most a block of its own. */
		assert_in_range(lines, 2 * CHANGES, (2 + BLOCK_LINES) * CHANGES);
		assert_int_equal(lines_for_changes(2000, seed), lines);
	}
}

static void the_first_sync_with_a_large_view_is_one_entry(void **state)
{
	struct world w;
	(void)state;

	world_init(&w, 2000);
	assert_int_equal(w.entries, 1);
	assert_int_equal(w.lines, BLOCK_LINES);
	add_member(&w, "late", 2000);
	advance(&w, 60 * SECOND);
	assert_int_equal(w.entries, 3); /* a later join has its own entry and block */
	world_fini(&w);
}

static void the_first_sync_with_a_small_view_names_every_member(void **state)
{
	struct world w;
	(void)state;

	world_init(&w, LIST_MAX);
	assert_int_equal(w.entries, (LIST_MAX - 1) + 1);
	world_fini(&w);
}

static void a_name_on_two_machines_is_reported_once(void **state)
{
	struct world w;
	(void)state;

	world_init(&w, 300);
	add_member(&w, "h7", 7); /* a second node on that machine */
	advance(&w, 60 * SECOND);
	assert_int_equal(w.duplicate_warnings, 0);
	add_member(&w, "h8", 400);
	advance(&w, 60 * SECOND);
	assert_int_equal(w.duplicate_warnings, 1);
	set_state(&w, 9, MEMBER_DEAD);
	add_member(&w, "h9", 401); /* a replacement */
	advance(&w, 60 * SECOND);
	assert_int_equal(w.duplicate_warnings, 1);
	world_fini(&w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_same_changes_write_as_many_lines_at_any_size),
		cmocka_unit_test(the_first_sync_with_a_large_view_is_one_entry),
		cmocka_unit_test(the_first_sync_with_a_small_view_names_every_member),
		cmocka_unit_test(a_name_on_two_machines_is_reported_once),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
