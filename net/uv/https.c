/* Binds the public port, and starts and restarts witan-http. */
#include "net/uv/https.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sodium.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/base/backoff.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "core/os/clock.h"
#include "core/os/fd.h"
#include "core/os/process.h"
#include "core/proto/credentials.h"
#include "core/proto/node_info.h"
#include "net/os/sockaddr.h"

#define HELPER_NAME "witan-http"
#define BACKLOG     4096
/* The helper of a killed agent holds the port for a moment longer than the agent lives. */
#define BIND_ATTEMPTS_MAX 20u
#define BIND_RETRY_MS     50u
#define BACKOFF_MIN_MS    100u
/* A helper that ran for this long also resets the backoff. */
#define BACKOFF_MAX_MS 10000u
/* Pings are counted instead of timed, so that a pause of the agent or the machine kills nothing. */
#define PING_INTERVAL_MS     3000u
#define UNANSWERED_PINGS_MAX 5u

enum { CHANNEL_CONTROL, CHANNEL_STDERR, CHANNEL_COUNT };

struct https_child {
	struct https_supervisor *supervisor;
	pid_t pid;
	uint64_t started_ms;
	int fds[CHANNEL_COUNT];
	uv_poll_t polls[CHANNEL_COUNT];
	uint32_t closed_polls;
	uint32_t unanswered_pings;
	const uint8_t *ca_secret; /* the one behind its settings */
};

static void on_timer(uv_timer_t *timer);

__attribute__((format(printf, 3, 4))) static void log_line(const struct https_supervisor *s,
							   enum log_level level, const char *format,
							   ...)
{
	char text[LOG_LINE_MAX];
	va_list arguments;

	va_start(arguments, format);
	vsnprintf(text, sizeof text, format, arguments);
	va_end(arguments);
	text_sanitize(text, true);
	s->options->log(s->options->log_context, level, clock_wall_us(), "", text);
}

/* --- the port --- */

