/* The merge of the results in a checkpoint, which the last worker has chosen. What it accepts must give
 * an archive with nothing but requested paths, and none that a newer file replaces.
 *
 * The input is a tar archive. The checksums of its headers are made to match. */
#include <archive_entry.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "core/base/must.h"
#include "sched/archive/earlier_results.h"
#include "sched/proto/path_pattern.h"
#include "test/fuzz/tar_checksums.h"

#define PATTERNS   BYTES("out\n*.log")
#define NEWER_FILE "out/newer"
#define INPUT_MAX  (64u << 10)
#define OUTPUT_MAX (1u << 20) /* a larger output is a full disk */
/* Holes cost no input, but their time grows with their size. */
#define FILE_MAX (INT64_C(1) << 40)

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

static bool has_huge_file(const uint8_t *data, size_t size)
{
	struct archive *in = open_tar(data, size);
	struct archive_entry *entry;
	bool is_huge = false;

	while (!is_huge && read_header(in, &entry))
		is_huge = archive_entry_size(entry) > FILE_MAX;
	archive_read_free(in);
	return is_huge;
}

static bool merge(struct verified_file *file, uint8_t *output, size_t *size)
{
	struct archive *out = archive_write_new();
	struct name_set newer, copied;

	must(out);
	archive_write_set_format_pax(out);
	archive_write_set_bytes_per_block(out, 0);
	must(archive_write_open_memory(out, output, OUTPUT_MAX, size) == ARCHIVE_OK);
	name_set_init(&newer);
	name_set_init(&copied);
	must(name_set_add(&newer, NEWER_FILE, false));
	const struct earlier_results earlier = {.file = file};
	const bool is_copied = earlier_results_copy(&earlier, PATTERNS, &newer, out, &copied);
	const bool is_closed = archive_write_close(out) == ARCHIVE_OK;

	archive_write_free(out);
	name_set_fini(&copied);
	name_set_fini(&newer);
	return is_copied && is_closed;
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
	static uint8_t input[INPUT_MAX], output[OUTPUT_MAX];
	size_t output_size = 0;

	if (size == 0 || size > INPUT_MAX)
		return 0;
	memcpy(input, data, size);
	correct_tar_checksums(input, 0, size);
	if (has_huge_file(input, size))
		return 0;
	const int fd = memfd_create("checkpoint", MFD_CLOEXEC);

	must(write(fd, input, size) == (ssize_t)size);
	struct verified_file *file = verified_file_open(fd, &(struct blob_id){0}, "checkpoint");

	must(file);
	if (merge(file, output, &output_size))
		check_output(output, output_size);
	verified_file_close(file);
	close(fd);
	return 0;
}
