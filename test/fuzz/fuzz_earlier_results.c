/* The merge of the results in a checkpoint, which the last worker has chosen. What it accepts must give
 * an archive with nothing but requested paths, and none that a newer file replaces.
 *
 * The input is a tar archive. The checksums of its headers are made to match. */
#include <archive.h>
#include <archive_entry.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "core/base/must.h"
#include "sched/files/archive/earlier_results.h"
#include "sched/shared/proto/files/path_pattern.h"
#include "test/fuzz/tar_checksums.h"

#define PATTERNS   BYTES("out\n*.log")
#define NEWER_FILE "out/newer"
#define INPUT_MAX  (64u << 10)
#define OUTPUT_MAX (1u << 20) /* a larger output is a full disk */

int LLVMFuzzerInitialize(int *argc, char ***argv);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
	(void)argc, (void)argv;
	must(sodium_init() >= 0);
	/* For report(). The fuzzer and the sanitizers keep the real stream. */
	stderr = fopen("/dev/null", "we");
	return 0;
}

static struct archive *open_tar(const uint8_t *data, size_t size)
{
	struct archive *in = archive_read_new();

	must(in);
	archive_read_support_format_tar(in);
	(void)archive_read_open_memory(in, data, size); /* after a failure, it has no entries */
	return in;
}

static bool read_header(struct archive *in, struct archive_entry **entry)
{
	const int status = archive_read_next_header(in, entry);

	return status == ARCHIVE_OK || status == ARCHIVE_WARN;
}

static bool append(void *output, struct bytes data)
{
	return buffer_append(output, data) == OK;
}

static bool merge(struct verified_file *file, struct buffer *output)
{
	struct tar_writer out = {.write = append, .context = output};
	struct name_set newer, copied, dropped;

	name_set_init(&newer);
	name_set_init(&copied);
	name_set_init(&dropped);
	must(name_set_add(&newer, NEWER_FILE, false));
	const struct earlier_results earlier = {.file = file};
	const bool is_copied =
		earlier_results_copy(&earlier, PATTERNS, &newer, &out, &copied, &dropped);

	name_set_fini(&dropped);
	name_set_fini(&copied);
	name_set_fini(&newer);
	return is_copied && tar_writer_finish(&out);
}

static void check_output(const uint8_t *output, size_t size)
{
	struct archive *in = open_tar(output, size);
	struct archive_entry *entry;

	while (read_header(in, &entry)) {
		const char *name = archive_entry_pathname(entry);

		must(name && download_patterns_match(PATTERNS, name));
		must(strcmp(name, NEWER_FILE) != 0);
		must(strncmp(name, NEWER_FILE "/", strlen(NEWER_FILE "/")) != 0);
	}
	archive_read_free(in);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static uint8_t input[INPUT_MAX];
	AUTO_BUFFER output = BUFFER_INIT(OUTPUT_MAX);

	if (size == 0 || size > INPUT_MAX)
		return 0;
	memcpy(input, data, size);
	correct_tar_checksums(input, 0, size);
	const int fd = memfd_create("checkpoint", MFD_CLOEXEC);

	must(write(fd, input, size) == (ssize_t)size);
	struct verified_file *file = verified_file_open(fd, &(struct blob_id){0}, "checkpoint");

	must(file);
	if (merge(file, &output))
		check_output(output.data, output.len);
	verified_file_close(file);
	close(fd);
	return 0;
}
