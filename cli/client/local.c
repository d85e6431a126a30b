/* RPC client for the local node's Unix socket, or for the HTTPS client. */
#include "cli/client/local.h"

#include <errno.h>
#include <grp.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <sys/un.h>
#include <unistd.h>

#include "cli/base/clock.h"
#include "cli/base/fail.h"
#include "cli/base/retry.h"
#include "cli/client/known_schedulers.h"
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "core/os/fd.h"
#include "core/os/process.h"
#include "core/proto/frame_types.h"

#define READ_CHUNK              65536u
#define SEND_BATCH_MAX          65536u /* flush once this many bytes are queued */
#define REMOTE_START_TIMEOUT_MS 60000  /* longer than trying every address takes */
#define RELEASE_TIMEOUT_MS      5000
#define LINKS_FOLLOWED_MAX      40u /* as in the kernel */
#define SHOWN_PATH_MAX          256
#define HTTPS_PROGRAM           "witan-fetch"

bool client_is_retryable(int code)
{
	return code == EXIT_NO_DIRECTOR || code == EXIT_TIMEOUT || code == EXIT_UNAVAILABLE;
}

static int connect_to(const char *path)
{
	struct sockaddr_un address = {.sun_family = AF_UNIX};
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

	if (fd < 0)
		return -1;
	if (strlen(path) >= sizeof(address.sun_path)) {
		close(fd);
		errno = ENAMETOOLONG;
		return -1;
	}
	memcpy(address.sun_path, path, strlen(path) + 1);
	if (connect(fd, (struct sockaddr *)&address, sizeof(address)) == 0)
		return fd;
	fd_close(fd);
	return -1;
}

static void init_buffers(struct client *c)
{
	buffer_init(&c->out, SEND_BATCH_MAX + FRAME_MAX + FRAME_HEADER_LEN);
	buffer_init(&c->in, FRAME_MAX + READ_CHUNK);
	frame_reader_init(&c->frames);
	c->in_consumed = 0;
	c->release = (struct release_check){0};
}

/* Replaces the path of a symbolic link with that of its target, if that fits. */
static bool follow_link(char path[PATH_MAX])
{
	char target[PATH_MAX];
	const ssize_t target_len = readlink(path, target, sizeof(target));
	const char *slash = strrchr(path, '/');

	if (target_len <= 0)
		return false;
	const size_t directory_len = slash && target[0] != '/' ? (size_t)(slash + 1 - path) : 0;
	const size_t len = directory_len + (size_t)target_len;

	if (len >= PATH_MAX)
		return false;
	memcpy(path + directory_len, target, (size_t)target_len);
	path[len] = '\0';
	return true;
}

enum obstacle {
	OBSTACLE_UNKNOWN,
	OBSTACLE_PERMISSIONS, /* of the socket, or of a directory that cannot be searched */
	OBSTACLE_LINK,        /* fs.protected_symlinks forbids following it */
};

/* Finds what denies access. For OBSTACLE_PERMISSIONS, `path` and `st` describe it. */
static enum obstacle find_obstacle(const char *socket_path, char path[PATH_MAX], struct stat *st)
{
	unsigned links_followed = 0;
	bool is_last_component = true; /* links in other positions are not protected */

	snprintf(path, PATH_MAX, "%s", socket_path);
	while (stat(path, st) != 0) {
		if (errno == EACCES && follow_link(path)) {
			/* A cycle of protected links gives EACCES and not ELOOP. */
			if (++links_followed > LINKS_FOLLOWED_MAX)
				return is_last_component ? OBSTACLE_LINK : OBSTACLE_UNKNOWN;
			if (is_last_component && (stat(path, st) == 0 || errno != EACCES))
				return OBSTACLE_LINK;
			continue;
		}
		char *slash = strrchr(path, '/');

		if (!slash)
			return OBSTACLE_UNKNOWN;
		*slash = '\0';
		is_last_component = false;
	}
	if (access(path, S_ISDIR(st->st_mode) ? X_OK : W_OK) == 0)
		return OBSTACLE_UNKNOWN;
	return OBSTACLE_PERMISSIONS;
}

