/* Verifies and unpacks the result archives of other jobs. */
#include "sched/files/archive/inputs.h"

#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/os/fd.h"
#include "core/os/tree_removal.h"
#include "sched/files/archive/extract.h"
#include "sched/shared/proto/files/job_inputs.h"
#include "sched/shared/proto/files/path_pattern.h"
#include "sched/shared/proto/results/result_merger.h"
#include "sched/worker/report/report.h"

#define STAGING_DIRECTORY ".witan-inputs"
#define READ_BYTES        (256u << 10)
/* Of a file that is compared with another of its name. It counts towards the job's memory. */
#define HELD_SIZE_MAX (4u << 20)

/* Reads the archives of a bundle in order, and either unpacks or compares them. */
struct unpacker {
	crypto_generichash_state list_hash, archive_hash;
	int fd;
	struct blob_id bundle;
	uint64_t offset;     /* in the bundle, of the next read */
	uint64_t start, end; /* of the current archive's entries, and of its file */
	struct bytes text;   /* the inputs after the current one */
	struct job_input input;
	struct input_entry entry;
	uint64_t selected_end; /* entries from here on are left out */
	bool has_selection_ended;
	struct result_merger *merger; /* NULL if the current job or element has one archive */
	struct buffer patterns;       /* of the input's path */
	uint32_t input_count;         /* including the current one */

	/* For unpacking. */
	int staging_fd;
	struct result_losses *losses; /* of the current job or element */
	bool lacks_files;

	/* For comparing. */
	struct uploaded_files *compared;
	struct bytes download;

	uint8_t data[READ_BYTES];
};

struct source_name {
	char s[32];
};

static struct source_name source_name(const struct unpacker *u)
{
	struct source_name name;

	if (u->entry.index == INPUT_NO_INDEX)
		snprintf(name.s, sizeof(name.s), "%.8s", u->input.job);
	else
		snprintf(name.s, sizeof(name.s), "%.8s.%u", u->input.job, u->entry.index);
	return name;
}

static bool report_damaged_bundle(const struct unpacker *u)
{
	return report_damage("inputs", u->bundle.hash);
}

/* Reads up to `len` bytes of the current archive into `data`. */
static ssize_t read_hashed(struct unpacker *u, size_t len)
{
	const ssize_t n = pread(u->fd, u->data, u->end - u->offset < len ? u->end - u->offset : len,
				(off_t)u->offset);

	if (n > 0) {
		crypto_generichash_update(&u->archive_hash, u->data, (size_t)n);
		u->offset += (size_t)n;
	}
	return n;
}

/* Ends the archive early, once. */
static ssize_t end_selection(struct unpacker *u, const void **data)
{
	static const uint8_t trailer[2 * TAR_BLOCK_SIZE];
	const ssize_t len = u->has_selection_ended ? 0 : (ssize_t)sizeof(trailer);

	u->has_selection_ended = true;
	*data = trailer;
	return len;
}

static ssize_t read_archive(void *context, const void **data)
{
	struct unpacker *u = context;
	struct bytes entries = {0};

	while (entries.len == 0) {
		const uint64_t position = u->offset - u->start;

		if (position >= u->selected_end)
			return end_selection(u, data);
		const ssize_t len = read_hashed(u, min_u64(READ_BYTES, u->selected_end - position));

		if (len <= 0)
			return len;
		entries = bytes_of(u->data, (size_t)len);
		if (u->losses)
			result_losses_scan(u->losses, entries);
		if (u->merger)
			entries = result_merger_pass(u->merger, entries);
		if (result_merger_error(u->merger)) {
			report("input job %s: " MERGE_ERROR_PREFIX "%s", source_name(u).s,
			       result_merger_error(u->merger));
			return -1;
		}
	}
	*data = entries.data;
	return (ssize_t)entries.len;
}

static bool selects(void *context, const struct tar_entry *entry)
{
	struct unpacker *u = context;
	const struct bytes patterns = buffer_bytes(&u->patterns);

	return patterns.len == 0 || result_entry_matches(patterns, entry);
}

