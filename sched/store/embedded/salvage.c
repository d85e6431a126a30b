/* Applies the valid prefix of a damaged log, and works out what came after it. */
#include "sched/store/embedded/salvage.h"

#include <stdio.h>

#include "core/base/minmax.h"
#include "core/proto/node_info.h"
#include "sched/store/embedded/internal.h"

/* The lost records may include a generation record. Its successor must still descend from it, or
 * the workers would take the two for rivals. */
static struct generation latest_generation(const struct embedded_store *s)
{
	const struct generation *known = &s->generations.latest;
	const struct wal_mark *mark = &s->wal.mark;
	struct generation gen =
		s->wal.generation.number > 1 ? s->wal.generation : generation_first(s->wal.store);

	gen.store = s->wal.store;
	if (id_equal(known->store, gen.store) && known->number > gen.number)
		gen = *known;
	if (mark->generation > gen.number && mark->generation <= GENERATION_MAX) {
		gen = generation_child(&gen, mark->generation_id);
		gen.number = mark->generation;
	}
	gen.number = max_u64(gen.number, s->compaction.snapshot.epoch.generation);
	return gen;
}

enum err embedded_salvage(const struct keyring *keyring, const struct disk_reader *disk,
			  struct embedded_salvage *out, char error[200])
{
	const struct embedded_config config = {
		.roles = ROLE_SCHEDULER, .keyring = keyring, .on_damage = DAMAGE_KEEP_PREFIX};
	struct embedded_store *s = embedded_open(&config, disk, 1, error);

	*out = (struct embedded_salvage){0};
	if (!s)
		return ERR_CORRUPT;
	snprintf(out->damage, sizeof(out->damage), "%s", s->damage.reason);
	if (!id_is_none(s->wal.store))
		out->generation = latest_generation(s);
	out->kept_index = log_last_index(&s->raft.log);
	out->last_index = max_u64(s->wal.mark.last_index, s->wal.last_read_index);
	out->last_sync_us = s->wal.mark.wall_us;
	out->has_peers = damage_has_peers(s) || (s->damage.generation > 0 &&
						 out->generation.number > s->damage.generation);

	const enum err err = commits_apply_whole_log(s);

	if (err == OK)
		out->map = kv_snapshot(s->kv);
	else
		snprintf(error, 200,
			 "cannot apply the log: %s; check the keyring, or in secure mode the "
			 "credentials",
			 err_text(err));
	store_close(embedded_as_store(s));
	return err;
}
