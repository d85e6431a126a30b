/* The client's side of an upload. Inner functions leave their message in the client's `error`,
 * which is empty if it has been printed. */
#include "cli/job/files/upload.h"

#include <errno.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <unistd.h>

#include "cli/base/fail.h"
#include "cli/base/prompt.h"
#include "cli/base/retry.h"
#include "cli/client/arguments.h"
#include "cli/client/failover.h"
#include "cli/job/files/files_child.h"
#include "cli/job/files/transfer_meter.h"
#include "cli/job/files/upload_parts.h"
#include "cli/job/sweep/results_input.h"
#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "sched/shared/api/files.h"

#define CONFIRM_TIMEOUT_MS 15000
/* Outlasts a failover, and the grace period of the uploads that fill a quota. */
#define RETRY_TOTAL_MS 90000

struct uploader {
	struct client *c;
	bool rereads;
	const char *directory; /* NULL to read `fd` */
	struct bytes paths;
	struct bytes rows; /* see PREPARE_ROWS_FORMAT; empty if they have no files of their own */
	struct buffer *selections; /* with `rows` */
	int fd;
	bool is_whole;           /* sent as one blob, instead of only what has changed */
	bool is_hashed;          /* `expected` was known before sending */
	struct blob_id expected; /* the size and hash of the blob */
	uint32_t tries, preparations;
	struct files_child packer;
	struct upload_stream stream;
	struct blob_status status;
	struct transfer_meter meter;
	struct buffer chunk;
};

static int rewind_content(struct uploader *u, const char *activity)
{
	transfer_meter_end(&u->meter, NULL);
	u->meter = transfer_meter_start(activity, u->meter.total);
	if (!u->directory)
		return lseek(u->fd, 0, SEEK_SET) == 0
			       ? EXIT_OK
			       : client_fail(u->c, EXIT_ERROR, strerror(errno));
	if (!files_child_start(&u->packer, "pack", u->directory, u->paths, STDOUT_FILENO))
		return client_fail(u->c, EXIT_ERROR, "");
	u->fd = u->packer.fd;
	return EXIT_OK;
}

/* A short chunk is the last. */
static int read_chunk(struct uploader *u)
{
	buffer_clear(&u->chunk);
	uint8_t *data = buffer_reserve(&u->chunk, FILE_CHUNK_MAX);

	must(data);
	while (u->chunk.len < FILE_CHUNK_MAX) {
		const ssize_t n = read(u->fd, data + u->chunk.len, FILE_CHUNK_MAX - u->chunk.len);

		if (*u->c->interrupted)
			return client_fail(u->c, EXIT_INTERRUPTED, "interrupted");
		if (n < 0)
			return client_fail(u->c, EXIT_ERROR, strerror(errno));
		if (n == 0)
			return files_child_finish(&u->packer) ? EXIT_OK
							      : client_fail(u->c, EXIT_USAGE, "");
		u->chunk.len += (size_t)n;
		transfer_meter_add(&u->meter, (size_t)n);
	}
	return EXIT_OK;
}

static int compute_id(struct uploader *u)
{
	crypto_generichash_state hash;
	int code = rewind_content(u, "reading");

	crypto_generichash_init(&hash, NULL, 0, BLOB_HASH_SIZE);
	for (bool more = true; code == EXIT_OK && more; more = u->chunk.len == FILE_CHUNK_MAX) {
		code = read_chunk(u);
		crypto_generichash_update(&hash, u->chunk.data, u->chunk.len);
	}
	if (code != EXIT_OK)
		return code;
	crypto_generichash_final(&hash, u->expected.hash, BLOB_HASH_SIZE);
	u->expected.size = u->meter.total = u->meter.bytes;
	return EXIT_OK;
}

static int confirm(struct uploader *u, const struct blob_id *id)
{
	struct transfer_meter meter =
		transfer_meter_start("copying the upload between schedulers", 0);
	struct bytes body;
	int code;

	u->status = (struct blob_status){.state = BLOB_PENDING};
	const struct bytes arguments =
		ARGUMENTS(blob_request_encode, &(struct blob_request){.id = *id});
	do {
		transfer_meter_add(&meter, 0);
		code = client_try(u->c, RPC_UPLOAD_CONFIRM, id_none, arguments, CONFIRM_TIMEOUT_MS,
				  &body);
		if (code == EXIT_OK && blob_status_decode(body, &u->status) != OK)
			code = client_fail(u->c, fail_bad_response(), "");
	} while (code == EXIT_OK && u->status.state == BLOB_PENDING);
	transfer_meter_end(&meter, NULL);
	if (code != EXIT_OK)
		return code;
	if (u->status.state == BLOB_READY)
		return upload_stream_check_id(&u->stream, &u->status.id, id);
	return client_fail(u->c,
			   u->status.state == BLOB_MISSING || u->status.state == BLOB_DAMAGED
				   ? EXIT_UNAVAILABLE
				   : blob_state_error(u->status.state).code,
			   blob_state_text(u->status.state));
}

