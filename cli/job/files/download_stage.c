/* Writes and reads the files of a stage. */
#include "cli/job/files/download_stage.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/base/fail.h"
#include "cli/job/files/spare_room.h"
#include "core/base/crc.h"
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "core/os/directory.h"
#include "core/os/fd.h"
#include "sched/shared/api/results_reader.h"

#define NAME_PREFIX    ".witan-download-"
#define INDEX_FILE     "index"
#define INDEX_SIZE_MAX ((size_t)STAGED_ARCHIVES_MAX * STAGED_RECORD_MAX)

/* These keep the stage out of uploads and commits. */
static const char *const ignore_files[] = {".witanignore", ".gitignore"};
#define IGNORE_FILE_COUNT (sizeof(ignore_files) / sizeof(*ignore_files))

void download_stage_init(struct download_stage *stage, struct id array)
{
	*stage = (struct download_stage){.array = array,
					 .directory_fd = -1,
					 .archives_fd = -1,
					 .index_fd = -1,
					 .unsynced_records = BUFFER_INIT(INDEX_SIZE_MAX)};
}

void download_stage_close(struct download_stage *stage)
{
	fd_close(stage->archives_fd);
	fd_close(stage->index_fd);
	fd_close(stage->directory_fd);
	staged_index_fini(&stage->index);
	buffer_fini(&stage->unsynced_records);
	download_stage_init(stage, stage->array);
}

static void set_path(struct download_stage *stage, const char *parent)
{
	snprintf(stage->path, sizeof(stage->path), "%s/" NAME_PREFIX "%s", parent,
		 id_text(stage->array).s);
}

/* In a directory like /tmp, another user could have made one under this name. */
static bool open_directory(struct download_stage *stage)
{
	struct stat st, parent;

	stage->directory_fd = directory_open(AT_FDCWD, stage->path);
	if (stage->directory_fd < 0 || fstat(stage->directory_fd, &st) != 0)
		return false;
	if (st.st_uid == geteuid())
		return true;
	if (fstatat(stage->directory_fd, "..", &parent, 0) == 0 && !(parent.st_mode & S_ISVTX))
		return true;
	errno = EPERM;
	return false;
}

static int open_file(const struct download_stage *stage, const char *name, int flags)
{
	return openat(stage->directory_fd, name, flags | O_NOFOLLOW | O_CLOEXEC, 0600);
}

/* Leaves the index's offset after its last readable record. */
static bool open_files(struct download_stage *stage, int flags, bool *has_whole_index)
{
	AUTO_BUFFER records = BUFFER_INIT(INDEX_SIZE_MAX);

	stage->index_fd = open_file(stage, INDEX_FILE, flags);
	if (stage->index_fd < 0 || !fd_read_all(stage->index_fd, &records))
		return false;
	const size_t size = staged_index_read(&stage->index, buffer_bytes(&records));

	*has_whole_index = size == records.len;
	if (lseek(stage->index_fd, (off_t)size, SEEK_SET) < 0)
		return false;
	stage->archives_fd = open_file(stage, STAGE_ARCHIVES_FILE, flags | O_APPEND);
	return stage->archives_fd >= 0;
}

static uint32_t checksum_of(struct staged_archive archive, uint32_t entries_crc)
{
	AUTO_BUFFER record = BUFFER_INIT(STAGED_RECORD_MAX);

	archive.checksum = 0;
	must_ok(staged_archive_encode(&archive, &record));
	return crc32c(entries_crc, buffer_bytes(&record));
}

/* --- Writing --- */

static bool write_ignore_files(const struct download_stage *stage)
{
	for (size_t i = 0; i < IGNORE_FILE_COUNT; i++) {
		AUTO_FD fd = open_file(stage, ignore_files[i], O_WRONLY | O_CREAT);

		if (fd < 0 || !fd_write_all(fd, BYTES("*\n")))
			return false;
	}
	return true;
}

/* Some file systems cannot sync a directory. */
static bool sync_directory(int fd)
{
	return fsync(fd) == 0 || errno == EINVAL;
}

static bool sync_names(const struct download_stage *stage)
{
	AUTO_FD parent = directory_open(stage->directory_fd, "..");

	if (!sync_directory(stage->directory_fd))
		return false;
	return parent >= 0 ? sync_directory(parent) : syncfs(stage->directory_fd) == 0;
}

