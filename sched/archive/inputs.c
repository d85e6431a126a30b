/* Verifies and unpacks the result archives of other jobs. */
#include "sched/archive/inputs.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/must.h"
#include "sched/archive/extract.h"
#include "sched/archive/pattern.h"
#include "sched/archive/report.h"
#include "sched/proto/job_inputs.h"

#define STAGING_DIRECTORY ".witan-inputs"
#define READ_BYTES        (256u << 10)
/* A pattern takes at least two bytes. */
#define PATTERNS_MAX (DOWNLOAD_TEXT_MAX / 2)

struct unpacker {
	crypto_generichash_state list_hash, archive_hash;
	uint64_t offset,
		end;       /* in the bundle: of the next read, and of the current archive's end */
	struct bytes text; /* the inputs after the current one */
	struct job_input input;
	struct input_entry entry;
	uint64_t selected_end;  /* entries from here on are left out */
	struct buffer patterns; /* of the input's path; NUL-terminated */
	int fd, staging_fd;
	uint32_t input_count;       /* including the current one */
	bool matched[PATTERNS_MAX]; /* in the current job or element */
	bool has_files;             /* in the current input */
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

static bool report_damage(void)
{
	return report("the job's inputs are damaged in the worker's cache");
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

static la_ssize_t read_archive(struct archive *archive, void *context, const void **data)
{
	struct unpacker *u = context;

	(void)archive;
	*data = u->data;
	return read_hashed(u, READ_BYTES);
}

static bool selects(void *context, const char *name, uint64_t position)
{
	struct unpacker *u = context;
	const char *pattern = (const char *)u->patterns.data;
	bool selected = u->patterns.len == 0;

	if (position >= u->selected_end)
		return false;
	for (size_t i = 0, at = 0; at < u->patterns.len; i++, at += strlen(pattern + at) + 1)
		if (download_pattern_matches(pattern + at, name))
			selected = u->matched[i] = true;
	u->has_files = u->has_files || selected;
	return selected;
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
	return ok || report("cannot create a directory for input job %s: %s", source_name(u).s,
			    strerror(errno));
}

/* Only a job's first archive contributes the files that it left as they were uploaded. */
static bool unpack_archive(struct unpacker *u, bool is_first)
{
	uint8_t hash[BLOB_HASH_SIZE];

	u->end = u->offset + u->entry.archive.size;
	crypto_generichash_init(&u->archive_hash, NULL, 0, BLOB_HASH_SIZE);
	if (read_hashed(u, RESULTS_HEADER_SIZE) != RESULTS_HEADER_SIZE)
		return report_damage();
	u->selected_end = is_first ? UINT64_MAX : get_u64(u->data + RESULTS_CHANGED_OFFSET);
	const bool ok = enter_directory(u) &&
			extract_selected(&(struct extract_source){read_archive, selects, u});

	while (read_hashed(u, READ_BYTES) > 0)
		continue;
	crypto_generichash_final(&u->archive_hash, hash, sizeof(hash));
	return memcmp(hash, u->entry.archive.hash, sizeof(hash)) == 0 ? ok : report_damage();
}

/* After the last archive of a job or element. */
static bool check_matches(struct unpacker *u)
{
	const char *pattern = (const char *)u->patterns.data;

	for (size_t i = 0, at = 0; at < u->patterns.len; i++, at += strlen(pattern + at) + 1) {
		if (!u->matched[i])
			return report("input job %s left no file for %s", source_name(u).s,
				      pattern + at);
		u->matched[i] = false;
	}
	return true;
}

static bool check_input(const struct unpacker *u)
{
	return u->input_count == 0 || u->has_files ||
	       report("input job %.8s left no files: its --download paths matched nothing",
		      u->input.job);
}

static bool begin_input(struct unpacker *u)
{
	char path[PATH_MAX];

	u->input_count++;
	u->has_files = false;
	buffer_clear(&u->patterns);
	if (!job_inputs_next(&u->text, &u->input))
		return report_damage();
	if (u->input.path.len == 0)
		return true;
	snprintf(path, sizeof(path), "%.*s", (int)u->input.path.len,
		 (const char *)u->input.path.data);
	const char *problem = job_files_add_download(&u->patterns, path);

	for (size_t i = 0; i < u->patterns.len; i++)
		if (u->patterns.data[i] == '\n')
			u->patterns.data[i] = '\0';
	return !problem || report("input %s: %s", path, problem);
}

static bool unpack_next(struct unpacker *u, uint64_t size)
{
	uint8_t encoded[INPUT_ENTRY_SIZE];
	struct input_entry entry;

	if (pread(u->fd, encoded, sizeof(encoded), (off_t)u->offset) != sizeof(encoded) ||
	    input_entry_decode(encoded, &entry) != OK ||
	    u->offset + sizeof(encoded) + entry.archive.size > size)
		return report_damage();
	crypto_generichash_update(&u->list_hash, encoded, sizeof(encoded));
	u->offset += sizeof(encoded);
	const bool is_new_input = entry.input == u->input_count;
	const bool is_first = is_new_input || entry.index != u->entry.index;

	/* An input has either elements or its own files, which may be links. */
	if (!is_new_input &&
	    (u->input_count == 0 || entry.input != u->input_count - 1 ||
	     (entry.index == INPUT_NO_INDEX) != (u->entry.index == INPUT_NO_INDEX)))
		return report_damage();
	if ((is_first && !check_matches(u)) ||
	    (is_new_input && !(check_input(u) && begin_input(u))))
		return false;
	u->entry = entry;
	return unpack_archive(u, is_first);
}

static bool unpack_all(struct unpacker *u, const struct blob_id *bundle)
{
	uint8_t hash[BLOB_HASH_SIZE];

	crypto_generichash_init(&u->list_hash, NULL, 0, BLOB_HASH_SIZE);
	while (u->offset < bundle->size)
		if (!unpack_next(u, bundle->size))
			return false;
	crypto_generichash_final(&u->list_hash, hash, sizeof(hash));
	if (memcmp(hash, bundle->hash, sizeof(hash)) != 0)
		return report_damage();
	return check_matches(u) && check_input(u);
}

/* The upload may have a directory of that name, whose other files stay. */
static bool move_into_place(const struct unpacker *u)
{
	char name[16];

	(void)mkdir(INPUTS_DIRECTORY, 0777);
	const int fd = open(INPUTS_DIRECTORY, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	bool ok = fd >= 0 || report("cannot create " INPUTS_DIRECTORY "/: %s", strerror(errno));

	for (uint32_t i = 1; ok && i <= u->input_count; i++) {
		snprintf(name, sizeof(name), "%u", i);
		ok = renameat(u->staging_fd, name, fd, name) == 0 ||
		     report("cannot create " INPUTS_DIRECTORY "/%s: %s; does the upload have it?",
			    name, strerror(errno));
	}
	if (fd >= 0)
		close(fd);
	return ok;
}

static int remove_path(const char *path, const struct stat *st, int type, struct FTW *walk)
{
	(void)st, (void)type, (void)walk;
	return remove(path);
}

static void remove_staging(void)
{
	(void)nftw(STAGING_DIRECTORY, remove_path, 16, FTW_DEPTH | FTW_PHYS);
}

bool inputs_unpack(int fd, const char *plan)
{
	struct unpacker *u = aligned_alloc(_Alignof(struct unpacker), sizeof(*u));
	const int workdir = open(".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	struct blob_id bundle;

	must(u);
	memset(u, 0, sizeof(*u));
	u->fd = fd;
	buffer_init(&u->patterns, DOWNLOAD_TEXT_MAX);
	remove_staging(); /* of an attempt that was interrupted */
	u->staging_fd = workdir >= 0 && mkdir(STAGING_DIRECTORY, 0700) == 0
				? open(STAGING_DIRECTORY, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
				: -1;
	bool ok = u->staging_fd >= 0 ||
		  report("cannot create " STAGING_DIRECTORY ": %s", strerror(errno));

	if (ok && blob_id_parse(bytes_split(bytes_str(plan), '\n', &u->text), &bundle) != OK)
		ok = report("the job was started before its inputs were ready");
	ok = ok && unpack_all(u, &bundle);
	if (fchdir(workdir) == 0) {
		ok = ok && move_into_place(u);
		remove_staging();
	} else if (ok) {
		ok = report("cannot return to the job's directory: %s", strerror(errno));
	}
	if (u->staging_fd >= 0)
		close(u->staging_fd);
	if (workdir >= 0)
		close(workdir);
	buffer_fini(&u->patterns);
	free(u);
	return ok;
}
