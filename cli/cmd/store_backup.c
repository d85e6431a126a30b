/* `witan store backup`: downloads a backup from the director, which encrypts it. */
#include "cli/cmd/store_commands.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/base/prompt.h"
#include "cli/base/retry.h"
#include "cli/client/arguments.h"
#include "cli/store_copy/backup_files.h"
#include "cli/store_copy/partial_backup.h"
#include "core/base/must.h"
#include "core/os/fd.h"
#include "sched/shared/api/backup.h"

#define START_OVER_WAIT_MS 5000

struct download {
	struct client *client;
	const char *path;
	FILE *file; /* temporary, next to `path` */
	struct backup_request next;
	struct buffer file_list;
	struct left_out_files left_out;
	bool lacks_list; /* of the files that only workers have */
};

static int fail_write(const char *path)
{
	return fail(errno == EACCES ? EXIT_DENIED : EXIT_ERROR, "cannot write %s: %s", path,
		    strerror(errno));
}

/* A session ends with its director, so only the first request waits for one. */
static int request_chunk(struct download *d, struct bytes *body)
{
	const struct bytes arguments = ARGUMENTS(backup_request_encode, &d->next);

	if (d->next.session == 0)
		return client_call(d->client, RPC_BACKUP, id_none, arguments, BACKUP_IDLE_MS, body);
	return client_try(d->client, RPC_BACKUP, id_none, arguments, BACKUP_IDLE_MS, body);
}

static int download(struct download *d)
{
	struct backup_response chunk = {0};
	struct retry retry = retry_pausing_for(RETRY_COSTLY, START_OVER_WAIT_MS);

	while (!chunk.is_last) {
		struct bytes body;
		const int code = request_chunk(d, &body);
		const bool may_start_over =
			code == EXIT_NO_DIRECTOR ||
			(code == EXIT_UNAVAILABLE && d->client->wait == WAIT_ALWAYS &&
			 d->client->was_connected);

		if (*d->client->interrupted)
			return fail(EXIT_INTERRUPTED, "interrupted; %s was not written", d->path);
		if (may_start_over && retry_wait(&retry)) {
			if (fseek(d->file, 0, SEEK_SET) != 0 || ftruncate(fileno(d->file), 0) != 0)
				return fail_write(d->path);
			d->next.session = d->next.offset = 0;
			buffer_clear(&d->file_list);
			continue;
		}
		if (code != EXIT_OK)
			return fail(code, "cannot take a backup: %s", d->client->error);
		if (backup_response_decode(body, &chunk) != OK ||
		    chunk.data.len + chunk.files.len == 0 ||
		    buffer_append(&d->file_list, chunk.files) != OK)
			return fail_bad_response();
		if (chunk.data.len > 0 && fwrite(chunk.data.data, chunk.data.len, 1, d->file) != 1)
			return fail_write(d->path);
		d->next.session = chunk.session;
		d->next.offset += chunk.data.len;
	}
	d->lacks_list = d->next.lists_all && !chunk.lists_all;
	if (d->next.with_files && chunk.file_key.len != BACKUP_KEY_LEN)
		return fail_bad_response();
	const int code = d->next.with_files
				 ? backup_files_append(d->client, buffer_bytes(&d->file_list),
						       chunk.file_key.data, d->file, d->path,
						       !d->lacks_list, &d->left_out)
				 : EXIT_OK;

	if (code != EXIT_OK)
		return code;
	d->next.offset = (uint64_t)ftello(d->file);
	return fflush(d->file) == 0 && fsync(fileno(d->file)) == 0 ? EXIT_OK : fail_write(d->path);
}

static int rename_durably(const char *from, const char *to)
{
	char copy[PATH_MAX];

	snprintf(copy, sizeof(copy), "%s", to);
	AUTO_FD dir_fd = open(dirname(copy), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (dir_fd < 0)
		return fail_write(to);
	return rename(from, to) == 0 && fsync(dir_fd) == 0 ? EXIT_OK : fail_write(to);
}

/* An earlier backup may have the last copy of a file that this one lacks. So it replaces only one that
 * lacks the same files. */
static int keep_incomplete_backup(const struct download *d, const char *temp)
{
	char path[PATH_MAX + sizeof(".incomplete-01234567")];

	snprintf(path, sizeof(path), "%s.incomplete-%08" PRIx32, d->path,
		 (uint32_t)d->left_out.missing_sum);
	const int code = rename_durably(temp, path);

	if (code != EXIT_OK)
		return code;
	return fail(EXIT_ERROR,
		    "%s was not written, because %" PRIu32 " needed file(s) are missing. %s has "
		    "everything else and can be restored; `witan store restore --check` names all "
		    "that it lacks",
		    d->path, d->left_out.missing_count, path);
}

static int keep_backup(const struct download *d, const char *temp)
{
	if (d->left_out.missing_count > 0)
		return keep_incomplete_backup(d, temp);
	const int code = rename_durably(temp, d->path);

	if (code != EXIT_OK)
		return code;
	printf("wrote %s (%" PRIu64 " bytes); restoring it needs this cluster's keyring, or in "
	       "secure mode a scheduler's credentials\n",
	       d->path, d->next.offset);
	if (d->left_out.unstored.count > 0)
		printf("it leaves out files that the schedulers do not store: %s\n",
		       holder_list_text(&d->left_out.unstored).s);
	if (d->lacks_list)
		printf("it leaves out any results that only a worker has, which the director's "
		       "release does not list; `witan store restore --check %s` names them\n",
		       d->path);
	return EXIT_OK;
}

int store_backup_run(struct command_context *ctx)
{
	struct download d = {.client = ctx->client, .path = ctx->line->arguments[0]};
	char temp[PATH_MAX];
	struct stat st;

	if (option_is_set(ctx->line, "--with-files") && option_is_set(ctx->line, "--without-files"))
		return fail(EXIT_USAGE, "give either --with-files or --without-files");
	/* The rename would replace a device or a link, instead of writing to it. */
	if (!strcmp(d.path, "-") || (lstat(d.path, &st) == 0 && !S_ISREG(st.st_mode)))
		return fail(EXIT_USAGE, "cannot write a backup to %s: not a regular file", d.path);
	if ((size_t)snprintf(temp, sizeof(temp), "%s" PARTIAL_BACKUP_SUFFIX, d.path) >=
	    sizeof(temp))
		return fail(EXIT_USAGE, "the file name is too long");
	int code = command_connect(ctx);
	if (code != EXIT_OK)
		return code;
	d.client->interrupted = prompt_catch_interrupts();
	AUTO_FD fd = partial_backup_create(temp);
	if (fd < 0)
		return fail_write(d.path);
	d.file = fdopen(fcntl(fd, F_DUPFD_CLOEXEC, 0), "w");
	must(d.file);
	d.next.with_files = d.next.lists_all = !option_is_set(ctx->line, "--without-files");
	buffer_init(&d.file_list, SIZE_MAX / 2);
	code = download(&d);
	buffer_fini(&d.file_list);
	if (fclose(d.file) != 0 && code == EXIT_OK)
		code = fail_write(d.path);
	if (code == EXIT_OK)
		code = keep_backup(&d, temp);
	if (code != EXIT_OK)
		unlink(temp);
	return code;
}
