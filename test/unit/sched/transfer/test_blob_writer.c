/* The files that writers leave on a disk whose operations all succeed. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "core/base/bytes_ops.h"
#include "core/base/minmax.h"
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

/* Returns the bytes that the disk has gained. */
static uint64_t store(struct blob_table *table, struct bytes content, bool is_pack,
		      uint64_t parts_size)
{
	const struct event done = {.kind = EVENT_DISK, .disk.token = 1};
	struct blob_writer *w = blob_writer_open(table, done.disk.token, 0);
	struct outbox *outbox = outbox_open();
	uint64_t stored = content.len;

	w->hash.is_pack = is_pack;
	w->id.parts_size = parts_size;
	for (size_t offset = 0; offset < content.len; offset += FILE_CHUNK_MAX)
		blob_writer_append(w,
				   bytes_of(content.data + offset,
					    min_u64(content.len - offset, FILE_CHUNK_MAX)),
				   outbox);
	blob_writer_finish(w, NULL, outbox);
	while (w->state == BLOB_PENDING)
		blob_writer_step(w, &done, outbox);
	assert_int_equal(w->state, BLOB_READY);
	for (size_t i = 0; i < outbox_count(outbox); i++) {
		const struct effect *effect = outbox_at(outbox, i);

		if (effect->kind == EFFECT_REMOVE &&
		    strcmp(effect->disk.file, blob_id_path(&w->id).s) == 0)
			stored = 0;
	}
	blob_writer_close(w, outbox);
	outbox_close(outbox);
	return stored;
}

/* A pack has the same hash as its head alone. With these sizes, it also has the same key. */
static void the_quota_counts_every_stored_file(void **state)
{
	static const uint8_t zeros[1u << 19];
	const struct bytes body = bytes_of(zeros, sizeof(zeros));
	const struct pack_segment segment = pack_segment_of(body);
	AUTO_BUFFER segments = BUFFER_INIT(PACK_SEGMENT_SIZE);
	AUTO_BUFFER pack = BUFFER_INIT(2 * sizeof(zeros));
	struct blob_table table;

	(void)state;
	blob_table_init(&table, BLOB_SIZE_MAX, &(struct disk_reader){.list = list_nothing}, 0);
	pack_segment_append(&segments, &segment);
	pack_head_encode(buffer_bytes(&segments), body, PACK_HEAD_ALIGNMENT, &pack);
	uint64_t stored = store(&table, buffer_bytes(&pack), false, 1);

	buffer_must_append(&pack, body);
	stored += store(&table, buffer_bytes(&pack), true, 0);
	assert_int_equal(stored, table.bytes);
	blob_table_fini(&table);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(the_quota_counts_every_stored_file)};

	return sodium_init() < 0 || cmocka_run_group_tests(tests, NULL, NULL);
}
