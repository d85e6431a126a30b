/* The embedded store in secure mode: keyless witnesses, the rights of workers, and key rotation. */
#include "test/unit/sched/settled.h"

enum { LEADER, STANDBY, WITNESS, WORKER, NODE_COUNT };

static struct world *secure_world(void)
{
	struct world *w = open_world(1, NODE_COUNT, 2, 500);

	w->base.replace_after_ms = 2000;
	world_secure(w);
	assert_true(story_settle(w));
	assert_true(votes(w, WITNESS));
	story_commit(w, LEADER, 5);
	return w;
}

/* The standby is cut off and knows no leader, which is when it accepts the most. */
static struct world *leaderless_world(void)
{
	struct world *w = secure_world();

	world_cut(w, STANDBY, true, true);
	world_run(w, 1000 * MS);
	return w;
}

/* Deliver `msg`, by default for the next term. Returns false if the receiver rejects it. */
static bool deliver(struct world *w, uint32_t from, uint32_t to, struct raft_message msg,
		    const struct raft_entry *entry)
{
	const struct embedded_store *sender = w->node[from].store, *receiver = w->node[to].store;
	const uint64_t rejected = receiver->rejected;
	struct event event = {.kind = EVENT_FRAME};
	struct buffer body;

	msg.store = w->node[STANDBY].store->wal.store;
	msg.generation_tag = 1;
	if (id_is_none(msg.from))
		msg.from = from == WORKER ? (struct id){{77}} : sender->wal.voter;
	msg.to = receiver->wal.voter;
	msg.boot = sender->wal.state.boot;
	msg.nonce = sender->raft.nonce;
	msg.term = msg.term != 0 ? msg.term : raft_term(&receiver->raft) + 1;
	buffer_init(&body, FRAME_MAX);
	struct buffer entries = BUFFER_INIT(FRAME_MAX);

	if (entry != NULL) {
		assert_int_equal(raft_message_encode_entry(entry, &entries), OK);
		msg.append.entries = buffer_bytes(&entries);
	}
	assert_int_equal(raft_message_encode(&msg, &body), OK);
	buffer_fini(&entries);
	event.frame.peer.id = w->node[from].id;
	event.frame.type = FRAME_STORE;
	event.frame.body = buffer_bytes(&body);
	event.frame.worker_only = !w->node[from].scheduler;
	world_step(w, to, &event);
	buffer_fini(&body);
	assert_int_equal(receiver->malformed, 0);
	return receiver->rejected == rejected;
}

static bool deliver_kind(struct world *w, uint32_t from, uint32_t to, enum raft_message_kind kind)
{
	return deliver(w, from, to, (struct raft_message){.kind = kind}, NULL);
}

static bool relay_entry(struct world *w, struct raft_entry entry)
{
	struct raft_message msg = {.kind = RAFT_APPEND_ENTRIES};

	msg.append.prev_index = entry.index - 1;
	msg.append.prev_term = log_term(&raft_of(w, STANDBY)->log, entry.index - 1);
	msg.append.commit_index = entry.index;
	msg.append.count = 1;
	return deliver(w, WITNESS, STANDBY, msg, &entry);
}

static void fail_over_to_lagging_standby(int missed_batches, bool by_snapshot)
{
	struct world *w = secure_world();

	assert_false(keyring_has_store_key(w->node[WITNESS].store->cfg.keyring));
	world_kill(w, STANDBY);
	/* The restart adds a no-op and a configuration. The standby expires, but keeps its vote. */
	world_kill(w, LEADER);
	world_up(w, LEADER);
	world_run(w, 15000 * MS);
	assert_true(votes(w, STANDBY));
	story_commit(w, LEADER, missed_batches);
	const uint32_t crc = world_map_crc(w->node[LEADER].store);

	world_kill(w, LEADER);
	world_kill(w, WITNESS);
	world_up(w, WITNESS);
	world_up(w, STANDBY);
	world_run(w, 6000 * MS);
	assert_int_equal(server(w), STANDBY);
	assert_int_equal(world_map_crc(w->node[STANDBY].store), crc);
	assert_int_equal(world_said(&w->node[STANDBY], "snapshot installed"), by_snapshot);
	assert_int_equal(kv_count(w->node[WITNESS].store->kv), 0);
	end(w);
}