static bool prepare_for_writing(struct download_stage *stage)
{
	bool has_whole_index;
	struct stat st;

	if (mkdir(stage->path, 0700) != 0 && errno != EEXIST)
		return false;
	if (!open_directory(stage))
		return false;
	/* Without support for locks, there is one writer nearly always. */
	if (flock(stage->directory_fd, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK)
		return false;
	if (!write_ignore_files(stage) || !open_files(stage, O_RDWR | O_CREAT, &has_whole_index) ||
	    fstat(stage->archives_fd, &st) != 0)
		return false;
	/* A torn record was never confirmed, but cannot be told from one that was damaged later. So all
	 * archives stay, and the unreadable bytes remain until new records list what follows them. */
	if (!has_whole_index)
		stage->index.archives_end =
			max_u64(stage->index.archives_end, (uint64_t)st.st_size);
	stage->archives_size = stage->index.archives_end;
	if (ftruncate(stage->archives_fd, (off_t)stage->archives_size) != 0)
		return false;
	/* An earlier command may have been ended before it synced the index. */
	return fdatasync(stage->index_fd) == 0 && sync_names(stage);
}

bool download_stage_create(struct download_stage *stage)
{
	set_path(stage, ".");
	if (prepare_for_writing(stage))
		return true;
	const int errnum = errno;

	download_stage_close(stage);
	errno = errnum;
	return false;
}

bool download_stage_write(struct download_stage *stage, struct bytes entries,
			  uint64_t expected_size)
{
	const uint64_t size = stage->archives_size + entries.len;

	if (stage->index.count + RESULT_SOURCES_MAX > STAGED_ARCHIVES_MAX ||
	    !spare_room_exists(stage->archives_fd, size,
			       max_u64(size, expected_size) + entries.len)) {
		errno = ENOSPC;
		return false;
	}
	stage->archives_size = size;
	stage->unlisted_crc = crc32c(stage->unlisted_crc, entries);
	return fd_write_all(stage->archives_fd, entries);
}

void download_stage_add(struct download_stage *stage, struct staged_archive archive)
{
	archive.checksum = checksum_of(archive, stage->unlisted_crc);
	stage->unlisted_crc = 0;
	staged_index_add(&stage->index, &archive);
	must_ok(staged_archive_encode(&archive, &stage->unsynced_records));
}

/* Writes append, so if the file cannot shrink, the next archive follows what it has. */
void download_stage_discard(struct download_stage *stage)
{
	(void)!ftruncate(stage->archives_fd, (off_t)stage->index.archives_end);
	stage->archives_size = (uint64_t)lseek(stage->archives_fd, 0, SEEK_END);
	stage->unlisted_crc = 0;
}

/* The new records replace any that could not be read. */
static bool write_records(const struct download_stage *stage)
{
	return fd_write_all(stage->index_fd, buffer_bytes(&stage->unsynced_records)) &&
	       ftruncate(stage->index_fd, lseek(stage->index_fd, 0, SEEK_CUR)) == 0;
}

/* A second sync could succeed although the first has lost data, so the records get one try. */
bool download_stage_sync(struct download_stage *stage)
{
	if (stage->unsynced_records.len == 0)
		return true;
	const bool is_synced = fdatasync(stage->archives_fd) == 0 && write_records(stage) &&
			       fdatasync(stage->index_fd) == 0;

	buffer_clear(&stage->unsynced_records);
	return is_synced;
}

/* --- Reading --- */

int download_stage_open(struct download_stage *stage, const char *directory)
{
	bool has_whole_index;

	set_path(stage, directory);
	if (access(stage->path, F_OK) != 0)
		set_path(stage, ".");
	if (access(stage->path, F_OK) != 0)
		return EXIT_OK;
	if (open_directory(stage) && open_files(stage, O_RDONLY, &has_whole_index))
		return EXIT_OK;
	if (errno == ENOENT && stage->index.count == 0) /* its command was ended at once */
		return EXIT_OK;
	return fail(EXIT_ERROR, "cannot read the files that were fetched earlier, in %s: %s",
		    stage->path, strerror(errno));
}

/* Returns id_none unless exactly one stage there is of an array whose id starts with `prefix`. */
static struct id find_array(const char *directory, struct bytes prefix)
{
	DIR *listing = opendir(directory);
	struct id found = id_none, array;
	uint32_t count = 0;

	if (listing == NULL)
		return id_none;
	for (const struct dirent *entry; (entry = readdir(listing)) != NULL;) {
		if (strncmp(entry->d_name, NAME_PREFIX, strlen(NAME_PREFIX)) != 0)
			continue;
		const char *id = entry->d_name + strlen(NAME_PREFIX);

		if (strncmp(id, (const char *)prefix.data, prefix.len) == 0 &&
		    id_parse(id, &array) == OK) {
			found = array;
			count++;
		}
	}
	closedir(listing);
	return count == 1 ? found : id_none;
}

int download_stage_open_for_element(struct download_stage *stage, const char *directory,
				    const char *reference, uint32_t *index)
{
	const char *dot = strchr(reference, '.');

	if (dot == NULL || dot == reference || text_to_u32(dot + 1, index) != OK)
		return EXIT_OK;
	const struct bytes prefix = bytes_of(reference, (size_t)(dot - reference));

	stage->array = find_array(directory, prefix);
	if (id_is_none(stage->array))
		stage->array = find_array(".", prefix);
	return id_is_none(stage->array) ? EXIT_OK : download_stage_open(stage, directory);
}

struct result_source download_stage_source(const struct download_stage *stage,
					   const struct staged_archive *archive)
{
	return (struct result_source){
		.attempt = {.job = job_array_element_id(stage->array, archive->index),
			    .step = archive->step,
			    .number = archive->attempt_number},
		.index = archive->index,
		.succeeded = archive->succeeded,
		.job_has_failed = archive->job_has_failed,
		.job_end_reason = archive->job_end_reason};
}

bool download_stage_is_intact(const struct download_stage *stage,
			      const struct staged_archive *archive)
{
	AUTO_BUFFER block = BUFFER_INIT(RESULTS_BLOCK_SIZE);
	uint8_t *data = buffer_reserve(&block, RESULTS_BLOCK_SIZE);
	uint32_t crc = 0;

	must(data != NULL);
	for (uint64_t done = 0; done < archive->size; done += RESULTS_BLOCK_SIZE) {
		const size_t len = (size_t)min_u64(archive->size - done, RESULTS_BLOCK_SIZE);

		if (pread(stage->archives_fd, data, len, (off_t)(archive->offset + done)) !=
		    (ssize_t)len)
			return false;
		crc = crc32c(crc, bytes_of(data, len));
	}
	return checksum_of(*archive, crc) == archive->checksum;
}

bool download_stage_read(const struct download_stage *stage, const struct staged_archive *archive,
			 struct results_reader *reader, struct archive_sink sink)
{
	const uint64_t size = reader->changed_only ? archive->changed_size : archive->size;
	AUTO_BUFFER block = BUFFER_INIT(RESULTS_BLOCK_SIZE);
	uint8_t *data = buffer_reserve(&block, RESULTS_BLOCK_SIZE);
	uint64_t done = 0;

	must(data != NULL);
	reader->changed_size = archive->changed_size;
	reader->end = RESULTS_HEADER_SIZE + size;
	do {
		const size_t len = (size_t)min_u64(size - done, RESULTS_BLOCK_SIZE);
		const ssize_t n =
			pread(stage->archives_fd, data, len, (off_t)(archive->offset + done));

		if (n != (ssize_t)len) {
			fail(EXIT_ERROR, "cannot read %s/" STAGE_ARCHIVES_FILE ": %s", stage->path,
			     n < 0 ? strerror(errno) : "it has been cut short");
			return false;
		}
		done += len;
		reader->offset = RESULTS_HEADER_SIZE + done;
		if (!sink.deliver(sink.context, reader, bytes_of(data, len)))
			return false;
	} while (done < size);
	return true;
}

bool download_stage_has_unlisted(const struct download_stage *stage)
{
	uint64_t listed_size = 0;
	struct stat st;

	for (uint32_t i = 0; i < stage->index.count; i++)
		listed_size += stage->index.archives[i].size;
	return fstat(stage->archives_fd, &st) != 0 || (uint64_t)st.st_size > listed_size;
}

/* The index goes first, so that it never lists what is gone. */
void download_stage_remove(struct download_stage *stage)
{
	if (stage->directory_fd < 0)
		return;
	(void)unlinkat(stage->directory_fd, INDEX_FILE, 0);
	(void)unlinkat(stage->directory_fd, STAGE_ARCHIVES_FILE, 0);
	for (size_t i = 0; i < IGNORE_FILE_COUNT; i++)
		(void)unlinkat(stage->directory_fd, ignore_files[i], 0);
	char path[PATH_MAX];

	memcpy(path, stage->path, sizeof(path));
	download_stage_close(stage); /* NFS keeps the names of open files */
	(void)rmdir(path);
}

void download_stage_mention(struct id array)
{
	struct download_stage stage = {.array = array};

	set_path(&stage, ".");
	if (access(stage.path, F_OK) == 0)
		print_notice(
			"%s/" STAGE_ARCHIVES_FILE
			" keeps the files that have arrived so far, which the "
			"cluster may no longer have. In this directory, `witan job fetch %.8s` "
			"delivers "
			"them with the rest; if this disk lacks room, add --to DIRECTORY",
			stage.path, id_text(array).s);
}