/* From `fd`, which is at its start. */
static int send_content(struct uploader *u)
{
	struct upload_write write = {0};
	crypto_generichash_state hash;
	int code = EXIT_OK;

	crypto_generichash_init(&hash, NULL, 0, BLOB_HASH_SIZE);
	while (code == EXIT_OK && !write.last) {
		code = read_chunk(u);
		if (code != EXIT_OK)
			break;
		write.data = buffer_bytes(&u->chunk);
		write.last = write.data.len < FILE_CHUNK_MAX;
		if (!u->is_hashed)
			crypto_generichash_update(&hash, write.data.data, write.data.len);
		if (!u->is_hashed && write.last) {
			crypto_generichash_final(&hash, u->expected.hash, BLOB_HASH_SIZE);
			u->expected.size = write.offset + write.data.len;
		}
		code = upload_stream_write(&u->stream, write, &u->expected);
		write.offset += write.data.len;
	}
	transfer_meter_end(&u->meter, code == EXIT_OK ? "uploaded" : NULL);
	return code;
}

static uint64_t size_max(const struct uploader *u)
{
	return u->stream.session.size_max > 0 ? u->stream.session.size_max : BLOB_SIZE_MAX;
}

/* Sending over the local socket is cheap, so only content that would cross the network is hashed
 * first, to ask whether it is there already. */
static bool asks_first(const struct uploader *u)
{
	return u->tries > 0 || u->c->remote || u->stream.session.forwarded;
}

static bool start_preparing(struct uploader *u)
{
	const char *verb = u->rereads ? "reread" : "prepare";
	const char *format = u->rows.len > 0 ? PREPARE_ROWS_FORMAT : PREPARE_PLAIN_FORMAT;
	char numbers[48];
	const int len = snprintf(numbers, sizeof(numbers), "%" PRIu64 "%c%" PRIu32 "%c%s",
				 size_max(u), '\0', u->preparations++, '\0', format);
	AUTO_BUFFER arguments = BUFFER_INIT(sizeof(numbers) + u->paths.len);

	buffer_must_append(&arguments, bytes_of(numbers, (size_t)len + 1));
	buffer_must_append(&arguments, u->paths);
	const bool started = files_child_start(&u->packer, verb, u->directory,
					       buffer_bytes(&arguments), FILES_CHILD_SOCKET);

	u->fd = u->packer.fd;
	if (started && u->rows.len > 0)
		files_child_send(&u->packer, u->rows);
	return started;
}

/* Has witan-files check the files, and sends what has changed or a small archive. If they need a
 * whole archive instead, it only sets `is_whole`. */
static int send_changes(struct uploader *u)
{
	enum prepare_message last;

	u->expected = (struct blob_id){0};
	if (!start_preparing(u))
		return client_fail(u->c, EXIT_ERROR, "");
	u->meter = transfer_meter_start("uploading", 0);
	int code = upload_parts_serve(&(struct parts_exchange){&u->stream, &u->meter, u->fd,
							       asks_first(u), &u->expected,
							       u->selections},
				      &last);

	if (code != EXIT_OK || *u->c->interrupted)
		return code != EXIT_OK ? code : EXIT_INTERRUPTED;
	if (last == PREPARE_ARCHIVE) {
		files_child_kill(&u->packer);
		u->is_whole = true;
		return EXIT_OK;
	}
	if (last == PREPARE_SMALL) {
		code = send_content(u);
	} else {
		transfer_meter_end(&u->meter, last == PREPARE_ROOT ? "uploaded" : NULL);
		if (!files_child_finish(&u->packer) || last != PREPARE_ROOT)
			code = client_fail(u->c, EXIT_USAGE, "");
	}
	return code == EXIT_OK ? confirm(u, &u->stream.stored) : code;
}

static int send_whole(struct uploader *u)
{
	int code = EXIT_OK;

	if (asks_first(u)) {
		upload_stream_discard(&u->stream);
		code = u->expected.size == 0 ? compute_id(u) : EXIT_OK;
		if (code != EXIT_OK)
			return code;
		code = confirm(u, &u->expected);
		if (u->status.state != BLOB_MISSING && u->status.state != BLOB_UNREACHABLE &&
		    u->status.state != BLOB_DAMAGED)
			return code;
	}
	code = rewind_content(u, "uploading");
	if (code == EXIT_OK)
		code = send_content(u);
	return code == EXIT_OK ? confirm(u, &u->stream.stored) : code;
}

