/* Schedulers stop and start in random order. The fault tolerance that the cluster reports must be
 * real, and a confirm-loss that it advises must be accepted. */
#include "sched/director/model/role_monitor.h"
#include "test/unit/sched/settled.h"

enum { SEEDS = 24, STEPS = 12, TICK_MS = 100, RECOVERY_MS = 8000, CONFIRM_AFTER_MS = 4000 };

struct cluster {
	struct world *w;
	struct role_monitor monitors[NODES_MAX];
	struct outbox *outbox;
};

static bool runs(const struct cluster *c, uint32_t node)
{
	return c->w->node[node].store != NULL;
}

static uint32_t stopped_count(const struct cluster *c)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < c->w->count; i++)
		count += !runs(c, i);
	return count;
}

static uint32_t pick(struct cluster *c, bool running)
{
	uint32_t node;

	do
		node = (uint32_t)(rng_next(&c->w->rng) % c->w->count);
	while (runs(c, node) != running);
	return node;
}

static struct store_description describe(const struct cluster *c, uint32_t node)
{
	struct store_description description;

	store_describe(embedded_as_store(c->w->node[node].store), c->w->now, &description);
	return description;
}

static void observe(struct cluster *c, uint32_t node)
{
	struct store *store = embedded_as_store(c->w->node[node].store);
	const struct store_status status = store_status(store);
	const struct store_description description = describe(c, node);
	const struct role_observation observed = {
		.now_us = c->w->now,
		.store = status.state,
		.director = description.director,
		.map = store_map(store),
		.reason = status.reason,
		.missing = status.state == STORE_NO_QUORUM ? &description.missing : NULL,
	};

	role_monitor_turn(&c->monitors[node], &observed, c->outbox);
	outbox_clear(c->outbox);
}

static void advance(struct cluster *c, uint64_t ms)
{
	for (uint64_t elapsed = 0; elapsed < ms; elapsed += TICK_MS) {
		world_run(c->w, TICK_MS * MS);
		for (uint32_t i = 0; i < c->w->count; i++)
			if (runs(c, i))
				observe(c, i);
	}
}

static void start(struct cluster *c, uint32_t node)
{
	world_up(c->w, node);
	role_monitor_init(&c->monitors[node], CONFIRM_AFTER_MS, c->w->now);
}

static void stop(struct cluster *c, uint32_t node)
{
	world_give_up(c->w, node, false);
	for (int i = 0; i < 60 && !c->w->node[node].given; i++)
		advance(c, TICK_MS);
	assert_true(c->w->node[node].given);
	world_stop(c->w, node);
}

static bool commits(struct cluster *c)
{
	for (uint32_t ms = 0; ms < RECOVERY_MS; ms += TICK_MS) {
		const uint32_t director = world_server(c->w);
		const uint64_t token = director == NODES_MAX ? 0 : world_commit(c->w, director);

		advance(c, TICK_MS);
		if (token != 0 && world_is_acked(c->w, token))
			return true;
	}
	return false;
}

static uint32_t reported_tolerance(const struct cluster *c)
{
	const uint32_t director = world_server(c->w);

	return director == NODES_MAX ? 0 : describe(c, director).quorum.tolerance;
}

static struct cluster open_cluster(uint64_t seed, uint32_t schedulers, uint32_t voters,
				   bool shrink_on_stop)
{
	struct cluster c = {.w = open_world(seed, schedulers, schedulers, 1000),
			    .outbox = outbox_open()};

	c.w->base.target_voters = voters;
	c.w->base.confirm_after_ms = CONFIRM_AFTER_MS;
	c.w->base.shrink_on_stop = shrink_on_stop;
	for (uint32_t i = 0; i < schedulers; i++)
		start(&c, i);
	advance(&c, RECOVERY_MS);
	assert_int_equal(reported_tolerance(&c), voters / 2);
	return c;
}

static void close_cluster(struct cluster *c)
{
	outbox_close(c->outbox);
	end(c->w);
}

/* Requests the preview of the confirm-loss that `node` advises. False if it advises none. */
static bool follow_advice(struct cluster *c, uint32_t node)
{
	static const char command[] = "confirm-loss ";
	const char *advice = strstr(c->monitors[node].no_quorum_text, command);
	const char *names[STORE_REPLICAS_MAX + 1];
	char arguments[RPC_ERROR_MAX], *rest;
	uint32_t count = 0;

	if (advice == NULL)
		return false;
	snprintf(arguments, sizeof(arguments), "%s", advice + strlen(command));
	names[0] = strtok_r(arguments, " `", &rest);
	while (names[count] != NULL)
		names[++count] = strtok_r(NULL, " `", &rest);
	world_call(c->w, node, RPC_CONFIRM_LOSS, false, 0, names);
	advance(c, 2500);
	if (!c->w->told.came || c->w->told.code != EXIT_OK)
		fail_msg("seed %d: n%u refuses its own advice: %s", (int)c->w->seed, node,
			 c->w->told.text);
	return true;
}

