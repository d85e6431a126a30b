/* Directories of attempts that are used again, on a real file system. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/must.h"
#include "sched/worker/os/dir_pool.h"

static char root[32], path[96];

static const char *at(const char *name)
{
	snprintf(path, sizeof(path), "%s/%s", root, name);
	return path;
}

static int make_file(const char *name)
{
	int fd = open(at(name), O_WRONLY | O_CREAT | O_EXCL, 0640);

	assert_true(fd >= 0);
	return fd;
}

/* As the keeper leaves it to a child. */
static int set_up(void **state)
{
	(void)state;
	snprintf(root, sizeof(root), "/tmp/witan-stock-XXXXXX");
	must(mkdtemp(root) != NULL);
	assert_int_equal(mkdir(at("job.0.1"), 0700), 0);
	assert_int_equal(mkdir(at("job.0.1/work"), 0700), 0);
	close(make_file("job.0.1/out"));
	close(make_file("job.0.1/err"));
	return 0;
}

static int tear_down(void **state)
{
	static const char *const names[] = {"job.0.1", "job.0.2", "job.0.3"};
	static const char *const files[] = {"work/made", "work", "out", "err", "note"};
	char name[32];

	(void)state;
	for (int i = 0; i < 3; i++) {
		for (int j = 0; j < 5; j++) {
			snprintf(name, sizeof(name), "%s/%s", names[i], files[j]);
			(void)remove(at(name));
		}
		(void)rmdir(at(names[i]));
	}
	return rmdir(root);
}

static void what_a_child_did_not_touch_is_the_next_ones(void **state)
{
	struct stat before, after;

	(void)state;
	assert_int_equal(stat(at("job.0.1/out"), &before), 0);
	assert_true(dir_pool_put_unused(at("job.0.1"), true));
	assert_int_equal(access(at("job.0.1"), F_OK), -1);
	assert_true(dir_pool_take(at("job.0.2"), 0));
	assert_int_equal(stat(at("job.0.2/out"), &after), 0);
	assert_int_equal(before.st_ino, after.st_ino);
	assert_false(dir_pool_take(at("job.0.3"), 0));
}

static void what_it_wrote_or_made_stays(void **state)
{
	static const char *const made[] = {"job.0.1/work/made", "job.0.1/note"};

	(void)state;
	for (int i = 0; i < 2; i++) {
		close(make_file(made[i]));
		assert_false(dir_pool_put_unused(at("job.0.1"), true));
		assert_int_equal(unlink(at(made[i])), 0);
	}
	int fd = open(at("job.0.1/err"), O_WRONLY);
	assert_int_equal(write(fd, "x", 1), 1);
	close(fd);
	assert_false(dir_pool_put_unused(at("job.0.1"), true));
	assert_int_equal(access(at("job.0.1/err"), F_OK), 0);
}

static void while_somebody_has_its_output_open_it_stays(void **state)
{
	(void)state;
	int fd = open(at("job.0.1/out"), O_WRONLY | O_APPEND); /* left in the background */
	assert_false(dir_pool_put_unused(at("job.0.1"), true));
	close(fd);
	assert_true(dir_pool_put_unused(at("job.0.1"), true));
	assert_true(dir_pool_take(at("job.0.1"), 0));
}

static void what_an_earlier_keeper_put_by_is_used_too(void **state)
{
	(void)state;
	assert_int_equal(mkdir(at(".stock.64.old"), 0700), 0);
	close(make_file(".stock.64.old/out"));
	assert_true(dir_pool_put_unused(at("job.0.1"), true));
	assert_true(dir_pool_take(at("job.0.2"), 0));
	assert_int_equal(access(at("job.0.2/work"), F_OK), 0);
	assert_true(dir_pool_take(at("job.0.3"), 0));
	assert_int_equal(access(at("job.0.3/work"), F_OK), -1);
}

static void a_name_that_is_no_attempts_stays(void **state)
{
	(void)state;
	assert_false(dir_pool_put_unused(at("epoch"), true));
	assert_false(dir_pool_put_unused("epoch", true));
}

static void guard_is_kept_for_its_owner(void **state)
{
	(void)state;
	assert_int_equal(chmod(at("job.0.1"), 01710), 0);
	assert_true(dir_pool_put_unused(at("job.0.1"), true));
	assert_false(dir_pool_take(at("job.0.2"), getegid() + 1));
	assert_true(dir_pool_take(at("job.0.2"), getegid()));
}

#define WITH_DIRECTORY(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		WITH_DIRECTORY(what_a_child_did_not_touch_is_the_next_ones),
		WITH_DIRECTORY(what_it_wrote_or_made_stays),
		WITH_DIRECTORY(while_somebody_has_its_output_open_it_stays),
		WITH_DIRECTORY(what_an_earlier_keeper_put_by_is_used_too),
		WITH_DIRECTORY(a_name_that_is_no_attempts_stays),
		WITH_DIRECTORY(guard_is_kept_for_its_owner),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
