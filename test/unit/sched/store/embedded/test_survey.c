/* Without a quorum, every scheduler names the voters of the newest configuration, and confirm-loss
 * keeps what a reachable node has. */
#include "sched/store/embedded/sender_rights.h"
#include "test/unit/sched/settled.h"

#define SECOND           (1000 * MS)
#define CONFIRM_AFTER_US (40 * SECOND)

static struct store_description describe(const struct world *w, uint32_t node)
{
	struct store_description description;

	store_describe(embedded_as_store(w->node[node].store), w->now, &description);
	return description;
}

static void request(struct world *w, uint32_t node, const struct recovery_request *arguments)
{
	AUTO_BUFFER encoded = BUFFER_INIT(FRAME_MAX);
	AUTO_BUFFER body = BUFFER_INIT(FRAME_MAX);
	struct rpc_request call = {.method = RPC_CONFIRM_LOSS};
	struct event event = {.kind = EVENT_FRAME};

	assert_int_equal(recovery_request_encode(arguments, &encoded), OK);
	call.arguments = buffer_bytes(&encoded);
	assert_int_equal(rpc_request_encode(&call, &body), OK);
	event.frame.purpose = PURPOSE_LOCAL;
	event.frame.type = FRAME_REQUEST;
	event.frame.request_id = 1;
	event.frame.body = buffer_bytes(&body);
	w->told.came = false;
	world_step(w, node, &event);
	world_run(w, 5 * SECOND);
	assert_true(w->told.came);
}

/* Returns false if the preview is refused. */
static bool confirm_loss(struct world *w, uint32_t node, struct recovery_request arguments)
{
	request(w, node, &arguments);
	if (w->told.code != EXIT_OK)
		return false;
	arguments.execute = true;
	arguments.digest = w->told.facts;
	request(w, node, &arguments);
	assert_int_equal(w->told.code, EXIT_OK);
	return true;
}

static struct recovery_request loss_of(const char *first, const char *second)
{
	struct recovery_request arguments = {.name_count = 2};

	snprintf(arguments.names[0], sizeof(arguments.names[0]), "%s", first);
	snprintf(arguments.names[1], sizeof(arguments.names[1]), "%s", second);
	return arguments;
}

static void power_off_all(struct world *w)
{
	for (uint32_t i = 0; i < w->count; i++)
		world_kill(w, i);
	world_run(w, 10 * SECOND);
}

/* The votes move from n1 and n2 to n3 and n4. Then only n0 to n2 start again. */
static struct world *after_gradual_shutdown(uint32_t *state_crc)
{
	struct world *w = settled_at(1, 5, 5, 0);

	for (uint32_t i = 1; i <= 2; i++) {
		assert_true(votes(w, i));
		world_kill(w, i);
		world_run(w, 20 * SECOND);
	}
	assert_true(votes(w, 3) && votes(w, 4));
	story_commit(w, 0, 10);
	*state_crc = world_map_crc(w->node[0].store);
	power_off_all(w);
	for (uint32_t i = 0; i <= 2; i++)
		world_up(w, i);
	world_run(w, CONFIRM_AFTER_US);
	return w;
}

static void old_schedulers_name_the_machines_that_are_needed(void **state)
{
	uint32_t crc;
	struct world *w = after_gradual_shutdown(&crc);

	(void)state;
	for (uint32_t i = 0; i <= 2; i++) {
		assert_string_equal(describe(w, i).missing.needed, "1 of n3, n4");
		assert_int_equal(describe(w, i).quorum.healthy, 1);
	}
	world_up(w, 4);
	world_run(w, 20 * SECOND);
	assert_int_equal(describe(w, server(w)).quorum.tolerance, 1);
	end(w);
}

static void an_old_scheduler_confirms_the_loss_and_the_newest_log_wins(void **state)
{
	(void)state;
	for (uint32_t node = 0; node <= 2; node++) {
		uint32_t crc;
		struct world *w = after_gradual_shutdown(&crc);

		assert_string_equal(describe(w, node).missing.lost, "n3 n4");
		assert_true(confirm_loss(w, node, loss_of("n3", "n4")));
		world_run(w, 20 * SECOND);
		for (uint32_t i = 0; i <= 2; i++)
			assert_int_equal(world_map_crc(w->node[i].store), crc);
		end(w);
	}
}

static void a_configuration_is_forgotten_with_the_peer_that_had_it(void **state)
{
	uint32_t crc;
	struct world *w = after_gradual_shutdown(&crc);

	(void)state;
	world_kill(w, 0);
	world_kill(w, 2);
	world_run(w, 10 * SECOND);
	assert_string_equal(describe(w, 1).missing.needed, "1 of n0, n2");
	end(w);
}

/* n1 votes but has missed some commits, which the spare n3 has. The other voters are lost. */
static struct world *with_a_spare_ahead(uint32_t *state_crc)
{
	struct world *w = settled_at(1, 4, 4, 0);

