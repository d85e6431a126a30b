/* witan-http: serves HTTPS for the scheduler that started it, relays it for a former one, or serves
 * the API to one local program. See README.md. */
#include <signal.h>
#include <sodium.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "core/proto/local_api.h"
#include "net/http/api/api.h"
#include "net/http/base/proxy_header.h"
#include "net/http/server/local_client.h"
#include "net/http/server/relay.h"
#include "net/http/server/server.h"

#define RENEWAL_CHECK_MS 60000u

static const char usage[] = "witan-http is started by a scheduler; see witan-http(1)";

static struct https_settings settings;
static struct https_schedulers schedulers;
static struct tls tls;
static struct server server;
static struct relay relay;

static bool receive_settings(void)
{
	uint8_t message[HTTPS_MESSAGE_MAX];
	ssize_t len = recv(HTTPS_CONTROL_FD, message, sizeof message, 0);

	return len > 0 && https_settings_decode(bytes_of(message, (size_t)len), &settings) == OK;
}

static void send_status(void)
{
	struct bytes invalid = proxy_list_find_invalid(settings.proxies);
	struct https_status status = tls.status;
	AUTO_BUFFER message = BUFFER_INIT(HTTPS_MESSAGE_MAX);

	status.relay_key_id = https_relay_key_id(settings.relay_key);
	if (invalid.len > 0 && !status.error[0])
		snprintf(status.error, sizeof status.error,
			 "public_proxies: ignoring `%.*s`, which is not an IP address or a CIDR "
			 "range",
			 (int)invalid.len, invalid.data);
	if (https_status_encode(&status, &message) == OK)
		(void)send(HTTPS_CONTROL_FD, message.data, message.len, 0);
}

/* These two return false if the message is invalid. */

static bool apply_settings(struct bytes message)
{
	if (https_settings_decode(message, &settings) != OK)
		return false;
	if (settings.is_relay)
		relay_update_names(&relay);
	else
		tls_configure(&tls, &settings, time(NULL));
	send_status();
	return true;
}

static bool apply_schedulers(struct bytes message)
{
	if (https_schedulers_decode(message, &schedulers) != OK)
		return false;
	if (settings.is_relay)
		relay_follow_schedulers(&relay);
	else
		server_set_schedulers(&server, &schedulers);
	return true;
}

/* Returns false if the node has stopped. */
static bool handle_control_message(void)
{
	uint8_t message[HTTPS_MESSAGE_MAX];
	const ssize_t len = recv(HTTPS_CONTROL_FD, message, sizeof message, 0);

	if (len <= 0)
		return false;
	if (len == HTTPS_PING_LEN) {
		(void)send(HTTPS_CONTROL_FD, message, HTTPS_PING_LEN, 0);
		return true;
	}
	if (message[0] == HTTPS_SCHEDULERS_TAG)
		return apply_schedulers(bytes_of(message + 1, (size_t)len - 1));
	return apply_settings(bytes_of(message, (size_t)len));
}

static void on_control(uv_poll_t *poll, int error, int events)
{
	(void)events;
	if (!error && handle_control_message())
		return;
	uv_poll_stop(poll);
	if (settings.is_relay)
		uv_stop(poll->loop);
	else
		server.stopping = true;
}

static void on_renewal_check(uv_timer_t *timer)
{
	(void)timer;
	if (settings.is_relay)
		relay_update_names(&relay);
	else if (tls_renew(&tls, time(NULL)))
		send_status();
}

static void prepare_process(void)
{
	/* Signals to the whole process group are meant for the agent. */
	static const int ignored[] = {SIGPIPE, SIGHUP, SIGINT, SIGUSR1};

	for (size_t i = 0; i < sizeof ignored / sizeof ignored[0]; i++)
		(void)signal(ignored[i], SIG_IGN);
	(void)!prctl(PR_SET_DUMPABLE, 0);
	(void)!prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
	setenv("UV_THREADPOOL_SIZE", "2", 1); /* one for each work_queue of the server */
}

static int fail(int code, const char *text)
{
	fprintf(stderr, "%s\n", text);
	return code;
}

/* Returns NULL, or the problem. */
static const char *start_server(uv_loop_t *loop)
{
	if (!tls_init(&tls, &settings, time(NULL)))
		return "GnuTLS cannot create a P-256 certificate";
	if (!server_start(&server, loop, &tls, api_handle))
		return "cannot start libmicrohttpd; it needs support for TLS and epoll";
	return NULL;
}

static int serve_node(void)
{
	static uv_poll_t control;
	static uv_timer_t renewal;

	(void)!prctl(PR_SET_PDEATHSIG, SIGKILL);
	if (!receive_settings())
		return fail(EXIT_USAGE, usage);
	uv_loop_t *loop = uv_default_loop();

	if (!loop)
		return fail(EXIT_ERROR, "cannot create the event loop");
	const char *problem = settings.is_relay ? NULL : start_server(loop);

	if (problem)
		return fail(EXIT_ERROR, problem);
	if (settings.is_relay) {
		relay_start(&relay, loop, &settings, &schedulers);
		/* The first client needs the schedulers. Wait for them before uv_poll_init() makes
		 * the socket non-blocking. */
		if (!handle_control_message())
			return EXIT_OK;
	}
	if (uv_poll_init(loop, &control, HTTPS_CONTROL_FD) != 0)
		return fail(EXIT_ERROR, "cannot create the event loop");
	send_status();
	uv_poll_start(&control, UV_READABLE, on_control);
	uv_timer_init(loop, &renewal);
	uv_timer_start(&renewal, on_renewal_check, RENEWAL_CHECK_MS, RENEWAL_CHECK_MS);
	uv_run(loop, UV_RUN_DEFAULT);
	return EXIT_OK;
}

static int serve_local_client(const char *socket_path)
{
	const char *problem = local_client_serve(socket_path, api_handle);

	return problem ? fail(EXIT_ERROR, problem) : EXIT_OK;
}

int main(int argc, char **argv)
{
	const bool is_local = argc == 3 && strcmp(argv[1], LOCAL_API_ARGUMENT) == 0;

	prepare_process();
	if (argc != 1 && !is_local)
		return fail(EXIT_USAGE, usage);
	if (sodium_init() < 0)
		return fail(EXIT_ERROR, "cannot initialize libsodium");
	/* exit() would wait for queued hashes. */
	_exit(is_local ? serve_local_client(argv[2]) : serve_node());
}
