/* The client's side of an upload. Inner functions leave their message in the client's `error`,
 * which is empty if it has been printed. */
#include "cli/job/upload.h"

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <sodium.h>
#include <stdio.h>
#include <unistd.h>

#include "cli/base/clock.h"
#include "cli/base/fail.h"
#include "cli/base/prompt.h"
#include "cli/client/arguments.h"
#include "cli/client/failover.h"
#include "cli/job/files_child.h"
#include "cli/job/transfer_meter.h"
#include "cli/job/upload_parts.h"
#include "core/base/backoff.h"
#include "core/base/bytes_ops.h"
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "sched/api/files.h"

#define CALL_TIMEOUT_MS    15000
#define WRITE_TIMEOUT_MS   120000 /* the last write waits for a sync */
#define DISCARD_TIMEOUT_MS 1000
#define SESSION_FRESH_MS   30000 /* an idle one expires after 60 s */
#define RETRY_MIN_MS       50
#define RETRY_MAX_MS       3200
/* Outlasts a failover, and the grace period of the uploads that fill a quota. */
#define RETRY_TOTAL_MS 90000
#define MISMATCHES_MAX 3u

struct uploader {
	crypto_generichash_state hash; /* of the blob that is being sent, unless `is_hashed` */
	struct client *c;
	bool rereads;
	const char *directory; /* NULL to read `fd` */
	struct bytes paths;
	int fd;
	bool is_whole;           /* sent as one blob, instead of only what has changed */
	bool is_hashed;          /* `expected` was known before sending */
	struct blob_id expected; /* the size and hash of the blob */
	uint32_t tries, preparations, mismatches;
	struct bytes part;   /* while one is being sent */
	uint64_t parts_size; /* while a root is being sent */
	int64_t begun_ms;
	struct files_child packer;
	struct upload_session session;      /* its serial is 0 unless it is open */
	struct upload_session next_session; /* likewise; for the next part */
	uint64_t next_session_request;
	uint32_t window, in_flight;
	uint64_t first_request_id; /* earlier responses belong to an earlier try */
	struct blob_status status;
	struct transfer_meter meter;
	struct buffer chunk;
};

static int bad_response(struct uploader *u)
{
	return client_fail(u->c, fail_bad_response(), "");
}

/* The director must name the content that the client has hashed. */
static int check_id(struct uploader *u)
{
	const struct blob_id *id = &u->status.id;

	if (id->size == u->expected.size && memcmp(id->hash, u->expected.hash, BLOB_HASH_SIZE) == 0)
		return EXIT_OK;
	u->mismatches++;
	return client_fail(u->c, u->mismatches < MISMATCHES_MAX ? EXIT_UNAVAILABLE : EXIT_ERROR,
			   u->directory ? "the files were damaged on the way to the scheduler"
					: "standard input was damaged in its temporary file, or on "
					  "the way to the scheduler");
}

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

static int confirm(struct uploader *u)
{
	struct transfer_meter meter =
		transfer_meter_start("copying the upload between schedulers", 0);
	struct bytes body;
	int code;

	const struct bytes arguments =
		ARGUMENTS(blob_request_encode, &(struct blob_request){.id = u->status.id});
	do {
		transfer_meter_add(&meter, 0);
		code = client_try(u->c, RPC_UPLOAD_CONFIRM, id_none, arguments, CALL_TIMEOUT_MS,
				  &body);
		if (code == EXIT_OK && blob_status_decode(body, &u->status) != OK)
			code = bad_response(u);
	} while (code == EXIT_OK && u->status.state == BLOB_PENDING);
	transfer_meter_end(&meter, NULL);
	if (code != EXIT_OK)
		return code;
	if (u->status.state == BLOB_READY)
		return check_id(u);
	return client_fail(u->c,
			   u->status.state == BLOB_MISSING || u->status.state == BLOB_DAMAGED
				   ? EXIT_UNAVAILABLE
				   : blob_state_error(u->status.state).code,
			   blob_state_text(u->status.state));
}

static int begin_session(struct uploader *u)
{
	struct bytes body;
	const int code = client_try(u->c, RPC_UPLOAD_BEGIN, id_none, RPC_NO_ARGUMENTS,
				    CALL_TIMEOUT_MS, &body);

	if (code != EXIT_OK)
		return code == EXIT_USAGE
			       ? client_fail(u->c, code,
					     "a node's version does not support files; upgrade it")
			       : code;
	u->in_flight = 0;
	u->begun_ms = monotonic_ms();
	u->first_request_id = u->c->next_request_id;
	return upload_session_decode(body, &u->session) == OK ? EXIT_OK : bad_response(u);
}

static struct bytes encode_write(const struct uploader *u, uint64_t offset, struct bytes data)
{
	const struct upload_write write = {
		u->session.serial, offset, data,  data.len < FILE_CHUNK_MAX,
		u->parts_size,     0,      false, false};

	return ARGUMENTS(upload_write_encode, &write);
}

