/* Where a child begins: its files and its directory, whatever somebody removed. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/os/clock.h"
#include "sched/shared/proto/messages/keeper_protocol.h"
#include "test/unit/sched/launch_place.h"

enum { LATE = 200 }; /* one of some hundred was */

struct world {
	struct place place;
	struct launch_plan *plan;
};

static int set_up(void **state)
{
	struct world *w = calloc(1, sizeof(*w));

	must(w != NULL);
	place_open(&w->place);
	w->plan = launch_plan_open();
	*state = w;
	return 0;
}

static int tear_down(void **state)
{
	struct world *w = *state;

	launch_plan_close(w->plan);
	place_close(&w->place);
	free(w);
	return 0;
}

static struct launch_result start_by(struct world *w, const char *script, bool goes_on,
				     uint64_t by_us)
{
	const char *const argv[] = {"/bin/sh", "-c", script, NULL};
	struct spawn_request spawn = place_spawn(&w->place, argv);
	struct launch_result launched;

	spawn.start_deadline_us = by_us;
	spawn.require_workdir = goes_on;
	if (launch_prepare(w->place.launcher, &spawn, w->plan, &launched))
		launched = launch_run(w->plan);
	return launched;
}

static struct launch_result start(struct world *w, const char *script, bool goes_on)
{
	return start_by(w, script, goes_on, UINT64_MAX);
}

static int code_of(struct launch_result launched)
{
	int status;

	assert_int_equal(launched.err, OK);
	assert_int_equal(waitpid(launched.pid, &status, 0), launched.pid);
	output_pump_close(&launched.pump);
	return WEXITSTATUS(status);
}

static void a_spool_that_somebody_removed_is_made_again(void **state)
{
	struct world *w = *state;
	struct stat s;

	assert_int_equal(code_of(start(w, "echo out; exit 7", false)), 7);
	assert_int_equal(stat(w->place.out, &s), 0);
	assert_int_equal(s.st_size, 4);
}

static void where_a_step_goes_on_the_directory_must_be_there(void **state)
{
	struct world *w = *state;

	assert_true(start(w, "exit 7", true).workdir_missing);
	assert_int_equal(access(w->place.directory, F_OK), -1);
	assert_int_equal(code_of(start(w, ": >made", false)), 0);
	assert_int_equal(code_of(start(w, "test -e made && exit 8", true)), 8);
}

/* Its time is over before it is born. */
static void what_is_too_late_is_never_said_to_have_begun(void **state)
{
	struct world *w = *state;

	for (int i = 0; i < LATE; i++) {
		struct launch_result launched = start_by(w, "exit 7", false, clock_now_us() - 1);

		assert_int_equal(launched.err, ERR_IO);
		assert_int_equal(launched.errnum, ETIMEDOUT);
	}
}

/* The launch's own descriptors come below the others at first, and then above them. */
static void child_neither_keeps_nor_closes_the_keepers_descriptors(void **state)
{
	static const char only_standard_streams[] =
		"for fd in $(seq 3 700); do test ! -e /proc/$$/fd/$fd || exit 1; done; echo out; "
		"exit 7";
	struct world *w = *state;
	struct stat before, after;
	int fds[600];

	assert_int_equal(fstat(STDOUT_FILENO, &before), 0);
	for (int i = 0; i < 600; i++) {
		fds[i] = fcntl(STDERR_FILENO, F_DUPFD, i < 300 ? 300 : 0);
		assert_true(fds[i] >= 0);
		if (i % 300 == 299)
			assert_int_equal(code_of(start(w, only_standard_streams, false)), 7);
	}
	for (int i = 0; i < 600; i++)
		assert_int_equal(close(fds[i]), 0);
	assert_int_equal(fstat(STDOUT_FILENO, &after), 0);
	assert_int_equal(after.st_ino, before.st_ino);
	assert_int_equal(stat(w->place.out, &after), 0);
	assert_int_equal(after.st_size, 2 * strlen("out\n"));
}

#define WITH_LAUNCHER(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		WITH_LAUNCHER(a_spool_that_somebody_removed_is_made_again),
		WITH_LAUNCHER(where_a_step_goes_on_the_directory_must_be_there),
		WITH_LAUNCHER(what_is_too_late_is_never_said_to_have_begun),
		WITH_LAUNCHER(child_neither_keeps_nor_closes_the_keepers_descriptors),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
