/* A pooled directory keeps its output files only while jobs use them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "sched/worker/os/dir_pool.h"

static void short_job_drops_empty_output_files(void **state)
{
	char spool[] = "/tmp/witan-pool-XXXXXX", attempt[PATH_MAX];

	(void)state;
	assert_non_null(mkdtemp(spool));
	assert_int_equal(chdir(spool), 0);
	snprintf(attempt, sizeof(attempt), "%s/job.0.1", spool);
	assert_int_equal(mkdir(attempt, 0700), 0);
	assert_int_equal(mkdir("job.0.1/work", 0700), 0);
	const int fd = open("job.0.1/out", O_WRONLY | O_CREAT, 0600);

	assert_int_equal(write(fd, "x", 1), 1);
	close(fd);
	assert_false(dir_pool_put_unused(attempt, false));
	assert_int_equal(truncate("job.0.1/out", 0), 0);

	assert_true(dir_pool_put_unused(attempt, false));
	assert_true(dir_pool_take(attempt, 0));
	assert_int_equal(access("job.0.1/out", F_OK), -1);
	assert_int_equal(rmdir("job.0.1/work"), 0);
	assert_int_equal(rmdir(attempt), 0);
	assert_int_equal(rmdir(spool), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(short_job_drops_empty_output_files),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