/* The current directory is that of the job or element. */
static void report_loss(void *context, const struct result_loss *loss)
{
	struct unpacker *u = context;
	const struct source_name source = source_name(u);

	if (u->compared) /* the job was told when they were unpacked */
		return;
	if (loss->kind == LOSS_LINK && (access(loss->path, F_OK) == 0 || errno == EACCES))
		return;
	if (loss->kind == LOSS_KEPT_APART && loss->path[0] && u->patterns.len > 0 &&
	    !download_patterns_match(buffer_bytes(&u->patterns), loss->path))
		return;
	if (loss->kind == LOSS_UNMATCHED && loss->path[0])
		report("input job %s left no file for %s", source.s, loss->path);
	else
		report("%sinput job %s: %s",
		       loss_kind_is_failure(loss->kind) ? "" : "warning: ", source.s,
		       loss->message);
	u->lacks_files = u->lacks_files || loss_kind_is_failure(loss->kind);
}

/* The required download patterns of the job that saved the current archive, if it has a footer. */
static struct bytes read_saved_patterns(struct unpacker *u, uint64_t archive_end)
{
	const uint64_t offset =
		u->start - RESULTS_HEADER_SIZE + results_patterns_offset(archive_end);

	if (offset >= u->end)
		return (struct bytes){0};
	const size_t len = (size_t)min_u64(u->end - offset, RESULTS_TRAILER_MAX);

	const ssize_t read_len = pread(u->fd, u->data, len, (off_t)offset);
	const struct bytes patterns =
		results_footer_patterns(bytes_of(u->data, read_len > 0 ? (size_t)read_len : 0));

	if (patterns.len == 0) {
		report("input job %s: its list of download paths is damaged; run that job again",
		       source_name(u).s);
		u->lacks_files = true;
	}
	return patterns;
}

static void begin_source(struct unpacker *u, uint64_t archive_end)
{
	const struct bytes patterns = u->patterns.len > 0 ? buffer_bytes(&u->patterns)
							  : read_saved_patterns(u, archive_end);

	u->losses = result_losses_open(
		&(struct result_losses_config){.patterns = patterns,
					       .ignores_other_entries = u->patterns.len > 0,
					       .names_max = FILE_NAMES_MAX,
					       .report = report_loss,
					       .context = u});
}

/* After the last archive of a job or element. */
static bool end_source(struct unpacker *u)
{
	if (u->merger)
		result_merger_finish(u->merger);
	result_merger_close(u->merger);
	u->merger = NULL;
	if (u->losses)
		result_losses_finish(u->losses);
	result_losses_close(u->losses);
	u->losses = NULL;
	return !u->lacks_files;
}

/* Nothing but this function creates the two levels of directories, so they are never links. */
static bool enter_directory(const struct unpacker *u)
{
	const uint32_t numbers[] = {u->entry.input + 1, u->entry.index};
	char name[16];
	bool ok = fchdir(u->staging_fd) == 0;

	for (size_t i = 0; ok && i < 2 && numbers[i] != INPUT_NO_INDEX; i++) {
		snprintf(name, sizeof(name), "%u", numbers[i]);
		ok = (mkdir(name, 0777) == 0 || errno == EEXIST) && chdir(name) == 0;
	}
	return ok || report_errno("create a directory for input job ", source_name(u).s);
}

static bool unpack_entries(struct unpacker *u, struct bytes header)
{
	const uint64_t changed_size = get_u64(header.data + RESULTS_CHANGED_OFFSET);

	if (!u->losses)
		begin_source(u, results_archive_end(header));
	result_losses_begin_archive(u->losses, changed_size);
	return enter_directory(u) &&
	       extract_stream(&(struct extract_source){.tar = {read_archive, u, TAR_ANY_FORMAT},
						       .selects = selects});
}

static void compare_entry(struct unpacker *u, struct tar_reader *reader,
			  const struct tar_entry *entry)
{
	const char *name = entry->name;
	char path[PATH_MAX + 64];

	if (!selects(u, entry))
		return;
	if (u->entry.index == INPUT_NO_INDEX)
		snprintf(path, sizeof(path), INPUTS_DIRECTORY "/%u/%s", u->entry.input + 1, name);
	else
		snprintf(path, sizeof(path), INPUTS_DIRECTORY "/%u/%u/%s", u->entry.input + 1,
			 u->entry.index, name);
	if (download_patterns_match(u->download, path))
		uploaded_files_compare_input(u->compared, path, reader, entry);
}

