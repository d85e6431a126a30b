#include "test/unit/sched/crew_world.h"

#include "core/base/rng.h"

static const char *why(struct worker_table *crew, struct worker_group *g, const char *text)
{
	static char out[PLACEMENT_REASON_MAX];
	struct placement_requirements w = {.group = g ? g : crew->groups[0],
					   .constraints = on(text)};

	assert_null(placement_select(crew, &w));
	return placement_pending_reason(crew, &w, out);
}

static void without_a_worker_it_says_so(void **state)
{
	struct worker_table crew;

	(void)state;
	worker_table_init(&crew);
	assert_string_equal(why(&crew, NULL, ""), "no worker has registered yet");
	worker_table_fini(&crew);
}

static void what_stands_in_the_way_is_counted_in_words(void **state)
{
	struct placement_requirements any = {0};
	struct worker_table crew;
	char out[PLACEMENT_REASON_MAX];

	(void)state;
	worker_table_init(&crew);
	any.group = crew.groups[0];
	hand(&crew, 1, 2, "", "")->used_slots = 2;
	assert_string_equal(why(&crew, NULL, ""), "every worker is full: 2 of 2 slots used");
	hand(&crew, 2, 0, "", "");
	worker_entry_detach(hand(&crew, 3, 4, "", ""));
	assert_string_equal(why(&crew, NULL, ""),
			    "1 full, 1 draining, 1 disconnected; no worker is free");
	hand(&crew, 4, 1, "", "");
	assert_string_equal(placement_pending_reason(&crew, &any, out),
			    "a worker is free; waiting for its turn in the queue");
	worker_table_fini(&crew);
}

static void who_asks_for_what_nobody_has_is_told_what_there_is(void **state)
{
	struct worker_group *g;
	struct worker_table crew;

	(void)state;
	worker_table_init(&crew);
	hand(&crew, 1, 1, "eu", "disk=ssd");
	hand(&crew, 2, 1, "us", "disk=hdd,gpu=a100");
	assert_string_equal(why(&crew, NULL, "disk=nvme"),
			    "no worker has disk=nvme; seen: ssd, hdd");
	assert_string_equal(why(&crew, NULL, "rack=7"),
			    "no worker has rack=7; no worker sets rack");
	assert_string_equal(why(&crew, NULL, "zone=us disk=ssd"),
			    "no worker has zone=us and disk=ssd");
	assert_string_equal(why(&crew, NULL, "node=w9"), "no worker has node=w9; seen: w1, w2");
	g = group(&crew, "build", POLICY_ROUND_ROBIN, "w1", "", 0);
	assert_string_equal(why(&crew, g, "disk=hdd"),
			    "no worker in group build has disk=hdd; seen: ssd");
	hand(&crew, 1, 1, "eu", "disk=ssd")->used_slots = 1;
	assert_string_equal(why(&crew, g, ""), "every eligible worker is full: 1 of 1 slots used");
	g = group(&crew, "build", POLICY_ROUND_ROBIN, "w7", "", 0);
	assert_string_equal(why(&crew, g, ""), "no worker is in group build");
	worker_table_fini(&crew);
}

static void constraints_are_held_against_name_id_zone_role_and_labels(void **state)
{
	static const struct {
		const char *on;
		const char *who;
	} cases[] = {
		{"", "1230"},
		{"disk=ssd", "1300"},
		{"disk!=ssd", "2000"},
		{"gpu!=a100", "1200"},
		{"zone=eu", "1200"},
		{"zone=eu disk=ssd", "1000"},
		{"node=w2", "2000"},
		{"node!=w2", "1300"},
		{"node=03000000-0000-0000-0000-000000000000", "3000"},
		{"role=worker", "1230"},
		{"role=scheduler", "0000"},
		{"disk=ss", "0000"},
		{"disk=", "0000"},
	};
	struct worker_table crew;

	(void)state;
	worker_table_init(&crew);
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		struct placement_requirements w = {.group = crew.groups[0],
						   .constraints = on(cases[i].on)};

		hand(&crew, 1, 1, "eu", "disk=ssd")->used_slots = 0;
		hand(&crew, 2, 1, "eu", "disk=hdd")->used_slots = 0;
		hand(&crew, 3, 1, "us", "disk=ssd,gpu=a100")->used_slots = 0;
		crew.groups[0]->last_selected = id_none;
		assert_string_equal(picks(&crew, &w, 4), cases[i].who);
	}
	worker_table_fini(&crew);
}

