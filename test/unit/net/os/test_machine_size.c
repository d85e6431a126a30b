/* Cgroup limits, read from a directory that stands in for the cgroup file system. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "net/os/machine_size.h"

/* `files` is a list of name and content. The machine has 8 cores and 1000 bytes. */
static void expect_size(const char *const *files, uint64_t cpu_percent, uint64_t memory)
{
	char root[] = "/tmp/witan-size-XXXXXX";
	uint64_t found_cpu = 800, found_memory = 1000;

	assert_non_null(mkdtemp(root));
	assert_int_equal(chdir(root), 0);
	assert_int_equal(mkdir("a", 0700), 0);
	assert_int_equal(mkdir("a/b", 0700), 0);
	for (size_t i = 0; files[i]; i += 2) {
		FILE *file = fopen(files[i], "we");

		assert_non_null(file);
		fprintf(file, "%s\n", files[i + 1]);
		fclose(file);
	}
	machine_size_apply_cgroup("./a/b/missing", &found_cpu, &found_memory);
	for (size_t i = 0; files[i]; i += 2)
		unlink(files[i]);
	rmdir("a/b");
	rmdir("a");
	rmdir(root);
	assert_int_equal(found_cpu, cpu_percent);
	assert_int_equal(found_memory, memory);
}

static void lowest_limit_of_any_ancestor_applies(void **state)
{
	const char *const v2[] = {"a/cpu.max",      "150000 100000", "a/b/cpu.max",
				  "max 100000",     "a/memory.max",  "600",
				  "a/b/memory.max", "700",           NULL};
	const char *const v1[] = {"a/b/cpu.cfs_quota_us",
				  "25000",
				  "a/b/cpu.cfs_period_us",
				  "50000",
				  "a/memory.limit_in_bytes",
				  "300",
				  NULL};
	const char *const unlimited[] = {"a/cpu.cfs_quota_us",
					 "-1",
					 "a/cpu.cfs_period_us",
					 "100000",
					 "a/memory.max",
					 "max",
					 NULL};

	(void)state;
	expect_size(v2, 150, 600);
	expect_size(v1, 50, 300);
	expect_size(unlimited, 800, 1000);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(lowest_limit_of_any_ancestor_applies)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
