/* What a watcher's handler is told, in JSON and as Serf events. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "cli/watcher/json_input.h"
#include "cli/watcher/serf_events.h"
#include "core/base/rng.h"

#define NAMES 6u

static struct watched_member *add(struct member_list *list, uint32_t number, const char *name,
				  const char *address, enum member_state state)
{
	struct watched_member member = {.name = name,
					.address = address,
					.zone = "",
					.roles = "scheduler,worker",
					.labels = "role=web,q=\"=\xff",
					.state = state,
					.matches = state == MEMBER_ALIVE};
	const uint32_t ordered = htobe32(number + 1);

	memcpy(&member.id, &ordered, sizeof(ordered));
	return member_list_add(list, &member);
}

/* The caller frees the results of these two. */
static char *json_text(const struct json_input *input, const struct member_snapshot *now)
{
	char *text;
	size_t len;
	FILE *out = open_memstream(&text, &len);

	json_input_write(input, now, out);
	assert_int_equal(fclose(out), 0);
	/* GCC takes the stream's buffer for a pointer to the local variable. */
	char *copy = strdup(text);

	free(text);
	return copy;
}

static char *serf_text(const struct member_list *told, const struct member_list *now,
		       enum serf_event event)
{
	char *text;
	size_t len;
	FILE *out = open_memstream(&text, &len);

	serf_events_write(told, now, event, out);
	assert_int_equal(fclose(out), 0);
	return text;
}

static void json_has_a_bare_ipv6_address_and_valid_text(void **state)
{
	struct member_snapshot now = {0};

	(void)state;
	add(&now.members, 0, "a\\b", "[fd00::1]:10081", MEMBER_ALIVE);
	char *text = json_text(&(struct json_input){0}, &now);

	assert_non_null(strstr(text, "\"name\":\"a\\\\b\",\"address\":\"[fd00::1]:10081\","
				     "\"ip\":\"fd00::1\",\"state\":\"alive\","
				     "\"roles\":[\"scheduler\",\"worker\"]"));
	assert_non_null(strstr(text, "\"labels\":{\"role\":\"web\",\"q\":\"\\\"="));
	assert_null(strchr(text, 0xff));
	free(text);
	member_list_fini(&now.members);
}

static void one_failure_in_the_largest_cluster_is_one_change(void **state)
{
	struct member_snapshot now = {0};
	struct json_input input = {0};
	char name[16];

	(void)state;
	for (uint32_t i = 0; i < MEMBERS_MAX; i++) {
		snprintf(name, sizeof(name), "n%u", i);
		add(&now.members, i, name, "10.0.0.1:10081", MEMBER_ALIVE);
	}
	json_input_delivered(&input, &now);
	assert_false(json_input_has_changes(&input, &now));
	now.members.items[777].state = MEMBER_DEAD;
	now.members.items[777].matches = false;
	assert_true(json_input_has_changes(&input, &now));
	char *text = json_text(&input, &now);
	const char *change = strstr(text, "{\"type\":\"removed\"");

	assert_non_null(change);
	assert_ptr_equal(strstr(text, "{\"type\""), change);
	assert_null(strstr(change + 1, "{\"type\""));
	assert_true(strstr(text, "\"n777\"") > change);
	free(text);
	member_list_fini(&input.delivered.members);
	member_list_fini(&now.members);
}

/* Each name has an old and a new identity, of which at most one is alive. `expected` gets the last
 * digit of the live one's address, or 0. */
static void random_members(struct rng *rng, struct member_list *list, char expected[NAMES])
{
	char address[] = "10.0.0.0:10081";

	member_list_fini(list);
	memset(expected, 0, NAMES);
	for (uint32_t i = 0; i < 2 * NAMES; i++) {
		const char name[] = {(char)('a' + i % NAMES), '\0'};
		const enum member_state state = (enum member_state)rng_below(rng, MEMBER_LEFT + 1);

		if (state == MEMBER_SUSPECT || (state == MEMBER_ALIVE && expected[i % NAMES]))
			continue;
		address[7] = (char)('1' + rng_below(rng, 2));
		struct watched_member *member = add(list, i, name, address, state);

		member->matches &= rng_below(rng, 4) != 0;
		if (member->matches)
			expected[i % NAMES] = address[7];
	}
}

/* One pass of a handler that keeps a server for each name. A failed run applies some lines. */
static void run_load_balancer(struct rng *rng, struct member_list *told,
			      const struct member_list *now, char servers[NAMES], bool may_fail)
{
	for (enum serf_event event = SERF_NONE + 1; event < SERF_EVENT_COUNT; event++) {
		const bool fails = may_fail && rng_below(rng, 2);
		char *text = serf_text(told, now, event);

		for (const char *line = text; *line; line = strchr(line, '\n') + 1)
			if (event != SERF_UPDATE && (!fails || rng_below(rng, 2)))
				servers[line[0] - 'a'] = (char)(event == SERF_JOIN ? line[9] : 0);
		free(text);
		serf_events_record(told, now, event, !fails);
	}
}

static void serf_handler_reaches_the_final_state_despite_failures(void **state)
{
	struct member_list told = {0}, now = {0};
	char servers[NAMES] = {0}, expected[NAMES];
	struct rng rng;

	(void)state;
	rng_init(&rng, 1);
	for (uint32_t round = 0; round < 2000; round++) {
		const bool may_fail = rng_below(&rng, 3) != 0;

		random_members(&rng, &now, expected);
		run_load_balancer(&rng, &told, &now, servers, may_fail);
		if (may_fail)
			continue;
		assert_memory_equal(servers, expected, NAMES);
		for (enum serf_event event = SERF_NONE + 1; event < SERF_EVENT_COUNT; event++)
			assert_false(serf_events_write(&told, &now, event, NULL));
	}
	member_list_fini(&told);
	member_list_fini(&now);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(json_has_a_bare_ipv6_address_and_valid_text),
		cmocka_unit_test(one_failure_in_the_largest_cluster_is_one_change),
		cmocka_unit_test(serf_handler_reaches_the_final_state_despite_failures),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
