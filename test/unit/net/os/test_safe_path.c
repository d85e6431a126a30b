/* The removal of trees that are deeper than its recursion. */
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "core/base/limits.h"
#include "core/os/directory.h"
#include "core/os/fd.h"
#include "net/os/safe_path.h"

static int make_directory(int parent, const char *name)
{
	assert_int_equal(mkdirat(parent, name, 0700), 0);
	return directory_open(parent, name);
}

static void fill_directory(int parent, const char *name)
{
	AUTO_FD fd = make_directory(parent, name);

	assert_int_equal(symlinkat("/", fd, "link"), 0);
}

static void many_deep_subtrees_go_although_their_names_are_taken(void **state)
{
	char path[] = "/tmp/witan-removal-XXXXXX", name[16];

	(void)state;
	assert_non_null(mkdtemp(path));
	AUTO_FD top = directory_open(AT_FDCWD, path);
	int fd = make_directory(top, "tree");

	fill_directory(top, ".0.old");
	for (uint32_t depth = 1; depth < REMOVE_DEPTH_MAX; depth++) {
		AUTO_FD parent = fd;

		fd = make_directory(parent, "d");
	}
	for (uint32_t i = 0; i < 5000; i++) {
		snprintf(name, sizeof(name), "%u", i);
		fill_directory(fd, name);
	}
	close(fd);
	safe_path_remove(top, "tree");
	assert_int_equal(rmdir(path), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(many_deep_subtrees_go_although_their_names_are_taken),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
