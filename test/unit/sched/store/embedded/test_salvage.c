/* A sole voter's disk is damaged at random: it starts with everything or not at all, and a salvage
 * yields a state that the store once had. */
#include "sched/store/embedded/import.h"
#include "sched/store/embedded/salvage.h"
#include "test/proof/disk_damage.h"
#include "test/unit/sched/settled.h"

#define FIRST_FILE "store/wal-00000001"

enum { SEEDS = 150, BATCHES_MAX = 120, POSITIONS_MAX = 2 * BATCHES_MAX };

struct history {
	struct world *w;
	uint64_t last_index;
	uint32_t map_crc[POSITIONS_MAX]; /* by log index */
};

static uint32_t crc_of(const struct kv *map)
{
	struct bytes key = {0}, value;
	uint32_t crc = 1;

	while (kv_next(map, key, &key, &value) == OK)
		crc = crc32c(crc32c(crc, key), value);
	return crc;
}

static void record_map(struct history *h)
{
	const struct embedded_store *s = h->w->node[0].store;

	while (h->last_index < s->applied)
		h->map_crc[++h->last_index] = crc_of(s->kv);
}

static void commit_batches(struct history *h, uint64_t count)
{
	for (uint64_t i = 0; i < count; i++) {
		world_commit_of(h->w, 0, 100);
		world_run(h->w, 10 * MS);
		record_map(h);
	}
}

static void begin(struct history *h, uint64_t seed, uint32_t file_size)
{
	*h = (struct history){.w = world_open(seed, 1, 1), .map_crc = {1}};
	h->w->base.wal_file_size = file_size;
	if (seed % 2 == 0)
		world_secure(h->w);
	assert_true(story_settle(h->w));
	record_map(h);
}

static struct embedded_salvage salvage(struct world *w)
{
	const struct disk_reader disk = shelf_disk(&w->node[0].shelf);
	struct embedded_salvage found;
	char error[200];

	assert_int_equal(embedded_salvage(&w->node[0].credentials->keyring, &disk, &found, error),
			 OK);
	return found;
}

static enum err write_file(void *shelf, const struct effect *effect)
{
	if (effect->kind == EFFECT_APPEND)
		shelf_write(shelf_find(shelf, effect->disk.file, true), effect->disk.offset,
			    effect->disk.body);
	return OK;
}

static void start_next_generation(struct world *w, const struct embedded_salvage *found)
{
	struct wnode *n = &w->node[0];
	const struct embedded_import import = {
		.map = found->map,
		.parent = &found->generation,
		.store_key = n->credentials->keyring.store_key,
		.node = n->id,
		.voter = {{1, (uint8_t)found->generation.number}},
		.generation_id = {{2, (uint8_t)found->generation.number}},
		.write = write_file,
		.context = &n->shelf,
	};

	shelf_fini(&n->shelf);
	assert_int_equal(embedded_import(&import), OK);
	w->apart = true; /* the log starts again at index 1 */
	world_up(w, 0);
	world_run(w, 2000 * MS);
	assert_int_equal(world_server(w), 0);
	assert_int_equal(n->epoch.generation, found->generation.number + 1);
	assert_int_equal(crc_of(n->store->kv), crc_of(found->map));
}

static void damage_is_harmless_or_salvaged_to_an_earlier_state(void **state)
{
	uint32_t refused = 0, partial = 0;

	(void)state;
	for (uint64_t seed = 1; seed <= SEEDS; seed++) {
		struct history h;
		char error[200];

		begin(&h, seed, 2048);
		commit_batches(&h, rng_between(&h.w->rng, 1, BATCHES_MAX));
		disk_damage_random(h.w, 0);
		const struct embedded_salvage found = salvage(h.w);

		assert_int_equal(crc_of(found.map), h.map_crc[found.kept_index]);
		assert_int_equal(found.last_index, h.last_index);
		assert_false(found.has_peers);
		assert_int_equal(world_start(h.w, 0, error), found.damage[0] == '\0');
		if (found.damage[0] == '\0') {
			assert_int_equal(found.kept_index, h.last_index);
		} else {
			refused++;
			partial += found.kept_index > 0 && found.kept_index < h.last_index;
			start_next_generation(h.w, &found);
		}
		kv_close(found.map);
		end(h.w);
	}
	assert_true(refused > SEEDS / 2 && partial > SEEDS / 4);
}

