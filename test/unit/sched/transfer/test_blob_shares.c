/* How owners share the quota of a node's files. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "sched/transfer/blob_table.h"

#define QUOTA 1200u

enum { ALICE = 1000, BOB, CAROL };

static struct blob_table table;
static struct outbox *outbox;

static enum err list_nothing(void *self, const char *directory,
			     void (*visit)(void *context, const char *name), void *context)
{
	(void)self;
	(void)directory;
	(void)visit;
	(void)context;
	return OK;
}

static int open_table(void **state)
{
	(void)state;
	blob_table_init(&table, QUOTA, &(struct disk_reader){.list = list_nothing}, 0);
	outbox = outbox_open();
	return 0;
}

static int close_table(void **state)
{
	(void)state;
	outbox_close(outbox);
	blob_table_fini(&table);
	return 0;
}

static bool reserve(uint32_t uid, uint64_t bytes)
{
	return blob_table_reserve(&table, uid, bytes, outbox);
}

static struct blob_id store_needed(uint32_t uid, uint64_t size)
{
	const struct blob_id id = {.size = size, .uid = uid};

	blob_table_add(&table, &id, 0);
	blob_mark_needed(blob_table_find(&table, &id), NEED_ACTIVE);
	return id;
}

static void lone_owner_gets_the_quota_and_no_more(void **state)
{
	(void)state;
	store_needed(ALICE, QUOTA / 2);
	assert_true(reserve(ALICE, QUOTA / 2));
	assert_false(reserve(ALICE, 1));
}

static void others_get_an_equal_share_of_a_full_quota(void **state)
{
	(void)state;
	store_needed(ALICE, QUOTA);
	assert_false(reserve(BOB, QUOTA / 2 + 1));
	assert_true(reserve(BOB, QUOTA / 2));
	assert_false(reserve(BOB, 1));
	assert_false(reserve(CAROL, QUOTA / 3 + 1));
	assert_true(reserve(CAROL, QUOTA / 3));
	assert_false(reserve(ALICE, 1));
}

static void owner_without_files_has_no_share(void **state)
{
	const struct blob_id removed = store_needed(CAROL, 1);

	(void)state;
	assert_true(reserve(CAROL, 1));
	store_needed(ALICE, QUOTA);
	blob_table_remove(&table, &removed, outbox);
	blob_table_release(&table, CAROL, 1);
	assert_true(reserve(BOB, QUOTA / 2));
}

static void shares_end_at_twice_the_quota(void **state)
{
	(void)state;
	store_needed(ALICE, QUOTA);
	for (uint32_t owners = 2; owners < 100; owners++)
		(void)reserve(ALICE + owners, QUOTA / owners);
	assert_in_range(table.bytes, QUOTA * 3 / 2, 2 * QUOTA);
}

static void shares_end_at_half_of_the_disk(void **state)
{
	(void)state;
	table.disk_size = 2 * QUOTA + 20;
	store_needed(ALICE, QUOTA);
	assert_true(reserve(BOB, 10));
	assert_false(reserve(BOB, 1));
}

static void quota_may_exceed_half_of_the_disk(void **state)
{
	(void)state;
	table.disk_size = QUOTA + 1;
	assert_true(reserve(ALICE, QUOTA));
	assert_false(reserve(BOB, 1));
}

static void cache_never_exceeds_the_quota(void **state)
{
	(void)state;
	table.is_cache = true;
	store_needed(ALICE, QUOTA);
	assert_false(reserve(BOB, 1));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, open_table, close_table)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(lone_owner_gets_the_quota_and_no_more),
		TEST(others_get_an_equal_share_of_a_full_quota),
		TEST(owner_without_files_has_no_share),
		TEST(shares_end_at_twice_the_quota),
		TEST(shares_end_at_half_of_the_disk),
		TEST(quota_may_exceed_half_of_the_disk),
		TEST(cache_never_exceeds_the_quota),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