static bool compare_entries(struct unpacker *u)
{
	struct tar_reader *reader =
		tar_reader_open((struct tar_source){read_archive, u, TAR_ANY_FORMAT});

	for (const struct tar_entry *entry; (entry = tar_reader_next(reader));)
		compare_entry(u, reader, entry);
	const char *why = tar_reader_error(reader);
	const bool ok = !why || report("cannot read the inputs to compare the results: %s", why);

	tar_reader_close(reader);
	return ok;
}

/* Only the archive that is read first contributes the files that it left as they were uploaded. */
static bool read_next_archive(struct unpacker *u, bool is_first)
{
	uint8_t hash[BLOB_HASH_SIZE];

	u->start = u->offset + RESULTS_HEADER_SIZE;
	u->end = u->offset + u->entry.archive.size;
	crypto_generichash_init(&u->archive_hash, NULL, 0, BLOB_HASH_SIZE);
	if (read_hashed(u, RESULTS_HEADER_SIZE) != RESULTS_HEADER_SIZE)
		return report_damaged_bundle(u);
	const uint64_t changed_size = get_u64(u->data + RESULTS_CHANGED_OFFSET);

	u->selected_end = is_first ? UINT64_MAX : changed_size;
	u->has_selection_ended = false;
	if (u->merger)
		result_merger_begin_archive(
			u->merger, (struct result_origin){ORIGIN_NONE, u->entry.attempt.step},
			changed_size);
	const bool ok = u->compared ? compare_entries(u)
				    : unpack_entries(u, bytes_of(u->data, RESULTS_HEADER_SIZE));

	while (read_hashed(u, READ_BYTES) > 0)
		continue;
	crypto_generichash_final(&u->archive_hash, hash, sizeof(hash));
	return memcmp(hash, u->entry.archive.hash, sizeof(hash)) == 0 ? ok
								      : report_damaged_bundle(u);
}

static bool begin_input(struct unpacker *u)
{
	char path[PATH_MAX];

	u->input_count++;
	buffer_clear(&u->patterns);
	if (!job_inputs_next(&u->text, &u->input))
		return report_damaged_bundle(u);
	if (u->input.path.len == 0)
		return true;
	snprintf(path, sizeof(path), "%.*s", BYTES_ARG(u->input.path));
	const char *problem = job_files_add_download(&u->patterns, path);

	return !problem || report("input %s: %s", path, problem);
}

/* The archives of one job or element. */
struct source {
	struct input_entry entries[STEPS_MAX];
	uint64_t offsets[STEPS_MAX]; /* of the archives, in the bundle */
	uint32_t count;
};

/* Moves the offset past them. Returns false if the bundle is damaged. */
static bool list_source(struct unpacker *u, struct source *source)
{
	uint8_t encoded[INPUT_ENTRY_SIZE];
	struct input_entry entry;

	for (source->count = 0; u->offset < u->bundle.size; source->count++) {
		if (pread(u->fd, encoded, sizeof(encoded), (off_t)u->offset) != sizeof(encoded) ||
		    input_entry_decode(encoded, &entry) != OK ||
		    u->offset + sizeof(encoded) + entry.archive.size > u->bundle.size)
			return false;
		if (source->count > 0 && (entry.input != source->entries[0].input ||
					  entry.index != source->entries[0].index))
			return true;
		if (source->count == STEPS_MAX)
			return false;
		crypto_generichash_update(&u->list_hash, encoded, sizeof(encoded));
		source->entries[source->count] = entry;
		source->offsets[source->count] = u->offset + sizeof(encoded);
		u->offset += sizeof(encoded) + entry.archive.size;
	}
	return true;
}

/* The last step or task comes first, and so keeps the names of its files. */
static bool read_source(struct unpacker *u, const struct source *source)
{
	const uint64_t end = u->offset;

	if (source->count > 1)
		u->merger = result_merger_open(
			&(struct result_merger_config){.names_max = FILE_NAMES_MAX,
						       .held_size_max = HELD_SIZE_MAX,
						       .report = report_loss,
						       .context = u});
	for (uint32_t i = source->count; i-- > 0;) {
		u->entry = source->entries[i];
		u->offset = source->offsets[i];
		if (!read_next_archive(u, i == source->count - 1))
			return false;
	}
	u->offset = end;
	return true;
}