/* If group witan does not exist yet, root's node gives it the socket at the first start after it does. */
static bool admits_group_witan(const struct stat *st)
{
	const struct group *group = getgrnam("witan");

	if (S_ISDIR(st->st_mode))
		return (st->st_mode & S_IXGRP) && group && st->st_gid == group->gr_gid;
	return (st->st_mode & S_IWGRP) && (group ? st->st_gid == group->gr_gid : st->st_uid == 0);
}

const char *client_fix_denied(const char *socket_path)
{
	static char fix[SHOWN_PATH_MAX + 64];
	char path[PATH_MAX], real_path[PATH_MAX];
	const char *shown = socket_path;
	struct stat st;

	if (strstr(socket_path, "/.local/state/witan/"))
		return "an agent serves only the user who runs it; ask for a login, or start your "
		       "own";
	if (strstr(socket_path, "witan-dev/"))
		return "`witan dev` serves only the user who runs it; start your own";
	switch (find_obstacle(socket_path, path, &st)) {
	case OBSTACLE_LINK:
		return "the kernel does not follow another user's symbolic link in a shared "
		       "directory; give --socket the socket's own path";
	case OBSTACLE_PERMISSIONS:
		if (admits_group_witan(&st))
			return fix_permission_denied();
		shown = realpath(path, real_path) ? real_path : path;
		break;
	case OBSTACLE_UNKNOWN:
		break;
	}
	snprintf(fix, sizeof(fix), "ask the owner of %.*s for access, or start your own node",
		 SHOWN_PATH_MAX, strlen(shown) <= SHOWN_PATH_MAX ? shown : socket_path);
	text_sanitize(fix, false);
	return fix;
}

int client_open(struct client *c, const struct config *config)
{
	static const char *const installed[] = {"/run/witan/scheduler.sock",
						"/run/witan/member.sock", "/run/witan/worker.sock"};
	char configured[CONFIG_SOCKET_MAX + 1];
	const char *tried = configured;
	const bool is_default = config->origin[SETTING_socket] == ORIGIN_DEFAULT &&
				config->origin[SETTING_data_dir] == ORIGIN_DEFAULT;

	*c = (struct client){.fd = -1, .next_request_id = 1};
	init_buffers(c);
	c->release.is_required = true;
	config_socket(config, configured);
	c->fd = connect_to(configured);
	const int configured_errno = errno;

	if (is_default)
		for (size_t i = 0;
		     c->fd < 0 && errno != EACCES && i < sizeof(installed) / sizeof(*installed);
		     i++)
			c->fd = connect_to(tried = installed[i]);
	/* If no node runs, the message is about the one of this machine's role. */
	if (c->fd < 0 && errno != EACCES && errno != EPERM) {
		tried = configured;
		errno = configured_errno;
	}
	snprintf(c->path, sizeof(c->path), "%s", tried);
	c->was_connected = c->fd >= 0;
	if (c->fd >= 0)
		return EXIT_OK;
	if (errno == EACCES || errno == EPERM) {
		snprintf(c->error, sizeof(c->error), "permission denied: %s",
			 client_fix_denied(tried));
		return c->error_code = EXIT_DENIED;
	}
	snprintf(c->error, sizeof(c->error),
		 "cannot connect to the node at %s: %s; is it running?%s", tried, strerror(errno),
		 is_default ? " For `witan dev`, " FIX_REACH_DEV : "");
	return c->error_code = EXIT_UNAVAILABLE;
}

bool client_is_interrupted(const struct client *c)
{
	return c->interrupted && *c->interrupted;
}