/* Lets the cluster settle, and follows advice as soon as a node gives it. */
static bool follow_first_advice(struct cluster *c)
{
	for (uint32_t ms = 0; ms < RECOVERY_MS; ms += TICK_MS) {
		advance(c, TICK_MS);
		if (stopped_count(c) < c->w->count && follow_advice(c, pick(c, true)))
			return true;
	}
	return false;
}

/* Cuts the power of as many nodes as the director says that it can lose now. */
static bool survives_reported_loss(struct cluster *c)
{
	const uint32_t tolerance = reported_tolerance(c);

	for (uint32_t i = 0; i < tolerance; i++)
		world_kill(c->w, pick(c, true));
	return tolerance == 0 || commits(c);
}

/* Returns false if a reported tolerance was not real. Counts the advice that was followed. */
static bool run_random_order(uint64_t seed, bool shrink_on_stop, uint32_t *advised)
{
	const uint32_t schedulers = 3 + (uint32_t)(seed % 3), voters = seed % 6 == 5 ? 5 : 3;
	struct cluster c = open_cluster(seed, schedulers, voters, shrink_on_stop);
	const uint32_t tolerance = reported_tolerance(&c);
	bool is_real = true;

	for (uint32_t step = 0; step < STEPS && is_real; step++) {
		const bool stops = stopped_count(&c) <= tolerance;
		const uint32_t limit = stops ? schedulers - stopped_count(&c) : stopped_count(&c);

		for (uint64_t n = 1 + rng_next(&c.w->rng) % limit; n > 0; n--) {
			if (stops)
				stop(&c, pick(&c, true));
			else
				start(&c, pick(&c, false));
			advance(&c, rng_next(&c.w->rng) % 3 * 700);
		}
		*advised += follow_first_advice(&c);
		if (stopped_count(&c) <= tolerance)
			is_real = commits(&c);
		if (is_real && step % 4 == 3)
			is_real = survives_reported_loss(&c);
	}
	close_cluster(&c);
	return is_real;
}

static void reported_tolerance_and_advice_hold_in_any_order(void **state)
{
	uint32_t advised = 0;

	(void)state;
	for (uint64_t seed = 1; seed <= SEEDS; seed++)
		if (!run_random_order(seed, false, &advised))
			fail_msg("seed %d: no commit within the reported tolerance", (int)seed);
	assert_true(advised > 0);
}

static void shrink_on_stop_makes_restart_depend_on_the_last_voter(void **state)
{
	struct cluster c = open_cluster(1, 3, 3, true);

	(void)state;
	assert_int_equal(server(c.w), 0);
	stop(&c, 1);
	advance(&c, 3000);
	stop(&c, 2);
	assert_true(commits(&c));
	assert_int_equal(voters_voting_count(set(c.w)), 1);
	stop(&c, 0);
	start(&c, 1);
	start(&c, 2);
	assert_false(commits(&c));
	start(&c, 0);
	advance(&c, RECOVERY_MS);
	assert_int_equal(reported_tolerance(&c), 1);
	close_cluster(&c);
}

static bool drop_entries_to_spare(struct world *w, uint32_t from, uint32_t to,
				  const struct raft_message *msg)
{
	(void)from;
	return msg->kind == RAFT_APPEND_ENTRIES && msg->append.count > 0 && !votes(w, to);
}

static void needed_voter_waits_for_a_spare_that_is_catching_up(void **state)
{
	struct cluster c = open_cluster(2, 4, 3, false);

	(void)state;
	assert_true(server(c.w) == 0 && !votes(c.w, 3));
	c.w->drop = drop_entries_to_spare;
	assert_true(commits(&c));
	advance(&c, 2000);
	stop(&c, 1);
	advance(&c, 2000);
	world_give_up(c.w, 2, false);
	advance(&c, 300);
	assert_false(c.w->node[2].given);
	c.w->drop = NULL;
	advance(&c, 3000);
	assert_true(c.w->node[2].given);
	world_stop(c.w, 2);
	assert_true(commits(&c));
	assert_int_equal(voters_voting_count(set(c.w)), 3);
	close_cluster(&c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(reported_tolerance_and_advice_hold_in_any_order),
		cmocka_unit_test(shrink_on_stop_makes_restart_depend_on_the_last_voter),
		cmocka_unit_test(needed_voter_waits_for_a_spare_that_is_catching_up),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
