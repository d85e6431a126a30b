/* Checks each entry, and passes it to the writer for a download or for a job. */
#include "sched/files/archive/extract.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "sched/files/archive/workdir_writer.h"
#include "sched/shared/proto/results/result_merger.h"
#include "sched/worker/report/report.h"

#define READ_BYTES (256 << 10)

struct extractor {
	struct extract_source source;
	struct tar_reader *reader;
	struct destination *download; /* NULL unless it is one */
	struct stream_range unchanged;
	struct workdir_writer workdir;
};

static bool is_requested(const struct extractor *e, const struct tar_entry *entry)
{
	const char *name = entry->name;

	/* With such a component, a wildcard could match a file in another directory. */
	if (strncmp(name, "./", 2) == 0 || strstr(name, "/./") || strstr(name, "//"))
		return false;
	return result_entry_matches(e->source.patterns, entry);
}

/* Returns NULL if the entry is acceptable. The writers check where its name leads. */
static const char *refusal(const struct extractor *e, const struct tar_entry *entry)
{
	const bool has_patterns = e->source.patterns.len > 0;

	if (e->download && !is_requested(e, entry))
		return "it is not among the paths to download";
	if (has_patterns && !e->download && !is_requested(e, entry))
		return "it is outside the path that was saved";
	if (entry->kind == TAR_HARD_LINK && (has_patterns || entry->size > 0))
		return "it is a hard link";
	if (entry->kind == TAR_SPECIAL)
		return "it is not a file, directory or symbolic link";
	return NULL;
}

/* Returns false for the name of an ordinary entry. */
static bool take_mark(struct destination *download, const char *name)
{
	const bool is_failed = strcmp(name, RESULTS_FAILED_MARK) == 0;

	if (strcmp(name, RESULTS_PARTIAL_MARK) == 0) {
		download->is_partial = true;
		return true;
	}
	if (!is_failed && strcmp(name, RESULTS_SUCCEEDED_MARK) != 0)
		return false;
	download->is_of_failed_job = is_failed;
	return true;
}

static bool extract_entry(struct extractor *e, const struct tar_entry *entry)
{
	const struct extract_source *source = &e->source;

	if (source->selects && !source->selects(source->tar.context, entry))
		return true;
	if (e->download && take_mark(e->download, entry->name))
		return true;
	const char *why = refusal(e, entry);

	if (why)
		return report("cannot unpack %s: %s", entry->name, why);
	if (!e->download)
		return workdir_writer_add(&e->workdir, e->reader, entry);
	const bool is_unchanged =
		entry->position >= e->unchanged.start && entry->position < e->unchanged.end;

	return destination_write(e->download, e->reader, entry, is_unchanged);
}

static bool extract(struct extractor *e)
{
	bool ok = true;

	e->reader = tar_reader_open(e->source.tar);
	for (const struct tar_entry *entry; ok && (entry = tar_reader_next(e->reader));)
		ok = extract_entry(e, entry);
	if (ok && tar_reader_error(e->reader)) {
		ok = false;
		if (!e->download || !destination_is_abandoned())
			report("cannot unpack the files: %s", tar_reader_error(e->reader));
	}
	const bool is_upload = e->source.tar.formats == TAR_ANY_FORMAT_OR_GZIP;

	if (ok && is_upload && tar_reader_lacks_end_blocks(e->reader))
		ok = report("the uploaded tar archive has no end marker, so it may have been cut; "
			    "create it again, and let its writer finish");
	workdir_writer_fini(&e->workdir);
	tar_reader_close(e->reader);
	return ok;
}

bool extract_stream(const struct extract_source *source)
{
	return extract(&(struct extractor){.source = *source});
}

static ssize_t read_descriptor(void *fd, const void **data)
{
	static uint8_t block[READ_BYTES];

	*data = block;
	return TEMP_FAILURE_RETRY(read(*(const int *)fd, block, sizeof(block)));
}

bool extract_results(int fd, struct destination *destination, struct bytes patterns,
		     struct stream_range unchanged)
{
	const struct extract_source source = {.tar = {read_descriptor, &fd, TAR_ANY_FORMAT},
					      .patterns = patterns};

	destination->patterns = patterns;
	return extract(&(struct extractor){
		.source = source, .download = destination, .unchanged = unchanged});
}
