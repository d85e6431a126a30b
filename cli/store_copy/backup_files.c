/* Adds blobs to a backup, and restores them. */
#include "cli/store_copy/backup_files.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/base/fail.h"
#include "cli/base/retry.h"
#include "cli/client/arguments.h"
#include "cli/store_copy/backup_prefetch.h"
#include "core/base/must.h"
#include "core/os/fd.h"
#include "sched/shared/api/backup_appender.h"

#define GAPS_PRINTED_MAX 100u
/* A scheduler deletes such a file when it starts. */
#define PARTIAL_PATH BLOB_DIRECTORY "/partial-restore"

/* --- Backup --- */

struct file_download {
	struct client *client;
	FILE *file;
	const char *path;
	struct backup_appender *appender;
	struct backup_prefetch *prefetch; /* may be NULL */
	struct buffer records;
	struct kv *missing; /* by the text of a blob's id */
	uint32_t gap_count; /* of the lines that name one of those */
};

static int fail_write(const struct file_download *d)
{
	return fail(EXIT_ERROR, "cannot write %s: %s", d->path, strerror(errno));
}

static int write_records(struct file_download *d)
{
	const bool is_written =
		d->records.len == 0 || fwrite(d->records.data, d->records.len, 1, d->file) == 1;

	buffer_clear(&d->records);
	return is_written ? EXIT_OK : fail_write(d);
}

static int write_chunk(struct file_download *d, struct bytes chunk)
{
	return backup_appender_take(d->appender, chunk, &d->records) == OK ? write_records(d)
									   : fail_bad_response();
}

static int copy_chunk(struct file_download *d)
{
	struct backup_appender *a = d->appender;
	struct retry retry = retry_within(RETRY_PROGRESS, backup_read_patience_ms(&a->request.id));
	struct client *c = d->client;
	struct bytes chunk;
	int code;

	if (d->prefetch && backup_prefetch_read(d->prefetch, &chunk) && !*c->interrupted)
		return write_chunk(d, chunk);
	do {
		code = client_try(c, RPC_BACKUP_READ, id_none,
				  ARGUMENTS(blob_request_encode, &a->request), BACKUP_IDLE_MS,
				  &chunk);
		if (*c->interrupted)
			return fail(EXIT_INTERRUPTED, "interrupted; %s was not written", d->path);
		if (code == EXIT_OK)
			return write_chunk(d, chunk);
		if (backup_appender_take_failure(a, code, bytes_str(c->error)))
			return EXIT_OK;
	} while ((code == EXIT_NO_DIRECTOR || code == EXIT_TIMEOUT) && retry_wait(&retry));
	return fail(code, "cannot back up a file that is needed for %.*s: %s; %s was not written",
		    BYTES_ARG(a->line.needed_by), c->error, d->path);
}

static int discard_records(const struct file_download *d)
{
	const off_t start = ftello(d->file) - (off_t)d->appender->discard_size;

	if (fseeko(d->file, start, SEEK_SET) != 0 || ftruncate(fileno(d->file), start) != 0)
		return fail_write(d);
	return EXIT_OK;
}

static void note_left_out(struct file_download *d, struct left_out_files *left_out)
{
	const struct backup_line *line = &d->appender->line;

	if (line->place != BACKUP_PINNED) {
		holder_list_add(&left_out->unstored, line->needed_by);
		return;
	}
	const struct blob_text name = blob_id_text(&line->id);

	if (d->gap_count++ < GAPS_PRINTED_MAX)
		fail(EXIT_ERROR, "%s", backup_appender_gap_text(d->appender).s);
	if (kv_get(d->missing, bytes_str(name.s), &(struct bytes){0}) == OK)
		return;
	must_ok(kv_put(d->missing, bytes_str(name.s), BYTES("")));
	left_out->missing_count++;
	left_out->missing_sum += get_u64(line->id.hash);
}

static int add_all_blobs(struct file_download *d, struct left_out_files *left_out)
{
	int code = EXIT_OK;

	while (code == EXIT_OK) {
		switch (backup_appender_next(d->appender)) {
		case APPEND_READ:
			code = copy_chunk(d);
			break;
		case APPEND_DISCARD:
			code = discard_records(d);
			break;
		case APPEND_LEFT_OUT:
			note_left_out(d, left_out);
			break;
		case APPEND_AGAIN:
			break;
		case APPEND_DONE:
			backup_appender_finish(d->appender, &d->records);
			return write_records(d);
		case APPEND_MALFORMED:
			return fail_bad_response();
		}
	}
	return code;
}

int backup_files_append(struct client *c, struct bytes list, const uint8_t key[BACKUP_KEY_LEN],
			FILE *file, const char *path, bool reads_ahead,
			struct left_out_files *left_out)
{
	struct file_download d = {.client = c,
				  .file = file,
				  .path = path,
				  .appender = backup_appender_open(list, key, BACKUP_TO_FILE),
				  .records = BUFFER_INIT(FRAME_MAX),
				  .missing = kv_open(SIZE_MAX / 2)};

