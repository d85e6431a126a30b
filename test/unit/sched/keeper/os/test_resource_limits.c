/* What is written to the kernel's controllers, in directories that only look like theirs. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/must.h"
#include "sched/shared/proto/exec/exec_options.h"
#include "sched/worker/keeper/os/children.h"
#include "sched/worker/spawn/resource_limits.h"

struct tree {
	char root[64];
};

static int set_up(void **state)
{
	struct tree *t = calloc(1, sizeof(*t));

	must(t != NULL);
	snprintf(t->root, sizeof(t->root), "/tmp/witan-bounds-XXXXXX");
	must(mkdtemp(t->root) != NULL);
	*state = t;
	return 0;
}

static int tear_down(void **state)
{
	struct tree *t = *state;
	char command[128];

	snprintf(command, sizeof(command), "rm -rf %s", t->root);
	must(system(command) == 0);
	free(t);
	return 0;
}

static const char *in(const struct tree *t, const char *path)
{
	static char full[2][256];
	static int turn;

	turn = !turn;
	snprintf(full[turn], sizeof(full[turn]), "%s/%s", t->root, path);
	return full[turn];
}

static void file(const struct tree *t, const char *path, const char *text)
{
	int fd = open(in(t, path), O_WRONLY | O_CREAT | O_TRUNC, 0644);

	assert_true(fd >= 0);
	assert_int_equal(write(fd, text, strlen(text)), strlen(text));
	close(fd);
}

static void holds(const struct tree *t, const char *path, const char *want)
{
	char text[256];
	int fd = open(in(t, path), O_RDONLY);
	ssize_t len = read(fd, text, sizeof(text) - 1);

	assert_true(len >= 0);
	close(fd);
	text[len] = '\0';
	assert_string_equal(text, want);
}

static void without_a_group_of_ours_nothing_can_be_held(void **state)
{
	struct cgroup_controllers c;

	controllers_init(&c, "", in(*state, ""), "4:memory:/\n");
	assert_int_equal(controllers_capabilities(&c), 0);
	assert_false(resource_limits_oom_killed(&c, ""));
}

/* As in a group that is not delegated to us. For a group that has processes see test/vm. */
static void what_the_kernel_does_not_hand_down_can_not_be_held(void **state)
{
	struct cgroup_controllers c;

	mkdir(in(*state, "unit"), 0755);
	mkdir(in(*state, "unit/cgroup.subtree_control"), 0755); /* can not be written */
	controllers_init(&c, in(*state, "unit"), in(*state, ""), "0::/unit\n");
	assert_int_equal(controllers_capabilities(&c), 0);
}

static void in_version_2_the_slots_own_group_is_limited(void **state)
{
	static const char *const files[] = {"memory.max", "memory.swap.max", "memory.oom.group",
					    "cpu.max", "pids.max"};
	struct tree *t = *state;
	struct cgroup_controllers c;
	int join[CONTROLLER_COUNT] = {-1, -1, -1};
	char slot[256], name[64];

	mkdir(in(t, "unit"), 0755);
	mkdir(in(t, "unit/slot-0"), 0755);
	file(t, "unit/cgroup.subtree_control", "");
	for (size_t i = 0; i < sizeof(files) / sizeof(*files); i++) {
		snprintf(name, sizeof(name), "unit/slot-0/%s", files[i]);
		file(t, name, "");
	}
	controllers_init(&c, in(t, "unit"), in(t, ""), "0::/unit\n");
	assert_int_equal(controllers_capabilities(&c),
			 EXEC_CAP_MEMORY | EXEC_CAP_CPU | EXEC_CAP_PROCESSES);
	snprintf(slot, sizeof(slot), "%s", in(t, "unit/slot-0"));
	int fd = open(slot, O_DIRECTORY | O_RDONLY);
	assert_true(resource_limits_apply(
		&c,
		&(struct spawn_request){
			.cgroup = slot, .memory = 512u << 20, .cpu_percent = 150, .processes = 64},
		fd, join, &(struct os_error){0}));
	close(fd);
	holds(t, "unit/slot-0/memory.max", "536870912");
	holds(t, "unit/slot-0/memory.swap.max", "0");
	holds(t, "unit/slot-0/memory.oom.group", "1");
	holds(t, "unit/slot-0/cpu.max", "150000 100000");
	holds(t, "unit/slot-0/pids.max", "64");
	assert_int_equal(join[CONTROLLER_MEMORY], -1);
	file(t, "unit/slot-0/memory.events", "low 0\nmax 9\noom 1\noom_kill 0\n");
	assert_false(resource_limits_oom_killed(&c, slot));
	file(t, "unit/slot-0/memory.events", "low 0\nmax 9\noom 1\noom_kill 2\n");
	assert_true(resource_limits_oom_killed(&c, slot));
}

/* systemd's hybrid layout: the tree is that of version 2, the controllers are elsewhere. */
static void in_version_1_each_controller_has_its_group_elsewhere(void **state)
{
	struct tree *t = *state;
	struct cgroup_controllers c;
	const char *self = "8:pids:/\n4:memory:/ours\n1:cpu,cpuacct:/ours\n0::/ours\n";

	mkdir(in(t, "unified"), 0755);
	mkdir(in(t, "memory"), 0755);
	mkdir(in(t, "memory/ours"), 0755);
	mkdir(in(t, "cpu"), 0755);
	mkdir(in(t, "cpu/ours"), 0755);
	controllers_init(&c, in(t, "unified"), t->root, self);
	assert_int_equal(controllers_capabilities(&c),
			 EXEC_CAP_MEMORY | EXEC_CAP_CPU); /* no pids is mounted */
	assert_string_equal(c.v1_paths[CONTROLLER_MEMORY], in(t, "memory/ours/unified"));
	assert_string_equal(c.v1_paths[CONTROLLER_CPU], in(t, "cpu/ours/unified"));
	mkdir(in(t, "memory/ours/unified/slot-3"), 0755);
	file(t, "memory/ours/unified/slot-3/memory.oom_control", "under_oom 0\noom_kill 1\n");
	assert_true(resource_limits_oom_killed(&c, in(t, "unified/slot-3")));
	assert_int_equal(unlink(in(t, "memory/ours/unified/slot-3/memory.oom_control")), 0);
	controllers_fini(&c);
	assert_int_equal(access(in(t, "memory/ours/unified"), F_OK), -1);
	assert_int_equal(access(in(t, "memory/ours"), F_OK), 0);
}

/* Its processes went with the keeper, its limits did not. */
static void a_group_of_a_keeper_that_died_is_not_used_as_it_is(void **state)
{
	struct tree *t = *state;
	struct stat st;

	mkdir(in(t, "slot-0"), 0755);
	file(t, "slot-0/cgroup.events", "populated 0\n");
	children_kill_leftovers("", t->root);
	assert_int_equal(stat(in(t, "slot-0"), &st), 0);
	assert_int_equal(st.st_mode & 0777, 0700); /* spent: sched/worker/os/cgroup.h */
}

int main(void)
{
#define IN_A_TREE(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)
	const struct CMUnitTest tests[] = {
		IN_A_TREE(without_a_group_of_ours_nothing_can_be_held),
		IN_A_TREE(what_the_kernel_does_not_hand_down_can_not_be_held),
		IN_A_TREE(in_version_2_the_slots_own_group_is_limited),
		IN_A_TREE(a_group_of_a_keeper_that_died_is_not_used_as_it_is),
		IN_A_TREE(in_version_1_each_controller_has_its_group_elsewhere),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