/* Free the session's share of the quota at once. Keeps the client's error. */
static void discard_session(struct uploader *u)
{
	volatile sig_atomic_t *interrupted = u->c->interrupted;
	char error[sizeof(u->c->error)];

	if (u->session.serial == 0)
		return;
	memcpy(error, u->c->error, sizeof(error));
	u->c->interrupted = NULL;
	(void)!client_try(u->c, RPC_UPLOAD_WRITE, u->session.node, encode_write(u, 0, BYTES("")),
			  DISCARD_TIMEOUT_MS, NULL);
	u->c->interrupted = interrupted;
	memcpy(u->c->error, error, sizeof(error));
	u->session.serial = 0;
}

static int await_write(struct uploader *u)
{
	struct rpc_response response = {0};
	struct blob_status status;
	uint64_t id = 0;

	while (id < u->first_request_id)
		if (!client_receive(u->c, WRITE_TIMEOUT_MS, &id, &response))
			return u->c->fd < 0 ? EXIT_UNAVAILABLE
					    : client_fail(u->c, EXIT_TIMEOUT,
							  "the scheduler does not answer");
	u->in_flight--;
	if (id == u->next_session_request) {
		if (response.code != EXIT_OK ||
		    upload_session_decode(response.body, &u->next_session) != OK)
			u->next_session.serial = 0;
		return EXIT_OK;
	}
	if (response.code != EXIT_OK)
		return client_fail_response(u->c, &response);
	if (blob_status_decode(response.body, &status) != OK)
		return bad_response(u);
	if (status.state == BLOB_READY) {
		u->status.id = status.id;
		u->session.serial = 0;
	}
	return EXIT_OK;
}

/* A part is in memory, so it is hashed after its last chunk, while the scheduler syncs it. */
static void hash_chunk(struct uploader *u, uint64_t offset, struct bytes data)
{
	const bool is_last = data.len < FILE_CHUNK_MAX;

	if (u->part.len > 0) {
		if (!is_last)
			return;
		offset = 0;
		data = u->part;
	}
	if (offset == 0)
		crypto_generichash_init(&u->hash, NULL, 0, BLOB_HASH_SIZE);
	crypto_generichash_update(&u->hash, data.data, data.len);
	if (!is_last)
		return;
	crypto_generichash_final(&u->hash, u->expected.hash, BLOB_HASH_SIZE);
	u->expected.size = offset + data.len;
}

/* After the last chunk, this waits until the blob is stored, and checks its id. */
static int send_chunk(struct uploader *u, uint64_t offset, struct bytes data)
{
	const bool is_last = data.len < FILE_CHUNK_MAX;
	const uint32_t max_in_flight = is_last ? 0 : u->window - 1;
	int code = EXIT_OK;

	if (!client_send(u->c, RPC_UPLOAD_WRITE, u->session.node, encode_write(u, offset, data)))
		return u->c->error_code;
	u->in_flight++;
	/* Hashing after sending overlaps with the scheduler's work. */
	if (!client_flush(u->c))
		return u->c->error_code;
	if (!u->is_hashed)
		hash_chunk(u, offset, data);
	while (code == EXIT_OK && u->in_flight > max_in_flight)
		code = await_write(u);
	return code == EXIT_OK && is_last ? check_id(u) : code;
}

/* From `fd`, which is at its start. */
static int send_content(struct uploader *u)
{
	int code = EXIT_OK;

	for (bool more = true; code == EXIT_OK && more; more = u->chunk.len == FILE_CHUNK_MAX) {
		const uint64_t offset = u->meter.bytes;

		code = read_chunk(u);
		if (code == EXIT_OK)
			code = send_chunk(u, offset, buffer_bytes(&u->chunk));
	}
	transfer_meter_end(&u->meter, code == EXIT_OK ? "uploaded" : NULL);
	return code;
}

static int send_part(void *context, struct bytes content, uint64_t parts_size, struct blob_id *id)
{
	struct uploader *u = context;
	int code = u->session.serial != 0 && monotonic_ms() - u->begun_ms < SESSION_FRESH_MS
			   ? EXIT_OK
			   : begin_session(u);

	/* On a long link, opening the next part's session meanwhile saves a round trip. */
	if (code == EXIT_OK && content.len > FILE_CHUNK_MAX && u->window == UPLOAD_WINDOW) {
		u->next_session_request =
			client_send(u->c, RPC_UPLOAD_BEGIN, id_none, RPC_NO_ARGUMENTS);
		u->in_flight += u->next_session_request != 0;
		u->begun_ms = monotonic_ms();
	}
	u->part = content;
	u->parts_size = parts_size;
	u->expected = *id;
	u->is_hashed = id->size > 0;
	for (size_t offset = 0; code == EXIT_OK && offset <= content.len;
	     offset += FILE_CHUNK_MAX) {
		const size_t len = (size_t)min_u64(content.len - offset, FILE_CHUNK_MAX);

		code = *u->c->interrupted
			       ? EXIT_INTERRUPTED
			       : send_chunk(u, offset, bytes_of(content.data + offset, len));
		transfer_meter_add(&u->meter, len);
	}
	if (u->next_session.serial != 0) {
		discard_session(u); /* open only after a failure */
		u->session = u->next_session;
		u->next_session.serial = 0;
	}
	u->next_session_request = 0;
	u->part = (struct bytes){0};
	u->parts_size = 0;
	u->is_hashed = false;
	*id = u->status.id;
	return code;
}

