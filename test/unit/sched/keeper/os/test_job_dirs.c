/* Discarding the workdir of an isolated job, on a real file system. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>
#include <fcntl.h>
#include <glob.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/os/fd.h"
#include "sched/worker/spawn/job_dirs.h"

static void discard_used_workdir(void)
{
	assert_int_equal(mkdir("work", 0700), 0);
	assert_int_equal(mkdir("work/data", 0700), 0);
	assert_true(job_dirs_discard_workdir("."));
	assert_int_not_equal(access("work", F_OK), 0);
}

/* An attempt has two workdirs if its early start is withdrawn. */
static void workdir_is_discarded_beside_earlier_trash(void **state)
{
	char guard[] = "/tmp/witan-guard-XXXXXX";
	glob_t trash;

	(void)state;
	assert_non_null(mkdtemp(guard));
	assert_int_equal(chdir(guard), 0);
	discard_used_workdir();
	discard_used_workdir();
	assert_int_equal(glob(WORKDIR_TRASH "*", 0, NULL, &trash), 0);
	assert_int_equal(trash.gl_pathc, 2);
	for (size_t i = 0; i < trash.gl_pathc; i++) {
		AUTO_FD fd = open(trash.gl_pathv[i], O_PATH | O_CLOEXEC);

		assert_int_equal(unlinkat(fd, "data", AT_REMOVEDIR), 0);
		assert_int_equal(rmdir(trash.gl_pathv[i]), 0);
	}
	globfree(&trash);
	assert_int_equal(chdir("/"), 0);
	assert_int_equal(rmdir(guard), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(workdir_is_discarded_beside_earlier_trash),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
