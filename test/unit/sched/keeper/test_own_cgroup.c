/* A kill by the OOM killer in another cgroup must not explain a job's exit code of 137. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>

#include "core/os/tree_removal.h"
#include "sched/worker/keeper/os/memory_headroom.h"

#define V1 "4:memory:/\n0::/\n"
#define V2 "0::/memory\n"

/* In both versions the cgroup is the directory `memory`. */
static uint64_t kills(const char *proc_cgroup, const char *file, const char *content)
{
	char mounts[] = "/tmp/witan-cgroup-XXXXXX", path[128];
	struct outer_cgroups cgroups;

	assert_non_null(mkdtemp(mounts));
	snprintf(path, sizeof(path), "%s/memory", mounts);
	assert_int_equal(mkdir(path, 0700), 0);
	snprintf(path, sizeof(path), "%s/memory/%s", mounts, file);
	FILE *out = fopen(path, "w");

	assert_non_null(out);
	assert_true(fputs(content, out) >= 0 && fclose(out) == 0);
	outer_cgroups_find(&cgroups, mounts, proc_cgroup, "");
	const uint64_t result = memory_count_own_oom_kills(cgroups.own);

	assert_true(tree_remove(AT_FDCWD, mounts));
	return result;
}

static void a_missing_count_is_not_zero(void **state)
{
	(void)state;
	assert_int_equal(kills(V1, "memory.oom_control", "oom_kill_disable 0\noom_kill 0\n"), 0);
	assert_int_equal(kills(V1, "memory.oom_control", "oom_kill_disable 0\noom_kill 1\n"), 1);
	assert_int_equal(kills(V1, "memory.oom_control", "oom_kill_disable 0\n"),
			 OOM_KILLS_UNKNOWN);
	assert_int_equal(kills(V2, "memory.events", "oom 2\noom_kill 0\n"), 0);
	assert_int_equal(kills(V2, "memory.events", "oom 2\noom_kill 2\n"), 2);
	assert_int_equal(kills(V2, "memory.events.local", "oom 0\noom_kill 3\n"), 3);
	assert_int_equal(kills(V2, "cgroup.procs", "1\n"), OOM_KILLS_UNKNOWN);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(a_missing_count_is_not_zero)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