static uint64_t size_max(const struct uploader *u)
{
	return u->session.size_max > 0 ? u->session.size_max : BLOB_SIZE_MAX;
}

/* Sending over the local socket is cheap, so only content that would cross the network is hashed
 * first, to ask whether it is there already. */
static bool asks_first(const struct uploader *u)
{
	return u->tries > 0 || u->c->remote || u->session.forwarded;
}

static bool start_preparing(struct uploader *u)
{
	const char *verb = u->rereads ? "reread" : "prepare";
	char numbers[48];
	const int len = snprintf(numbers, sizeof(numbers), "%" PRIu64 "%c%" PRIu32, size_max(u),
				 '\0', u->preparations++);
	AUTO_BUFFER arguments = BUFFER_INIT(sizeof(numbers) + u->paths.len);

	buffer_must_append(&arguments, bytes_of(numbers, (size_t)len + 1));
	buffer_must_append(&arguments, u->paths);
	const bool started = files_child_start(&u->packer, verb, u->directory,
					       buffer_bytes(&arguments), FILES_CHILD_SOCKET);

	u->fd = u->packer.fd;
	return started;
}

/* Has witan-files check the files, and sends what has changed or a small archive. If they need a
 * whole archive instead, it only sets `is_whole`. */
static int send_changes(struct uploader *u)
{
	enum prepare_message last;

	if (!start_preparing(u))
		return client_fail(u->c, EXIT_ERROR, "");
	u->meter = transfer_meter_start("uploading", 0);
	int code = upload_parts_serve(
		&(struct parts_exchange){u->c, u->fd, asks_first(u), send_part, u}, &last);

	if (code != EXIT_OK || *u->c->interrupted)
		return code != EXIT_OK ? code : EXIT_INTERRUPTED;
	if (last == PREPARE_ARCHIVE) {
		files_child_kill(&u->packer);
		u->expected = (struct blob_id){0};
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
	return code == EXIT_OK ? confirm(u) : code;
}

static int send_whole(struct uploader *u)
{
	int code = EXIT_OK;

	if (asks_first(u)) {
		discard_session(u);
		code = u->expected.size == 0 ? compute_id(u) : EXIT_OK;
		u->status = (struct blob_status){.id = u->expected, .state = BLOB_PENDING};
		if (code == EXIT_OK)
			code = confirm(u);
		if (u->status.state != BLOB_MISSING && u->status.state != BLOB_UNREACHABLE &&
		    u->status.state != BLOB_DAMAGED)
			return code;
	}
	code = u->session.serial == 0 ? begin_session(u) : EXIT_OK;
	if (code == EXIT_OK)
		code = rewind_content(u, "uploading");
	if (code == EXIT_OK)
		code = send_content(u);
	return code == EXIT_OK ? confirm(u) : code;
}

static int try_upload(struct uploader *u)
{
	int code = begin_session(u);

	if (code != EXIT_OK)
		return code;
	if (!u->directory && u->meter.total > size_max(u))
		return client_fail(u->c, upload_refuse_input(size_max(u)), "");
	if (!u->is_whole)
		code = send_changes(u);
	return code == EXIT_OK && u->is_whole ? send_whole(u) : code;
}

static int upload_with_retries(struct uploader *u)
{
	for (uint32_t waited_ms = 0, pause_ms = RETRY_MIN_MS;; waited_ms += pause_ms) {
		const int code = try_upload(u);

		/* Parallel writes can overflow a slow link, or time out on it. */
		if (u->session.serial != 0 && u->window > 1)
			u->window /= 2;
		u->tries++;
		transfer_meter_end(&u->meter, NULL);
		files_child_kill(&u->packer);
		discard_session(u);
		if (*u->c->interrupted)
			return client_fail(u->c, EXIT_INTERRUPTED, "interrupted");
		if (!client_is_retryable(code) || u->c->wait == WAIT_DECLINED ||
		    waited_ms >= RETRY_TOTAL_MS)
			return code;
		failover_report(u->c, bytes_str(u->c->error));
		if (u->c->fd < 0 && !client_reconnect(u->c, AGENT_RESTART_TIMEOUT_MS))
			return code;
		pause_ms = backoff_next(pause_ms, RETRY_MIN_MS, RETRY_MAX_MS);
		poll(NULL, 0, (int)pause_ms);
	}
}

static int upload(struct uploader *u, struct blob_id *out)
{
	u->window = UPLOAD_WINDOW;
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
	struct uploader u = {.c = c};

	if (begin_session(&u) == EXIT_OK)
		discard_session(&u);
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