/* Returns the exit code of the attempt. */
static int reconnect_once(struct client *c)
{
	char unused[REMOTE_TOKEN_SIZE];

	if (c->remote)
		return client_start_https(c, c->remote, unused);
	client_close(c);
	init_buffers(c);
	c->release.is_required = true;
	c->fd = connect_to(c->path);
	return c->fd >= 0 ? EXIT_OK : EXIT_UNAVAILABLE;
}

int client_fail(struct client *c, int code, const char *message)
{
	snprintf(c->error, sizeof(c->error), "%s", message);
	return code;
}

int client_fail_response(struct client *c, const struct rpc_response *response)
{
	snprintf(c->error, sizeof(c->error), "%.*s", BYTES_ARG(response->error));
	return response->code;
}

void client_append_error(struct client *c, const char *text)
{
	text_append(c->error, sizeof(c->error), "; %s", text);
}

int client_connect(struct client *c, const struct config *config)
{
	if (!c->remote) {
		const struct client before = *c;
		const int code = client_open(c, config);

		c->wait = before.wait;
		c->poller = before.poller;
		memcpy(c->key, before.key, sizeof(c->key));
		return code;
	}
	if (!c->remote->token[0]) {
		snprintf(c->error, sizeof(c->error),
			 "not logged in at this address; run `witan login` or set WITAN_TOKEN");
		return c->error_code = EXIT_DENIED;
	}
	int code = reconnect_once(c);
	if (code == EXIT_CONFIG)
		client_append_error(
			c,
			"run `witan login` for this address, or set --ca-fingerprint or --ca-file");
	return code;
}

bool client_reconnect(struct client *c, int timeout_ms)
{
	struct retry retry = retry_within(c->remote ? RETRY_PROGRESS : RETRY_LOCAL, timeout_ms);

	retry.interrupted = c->interrupted;
	/* Do not spin on a server that claims to be ready but drops every request. */
	if (c->remote)
		retry_pause(RETRY_REQUEST);
	while (reconnect_once(c) != EXIT_OK) {
		if (!retry_wait(&retry)) {
			c->error_code = EXIT_UNAVAILABLE;
			return false;
		}
	}
	return true;
}

struct client client_unconnected_twin(const struct client *c)
{
	struct client twin = {.fd = -1,
			      .next_request_id = 1,
			      .remote = c->remote,
			      .was_connected = true,
			      .wait = c->wait,
			      .interrupted = c->interrupted};

	memcpy(twin.path, c->path, sizeof(twin.path));
	return twin;
}

void client_close(struct client *c)
{
	fd_close(c->fd);
	c->fd = -1;
	if (c->https_pid > 0)
		process_kill(c->https_pid);
	c->https_pid = 0;
	buffer_fini(&c->out);
	buffer_fini(&c->in);
	frame_reader_fini(&c->frames);
}

static void handle_disconnect(struct client *c)
{
	fd_close(c->fd);
	c->fd = -1;
	c->error_code = EXIT_UNAVAILABLE;
	snprintf(c->error, sizeof(c->error), "%s closed the connection",
		 c->remote ? "witan-fetch" : "the node");
}

static void copy_error(struct client *c, const struct rpc_response *response)
{
	client_fail_response(c, response);
	c->error_kind = response->kind;
}

bool client_flush(struct client *c)
{
	/* An HTTPS client that has failed leaves its reason in the socket. */
	if (!fd_write_all(c->fd, buffer_bytes(&c->out)) && !c->remote) {
		handle_disconnect(c);
		return false;
	}
	buffer_clear(&c->out);
	return true;
}

/* The request is encoded in the queue, behind room for its frame's header. Returns false if it is
 * too large. */
static bool queue_request(struct client *c, const struct rpc_request *request)
{
	const size_t header_offset = c->out.len, body_offset = header_offset + FRAME_HEADER_LEN;

	if (!buffer_reserve(&c->out, FRAME_HEADER_LEN))
		return false;
	c->out.len = body_offset;
	if (rpc_request_encode(request, &c->out) != OK || c->out.len - body_offset > FRAME_MAX) {
		c->out.len = header_offset;
		return false;
	}
	const struct frame frame = {
		.type = FRAME_REQUEST,
		.request_id = c->next_request_id,
		.body = bytes_of(c->out.data + body_offset, c->out.len - body_offset)};

	frame_encode_header(&frame, c->out.data + header_offset);
	return true;
}