/* Returns a socket, or a negative errno. The IPv6 wildcard also accepts IPv4. */
static int listen_on(struct addr addr)
{
	union sockaddr_any sa;
	socklen_t len = sockaddr_from_addr(addr, &sa);
	int fd = socket(sa.any.sa_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	int yes = 1, no = 0;

	if (fd < 0)
		return -errno;
	(void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
	if (addr.family == ADDR_V6)
		(void)setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &no, sizeof no);
	if (bind(fd, &sa.any, len) == 0 && listen(fd, BACKLOG) == 0)
		return fd;
	fd_close(fd);
	return -errno;
}

/* A cluster on loopback is private to its machine, and by default so is its listener. */
static bool binds_to_any(const struct loop_options *options)
{
	return options->config->public_bind_to_any &&
	       (!addr_is_loopback(options->addr) ||
		options->config->origin[SETTING_public_bind_to_any] != ORIGIN_DEFAULT);
}

/* Returns true if the attempt failed and is worth repeating. */
static bool attempt_bind(struct https_supervisor *s)
{
	const uint16_t port = s->status.is_relay ? (uint16_t)s->relay.port : s->port;
	const struct addr wildcard = {.family = ADDR_V6};
	bool any = binds_to_any(s->options);
	int fd = listen_on(addr_with_port(any ? wildcard : s->options->addr, port));

	if (any && fd == -EAFNOSUPPORT)
		fd = listen_on(addr_v4(0, 0, 0, 0, port));
	if (fd >= 0) {
		s->listener = fd;
		return false;
	}
	if (fd == -EADDRINUSE && ++s->bind_attempts < BIND_ATTEMPTS_MAX)
		return true;
	snprintf(s->status.error, sizeof s->status.error,
		 "cannot listen on public_port %u: %s; choose another port, or 0 to disable HTTPS",
		 port, strerror(-fd));
	return false;
}

static void release_port(struct https_supervisor *s)
{
	fd_close(s->listener);
	s->listener = -1;
}

/* --- the helper --- */

static void on_poll_closed(uv_handle_t *handle)
{
	struct https_child *child = handle->data;

	if (++child->closed_polls == CHANNEL_COUNT)
		free(child);
}

/* Returns the wait status. */
static int child_kill(struct https_child *child)
{
	const int status = process_kill(child->pid);

	for (int i = 0; i < CHANNEL_COUNT; i++) {
		uv_close((uv_handle_t *)&child->polls[i], on_poll_closed);
		close(child->fds[i]);
	}
	child->supervisor->child = NULL;
	return status;
}

/* Call with the cause in `status.error`. */
static void restart_later(struct https_supervisor *s)
{
	s->status.state = HTTPS_FAILED;
	log_line(s, LOG_LEVEL_WARN, "%s; restarting it in %u ms", s->status.error, s->backoff_ms);
	uv_timer_start(&s->timer, on_timer, s->backoff_ms, 0);
	s->backoff_ms = backoff_next(s->backoff_ms, BACKOFF_MIN_MS, BACKOFF_MAX_MS);
}

static void give_up(struct https_supervisor *s)
{
	s->status.state = HTTPS_FAILED;
	s->status.failure_is_warning =
		s->status.is_relay ||
		s->options->config->origin[SETTING_public_port] == ORIGIN_DEFAULT;
	release_port(s);
	log_line(s, LOG_LEVEL_WARN, "not serving HTTPS: %s", s->status.error);
}

/* Each write of the helper is one log entry. Returns false if there is none. */
static bool relay_stderr(struct https_child *child)
{
	char text[LOG_LINE_MAX];
	ssize_t len = recv(child->fds[CHANNEL_STDERR], text, sizeof text - 1, MSG_DONTWAIT);

	if (len <= 0)
		return false;
	text[len - (text[len - 1] == '\n')] = '\0';
	bool is_info = text_has_prefix(text, HTTPS_INFO_PREFIX);

	log_line(child->supervisor, is_info ? LOG_LEVEL_INFO : LOG_LEVEL_WARN, HELPER_NAME ": %s",
		 text + (is_info ? strlen(HTTPS_INFO_PREFIX) : 0));
	return true;
}

static void handle_exit(struct https_child *child)
{
	struct https_supervisor *s = child->supervisor;

	while (relay_stderr(child))
		continue;
	if (uv_now(s->timer.loop) - child->started_ms > BACKOFF_MAX_MS)
		s->backoff_ms = BACKOFF_MIN_MS;
	int status = child_kill(child);

	snprintf(s->status.error, sizeof s->status.error, HELPER_NAME " ended with %s %d",
		 WIFSIGNALED(status) ? "signal" : "code",
		 WIFSIGNALED(status) ? WTERMSIG(status) : WEXITSTATUS(status));
	restart_later(s);
}

static void handle_status(struct https_supervisor *s, struct https_status *status)
{
	memcpy(status->url, s->status.url, sizeof status->url);
	status->is_relay = s->status.is_relay;
	if (status->error[0])
		log_line(s, LOG_LEVEL_ERROR, "%s", status->error);
	if (!status->is_relay &&
	    (status->state != s->status.state || status->expires_us != s->status.expires_us))
		log_line(s, LOG_LEVEL_INFO, "serving HTTPS: url=%s ca=%s expires=%s", status->url,
			 status->fingerprint[0] ? status->fingerprint : "external",
			 text_time(status->expires_us).s);
	s->status = *status;
}

static void on_readable(uv_poll_t *poll, int error, int events)
{
	struct https_child *child = poll->data;
	uint8_t message[HTTPS_MESSAGE_MAX];
	struct https_status status;

	(void)events;
	(void)relay_stderr(child);
	ssize_t len = recv(child->fds[CHANNEL_CONTROL], message, sizeof message, MSG_DONTWAIT);

	if (error == 0 && len < 0 && errno == EAGAIN)
		return;
	if (error == 0 && len == HTTPS_PING_LEN)
		child->unanswered_pings = 0;
	else if (error == 0 && len > 0 &&
		 https_status_decode(bytes_of(message, (size_t)len), &status) == OK)
		handle_status(child->supervisor, &status);
	else
		handle_exit(child);
}

static const uint8_t *ca_secret(const struct https_supervisor *s)
{
	return s->options->credentials ? credentials_stable_secret(s->options->credentials)
				       : s->options->keyring->store_key;
}

static void on_ping_timer(uv_timer_t *timer)
{
	static const uint8_t ping[HTTPS_PING_LEN] = {0};
	struct https_supervisor *s = timer->data;

	if (s->child->ca_secret != ca_secret(s)) /* converted to secure mode */
		https_supervisor_reload(s);
	if (s->child->unanswered_pings++ < UNANSWERED_PINGS_MAX) {
		(void)send(s->child->fds[CHANNEL_CONTROL], ping, sizeof ping, MSG_NOSIGNAL);
		return;
	}
	s->status.state = HTTPS_FAILED;
	snprintf(s->status.error, sizeof s->status.error, HELPER_NAME " has not responded for %u s",
		 UNANSWERED_PINGS_MAX * PING_INTERVAL_MS / 1000);
	log_line(s, LOG_LEVEL_WARN, "%s; killing it", s->status.error);
	uv_timer_stop(timer);
	/* It may be stuck in the kernel, so do not wait here. on_readable() notices its exit. */
	kill(s->child->pid, SIGKILL);
}

/* Our environment may hold secrets. Pass on only what configures the helper's libraries.
 * The caller frees the array. */
static char **select_environment(void)
{
	static const char *const prefixes[] = {"LD_", "GNUTLS_", "ASAN_", "UBSAN_", "TSAN_", NULL};
	size_t total = 0, count = 0;

	while (environ[total])
		total++;
	char **out = must_calloc(total + 1, sizeof(*out));

	for (char **variable = environ; *variable; variable++)
		for (const char *const *prefix = prefixes; *prefix; prefix++)
			if (text_has_prefix(*variable, *prefix))
				out[count++] = *variable;
	return out;
}

/* Returns 0, with the child's pid and descriptors set, or an errno. */
static int spawn_helper(char *program, int listener, struct https_child *child)
{
	char *argv[] = {program, NULL};
	char **environment = select_environment();
	int pairs[CHANNEL_COUNT][2], opened = 0, rc;

	while (opened < CHANNEL_COUNT &&
	       socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pairs[opened]) == 0)
		opened++;
	if (opened == CHANNEL_COUNT) {
		const struct process_options options = {
			.argv = argv,
			.environment = environment,
			.fds = {{pairs[CHANNEL_CONTROL][1], HTTPS_CONTROL_FD},
				{pairs[CHANNEL_STDERR][1], STDOUT_FILENO},
				{pairs[CHANNEL_STDERR][1], STDERR_FILENO},
				{listener, HTTPS_LISTENER_FD}},
			.fd_count = 4};

		rc = process_spawn(&options, &child->pid);
	} else {
		rc = errno;
	}
	for (int i = 0; i < opened; i++) {
		child->fds[i] = pairs[i][0];
		close(pairs[i][1]);
		if (rc != 0)
			close(pairs[i][0]);
	}
	free(environment);
	return rc;
}