static void keyless_witness_relays_entries_and_snapshots(void **state)
{
	(void)state;
	fail_over_to_lagging_standby(5, false);
	fail_over_to_lagging_standby(300, true);
}

static void witness_cannot_forge_or_commit_entries(void **state)
{
	struct world *w = leaderless_world();
	const struct raft *r = raft_of(w, STANDBY);
	const uint64_t next = log_last_index(&r->log) + 1, term = raft_term(r);
	const struct encryption_context context = {r->wal->store, generation_epoch(term), next, 0};
	struct raft_entry moved = log_entry_at(&r->log, r->voters_index);
	struct buffer sealed;

	(void)state;
	assert_false(relay_entry(w, (struct raft_entry){next, term + 1, ENTRY_NOOP, BYTES("")}));
	moved.index = next;
	assert_false(relay_entry(w, moved));
	/* It knew this key before the conversion. */
	buffer_init(&sealed, FRAME_MAX);
	assert_int_equal(encryption_seal(w->keys.store_key, &context, BYTES("batch"), &sealed), OK);
	assert_false(relay_entry(
		w, (struct raft_entry){next, term, ENTRY_BATCH, buffer_bytes(&sealed)}));
	buffer_fini(&sealed);

	story_commit(w, LEADER, 1);
	assert_true(relay_entry(w, log_entry_at(&raft_of(w, WITNESS)->log, next)));
	assert_int_equal(log_last_index(&r->log), next);
	assert_int_equal(r->commit_index, next - 1);
	end(w);
}

static void witness_cannot_forge_a_snapshot(void **state)
{
	struct world *w = leaderless_world();
	const struct raft *r = raft_of(w, STANDBY);
	const struct snapshot_header header = {r->wal->store, {1, raft_term(r)}, 500, 1, r->voters};
	struct raft_message msg = {.kind = RAFT_INSTALL_SNAPSHOT,
				   .snapshot = {.index = 500, .index_term = raft_term(r)}};
	struct snapshot_writer writer = {0};
	struct outbox *outbox = outbox_open();

	(void)state;
	snapshot_writer_init(&writer, &header, w->node[WITNESS].store->kv);
	writer.tag_key = w->keys.store_key;
	snapshot_write_chunk(&writer, w->keys.store_key, 1, outbox);
	msg.snapshot.chunk = outbox_at(outbox, 1)->disk.body;
	deliver(w, WITNESS, STANDBY, msg, NULL);
	world_run(w, 100 * MS);
	assert_true(world_said(&w->node[STANDBY], "snapshot refused"));
	assert_true(r->commit_index < header.index);
	snapshot_writer_fini(&writer);
	outbox_close(outbox);
	end(w);
}

static void workers_cannot_replace_a_live_leader(void **state)
{
	struct world *w = secure_world();
	const uint64_t term = raft_term(raft_of(w, LEADER));
	const struct raft_message transfer = {.kind = RAFT_REQUEST_VOTE,
					      .vote = {1000, term, true}};

	(void)state;
	for (uint32_t to = LEADER; to <= STANDBY; to++) {
		for (uint32_t from = WITNESS; from <= WORKER; from++) {
			assert_false(deliver_kind(w, from, to, RAFT_APPEND_ENTRIES));
			assert_false(deliver_kind(w, from, to, RAFT_TIMEOUT_NOW));
			assert_false(deliver_kind(w, from, to, RAFT_CLONE_NOTICE));
			assert_false(deliver_kind(w, from, to, RAFT_BOOTSTRAP_WITHDRAW));
			deliver(w, from, to, transfer, NULL);
		}
		assert_false(deliver_kind(w, WORKER, to, RAFT_APPEND_ENTRIES_RESPONSE));
		assert_int_equal(raft_term(raft_of(w, to)), term);
	}
	end(w);
}

static void false_relay_gives_way_to_the_leader_of_its_term(void **state)
{
	struct world *w = leaderless_world();
	const struct raft_message msg = {.kind = RAFT_APPEND_ENTRIES,
					 .term = raft_term(raft_of(w, LEADER))};

	(void)state;
	assert_true(deliver(w, WITNESS, STANDBY, msg, NULL));
	assert_true(deliver(w, LEADER, STANDBY, msg, NULL));
	assert_true(id_equal(raft_of(w, STANDBY)->leader_node, w->node[LEADER].id));
	end(w);
}

