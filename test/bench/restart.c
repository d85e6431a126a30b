/* A store as a voter that was killed leaves it: a log with a million entries that no snapshot holds, sealed and summed as
 * ever, written here by the same code that writes it there. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/must.h"
#include "net/os/data_dir.h"
#include "sched/shared/state/batch.h"
#include "sched/store/encryption.h"
#include "sched/store/raft/voters.h"
#include "sched/store/raft/wal.h"
#include "test/bench/bench.h"

enum { VALUE_LEN = 60, RUN_LEN = 256 << 10, KEYS = 100000 };

struct writer {
	struct data_dir shelf;
	struct file_cache opened;
	struct wal wal;
	struct outbox *outbox;
	const struct keyring *ring;
};

static void flush(struct writer *w)
{
	must(wal_flush(&w->wal, 1, w->outbox));
	for (size_t i = 0; i < outbox_count(w->outbox); i++) {
		const struct effect *e = outbox_at(w->outbox, i);

		if (e->kind == EFFECT_APPEND)
			data_dir_append(&w->shelf, &w->opened, e->disk.file, e->disk.offset,
					e->disk.body, e->disk.reserve);
		else if (data_dir_sync(&w->shelf, &w->opened, e->disk.file) != OK)
			bench_fail("the log can not be written");
	}
	outbox_clear(w->outbox);
}

static void put(struct writer *w, uint64_t index, enum raft_entry_kind kind, struct bytes body)
{
	struct raft_entry e = {index, 1, kind, body};

	wal_append_entry(&w->wal, &e);
	if (wal_pending_size(&w->wal) > RUN_LEN)
		flush(w);
}

static void put_voters(struct writer *w, struct id node)
{
	struct voters v = {0};
	struct buffer body;

	voters_add(&v,
		   (struct raft_member){
			   .voter = w->wal.voter, .node = node, .scheduler = true, .votes = true});
	buffer_init(&body, FRAME_MAX);
	must(voters_encode(&v, &body) == OK);
	put(w, 1, ENTRY_VOTERS, buffer_bytes(&body));
	buffer_fini(&body);
}

static void put_batch(struct writer *w, uint64_t index, struct buffer *plain, struct buffer *sealed)
{
	struct encryption_context at = {w->wal.store, {1, 1}, index, 0};
	uint8_t value[VALUE_LEN] = {0};
	struct batch batch;
	uint8_t key[BENCH_KEY_LEN];

	put_u64(value, index);
	batch_init(&batch);
	must(batch_put(&batch, bench_key(index % KEYS, key), bytes_of(value, sizeof(value))) == OK);
	buffer_clear(plain);
	buffer_clear(sealed);
	must(batch_encode(&batch, index, plain) == OK);
	must(encryption_seal(w->ring->store_key, &at, buffer_bytes(plain), sealed) == OK);
	put(w, index, ENTRY_BATCH, buffer_bytes(sealed));
	batch_fini(&batch);
}

void restart_prepare(const char *root, const struct keyring *ring, struct id node, uint64_t entries)
{
	struct writer w = {.ring = ring};
	struct buffer plain, sealed;
	char why[DATA_DIR_ERROR_MAX];

	if (data_dir_open(&w.shelf, root, why) != OK)
		bench_fail("%s", why);
	file_cache_init(&w.opened);
	w.outbox = outbox_open();
	wal_init(&w.wal);
	wal_create(&w.wal, (struct id){{1}}, (struct id){{2}});
	w.wal.state.term = 1;
	wal_append_state(&w.wal);
	buffer_init(&plain, BATCH_MAX);
	buffer_init(&sealed, FRAME_MAX);
	put_voters(&w, node);
	for (uint64_t i = 2; i <= entries; i++)
		put_batch(&w, i, &plain, &sealed);
	flush(&w);
	buffer_fini(&plain);
	buffer_fini(&sealed);
	wal_fini(&w.wal);
	outbox_close(w.outbox);
	file_cache_fini(&w.opened);
	data_dir_close(&w.shelf);
}