/* A helper that does not read is stuck. Its replacement gets everything again. */
static void send_to_helper(const struct https_supervisor *s, struct bytes message)
{
	if (send(s->child->fds[CHANNEL_CONTROL], message.data, message.len, MSG_NOSIGNAL) < 0)
		kill(s->child->pid, SIGKILL);
}

static void send_schedulers(const struct https_supervisor *s)
{
	AUTO_BUFFER message = BUFFER_INIT(HTTPS_MESSAGE_MAX);

	must_ok(buffer_append(&message, bytes_of(&(uint8_t){HTTPS_SCHEDULERS_TAG}, 1)));
	must_ok(https_schedulers_encode(&s->schedulers, &message));
	send_to_helper(s, buffer_bytes(&message));
}

static void start_helper(struct https_supervisor *s)
{
	struct https_child *child = must_calloc(1, sizeof *child);
	char program[PATH_MAX];

	helper_find(HELPER_NAME, program);
	int rc = spawn_helper(program, s->listener, child);

	if (rc != 0) {
		free(child);
		snprintf(s->status.error, sizeof s->status.error, "cannot start %.400s: %s",
			 program, strerror(rc));
		if (rc == ENOENT || rc == EACCES)
			give_up(s);
		else
			restart_later(s);
		return;
	}
	child->supervisor = s;
	child->started_ms = uv_now(s->timer.loop);
	for (int i = 0; i < CHANNEL_COUNT; i++) {
		rc = uv_poll_init(s->timer.loop, &child->polls[i], child->fds[i]);
		must(rc == 0);
		child->polls[i].data = child;
		uv_poll_start(&child->polls[i], UV_READABLE, on_readable);
	}
	s->child = child;
	uv_timer_start(&s->timer, on_ping_timer, PING_INTERVAL_MS, PING_INTERVAL_MS);
	https_supervisor_reload(s);
	send_schedulers(s);
}

