/* When the janitor runs, with a real spool and inotify. Its child fails, for lack of a namespace. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>
#include <fcntl.h>
#include <limits.h>
#include <sys/inotify.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/base/must.h"
#include "sched/worker/keeper/os/janitor.h"

#define SECOND_US UINT64_C(1000000)

static char root[32];
static int root_fd, inotify_fd;
static struct janitor janitor;
static uint64_t now_us;

static int set_up(void **state)
{
	(void)state;
	snprintf(root, sizeof(root), "/tmp/witan-janitor-XXXXXX");
	must(mkdtemp(root) != NULL);
	root_fd = open(root, O_RDONLY | O_DIRECTORY);
	inotify_fd = inotify_init1(IN_NONBLOCK);
	assert_int_equal(mkdirat(root_fd, "spool", 0700), 0);
	janitor_init(&janitor, root_fd, inotify_fd, root);
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	(void)unlinkat(root_fd, "spool/.job.1.old", AT_REMOVEDIR);
	(void)unlinkat(root_fd, "spool", AT_REMOVEDIR);
	close(root_fd);
	close(inotify_fd);
	return rmdir(root);
}

static void deliver_events(void)
{
	alignas(struct inotify_event) char events[sizeof(struct inotify_event) + NAME_MAX + 1];

	while (read(inotify_fd, events, sizeof(events)) > 0)
		janitor_notify(&janitor, ((const struct inotify_event *)events)->wd, now_us);
}

static bool starts_rm_in_a_second(void)
{
	now_us += SECOND_US;
	janitor_run(&janitor, now_us);
	const pid_t pid = janitor.pid;

	if (pid == 0)
		return false;
	assert_int_equal(waitpid(pid, NULL, 0), pid);
	janitor_forget_child(&janitor, pid);
	return true;
}

static void leave_trash(void)
{
	assert_int_equal(mkdirat(root_fd, "spool/job.1", 0700), 0);
	assert_int_equal(renameat(root_fd, "spool/job.1", root_fd, "spool/.job.1.old"), 0);
}

static void a_directory_released_long_after_its_job_goes_at_once(void **state)
{
	(void)state;
	janitor_schedule(&janitor, false, now_us);
	assert_false(starts_rm_in_a_second());
	for (int round = 0; round < 3; round++) {
		now_us += 5 * SECOND_US;
		leave_trash();
		deliver_events();
		assert_true(starts_rm_in_a_second());
		assert_int_equal(unlinkat(root_fd, "spool/.job.1.old", AT_REMOVEDIR), 0);
		deliver_events();
		assert_true(janitor_deadline_us(&janitor) > now_us + SECOND_US);
	}
}

static void lost_events_count_as_a_rename(void **state)
{
	(void)state;
	janitor_schedule(&janitor, false, now_us);
	assert_false(starts_rm_in_a_second());
	leave_trash();
	janitor_notify(&janitor, -1, now_us);
	assert_true(starts_rm_in_a_second());
}

static void it_sleeps_until_a_job_has_been_isolated(void **state)
{
	(void)state;
	leave_trash();
	deliver_events();
	janitor_notify(&janitor, -1, now_us);
	assert_true(janitor_deadline_us(&janitor) == UINT64_MAX);
}

#define WITH_SPOOL(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		WITH_SPOOL(a_directory_released_long_after_its_job_goes_at_once),
		WITH_SPOOL(lost_events_count_as_a_rename),
		WITH_SPOOL(it_sleeps_until_a_job_has_been_isolated),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
