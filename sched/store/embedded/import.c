/* Writes a restored map as a snapshot, and a WAL that starts after it. */
#include "sched/store/embedded/import.h"

#include "sched/store/embedded/snapshot.h"
#include "sched/store/raft/wal.h"

enum { SNAPSHOT_INDEX = 1, SYNC_TOKEN = 1 };

static struct generation parent_generation(const struct embedded_import *import)
{
	struct generation parent = generation_first(import->origin.store);

	if (import->parent != NULL)
		return *import->parent;
	if (import->origin.generation > 1) {
		parent = generation_child(&parent, import->origin.generation_id);
		parent.number = import->origin.generation;
	}
	return parent;
}

static struct generation next_generation(const struct embedded_import *import,
					 const struct generation *parent)
{
	struct generation gen = generation_child(parent, import->generation_id);

	gen.voters.count = 1;
	gen.voters.members[0] = (struct raft_member){
		.voter = import->voter, .node = import->node, .scheduler = true, .votes = true};
	/* Base index 0 marks a restore, and any other with base term 0 a migration. */
	gen.base_index = import->is_lossless ? SNAPSHOT_INDEX : 0;
	gen.node = import->node;
	gen.uid = import->uid;
	gen.wall_us = import->wall_us;
	return gen;
}

static enum err drain(const struct embedded_import *import, struct outbox *outbox)
{
	enum err err = OK;

	for (size_t i = 0; i < outbox_count(outbox) && err == OK; i++)
		err = import->write(import->context, outbox_at(outbox, i));
	outbox_clear(outbox);
	return err;
}

static enum err write_snapshot(const struct embedded_import *import,
			       const struct snapshot_header *header, struct outbox *outbox)
{
	struct snapshot_writer writer = {0};
	enum err err = OK;

	snapshot_writer_init(&writer, header, import->map);
	while (err == OK && !writer.complete) {
		snapshot_write_chunk(&writer, import->store_key, SYNC_TOKEN, outbox);
		err = drain(import, outbox);
		writer.awaiting_sync = false;
	}
	snapshot_writer_fini(&writer);
	return err;
}

static enum err write_wal(const struct embedded_import *import, const struct generation *gen,
			  uint64_t term, struct outbox *outbox)
{
	struct wal wal;

	wal_init(&wal);
	wal_create(&wal, gen->store, import->voter);
	wal.generation = *gen;
	wal.state.generation = gen->number;
	wal.state.term = term;
	wal_append_generation(&wal);
	wal_append_state(&wal);
	wal_append_base(&wal, SNAPSHOT_INDEX, term);
	wal_flush(&wal, SYNC_TOKEN, outbox);
	wal_fini(&wal);
	return drain(import, outbox);
}

enum err embedded_import(const struct embedded_import *import)
{
	const struct generation parent = parent_generation(import);

	if (parent.number >= GENERATION_MAX)
		return ERR_FULL;

	struct generation gen = next_generation(import, &parent);
	uint64_t term = generation_first_term(gen.number) + 1;
	struct snapshot_header header = {.store = gen.store,
					 .epoch = {gen.number, term},
					 .index = SNAPSHOT_INDEX,
					 .voters_index = SNAPSHOT_INDEX,
					 .voters = gen.voters};
	struct outbox *outbox = outbox_open();
	enum err err = write_snapshot(import, &header, outbox);

	if (err == OK)
		err = write_wal(import, &gen, term, outbox);
	outbox_close(outbox);
	return err;
}