static void witness_cannot_exhaust_the_terms(void **state)
{
	struct world *w = secure_world();
	struct raft_message msg = {.kind = RAFT_PRE_VOTE_RESPONSE,
				   .term = generation_first_term(2) - 1};

	(void)state;
	assert_false(deliver(w, WITNESS, STANDBY, msg, NULL));
	msg.term = 1000;
	assert_true(deliver(w, WITNESS, STANDBY, msg, NULL));
	msg.term = 2000;
	assert_false(deliver(w, WITNESS, STANDBY, msg, NULL));
	end(w);
}

static void hello_of_a_worker_has_no_authority(void **state)
{
	struct world *w = secure_world();
	struct raft_message msg = {.kind = RAFT_HELLO,
				   .hello = {.replica = REPLICA_PRESENT,
					     .scheduler = true,
					     .is_leader = true,
					     .supported_schema = 99,
					     .current_schema = 99}};

	(void)state;
	deliver(w, WITNESS, STANDBY, msg, NULL);
	assert_int_equal(w->node[STANDBY].exits, 0);
	deliver(w, WITNESS, WORKER, msg, NULL);
	assert_true(embedded_is_empty(w->node[WORKER].store));
	msg.kind = RAFT_HELLO_RESPONSE;
	msg.from = w->node[STANDBY].store->wal.voter;
	assert_false(deliver(w, WORKER, LEADER, msg, NULL));
	end(w);
}

static void only_schedulers_announce_generations(void **state)
{
	struct world *w = secure_world();
	const struct wal *wal = &w->node[STANDBY].store->wal;
	struct generation next = generation_child(&wal->generation, (struct id){{5}});
	struct buffer record;

	(void)state;
	next.voters = *set(w);
	buffer_init(&record, FRAME_MAX);
	assert_int_equal(generation_encode(&next, &record), OK);
	const struct raft_message msg = {.kind = RAFT_GENERATION, .record = buffer_bytes(&record)};

	assert_false(deliver(w, WITNESS, STANDBY, msg, NULL));
	assert_int_equal(wal->generation.number, 1);
	assert_true(deliver(w, LEADER, STANDBY, msg, NULL));
	assert_int_equal(wal->generation.number, 2);
	buffer_fini(&record);
	end(w);
}

static void workers_cannot_start_a_recovery(void **state)
{
	struct world *w = secure_world();
	const struct rpc_request request = {.method = RPC_CONFIRM_LOSS};
	struct event event = {.kind = EVENT_FRAME, .frame.type = FRAME_REQUEST};
	struct buffer body;

	(void)state;
	buffer_init(&body, FRAME_MAX);
	assert_int_equal(rpc_request_encode(&request, &body), OK);
	event.frame.body = buffer_bytes(&body);
	for (int from_scheduler = 0; from_scheduler < 2; from_scheduler++) {
		event.frame.worker_only = !from_scheduler;
		world_step(w, STANDBY, &event);
		assert_int_equal(w->told.came, from_scheduler);
	}
	buffer_fini(&body);
	end(w);
}

static void recovery_keeps_entries_that_only_a_witness_has(void **state)
{
	struct world *w = open_world(1, 5, 4, 500);
	const struct id_text founder = id_text(w->node[LEADER].id);
	const char *const lost[] = {founder.s, "n2", "n3", NULL};

	(void)state;
	w->base.target_voters = 5;
	world_secure(w);
	assert_true(story_settle(w));
	world_kill(w, STANDBY);
	story_commit(w, LEADER, 10);
	const uint32_t crc = world_map_crc(w->node[LEADER].store);

	for (uint32_t i = 0; i < 4; i++)
		world_kill(w, i);
	world_up(w, STANDBY);
	world_run(w, 40000 * MS);
	for (int execute = 0; execute < 2; execute++) {
		world_call(w, STANDBY, RPC_CONFIRM_LOSS, execute, w->told.facts, lost);
		world_run(w, 8000 * MS);
		assert_true(w->told.came && w->told.code == EXIT_OK);
	}
	assert_int_equal(world_map_crc(w->node[server(w)].store), crc);
	end(w);
}