/* A root or a small archive is sent without asking first, so a scheduler that has no room refuses
 * it even if it has it already, with the code of any temporary failure. Keeps the client's error. */
static bool is_already_stored(struct uploader *u)
{
	char error[sizeof(u->c->error)];

	if (u->expected.size == 0)
		return false;
	memcpy(error, u->c->error, sizeof(error));
	upload_stream_discard(&u->stream);
	const int code = confirm(u, &u->expected);

	memcpy(u->c->error, error, sizeof(error));
	return code == EXIT_OK;
}

static int try_upload(struct uploader *u)
{
	int code = upload_stream_open(&u->stream);

	if (code != EXIT_OK)
		return code;
	if (!u->directory && u->meter.total > size_max(u))
		return client_fail(u->c, upload_refuse_input(size_max(u)), "");
	if (!u->is_whole)
		code = send_changes(u);
	if (code == EXIT_NO_DIRECTOR && is_already_stored(u))
		return EXIT_OK;
	return code == EXIT_OK && u->is_whole ? send_whole(u) : code;
}

static int upload_with_retries(struct uploader *u)
{
	struct retry retry = retry_pausing_for(RETRY_COSTLY, RETRY_TOTAL_MS);

	for (;;) {
		const int code = try_upload(u);

		/* Parallel writes can overflow a slow link, or time out on it. */
		if (u->stream.session.serial != 0 && u->stream.window > 1)
			u->stream.window /= 2;
		u->tries++;
		transfer_meter_end(&u->meter, NULL);
		files_child_kill(&u->packer);
		upload_stream_discard(&u->stream);
		if (*u->c->interrupted)
			return client_fail(u->c, EXIT_INTERRUPTED, "interrupted");
		if (!client_is_retryable(code) || u->c->wait == WAIT_DECLINED ||
		    retry_is_over(&retry))
			return code;
		failover_report(u->c, bytes_str(u->c->error));
		if (u->c->fd < 0 && !client_reconnect(u->c, AGENT_RESTART_TIMEOUT_MS))
			return code;
		(void)retry_wait(&retry);
	}
}

static int upload(struct uploader *u, struct blob_id *out)
{
	u->stream = (struct upload_stream){
		.c = u->c,
		.window = UPLOAD_WINDOW,
		.damage_text = u->directory
				       ? "the files were damaged on the way to the scheduler"
				       : "standard input was damaged in its temporary file, or on "
					 "the way to the scheduler"};
	buffer_init(&u->chunk, FILE_CHUNK_MAX);
	if (u->c->lazy_config && client_connect(u->c, u->c->lazy_config) != EXIT_OK)
		return fail(u->c->error_code, "%s", u->c->error);
	/* The handler stays, so the requests that follow the upload must heed it too. */
	u->c->interrupted = prompt_catch_interrupts();
	const int code = upload_with_retries(u);

	buffer_fini(&u->chunk);
	if (code != EXIT_OK)
		return u->c->error[0] ? fail(code, "cannot upload: %s", u->c->error) : code;
	if (u->status.degraded)
		fail(code,
		     "warning: the upload has only one copy until another scheduler is running");
	*out = u->status.id;
	return code;
}

uint64_t upload_size_max(struct client *c)
{
	struct uploader u = {.stream.c = c};

	if (upload_stream_open(&u.stream) == EXIT_OK)
		upload_stream_discard(&u.stream);
	return size_max(&u);
}

int upload_refuse_input(uint64_t limit)
{
	return fail(EXIT_USAGE,
		    "cannot upload: standard input exceeds the scheduler's files_max of %s",
		    text_size(limit).s);
}

int upload_paths(struct client *c, const char *directory, struct bytes paths, bool rereads,
		 struct blob_id *out)
{
	struct uploader u = {.c = c, .rereads = rereads, .directory = directory, .paths = paths};
	const int code = results_input_check_upload(directory, paths);

	return code == EXIT_OK ? upload(&u, out) : code;
}

int upload_for_submission(struct client *c, const struct upload_origin *shared, struct bytes rows,
			  bool rereads, struct blob_id *out, struct buffer *selections)
{
	struct uploader u = {.c = c,
			     .rereads = rereads,
			     .directory = shared->directory,
			     .paths = buffer_bytes(&shared->paths),
			     .rows = rows,
			     .selections = selections};

	return upload(&u, out);
}

int upload_input(struct client *c, int fd, struct blob_id *id)
{
	struct uploader u = {.c = c,
			     .fd = fd,
			     .is_whole = true,
			     .is_hashed = true,
			     .expected = *id,
			     .meter.total = id->size};

	return upload(&u, id);
}