	assert_false(votes(w, 3));
	world_kill(w, 1);
	story_commit(w, 0, 10);
	*state_crc = world_map_crc(w->node[0].store);
	power_off_all(w);
	world_up(w, 1);
	world_up(w, 3);
	world_run(w, CONFIRM_AFTER_US);
	return w;
}

static void only_the_node_that_is_ahead_advises_and_accepts_the_loss(void **state)
{
	uint32_t crc;
	struct world *w = with_a_spare_ahead(&crc);

	(void)state;
	assert_string_equal(describe(w, 1).missing.lost, "");
	assert_string_equal(describe(w, 1).missing.ahead, "n3");
	assert_false(confirm_loss(w, 1, loss_of(id_text(w->node[0].id).s, "n2")));
	assert_non_null(strstr(w->told.text, "run the command there"));

	assert_non_null(strstr(describe(w, 3).missing.lost, " n2"));
	assert_true(confirm_loss(w, 3, loss_of(id_text(w->node[0].id).s, "n2")));
	world_run(w, 5 * SECOND);
	assert_int_equal(world_map_crc(w->node[1].store), crc);
	end(w);
}

static void a_forced_loss_says_whose_entries_it_drops(void **state)
{
	uint32_t crc;
	struct world *w = with_a_spare_ahead(&crc);
	struct recovery_request forced = loss_of(id_text(w->node[0].id).s, "n2");

	(void)state;
	forced.force = true;
	request(w, 1, &forced);
	assert_non_null(strstr(w->told.text, "will be dropped"));
	w->apart = true;
	assert_true(confirm_loss(w, 1, forced));
	assert_int_equal(w->node[1].store->wal.generation.number, 2);
	world_close(w);
}

static void claim_log(struct world *w, uint32_t node, uint64_t index)
{
	const struct peer worker = {.id = {.b = {99}}};
	struct raft_message msg = {.kind = RAFT_PROBE_RESPONSE, .from = worker.id};

	msg.probe_response.last_term = 1000;
	msg.probe_response.last_index = index;
	survey_handle_response(w->node[node].store, &worker, &msg);
}

static void a_worker_whose_claims_change_cannot_prevent_a_forced_loss(void **state)
{
	uint32_t crc;
	struct world *w = after_gradual_shutdown(&crc);
	struct recovery_request forced = loss_of("n3", "n4");

	(void)state;
	forced.force = true;
	claim_log(w, 0, 1000);
	request(w, 0, &forced);
	assert_non_null(strstr(w->told.text, "will be dropped"));
	forced.execute = true;
	forced.digest = w->told.facts;
	claim_log(w, 0, 1001);
	request(w, 0, &forced);
	assert_int_equal(w->told.code, EXIT_OK);
	end(w);
}

/* The log of the lost n0 has been copied to the new machine n3. */
static void a_copy_of_a_lost_voters_log_is_no_survivor(void **state)
{
	struct world *w = open_world(1, 4, 4, 0);

	(void)state;
	for (uint32_t i = 0; i <= 2; i++)
		world_up(w, i);
	world_run(w, 5 * SECOND);
	world_kill(w, 1);
	story_commit(w, 0, 10);
	power_off_all(w);
	shelf_copy(&w->node[3].shelf, &w->node[0].shelf);
	w->apart = true;
	world_up(w, 1);
	world_up(w, 3);
	world_run(w, CONFIRM_AFTER_US);
	assert_false(confirm_loss(w, 1, loss_of(id_text(w->node[0].id).s, "n2")));
	assert_non_null(strstr(w->told.text, "this would drop"));
	assert_string_equal(describe(w, 1).missing.ahead, "n3");
	world_close(w);
}

static void in_secure_mode_a_worker_cannot_name_the_voters(void **state)
{
	struct world *w = settled_at(1, 3, 2, 0);
	struct raft_message msg = {.kind = RAFT_PROBE_RESPONSE};

	(void)state;
	msg.probe_response.voters = bytes_str("any");
	assert_true(sender_rights_admit_worker(w->node[0].store, w->node[2].id, &msg));
	assert_int_equal(msg.probe_response.voters.len, 0);
	end(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(old_schedulers_name_the_machines_that_are_needed),
		cmocka_unit_test(an_old_scheduler_confirms_the_loss_and_the_newest_log_wins),
		cmocka_unit_test(a_configuration_is_forgotten_with_the_peer_that_had_it),
		cmocka_unit_test(only_the_node_that_is_ahead_advises_and_accepts_the_loss),
		cmocka_unit_test(a_forced_loss_says_whose_entries_it_drops),
		cmocka_unit_test(a_worker_whose_claims_change_cannot_prevent_a_forced_loss),
		cmocka_unit_test(a_copy_of_a_lost_voters_log_is_no_survivor),
		cmocka_unit_test(in_secure_mode_a_worker_cannot_name_the_voters),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