static int await_response(struct client *c, uint64_t sent_id, int timeout_ms, struct bytes *body);

/* See release_check.h. Returns false, with `error` and `error_code` set, if the node does not answer. */
static bool check_release(struct client *c, struct rpc_request *request)
{
	const struct rpc_request status = {.method = RPC_STATUS, .typed_cells = true};
	struct release_check *check = &c->release;

	if (check->request_id == 0) {
		const bool is_queued = queue_request(c, &status);

		must(is_queued);
		check->request_id = c->next_request_id++;
	}
	if (release_check_exempts(request->method)) {
		check->exempt_id = c->next_request_id;
		return true;
	}
	if (release_check_delays(check, request->method)) {
		check->is_awaited = true;
		const int code = await_response(c, check->request_id, RELEASE_TIMEOUT_MS, NULL);

		check->is_awaited = false;
		if (!check->is_answered) {
			c->error_code = code;
			return false;
		}
	}
	if (check->refusal[0]) /* this has no effect, and its response becomes the error */
		*request = status;
	return true;
}

uint64_t client_send(struct client *c, enum rpc_method method, struct id node,
		     struct bytes arguments)
{
	struct rpc_request request = {.method = (uint8_t)method,
				      .node = node,
				      .arguments = arguments,
				      .typed_cells = true};

	if (prefetched_claim(&c->prefetched, &request, c->next_request_id))
		return c->next_request_id++;
	if (c->lazy_config && client_connect(c, c->lazy_config) != EXIT_OK)
		return 0;
	if (c->fd < 0 || (c->out.len >= SEND_BATCH_MAX && !client_flush(c)))
		return 0;
	if (c->release.is_required && !check_release(c, &request))
		return 0;
	if (rpc_method_info(request.method)->keyed)
		memcpy(request.key, c->key, sizeof(request.key));
	if (queue_request(c, &request))
		return c->next_request_id++;
	c->error_code = EXIT_USAGE;
	snprintf(c->error, sizeof(c->error), "the request is too large");
	return 0;
}

static void take_news(struct client *c, struct bytes body)
{
	struct remote_news news;

	if (remote_news_decode(body, &news) == OK)
		known_schedulers_learn(c->remote, &news);
}

/* Decode the next response from data that has already been read. */
static bool next_buffered_response(struct client *c, uint64_t *request_id,
				   struct rpc_response *response)
{
	struct frame frame;

	if (!c->in.data)
		return false; /* nothing has been read yet */
	for (;;) {
		struct bytes unread =
			bytes_of(c->in.data + c->in_consumed, c->in.len - c->in_consumed);
		enum err err = frame_reader_next(&c->frames, &unread, &frame);
		c->in_consumed = c->in.len - unread.len;
		if (err == ERR_TRUNCATED)
			return false;
		if (err) {
			handle_disconnect(c);
			return false;
		}
		if (frame.type != FRAME_RESPONSE || rpc_response_decode(frame.body, response) != OK)
			continue;
		if (c->remote && frame.request_id == REMOTE_SESSION_ID &&
		    response->code != EXIT_OK) {
			handle_disconnect(c);
			copy_error(c, response);
			c->error_code = response->code;
			return false;
		}
		if (c->remote && frame.request_id == REMOTE_NEWS_ID) {
			take_news(c, response->body);
			continue;
		}
		if (release_check_take(&c->release, frame.request_id, response))
			continue;
		if (c->poller && c->poller->take(c->poller->context, frame.request_id, response))
			continue;
		*request_id = frame.request_id;
		return true;
	}
}