static void on_timer(uv_timer_t *timer)
{
	struct https_supervisor *s = timer->data;

	if (s->listener < 0 && attempt_bind(s))
		uv_timer_start(timer, on_timer, BIND_RETRY_MS, 0);
	else if (s->listener < 0)
		give_up(s);
	else
		start_helper(s);
}

/* --- relaying --- */

static bool may_relay(const struct loop_options *options)
{
	const struct config *config = options->config;
	const bool is_turned_off =
		config->public_port == 0 && config->origin[SETTING_public_port] != ORIGIN_DEFAULT;

	return options->roles == ROLE_WORKER && !is_turned_off;
}

static void load_relay_record(struct https_supervisor *s)
{
	AUTO_BUFFER contents = BUFFER_INIT(HTTPS_RELAY_FILE_MAX);
	char path[PATH_MAX + sizeof HTTPS_RELAY_FILE];

	snprintf(path, sizeof path, "%s/" HTTPS_RELAY_FILE, s->options->root);
	if (!file_read_at(AT_FDCWD, path, &contents))
		return;
	if (https_relay_record_decode(buffer_bytes(&contents), &s->relay) != OK) {
		log_line(s, LOG_LEVEL_WARN, "not relaying HTTPS: %s is damaged; delete it", path);
		return;
	}
	s->status.is_relay = true;
	s->status.relay_key_id = https_relay_key_id(s->relay.key);
}

static void start_relaying(struct https_supervisor *s)
{
	log_line(s, LOG_LEVEL_INFO, "relaying HTTPS to the schedulers: port=%u", s->relay.port);
	s->bind_attempts = 0;
	on_timer(&s->timer);
}

/* A refused connection sends clients to their next address at once. */
static void stop_relaying(struct https_supervisor *s)
{
	log_line(s, LOG_LEVEL_INFO, "not relaying HTTPS until a scheduler serves it");
	uv_timer_stop(&s->timer);
	if (s->child)
		(void)child_kill(s->child);
	release_port(s);
}

void https_supervisor_turn(struct https_supervisor *s)
{
	if (!s->has_turned && may_relay(s->options))
		load_relay_record(s);
	s->has_turned = true;
	if (s->applied_revision == s->schedulers.revision)
		return;
	s->applied_revision = s->schedulers.revision;
	if (s->status.is_relay && s->schedulers.count == 0)
		stop_relaying(s);
	else if (s->child)
		send_schedulers(s);
	else if (s->status.is_relay && !uv_is_active((uv_handle_t *)&s->timer))
		start_relaying(s);
}

/* --- the settings, opening and closing --- */