static bool read_next(struct unpacker *u)
{
	struct source source;

	if (!list_source(u, &source))
		return report_damaged_bundle(u);
	const struct input_entry *entry = &source.entries[0];
	const bool is_new_input = entry->input == u->input_count;

	/* An input has either elements or its own files, which may be links. */
	if (!is_new_input &&
	    (u->input_count == 0 || entry->input != u->input_count - 1 ||
	     (entry->index == INPUT_NO_INDEX) != (u->entry.index == INPUT_NO_INDEX)))
		return report_damaged_bundle(u);
	if (!end_source(u))
		return false;
	if (is_new_input && !begin_input(u))
		return false;
	return read_source(u, &source);
}

static bool read_all(struct unpacker *u, const char *plan)
{
	uint8_t hash[BLOB_HASH_SIZE];

	if (blob_id_parse(bytes_split(bytes_str(plan), '\n', &u->text), &u->bundle) != OK)
		return report("the job was started before its inputs were ready");
	crypto_generichash_init(&u->list_hash, NULL, 0, BLOB_HASH_SIZE);
	while (u->offset < u->bundle.size)
		if (!read_next(u))
			return false;
	crypto_generichash_final(&u->list_hash, hash, sizeof(hash));
	if (memcmp(hash, u->bundle.hash, sizeof(hash)) != 0)
		return report_damaged_bundle(u);
	return end_source(u);
}

/* The upload may have a directory of that name, whose other files stay. */
static bool move_into_place(const struct unpacker *u)
{
	char name[16];

	if (mkdir(INPUTS_DIRECTORY, 0777) != 0 && errno != EEXIST)
		return report_errno("create ", INPUTS_DIRECTORY "/");
	AUTO_FD fd = open(INPUTS_DIRECTORY, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);

	if (fd < 0)
		return report_errno("create ", INPUTS_DIRECTORY "/");
	for (uint32_t i = 1; i <= u->input_count; i++) {
		snprintf(name, sizeof(name), "%u", i);
		if (renameat(u->staging_fd, name, fd, name) == 0)
			continue;
		if (errno == ENOSPC || errno == EDQUOT)
			return report_errno("create " INPUTS_DIRECTORY "/", name);
		return report("cannot create " INPUTS_DIRECTORY "/%s: %s; does the upload have it?",
			      name, strerror(errno));
	}
	return true;
}

static struct unpacker *unpacker_open(int fd)
{
	struct unpacker *u = aligned_alloc(alignof(struct unpacker), sizeof(*u));

	must(u);
	memset(u, 0, offsetof(struct unpacker, data));
	u->fd = fd;
	buffer_init(&u->patterns, DOWNLOAD_TEXT_MAX);
	return u;
}

static void unpacker_close(struct unpacker *u)
{
	result_merger_close(u->merger);
	result_losses_close(u->losses);
	buffer_fini(&u->patterns);
	free(u);
}

bool inputs_compare(int fd, const char *plan, struct bytes patterns, struct uploaded_files *files)
{
	struct unpacker *u = unpacker_open(fd);

	u->compared = files;
	u->download = patterns;
	files->has_inputs = true;
	const bool ok = read_all(u, plan);

	unpacker_close(u);
	return ok;
}

bool inputs_unpack(int fd, const char *plan)
{
	struct unpacker *u = unpacker_open(fd);
	const int workdir = open(".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	tree_remove(AT_FDCWD, STAGING_DIRECTORY); /* of an attempt that was interrupted */
	u->staging_fd = workdir >= 0 && mkdir(STAGING_DIRECTORY, 0700) == 0
				? open(STAGING_DIRECTORY, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
				: -1;
	bool ok = u->staging_fd >= 0 || report_errno("create ", STAGING_DIRECTORY);

	ok = ok && read_all(u, plan);
	if (fchdir(workdir) == 0) {
		ok = ok && move_into_place(u);
		tree_remove(AT_FDCWD, STAGING_DIRECTORY);
	} else if (ok) {
		ok = report("cannot return to the job's directory: %s", strerror(errno));
	}
	fd_close(u->staging_fd);
	fd_close(workdir);
	unpacker_close(u);
	return ok;
}
