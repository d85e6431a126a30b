/* A blob is synced before it gets its name, except in a worker's cache. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "sched/files/transfer/blob_writer.h"

static enum err list_nothing(void *self, const char *directory,
			     void (*visit)(void *context, const char *name), void *context)
{
	(void)self;
	(void)directory;
	(void)visit;
	(void)context;
	return OK;
}

static bool syncs_blob_of_two_chunks(bool is_cache)
{
	static const uint8_t chunk[FILE_CHUNK_MAX];
	const struct event done = {.kind = EVENT_DISK, .disk.token = 1};
	struct outbox *outbox = outbox_open();
	struct blob_table table;
	bool has_synced = false;

	blob_table_init(&table, BLOB_SIZE_MAX, &(struct disk_reader){.list = list_nothing}, 0);
	table.is_cache = is_cache;
	struct blob_writer *w = blob_writer_open(&table, done.disk.token, 0);

	for (int i = 0; i < 2; i++)
		blob_writer_append(w, bytes_of(chunk, sizeof(chunk)), outbox);
	blob_writer_finish(w, NULL, outbox);
	while (w->state == BLOB_PENDING)
		blob_writer_step(w, &done, outbox);
	assert_int_equal(w->state, BLOB_READY);
	for (size_t i = 0; i < outbox_count(outbox); i++)
		has_synced = has_synced || outbox_at(outbox, i)->kind == EFFECT_SYNC;
	blob_writer_close(w, outbox);
	blob_table_fini(&table);
	outbox_close(outbox);
	return has_synced;
}

static void only_a_cache_goes_without_a_sync(void **state)
{
	(void)state;
	assert_true(syncs_blob_of_two_chunks(false));
	assert_false(syncs_blob_of_two_chunks(true));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_a_cache_goes_without_a_sync),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