void https_supervisor_reload(struct https_supervisor *s)
{
	const struct config *config = s->options->config;
	struct https_settings settings = {.is_relay = s->status.is_relay};
	AUTO_BUFFER message = BUFFER_INIT(HTTPS_MESSAGE_MAX);

	if (!s->child)
		return;
	s->child->ca_secret = ca_secret(s);
	if (settings.is_relay) {
		memcpy(settings.relay_key, s->relay.key, sizeof settings.relay_key);
	} else {
		crypto_kdf_derive_from_key(settings.ca_seed, sizeof settings.ca_seed, 1, "https-ca",
					   s->child->ca_secret);
		https_relay_key_derive(s->child->ca_secret, settings.relay_key);
	}
	snprintf(settings.socket, sizeof settings.socket, "%s", s->options->socket);
	snprintf(settings.name, sizeof settings.name, "%s", config->name);
	snprintf(settings.names, sizeof settings.names, "%s,%s%s%s",
		 addr_ip_text(s->options->addr).s,
		 addr_ip_text(config_advertised(config, s->options->addr)).s,
		 config->public_names[0] ? "," : "", config->public_names);
	snprintf(settings.cert_file, sizeof settings.cert_file, "%s", config->public_cert_file);
	snprintf(settings.key_file, sizeof settings.key_file, "%s", config->public_key_file);
	snprintf(settings.proxies, sizeof settings.proxies, "%s", config->public_proxies);
	must_ok(https_settings_encode(&settings, &message));
	send_to_helper(s, buffer_bytes(&message));
	sodium_memzero(&settings, sizeof settings);
	sodium_memzero(message.data, message.len);
}

void https_supervisor_open(struct https_supervisor *s, uv_loop_t *loop,
			   const struct loop_options *options)
{
	*s = (struct https_supervisor){.options = options, .listener = -1};
	uv_timer_init(loop, &s->timer);
	s->timer.data = s;
}

static void stop_serving(struct https_supervisor *s)
{
	if (s->child) {
		struct pollfd hangup = {.fd = s->child->fds[CHANNEL_CONTROL]};

		/* Let it relay our last responses, such as that to a request which restarts the node. */
		shutdown(hangup.fd, SHUT_WR);
		(void)poll(&hangup, 1, EXIT_FLUSH_MS);
		(void)child_kill(s->child);
	}
	release_port(s);
	uv_timer_stop(&s->timer);
}

static void choose_port(struct https_supervisor *s, uint16_t port)
{
	const struct addr self = config_advertised(s->options->config, s->options->addr);

	s->port = port;
	s->bind_attempts = 0;
	s->backoff_ms = BACKOFF_MIN_MS;
	s->status = (struct https_status){.state = port != 0 ? HTTPS_STARTING : HTTPS_DISABLED};
	if (port != 0)
		snprintf(s->status.url, sizeof s->status.url, "https://%s",
			 addr_text(addr_with_port(self, port)).s);
}

enum err https_supervisor_start(struct https_supervisor *s, uint16_t port)
{
	const struct config *config = s->options->config;

	choose_port(s, port);
	if (port == 0)
		return OK;
	if (config->origin[SETTING_public_port] != ORIGIN_DEFAULT && config->public_port == port) {
		while (attempt_bind(s))
			uv_sleep(BIND_RETRY_MS);
		if (s->listener < 0)
			return ERR_REFUSED;
	}
	on_timer(&s->timer);
	return OK;
}

void https_supervisor_set_port(struct https_supervisor *s, uint16_t port)
{
	if (port == s->port)
		return;
	stop_serving(s);
	choose_port(s, port);
	if (port != 0)
		on_timer(&s->timer);
	else
		log_line(s, LOG_LEVEL_INFO, "not serving HTTPS: the cluster's policy turns it off");
}

void https_supervisor_close(struct https_supervisor *s)
{
	stop_serving(s);
	uv_close((uv_handle_t *)&s->timer, NULL);
}
