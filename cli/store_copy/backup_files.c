/* Adds blobs to a backup, and restores them. */
#include "cli/store_copy/backup_files.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <search.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/base/fail.h"
#include "cli/base/retry.h"
#include "cli/client/arguments.h"
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/os/fd.h"
#include "sched/api/files.h"
#include "sched/proto/files/blob_parts.h"

/* For an election, and for a director that first has to fetch or verify the blob. */
#define PATIENCE_MS           30000
#define PATIENCE_BYTES_PER_MS 5000u
#define DAMAGED_TRIES_MAX     3u
/* A scheduler deletes such a file when it starts. */
#define PARTIAL_PATH BLOB_DIRECTORY "/partial-restore"

/* --- Backup --- */

struct appender {
	struct client *client;
	FILE *file;
	const char *path;
	struct backup_cipher cipher;
	struct bytes needed_by;
	void *added; /* a tsearch() tree of blob ids, as text */
	struct buffer record;
};

static int fail_write(const struct appender *a)
{
	return fail(EXIT_ERROR, "cannot write %s: %s", a->path, strerror(errno));
}

static int fail_blob(const struct appender *a, int code, const char *why)
{
	return fail(code, "cannot back up a file that is needed for %.*s: %s; %s was not written",
		    BYTES_ARG(a->needed_by), why, a->path);
}

static int write_record(struct appender *a, struct bytes plain)
{
	buffer_clear(&a->record);
	backup_write_record(&a->cipher, plain, &a->record);
	return fwrite(a->record.data, a->record.len, 1, a->file) == 1 ? EXIT_OK : fail_write(a);
}

static int read_chunk(const struct appender *a, struct blob_request *request, struct bytes *out)
{
	struct retry retry = retry_within(
		RETRY_PROGRESS, PATIENCE_MS + (int64_t)(request->id.size / PATIENCE_BYTES_PER_MS));
	struct client *c = a->client;

	for (bool may_be_missing = true;; (void)retry_wait(&retry)) {
		const int code =
			client_try(c, RPC_BACKUP_READ, id_none,
				   ARGUMENTS(blob_request_encode, request), BACKUP_IDLE_MS, out);
		const bool may_pass = code == EXIT_NO_DIRECTOR || code == EXIT_TIMEOUT;

		request->was_damaged = false;
		if (*c->interrupted)
			return fail(EXIT_INTERRUPTED, "interrupted; %s was not written", a->path);
		if (code == EXIT_OK)
			return out->len == min_u64(request->id.size - request->offset,
						   FILE_CHUNK_MAX)
				       ? EXIT_OK
				       : fail_bad_response();
		/* A director that has just found its own copy missing asks the others next. */
		if (may_pass ? retry_is_over(&retry) : !may_be_missing)
			return fail_blob(a, code, c->error);
		may_be_missing = may_be_missing && may_pass;
	}
}

/* Also leaves the content of a root in `root`. */
static int copy_blob(struct appender *a, struct blob_request request, struct buffer *root,
		     bool *is_intact)
{
	int code = write_record(a, bytes_str(blob_id_text(&request.id).s));
	struct blob_hash hash;
	struct bytes data = {0};

	if (request.id.parts_size > 0)
		buffer_clear(root);
	/* A pack that its owner has built wrongly is copied as it is, and stops no backup. */
	blob_hash_init(&hash, &request.id, BLOB_CHECK_CRC);
	for (; code == EXIT_OK && request.offset < request.id.size; request.offset += data.len) {
		code = read_chunk(a, &request, &data);
		if (code != EXIT_OK)
			return code;
		if (request.id.parts_size > 0 && buffer_append(root, data) != OK)
			return fail_bad_response();
		blob_hash_update(&hash, data);
		code = write_record(a, data);
	}
	*is_intact = blob_hash_matches(&hash);
	return code;
}

static int compare_text(const void *a, const void *b)
{
	return strcmp(a, b);
}

/* Does nothing for a blob that is in the backup already. */
static int add_blob(struct appender *a, const struct blob_id *id, struct buffer *root)
{
	const struct blob_text text = blob_id_text(id);
	const struct backup_cipher cipher = a->cipher;

	if (tfind(text.s, &a->added, compare_text))
		return EXIT_OK;
	const off_t start = ftello(a->file);
	const bool is_added = tsearch(must_strdup(text.s), &a->added, compare_text);

	must(is_added);
	for (uint32_t i = 0; i < DAMAGED_TRIES_MAX; i++) {
		bool is_intact = false;
		const struct blob_request request = {
			.id = *id, .was_damaged = i > 0, .knows_heads = blob_parts_have_heads(id)};
		const int code = copy_blob(a, request, root, &is_intact);

		if (code != EXIT_OK || is_intact)
			return code;
		a->cipher = cipher; /* the next try overwrites the same range */
		if (fseeko(a->file, start, SEEK_SET) != 0)
			return fail_write(a);
	}
	return fail_blob(a, EXIT_ERROR, "it does not match its hash");
}

static int add_with_parts(struct appender *a, const struct blob_id *id)
{
	struct blob_parts parts = {0};
	AUTO_BUFFER root = BUFFER_INIT(BLOB_ROOT_SIZE_MAX);

	int code = add_blob(a, id, &root);

	if (code == EXIT_OK && root.len > 0 && blob_parts_decode(buffer_bytes(&root), &parts) != OK)
		code = fail_blob(a, EXIT_ERROR, "its list of parts is invalid");
	for (uint32_t i = 0; code == EXIT_OK && i < parts.count; i++) {
		const struct blob_id part = blob_parts_at(&parts, i, id->uid);

		code = add_blob(a, &part, &root);
	}
	return code;
}

int backup_files_append(struct client *c, struct bytes list, const uint8_t key[BACKUP_KEY_LEN],
			FILE *file, const char *path)
{
	uint8_t own_key[BACKUP_KEY_LEN]; /* `key` may borrow from the client */
	struct appender a = {.client = c, .file = file, .path = path, .cipher.store_key = own_key};
	int code = EXIT_OK;
	struct blob_id id;

	memcpy(own_key, key, sizeof(own_key));
	buffer_init(&a.record, FRAME_MAX);
	while (code == EXIT_OK && list.len > 0) {
		const struct bytes line = bytes_split(list, '\n', &list);

		code = blob_id_parse(bytes_split(line, ' ', &a.needed_by), &id) == OK
			       ? add_with_parts(&a, &id)
			       : fail_bad_response();
	}
	if (code == EXIT_OK)
		code = write_record(&a, BYTES(""));
	tdestroy(a.added, free);
	buffer_fini(&a.record);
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

static bool begin_file(struct backup_files *files, struct bytes name)
{
	if (blob_id_parse(name, &files->id) != OK)
		return false;
	files->left = files->id.size;
	files->count++;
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
	blob_hash_update(&files->hash, record);
	files->left -= record.len;
	return files->left > 0 || (blob_hash_matches(&files->hash) &&
				   (!files->partial || check_write(files, save_partial(files))));
}

int backup_files_finish(struct backup_files *files)
{
	if (files->partial) {
		fclose(files->partial);
		(void)unlink(data_path(files, PARTIAL_PATH).s);
	}
	return files->write_error == 0
		       ? EXIT_OK
		       : fail(EXIT_ERROR, "cannot write to %s: %s; no store was created",
			      data_path(files, BLOB_DIRECTORY).s, strerror(files->write_error));
}
