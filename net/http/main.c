/* witan-http: serves HTTPS for the scheduler that started it. See README.md. */
#include <signal.h>
#include <sodium.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "net/http/api/api.h"
#include "net/http/base/proxy_header.h"
#include "net/http/server/server.h"

#define RENEWAL_CHECK_MS 60000u

static struct tls tls;
static struct server server;

static bool receive_settings(struct https_settings *settings)
{
	uint8_t message[HTTPS_MESSAGE_MAX];
	ssize_t len = recv(HTTPS_CONTROL_FD, message, sizeof message, 0);

	return len > 0 && https_settings_decode(bytes_of(message, (size_t)len), settings) == OK;
}

static void send_status(void)
{
	struct bytes invalid = proxy_list_find_invalid(tls.settings.proxies);
	AUTO_BUFFER message = BUFFER_INIT(HTTPS_MESSAGE_MAX);

	if (invalid.len > 0 && !tls.status.error[0])
		snprintf(tls.status.error, sizeof tls.status.error,
			 "public_proxies: ignoring `%.*s`, which is not an IP address or a CIDR "
			 "range",
			 (int)invalid.len, invalid.data);
	if (https_status_encode(&tls.status, &message) == OK)
		(void)send(HTTPS_CONTROL_FD, message.data, message.len, 0);
}

/* Returns false, and consumes nothing, unless the next message is a ping. */
static bool answer_ping(void)
{
	uint8_t ping[HTTPS_PING_LEN + 1];

	if (recv(HTTPS_CONTROL_FD, ping, sizeof ping, MSG_PEEK) != HTTPS_PING_LEN)
		return false;
	(void)recv(HTTPS_CONTROL_FD, ping, sizeof ping, 0);
	(void)send(HTTPS_CONTROL_FD, ping, HTTPS_PING_LEN, 0);
	return true;
}

static void on_control(uv_poll_t *poll, int error, int events)
{
	struct https_settings settings;

	(void)events;
	if (!error && answer_ping())
		return;
	if (error || !receive_settings(&settings)) {
		uv_poll_stop(poll);
		server.stopping = true;
		return;
	}
	tls_configure(&tls, &settings, time(NULL));
	send_status();
}

static void on_renewal_check(uv_timer_t *timer)
{
	(void)timer;
	if (tls_renew(&tls, time(NULL)))
		send_status();
}

static void prepare_process(void)
{
	/* Signals to the whole process group are meant for the agent. */
	static const int ignored[] = {SIGPIPE, SIGHUP, SIGINT, SIGUSR1};

	for (size_t i = 0; i < sizeof ignored / sizeof ignored[0]; i++)
		(void)signal(ignored[i], SIG_IGN);
	(void)!prctl(PR_SET_PDEATHSIG, SIGKILL);
	(void)!prctl(PR_SET_DUMPABLE, 0);
	(void)!prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
	/* One password hash at a time bounds their memory and CPU. */
	setenv("UV_THREADPOOL_SIZE", "1", 1);
}

static int fail(int code, const char *text)
{
	fprintf(stderr, "%s\n", text);
	return code;
}

int main(int argc, char **argv)
{
	struct https_settings settings;
	static uv_poll_t control;
	static uv_timer_t renewal;

	(void)argv;
	prepare_process();
	if (argc != 1 || !receive_settings(&settings))
		return fail(EXIT_USAGE, "witan-http is started by a scheduler; see witan-http(1)");
	uv_loop_t *loop = uv_default_loop();

	if (!loop || uv_poll_init(loop, &control, HTTPS_CONTROL_FD) != 0)
		return fail(EXIT_ERROR, "cannot create the event loop");
	if (sodium_init() < 0 || !tls_init(&tls, &settings, time(NULL)))
		return fail(EXIT_ERROR, "GnuTLS cannot create a P-256 certificate");
	if (!server_start(&server, loop, &tls, api_handle))
		return fail(EXIT_ERROR,
			    "cannot start libmicrohttpd; it needs support for TLS and epoll");
	send_status();
	uv_poll_start(&control, UV_READABLE, on_control);
	uv_timer_init(loop, &renewal);
	uv_timer_start(&renewal, on_renewal_check, RENEWAL_CHECK_MS, RENEWAL_CHECK_MS);
	uv_run(loop, UV_RUN_DEFAULT);
	_exit(EXIT_OK); /* exit() would wait for queued hashes */
}
