/* The results of a job with an image, while a parallel step replaces a directory by a link. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "sched/files/archive/create.h"

#define FILES                                                                                      \
	"mkdir -p job/out worker && echo own >job/out/a && echo own >job/out/b && "                \
	"ln -s own job/out/c && echo FOO >worker/b && ln -s BAR worker/c"

struct results_writer {
	struct buffer archive;
};

/* The swap comes after `out` has been checked and listed, and before its later files are read. */
bool results_writer_append(void *context, struct bytes data)
{
	struct results_writer *writer = context;

	if (memmem(data.data, data.len, "own\n", 4) && access("moved", F_OK) != 0) {
		assert_int_equal(rename("out", "moved"), 0);
		assert_int_equal(symlink("../worker", "out"), 0);
	}
	return buffer_append(&writer->archive, data) == OK;
}

static void swapped_link_gives_nothing_of_the_worker(void **state)
{
	char directory[] = "/tmp/witan-confined-XXXXXX", removal[64];
	struct results_writer writer = {BUFFER_INIT(1 << 20)};
	struct uploaded_files uploaded;
	const struct result_sources sources = {
		.patterns = BYTES("out\n"), .uploaded = &uploaded, .is_confined = true};
	struct results_summary summary;

	(void)state;
	assert_non_null(mkdtemp(directory));
	assert_int_equal(chdir(directory), 0);
	assert_int_equal(system(FILES), 0);
	assert_int_equal(chdir("job"), 0);
	uploaded_files_init(&uploaded);
	assert_true(create_results(&writer, &sources, &summary));
	uploaded_files_fini(&uploaded);
	assert_int_equal(access("moved", F_OK), 0);
	assert_int_equal(chdir("/"), 0);
	snprintf(removal, sizeof(removal), "rm -r %s", directory);
	assert_int_equal(system(removal), 0);

	assert_null(memmem(writer.archive.data, writer.archive.len, "FOO", 3));
	assert_null(memmem(writer.archive.data, writer.archive.len, "BAR", 3));
	assert_true(summary.has_unreadable);
	buffer_fini(&writer.archive);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(swapped_link_gives_nothing_of_the_worker),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