/* Returns how long the client may wait now. */
static int run_poller(struct client *c, int timeout_ms)
{
	if (!c->poller || c->fd < 0)
		return timeout_ms;
	const int tick_ms = c->poller->tick(c->poller->context);

	return tick_ms < timeout_ms ? tick_ms : timeout_ms;
}

/* The rest of a partial frame goes straight to the frame reader. After a large one, only the next
 * header is read, so that the next body need not be copied either. */
static bool read_input(struct client *c)
{
	struct buffer *partial = &c->frames.buffered;
	const size_t missing = frame_reader_missing(&c->frames);
	const size_t further = partial->len + missing > READ_CHUNK ? FRAME_HEADER_LEN : READ_CHUNK;
	const struct iovec parts[] = {{buffer_reserve(partial, missing), missing},
				      {buffer_reserve(&c->in, further), further}};

	must(parts[0].iov_base && parts[1].iov_base);
	const ssize_t n = readv(c->fd, parts, 2);

	if (n <= 0)
		return false;
	const size_t completing = (size_t)min_u64((size_t)n, missing);

	partial->len += completing;
	c->in.len += (size_t)n - completing;
	return true;
}

bool client_receive(struct client *c, int timeout_ms, uint64_t *request_id,
		    struct rpc_response *response)
{
	int64_t deadline_ms = monotonic_ms() + timeout_ms;

	/* The wait for the status discards other responses. The node sends none before the status, but a
	 * prefetched one may be ready. */
	if (!c->release.is_awaited && prefetched_next(&c->prefetched, request_id, response))
		return true;
	for (;;) {
		if (next_buffered_response(c, request_id, response))
			return true;
		const int wait_ms = run_poller(c, timeout_until(deadline_ms));

		if (c->fd < 0 || !client_flush(c))
			return false;
		buffer_clear(&c->in); /* the frame reader has copied any partial frame */
		c->in_consumed = 0;

		struct pollfd poll_fd = {.fd = c->fd, .events = POLLIN};
		int ready = poll(&poll_fd, 1, wait_ms);
		if (ready < 0 && errno == EINTR)
			return false; /* let the caller handle the signal */
		/* A signal can also arrive between two ticks of the poller. */
		if (ready == 0 && (monotonic_ms() >= deadline_ms || client_is_interrupted(c)))
			return false;
		if (ready == 0)
			continue;
		if (!read_input(c)) {
			handle_disconnect(c);
			return false;
		}
	}
}

static int await_response(struct client *c, uint64_t sent_id, int timeout_ms, struct bytes *body)
{
	uint64_t request_id = 0;
	struct rpc_response response;
	int64_t deadline_ms = monotonic_ms() + timeout_ms;

	while (c->fd >= 0 && monotonic_ms() <= deadline_ms) {
		if (client_is_interrupted(c))
			return client_fail(c, EXIT_INTERRUPTED, "interrupted");
		if (!client_receive(c, timeout_until(deadline_ms), &request_id, &response) ||
		    request_id != sent_id)
			continue;
		if (body)
			*body = response.body;
		if (response.code != EXIT_OK)
			copy_error(c, &response);
		return response.code;
	}
	if (c->fd < 0)
		return EXIT_UNAVAILABLE;
	snprintf(c->error, sizeof(c->error), "no answer after %d s", timeout_ms / 1000);
	return EXIT_TIMEOUT;
}