static void restart_with_witnesses(struct world *w, const char *setting)
{
	w->base.witnesses = setting;
	world_stop(w, LEADER);
	world_stop(w, STANDBY);
	start_all(w);
	world_run(w, 10000 * MS);
}

static void only_listed_workers_are_witnesses(void **state)
{
	struct world *w = secure_world();
	const struct id_text listed = id_text(w->node[WORKER].id);
	char error[200];

	(void)state;
	restart_with_witnesses(w, listed.s);
	assert_true(votes(w, WORKER));
	assert_int_equal(set(w)->count, 3);
	restart_with_witnesses(w, "none");
	assert_int_equal(set(w)->count, 2);
	world_stop(w, LEADER);
	world_run(w, 10000 * MS);
	assert_false(deliver_kind(w, WITNESS, STANDBY, RAFT_APPEND_ENTRIES));
	w->base.witnesses = "worker1";
	assert_false(world_start(w, LEADER, error));
	assert_non_null(strstr(error, "\"worker1\" is not a node id"));
	end(w);
}

static void last_scheduler_keeps_its_vote_when_it_stops(void **state)
{
	struct world *w = secure_world();

	(void)state;
	assert_false(embedded_quorum_depends_on(w->node[LEADER].store, w->node[WITNESS].id));
	world_kill(w, STANDBY);
	world_run(w, 2000 * MS);
	assert_true(embedded_quorum_depends_on(w->node[LEADER].store, w->node[WITNESS].id));
	world_give_up(w, LEADER, false);
	world_run(w, 500 * MS);
	assert_true(w->node[LEADER].given);
	restart_with_witnesses(w, "any");
	assert_true(votes(w, LEADER));
	end(w);
}

static void scheduler_waits_for_a_key_that_it_missed(void **state)
{
	struct world *w = secure_world();

	(void)state;
	world_rotate_keys(w);
	world_grant_keys(w, LEADER);
	story_commit(w, LEADER, 5);
	assert_true(world_said(&w->node[STANDBY], "waiting for a newer store key"));
	world_grant_keys(w, STANDBY);
	world_run(w, 500 * MS);
	assert_int_equal(w->node[STANDBY].store->applied, w->node[LEADER].store->applied);
	assert_int_equal(w->node[STANDBY].exits, 0);
	end(w);
}

static void state_is_reencrypted_after_a_conversion(void **state)
{
	struct world *w = settled_at(1, NODE_COUNT, 2, 500);

	(void)state;
	story_commit(w, LEADER, 70);
	world_stop(w, STANDBY);
	world_secure(w);
	world_up(w, STANDBY);
	story_commit(w, LEADER, 2);
	world_run(w, 1000 * MS);
	const uint32_t crc = world_map_crc(w->node[LEADER].store);

	memset(w->authority->shared_store_key, 0, sizeof(w->authority->shared_store_key));
	restart_with_witnesses(w, "any");
	assert_int_equal(w->node[LEADER].credentials->keyring.other_store_key_count, 0);
	assert_int_equal(world_map_crc(w->node[LEADER].store), crc);
	assert_int_equal(world_map_crc(w->node[STANDBY].store), crc);
	end(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(keyless_witness_relays_entries_and_snapshots),
		cmocka_unit_test(witness_cannot_forge_or_commit_entries),
		cmocka_unit_test(witness_cannot_forge_a_snapshot),
		cmocka_unit_test(workers_cannot_replace_a_live_leader),
		cmocka_unit_test(false_relay_gives_way_to_the_leader_of_its_term),
		cmocka_unit_test(witness_cannot_exhaust_the_terms),
		cmocka_unit_test(hello_of_a_worker_has_no_authority),
		cmocka_unit_test(only_schedulers_announce_generations),
		cmocka_unit_test(workers_cannot_start_a_recovery),
		cmocka_unit_test(recovery_keeps_entries_that_only_a_witness_has),
		cmocka_unit_test(only_listed_workers_are_witnesses),
		cmocka_unit_test(last_scheduler_keeps_its_vote_when_it_stops),
		cmocka_unit_test(scheduler_waits_for_a_key_that_it_missed),
		cmocka_unit_test(state_is_reencrypted_after_a_conversion),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