static void damage_before_the_snapshot_loses_nothing(void **state)
{
	struct history h;

	(void)state;
	begin(&h, 1, 1 << 20);
	commit_batches(&h, BATCHES_MAX);
	assert_in_range(h.w->node[0].store->compaction.snapshot.index, 10, h.last_index - 1);
	disk_damage_stop_node(h.w, 0);
	disk_damage_file(h.w, 0, FIRST_FILE, DISK_DAMAGE_ZERO_SECTOR, 0);
	const struct embedded_salvage found = salvage(h.w);

	assert_int_equal(found.kept_index, h.last_index);
	assert_int_equal(crc_of(found.map), h.map_crc[h.last_index]);
	kv_close(found.map);
	end(h.w);
}

static void missing_file_keeps_the_files_before_it(void **state)
{
	struct history h;

	(void)state;
	begin(&h, 1, 1024);
	commit_batches(&h, 20);
	const struct raft_log *log = &h.w->node[0].store->raft.log;
	uint64_t kept = 0;

	while (log_file(log, kept + 1) < 3)
		kept++;
	assert_true(h.w->node[0].store->wal.file > 3);
	disk_damage_stop_node(h.w, 0);
	disk_damage_file(h.w, 0, wal_name(3).s, DISK_DAMAGE_DELETE, 0);
	const struct embedded_salvage found = salvage(h.w);

	assert_int_equal(found.kept_index, kept);
	kv_close(found.map);
	end(h.w);
}

static void lost_generation_record_is_still_superseded(void **state)
{
	struct history h;

	(void)state;
	begin(&h, 1, 2048);
	disk_damage_stop_node(h.w, 0);
	const struct embedded_salvage first = salvage(h.w);

	start_next_generation(h.w, &first);
	const struct generation second = h.w->node[0].store->wal.generation;

	disk_damage_stop_node(h.w, 0);
	disk_damage_file(h.w, 0, FIRST_FILE, DISK_DAMAGE_DELETE, 0);
	const struct embedded_salvage found = salvage(h.w);

	start_next_generation(h.w, &found);
	assert_int_equal(generation_compare(&second, &h.w->node[0].store->wal.generation),
			 GENERATION_OLDER);
	kv_close(first.map);
	kv_close(found.map);
	end(h.w);
}

/* As in a data directory of an earlier release, or after a power failure. */
static void missing_or_invalid_mark_is_no_damage(void **state)
{
	(void)state;
	for (int kind = 0; kind < DISK_DAMAGE_KIND_COUNT; kind++) {
		struct history h;

		begin(&h, 1, 2048);
		commit_batches(&h, 20);
		disk_damage_stop_node(h.w, 0);
		disk_damage_file(h.w, 0, WAL_MARK_FILE, (enum disk_damage)kind, 69);
		world_up(h.w, 0);
		world_run(h.w, 2000 * MS);
		assert_non_null(h.w->node[0].store);
		assert_int_equal(crc_of(h.w->node[0].store->kv), h.map_crc[h.last_index]);
		end(h.w);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(damage_is_harmless_or_salvaged_to_an_earlier_state),
		cmocka_unit_test(damage_before_the_snapshot_loses_nothing),
		cmocka_unit_test(missing_file_keeps_the_files_before_it),
		cmocka_unit_test(lost_generation_record_is_still_superseded),
		cmocka_unit_test(missing_or_invalid_mark_is_no_damage),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