/* Start the witan-fetch next to this executable. Returns the socket to it, or -1 with `error` set. */
static int spawn_https_client(struct client *c)
{
	char path[PATH_MAX];
	char mode[] = HTTPS_CLIENT_ARGUMENT;
	/* Its own process group keeps Ctrl-C away: the HTTPS client still has to carry the cancellation. */
	const struct process_options options = {.argv = (char *[]){path, mode, NULL},
						.fds = {{STDERR_FILENO, STDOUT_FILENO}},
						.fd_count = 1,
						.own_process_group = true};
	ssize_t len = readlink("/proc/self/exe", path, sizeof(path) - sizeof(HTTPS_PROGRAM));
	char *slash = len > 0 ? memrchr(path, '/', (size_t)len) : NULL;

	if (!slash) {
		snprintf(c->error, sizeof(c->error), "cannot start " HTTPS_PROGRAM ": %s",
			 strerror(errno));
		return -1;
	}
	memcpy(slash + 1, HTTPS_PROGRAM, sizeof(HTTPS_PROGRAM));
	const int fd = process_spawn_connected(options, &c->https_pid);

	if (fd >= 0)
		return fd;
	c->https_pid = 0;
	snprintf(c->error, sizeof(c->error),
		 "cannot start %.800s: %s; remote commands need it next to witan", path,
		 strerror(-fd));
	return -1;
}

int client_start_https(struct client *c, const struct remote_config *config,
		       char result[REMOTE_TOKEN_SIZE])
{
	struct bytes response = BYTES("");
	struct buffer body = BUFFER_INIT(FRAME_MAX);

	client_close(c);
	init_buffers(c);
	c->lazy_config = NULL;
	c->next_request_id++; /* never REMOTE_SESSION_ID */
	c->fd = spawn_https_client(c);
	if (c->fd < 0)
		return c->error_code = EXIT_UNAVAILABLE;
	must_ok(remote_config_encode(config, &body));
	must_ok(frame_encode(&(struct frame){FRAME_REQUEST, REMOTE_SESSION_ID, buffer_bytes(&body)},
			     &c->out));
	buffer_fini(&body);

	int code = await_response(c, REMOTE_SESSION_ID, REMOTE_START_TIMEOUT_MS, &response);
	if (code == EXIT_OK) {
		snprintf(result, REMOTE_TOKEN_SIZE, "%.*s", BYTES_ARG(response));
		c->was_connected = true;
		return EXIT_OK;
	}
	if (c->fd >= 0)
		c->error_code = code;
	client_close(c);
	init_buffers(c);
	return c->error_code;
}

bool client_outcome_is_unknown(int code, enum rpc_error_kind kind)
{
	return code == EXIT_UNAVAILABLE || code == EXIT_TIMEOUT ||
	       kind == RPC_ERROR_OUTCOME_UNKNOWN;
}

/* From now on, use only the addresses that the user has given. Returns the exit code. */
static int stop_following(struct client *c)
{
	c->remote->follows = false;
	return c->fd >= 0 ? reconnect_once(c) : EXIT_OK;
}

int client_try(struct client *c, enum rpc_method method, struct id node, struct bytes arguments,
	       int timeout_ms, struct bytes *body)
{
	const struct rpc_method_info *info = rpc_method_info((uint8_t)method);

	c->error_kind = RPC_ERROR_OTHER;
	c->outcome_unknown = false;
	if (info->changes_receiver && c->remote && c->remote->follows &&
	    stop_following(c) != EXIT_OK)
		return c->error_code;
	for (uint32_t retries = 0;; retries++) {
		const uint64_t sent_id = client_send(c, method, node, arguments);
		if (!sent_id)
			return c->error_code;
		const int code = await_response(c, sent_id, timeout_ms, body);

		if (client_outcome_is_unknown(code, c->error_kind))
			c->outcome_unknown = true; /* whatever the next scheduler answers */
		if (code != EXIT_OK && c->error_kind == RPC_ERROR_UNSUPPORTED && info->level > 0)
			client_append_error(c, "it needs the cluster's upgrade to be finished, and "
					       "`witan members -o wide` has the nodes' versions");
		if (!c->remote || c->fd >= 0)
			return code;
		if (!info->repeatable && !(info->keyed && c->key[0])) {
			client_append_error(c, CLIENT_OUTCOME_UNKNOWN);
			return code;
		}
		if (retries >= c->remote->addresses.count + c->remote->learned.count ||
		    !client_reconnect(c, 0))
			return code;
	}
}
