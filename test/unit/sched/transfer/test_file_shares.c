/* One of several owners gets 90% of the room that the others leave, and a lone owner all of it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "core/base/rng.h"
#include "sched/files/transfer/blob_writer.h"
#include "sched/files/transfer/limits.h"

enum { SEEDS = 40, UPLOADS = 300, OWNERS = 4, QUOTA = 1000000 };

static enum err list_nothing(void *self, const char *directory,
			     void (*visit)(void *context, const char *name), void *context)
{
	(void)self;
	(void)directory;
	(void)visit;
	(void)context;
	return OK;
}

static void open_table(struct blob_table *table)
{
	blob_table_init(table, QUOTA, &(struct disk_reader){.list = list_nothing}, 0);
	table->protect_since_us = 1;
}

static bool has_room(struct blob_table *table, uint32_t uid, uint64_t size, bool keeps_to_share)
{
	struct blob_writer *w = blob_writer_open(table, 1, uid);
	struct outbox *outbox = outbox_open();

	w->keeps_to_share = keeps_to_share;
	blob_writer_reserve(w, size, outbox);
	const bool is_accepted = w->state == BLOB_PENDING;

	blob_writer_close(w, outbox);
	outbox_close(outbox);
	return is_accepted;
}

static void add_needed(struct blob_table *table, uint32_t uid, uint64_t size, uint32_t number)
{
	struct blob_id id = {.uid = uid, .size = size};

	put_u32(id.hash + 4, number);
	blob_table_add(table, &id, 0);
	blob_mark_needed(blob_table_find(table, &id), NEED_ACTIVE);
}

static void check_upload(struct blob_table *table, struct rng *rng, uint32_t uid, uint64_t percent)
{
	const uint64_t size = rng_between(rng, 1, QUOTA / rng_between(rng, 1, 50));
	uint64_t own = size, room = QUOTA;

	for (uint32_t i = 0; i < table->count; i++) {
		struct blob *blob = &table->blobs[i];

		if (blob->need != NEED_ACTIVE || rng_below(rng, 40) == 0)
			blob->need = NEED_NONE;
		else if (blob->id.uid == uid)
			own += blob->id.size;
		else
			room -= blob->id.size;
	}
	const bool is_accepted = has_room(table, uid, size, true);

	/* The share is rounded up. */
	assert_int_equal(is_accepted, own <= (room * percent + percent - 1) / 100);
	assert_int_equal(has_room(table, uid, size, false), own <= room);
	if (is_accepted)
		add_needed(table, uid, size, (uint32_t)rng_below(rng, UINT32_MAX));
}

static void an_upload_is_accepted_exactly_within_the_share(void **state)
{
	(void)state;
	for (uint64_t seed = 1; seed <= SEEDS; seed++) {
		struct blob_table table;
		struct rng rng;

		rng_init(&rng, seed);
		open_table(&table);
		for (uint32_t i = 0; i < UPLOADS; i++)
			check_upload(&table, &rng, 0, 100);
		check_upload(&table, &rng, 1, 90);
		for (uint32_t i = 0; i < UPLOADS; i++)
			check_upload(&table, &rng, (uint32_t)rng_below(&rng, 1 + seed % OWNERS),
				     90);
		blob_table_fini(&table);
	}
}

static void the_share_also_limits_the_number_of_files(void **state)
{
	struct blob_table table;

	(void)state;
	open_table(&table);
	for (uint32_t i = 0; i < BLOBS_MAX / 10 * 9; i++)
		add_needed(&table, 0, 1, i);
	assert_true(has_room(&table, 0, 1, true));
	assert_true(has_room(&table, 1, 1, true));
	assert_false(has_room(&table, 0, 1, true));
	blob_table_fini(&table);
}

static void a_checkpoint_counts_for_what_it_adds(void **state)
{
	static const struct {
		uint64_t others, previous, next; /* in percent of the quota, all of one owner */
		enum blob_state outcome;
	} cases[] = {{0, 49, 50, BLOB_PENDING},
		     {45, 1, 45, BLOB_PENDING},
		     {45, 1, 46, BLOB_QUOTA_FULL},
		     {95, 2, 2, BLOB_PENDING}};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		struct outbox *outbox = outbox_open();
		struct blob_table table;

		open_table(&table);
		blob_table_note_owner(&table, 2);
		add_needed(&table, 1, (cases[i].others + cases[i].previous) * QUOTA / 100, 1);
		struct blob_writer *w = blob_writer_open(&table, 1, 1);

		w->keeps_to_share = true;
		w->replaced_size = cases[i].previous * QUOTA / 100;
		blob_writer_reserve(w, cases[i].next * QUOTA / 100, outbox);
		assert_int_equal(w->state, cases[i].outcome);
		blob_writer_close(w, outbox);
		outbox_close(outbox);
		blob_table_fini(&table);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_upload_is_accepted_exactly_within_the_share),
		cmocka_unit_test(the_share_also_limits_the_number_of_files),
		cmocka_unit_test(a_checkpoint_counts_for_what_it_adds),
	};

	return sodium_init() < 0 || cmocka_run_group_tests(tests, NULL, NULL);
}
