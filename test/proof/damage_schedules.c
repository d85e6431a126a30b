/* Named schedules in which replicas lose synced data. */
#include "test/proof/damage_schedules.h"

#include "test/proof/disk_damage.h"
#include "test/proof/story.h"

#define FIRST_FILE "store/wal-00000001"

static bool has_file(struct world *w, uint32_t at, const char *name)
{
	return shelf_find(&w->node[at].shelf, name, false) != NULL;
}

/* The cut is at the end of a group, so the file itself looks complete. */
void schedule_damaged_sole_voter(struct world *w)
{
	char error[200] = "";

	expect(w, story_settle(w));
	story_commit(w, 0, 8);
	const size_t end = w->node[0].store->wal.end_offset;

	story_commit(w, 0, 1);
	disk_damage_stop_node(w, 0);
	disk_damage_file(w, 0, FIRST_FILE, DISK_DAMAGE_TRUNCATE, end);
	expect(w, !world_start(w, 0, error));
	expect(w, strstr(error, FIRST_FILE) && strstr(error, "witan store salvage"));
	disk_damage_file(w, 0, FIRST_FILE, DISK_DAMAGE_DELETE, 0);
	expect(w, !world_start(w, 0, error));
	expect(w, strstr(error, FIRST_FILE " is missing"));
}

/* The first file loses its last group, which holds the term and vote, and no entry. */
void schedule_damaged_older_file(struct world *w)
{
	char error[200] = "";

	w->base.snapshot_every = 1 << 20;
	expect(w, story_settle(w));
	struct wal *wal = &w->node[0].store->wal;
	const size_t end = wal->end_offset;

	wal_append_state(wal);
	world_fence(w, 0);
	world_run(w, 100 * MS);
	world_commit_of(w, 0, w->base.wal_file_size);
	world_run(w, 100 * MS);
	expect(w, wal->file == 2);
	disk_damage_stop_node(w, 0);
	disk_damage_file(w, 0, FIRST_FILE, DISK_DAMAGE_ZERO_TAIL, end);
	expect(w, !world_start(w, 0, error));
	expect(w, strstr(error, FIRST_FILE));
}

/* Only nodes 0 and 1 have an acknowledged batch. With node 1's vote, node 2 would lead without
 * it. */
void schedule_damaged_voter(struct world *w)
{
	expect(w, story_settle(w));
	const struct id voter = w->node[1].store->wal.voter;
	const size_t end = w->node[1].store->wal.end_offset;

	world_cut(w, 2, true, true);
	const uint64_t token = world_commit(w, 0);

	world_run(w, 100 * MS);
	expect(w, world_is_acked(w, token));
	world_stop(w, 0);
	disk_damage_stop_node(w, 1);
	disk_damage_file(w, 1, FIRST_FILE, DISK_DAMAGE_TRUNCATE, end);
	world_heal(w);
	world_up(w, 1);
	world_run(w, 10000 * MS);
	expect(w, story_leader(w) == NODES_MAX && has_file(w, 1, FIRST_FILE));

	world_up(w, 0);
	world_run(w, 70000 * MS);
	const struct embedded_store *recovered = w->node[1].store;

	expect(w, world_said(&w->node[1], "state set aside"));
	expect(w, raft_is_voter(&recovered->raft) && !id_equal(recovered->wal.voter, voter));
	expect(w, world_map_crc(recovered) == world_map_crc(w->node[0].store));
}

/* The damaged replicas look empty to each other, but must not bootstrap a new store. */
void schedule_damaged_everywhere(struct world *w)
{
	w->base.bootstrap_expect = w->count;
	for (uint32_t i = 0; i < w->count; i++)
		world_up(w, i);
	world_run(w, 5000 * MS);
	expect(w, world_server(w) != NODES_MAX);
	for (uint32_t i = 0; i < w->count; i++)
		disk_damage_stop_node(w, i);
	for (uint32_t i = 0; i < w->count; i++) {
		disk_damage_file(w, i, FIRST_FILE, DISK_DAMAGE_TRUNCATE, 100);
		world_up(w, i);
	}
	world_run(w, 20000 * MS);
	for (uint32_t i = 0; i < w->count; i++) {
		expect(w, w->node[i].store != NULL && embedded_is_empty(w->node[i].store));
		expect(w, has_file(w, i, FIRST_FILE));
		expect(w, world_said(&w->node[i], "witan store salvage"));
	}
}