static void of_whom_nothing_is_known_nothing_holds(void **state)
{
	struct placement_requirements w = {.constraints = on("disk!=ssd")};
	struct worker_table crew;
	struct worker_entry *h;
	char out[PLACEMENT_REASON_MAX];

	(void)state;
	worker_table_init(&crew);
	w.group = crew.groups[0];
	h = hand(&crew, 1, 1, "", "");
	assert_ptr_equal(placement_select(&crew, &w), h);
	h->has_node_info = false;
	assert_null(placement_select(&crew, &w));
	assert_string_equal(placement_reject_reason(&crew, h, &w, out),
			    "its labels are not known yet");
	worker_table_fini(&crew);
}

static void each_comes_in_turn_and_the_full_are_passed_over(void **state)
{
	struct placement_requirements any = {0};
	struct worker_table crew;

	(void)state;
	worker_table_init(&crew);
	any.group = crew.groups[0];
	for (uint8_t n = 1; n <= 4; n++)
		hand(&crew, n, 8, "", "");
	worker_table_find(&crew, (struct id){{3}})->used_slots = 8;
	assert_string_equal(picks(&crew, &any, 6), "124124");
	any.group->last_selected = (struct id){{9}}; /* who is gone by now */
	assert_int_equal(placement_select(&crew, &any)->id.b[0], 1);
	any.group->last_selected = (struct id){{1, 5}};
	assert_int_equal(placement_select(&crew, &any)->id.b[0], 2);
	worker_table_fini(&crew);
}

static void the_first_is_chosen_while_it_is_there_and_again_when_it_returns(void **state)
{
	struct placement_requirements w = {0};
	struct worker_table crew;

	(void)state;
	worker_table_init(&crew);
	for (uint8_t n = 1; n <= 3; n++)
		hand(&crew, n, 9, "", "");
	w.group = group(&crew, "g", POLICY_FIXED_PRIORITY, "w2,w3,w1", "", 0);
	assert_string_equal(picks(&crew, &w, 3), "222");
	worker_entry_detach(worker_table_find(&crew, (struct id){{2}}));
	assert_string_equal(picks(&crew, &w, 3), "333");
	worker_entry_detach(worker_table_find(&crew, (struct id){{3}}));
	assert_string_equal(picks(&crew, &w, 2), "11");
	hand(&crew, 2, 9, "", "");
	assert_string_equal(picks(&crew, &w, 2), "22");
	worker_table_fini(&crew);
}

static void members_come_as_listed_and_by_priority_first(void **state)
{
	struct placement_requirements w = {0};
	struct worker_table crew;

	(void)state;
	worker_table_init(&crew);
	for (uint8_t n = 1; n <= 5; n++)
		hand(&crew, n, 2, "", "");
	w.group = group(&crew, "g", POLICY_ROUND_ROBIN, "w5,w3:10,w1:10,w4:5", "", 0);
	assert_string_equal(picks(&crew, &w, 9), "313144550");
	w.group = group(&crew, "h", POLICY_ROUND_ROBIN, "w2,w2,w9", "", 0);
	assert_int_equal(w.group->member_count, 0); /* not looked at yet */
	assert_string_equal(picks(&crew, &w, 3), "220");
	worker_table_fini(&crew);
}

static void the_least_loaded_is_chosen_by_its_scarcest(void **state)
{
	struct placement_requirements w = {0};
	struct worker_table crew;

	(void)state;
	worker_table_init(&crew);
	hand(&crew, 1, 2, "", "");
	hand(&crew, 2, 4, "", "");
	w.group = group(&crew, "all", POLICY_LEAST_LOADED, "", "", 0);
	assert_string_equal(picks(&crew, &w, 7), "1221220");
	worker_table_fini(&crew);
}

static void one_key_goes_to_one_worker_and_who_leaves_moves_only_its_own(void **state)
{
	uint8_t had[100], counts[6] = {0};
	struct worker_table crew;
	char key[8];

	(void)state;
	worker_table_init(&crew);
	for (uint8_t n = 1; n <= 5; n++)
		hand(&crew, n, 4, "", "");
	for (int round = 0; round < 2; round++) {
		for (uint32_t i = 0; i < 100; i++) {
			struct placement_requirements w = {.group = crew.groups[0]};
			struct worker_entry *h;

			snprintf(key, sizeof(key), "key%u", i);
			w.affinity_key = bytes_str(key);
			h = placement_select(&crew, &w);
			choice_record(w.group, h);
			if (round == 0)
				counts[had[i] = h->id.b[0]]++;
			else if (had[i] == 3)
				assert_int_not_equal(h->id.b[0], 3);
			else
				assert_int_equal(h->id.b[0], had[i]);
		}
		worker_entry_detach(worker_table_find(&crew, (struct id){{3}}));
	}
	for (int n = 1; n <= 5; n++)
		assert_in_range(counts[n], 8, 40);
	worker_table_fini(&crew);
}

