/* Which node a name or an id prefix means. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "sched/director/model/worker_table.h"

static struct worker_table table;

static int open_table(void **state)
{
	(void)state;
	worker_table_init(&table);
	return 0;
}

static int close_table(void **state)
{
	(void)state;
	worker_table_fini(&table);
	return 0;
}

static struct worker_entry *add_worker(const char *name, uint32_t short_id)
{
	char text[ID_TEXT_LEN + 1];
	struct id id;

	snprintf(text, sizeof(text), "%08x-0000-0000-0000-000000000000", short_id);
	assert_int_equal(id_parse(text, &id), OK);
	struct worker_entry *worker = worker_table_add(&table, id);

	snprintf(worker->name, sizeof(worker->name), "%s", name);
	worker->registered = true;
	return worker;
}

static bool is_registered(const struct worker_entry *worker)
{
	return worker->registered;
}

static struct worker_entry *find(const char *text)
{
	struct worker_entry *worker = NULL;

	return worker_table_find_by_name(&table, text, is_registered, &worker) == 1 ? worker : NULL;
}

static void short_prefix_never_stands_in_for_a_name(void **state)
{
	const struct worker_entry *db1 = add_worker("db1", 0x11111111);
	const struct worker_entry *web = add_worker("web", 0xdb3abcde);

	(void)state;
	add_worker("mail", 0xdb1aaaaa);
	add_worker("queue", 0xcafe0000);
	add_worker("cafe", 0x22222222)->registered = false;
	assert_ptr_equal(find("db1"), db1);
	assert_null(find("db3"));
	assert_null(find("cafe"));
	assert_ptr_equal(find("db3a"), web);
	assert_ptr_equal(find("11"), db1);
}

static void short_id_comes_before_a_name(void **state)
{
	const struct worker_entry *first = add_worker("a1", 0xa1234567);
	const struct worker_entry *second = add_worker("a1234567", 0x22222222);
	const struct worker_entry *third = add_worker("0123456789ab", 0x33333333);

	(void)state;
	assert_ptr_equal(find("a1234567"), first);
	assert_ptr_equal(find("22222222"), second);
	assert_ptr_equal(find("0123456789ab"), third);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(short_prefix_never_stands_in_for_a_name, open_table,
						close_table),
		cmocka_unit_test_setup_teardown(short_id_comes_before_a_name, open_table,
						close_table),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