	if (reads_ahead)
		d.prefetch = backup_prefetch_open(c, d.appender);
	const int code = add_all_blobs(&d, left_out);

	if (reads_ahead)
		backup_prefetch_close(d.prefetch);
	backup_appender_close(d.appender);
	buffer_fini(&d.records);
	kv_close(d.missing);
	return code;
}

/* --- Restore --- */

struct data_path {
	char s[PATH_MAX + sizeof(struct blob_text)];
};

static struct data_path data_path(const struct backup_files *files, const char *name)
{
	struct data_path path;

	snprintf(path.s, sizeof(path.s), "%s/%s", files->data_dir, name);
	return path;
}

static bool check_write(struct backup_files *files, bool ok)
{
	if (!ok && files->write_error == 0)
		files->write_error = errno;
	return ok;
}

static bool create_partial(struct backup_files *files)
{
	const struct data_path path = data_path(files, PARTIAL_PATH);

	(void)mkdir(data_path(files, BLOB_DIRECTORY).s, 0700);
	(void)unlink(path.s);
	const int fd = open(path.s, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

	files->partial = fd >= 0 ? fdopen(fd, "w") : NULL;
	return files->partial != NULL;
}

static bool save_partial(struct backup_files *files)
{
	const bool is_synced = fflush(files->partial) == 0 && fsync(fileno(files->partial)) == 0;

	if (!is_synced)
		return false;
	fclose(files->partial);
	files->partial = NULL;
	return rename(data_path(files, PARTIAL_PATH).s,
		      data_path(files, blob_id_path(&files->id).s).s) == 0;
}

static bool sync_directory(const struct backup_files *files, const char *name)
{
	AUTO_FD fd = open(data_path(files, name).s, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	return fd >= 0 && fsync(fd) == 0;
}

void backup_files_init(struct backup_files *files, const char *data_dir)
{
	*files = (struct backup_files){.data_dir = data_dir, .included = kv_open(SIZE_MAX / 2)};
	buffer_init(&files->root, BLOB_ROOT_SIZE_MAX);
}

static bool end_file(struct backup_files *files)
{
	if (!blob_hash_matches(&files->hash))
		return false;
	if (kv_put(files->included, bytes_str(blob_id_text(&files->id).s),
		   buffer_bytes(&files->root)) != OK)
		return false;
	return !files->partial || check_write(files, save_partial(files));
}

static bool begin_file(struct backup_files *files, struct bytes name)
{
	if (blob_id_parse(name, &files->id) != OK)
		return false;
	files->left = files->id.size;
	files->count++;
	buffer_clear(&files->root);
	files->bytes += files->id.size;
	blob_hash_init(&files->hash, &files->id, BLOB_CHECK_CRC);
	return !files->data_dir || check_write(files, create_partial(files));
}

bool backup_files_take_record(void *context, struct bytes record)
{
	struct backup_files *files = context;

	if (record.len == 0)
		return files->left == 0 &&
		       (!files->data_dir || files->count == 0 ||
			check_write(files, sync_directory(files, BLOB_DIRECTORY) &&
						   sync_directory(files, "")));
	if (files->left == 0)
		return begin_file(files, record);
	if (record.len > files->left ||
	    (files->partial &&
	     !check_write(files, fwrite(record.data, record.len, 1, files->partial) == 1)))
		return false;
	if (files->id.parts_size > 0 && buffer_append(&files->root, record) != OK)
		return false;
	blob_hash_update(&files->hash, record);
	files->left -= record.len;
	return files->left > 0 || end_file(files);
}

static bool find_blob(const struct backup_files *files, const struct blob_id *id,
		      struct bytes *root)
{
	return kv_get(files->included, bytes_str(blob_id_text(id).s), root) == OK;
}

bool backup_files_include(const struct backup_files *files, const struct blob_id *id)
{
	struct blob_parts parts = {0};
	struct bytes root, unused;

	if (!find_blob(files, id, &root))
		return false;
	if (id->parts_size > 0 && blob_parts_decode(root, &parts) != OK)
		return false;
	for (uint32_t i = 0; i < parts.count; i++) {
		const struct blob_id part = blob_parts_at(&parts, i, id->uid);

		if (!find_blob(files, &part, &unused))
			return false;
	}
	return true;
}

int backup_files_finish(struct backup_files *files)
{
	kv_close(files->included);
	buffer_fini(&files->root);
	if (files->partial) {
		fclose(files->partial);
		(void)unlink(data_path(files, PARTIAL_PATH).s);
	}
	return files->write_error == 0
		       ? EXIT_OK
		       : fail(EXIT_ERROR, "cannot write to %s: %s; no store was created",
			      data_path(files, BLOB_DIRECTORY).s, strerror(files->write_error));
}