static void a_full_group_and_a_full_cluster_say_so(void **state)
{
	struct worker_table crew;
	struct worker_group *g;

	(void)state;
	worker_table_init(&crew);
	hand(&crew, 1, 1, "", "")->used_slots = 1;
	g = group(&crew, "g", POLICY_ROUND_ROBIN, "w1", "", 2);
	worker_group_add_active(&crew, g);
	assert_false(worker_group_is_full(g));
	worker_group_add_active(&crew, g);
	assert_string_equal(why(&crew, g, ""), "group g is at its limit of active jobs: 2");
	group(&crew, "all", POLICY_ROUND_ROBIN, "", "", 2);
	assert_string_equal(why(&crew, NULL, ""), "the cluster is at its limit of active jobs: 2");
	worker_group_remove_active(&crew, g);
	assert_false(worker_group_is_full(crew.groups[0]));
	worker_group_remove_active(&crew, g);
	worker_table_fini(&crew);
}

/* Whatever the group, the constraints and who is there: who is chosen may take it, and nobody is chosen only when nobody
 * may. */
static void every_pick_is_eligible(void **state)
{
	static const char *const labels[] = {"", "disk=ssd", "disk=hdd", "disk=ssd,gpu=a100"};
	static const char *const ons[] = {"", "disk=ssd", "gpu!=a100", "zone=eu disk=hdd"};
	static const char *const members[] = {"", "w1,w2:3,w3:3", "w9,w8:1,w7:1,w6"};
	struct worker_table crew;
	struct rng rng;

	(void)state;
	rng_init(&rng, 5);
	worker_table_init(&crew);
	for (uint32_t round = 0; round < 20000; round++) {
		uint8_t n = (uint8_t)(1 + rng_below(&rng, 9));
		struct worker_entry *h =
			hand(&crew, n, (uint32_t)rng_below(&rng, 4),
			     rng_below(&rng, 2) ? "eu" : "us", labels[rng_below(&rng, 4)]);
		struct placement_requirements w = {.constraints = on(ons[rng_below(&rng, 4)])};
		const char *who = members[rng_below(&rng, 3)];

		h->used_slots = (uint32_t)rng_below(&rng, 3);
		if (rng_below(&rng, 3) == 0)
			worker_entry_detach(h);
		w.group = group(&crew, "g", (enum group_policy)rng_below(&rng, POLICY_COUNT), who,
				who[0] ? "" : ons[rng_below(&rng, 4)], 0);
		w.affinity_key = rng_below(&rng, 4) ? (struct bytes){0} : BYTES("key");
		h = placement_select(&crew, &w);
		for (uint32_t i = 0; i < crew.count && !h; i++)
			assert_int_not_equal(placement_check(&crew, crew.entries[i], &w),
					     PLACEMENT_OK);
		if (!h)
			continue;
		assert_int_equal(placement_check(&crew, h, &w), PLACEMENT_OK);
		assert_true(h->used_slots < h->slots);
		choice_record(w.group, h);
	}
	worker_table_fini(&crew);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(without_a_worker_it_says_so),
		cmocka_unit_test(what_stands_in_the_way_is_counted_in_words),
		cmocka_unit_test(who_asks_for_what_nobody_has_is_told_what_there_is),
		cmocka_unit_test(a_full_group_and_a_full_cluster_say_so),
		cmocka_unit_test(constraints_are_held_against_name_id_zone_role_and_labels),
		cmocka_unit_test(of_whom_nothing_is_known_nothing_holds),
		cmocka_unit_test(each_comes_in_turn_and_the_full_are_passed_over),
		cmocka_unit_test(the_first_is_chosen_while_it_is_there_and_again_when_it_returns),
		cmocka_unit_test(members_come_as_listed_and_by_priority_first),
		cmocka_unit_test(the_least_loaded_is_chosen_by_its_scarcest),
		cmocka_unit_test(one_key_goes_to_one_worker_and_who_leaves_moves_only_its_own),
		cmocka_unit_test(every_pick_is_eligible),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
