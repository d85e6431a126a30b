/* Starts libmicrohttpd and drives it from the event loop. */
#include "net/http/server/server.h"

#include <gnutls/abstract.h>
#include <sodium.h>
#include <unistd.h>

#include "core/base/text.h"
#include "net/http/base/limits.h"
#include "net/http/server/receive.h"
#include "net/http/server/request.h"

/* TLS 1.2 or later, with forward secrecy and AEAD ciphers only. */
#define TLS_PRIORITIES                                                                             \
	"NORMAL:-VERS-ALL:+VERS-TLS1.3:+VERS-TLS1.2:-RSA:-DHE-RSA:-GROUP-DH-ALL:-MAC-ALL:+AEAD"

/* libmicrohttpd insists on a source of certificates, but connections_notify() replaces it. */
static int no_certificate(gnutls_session_t session, const gnutls_datum_t *issuers, int issuer_count,
			  const gnutls_pk_algorithm_t *algorithms, int algorithm_count,
			  gnutls_pcert_st **chain, unsigned *chain_len, gnutls_privkey_t *key)
{
	(void)session, (void)issuers, (void)issuer_count, (void)algorithms, (void)algorithm_count;
	*chain = NULL;
	*chain_len = 0;
	*key = NULL;
	return -1;
}

static void on_daemon_ready(uv_poll_t *poll, int error, int events)
{
	struct server *s = poll->data;

	(void)error;
	(void)events;
	s->connections.daemon_has_work = true;
}

static void do_nothing(uv_idle_t *idle)
{
	(void)idle;
}

static void before_sleep(uv_prepare_t *prepare)
{
	struct server *s = prepare->data;
	struct connections *all = &s->connections;
	MHD_UNSIGNED_LONG_LONG timeout_ms;

	if (all->daemon_has_work) {
		all->daemon_has_work = false;
		(void)MHD_run(all->daemon);
		connections_park_handshakes(all);
		/* We keep the deadlines, so its only timeout is zero. */
		if (MHD_get_timeout(all->daemon, &timeout_ms) == MHD_YES)
			all->daemon_has_work = true;
	}
	agent_link_flush(s->agent);
	if (all->daemon_has_work)
		uv_idle_start(&s->stay_awake, do_nothing);
	else if (s->stopping)
		uv_stop(s->loop);
	else
		uv_idle_stop(&s->stay_awake);
}

/* The agent logs our stderr. */
static void warn(const char *text)
{
	fputs(text, stderr);
}

static void info(const char *text)
{
	dprintf(STDERR_FILENO, HTTPS_INFO_PREFIX "%s", text);
}

static void site_init(struct site *site, const struct tls *tls)
{
	site->assets = http_assets;
	site->ca_pem = tls ? tls->status.ca_pem : "";
	snprintf(site->cookie_name, sizeof site->cookie_name, "__Host-witan-%s",
		 tls ? tls->ca.id : "local");
	randombytes_buf(site->limiter.key, sizeof site->limiter.key);
	site->privileged_rpc = request_privileged_rpc;
	site->random = randombytes_buf;
	site->info = info;
	site->warn = warn;
}

static struct MHD_Daemon *start_daemon(struct server *s, bool uses_tls)
{
	const unsigned flags = MHD_USE_EPOLL | MHD_USE_NO_LISTEN_SOCKET | MHD_ALLOW_SUSPEND_RESUME;

	/* clang-format off */
	return MHD_start_daemon(
		uses_tls ? flags | MHD_USE_TLS : flags,
		0, NULL, NULL, receive_request, s,
		MHD_OPTION_CONNECTION_LIMIT, 2 * HTTP_CONNECTIONS_MAX, /* we evict before this */
		MHD_OPTION_CONNECTION_MEMORY_LIMIT, (size_t)HTTP_CONNECTION_MEMORY,
		MHD_OPTION_NOTIFY_CONNECTION, connections_notify, &s->connections,
		MHD_OPTION_URI_LOG_CALLBACK, receive_url, NULL,
		MHD_OPTION_NOTIFY_COMPLETED, receive_completed, NULL,
		uses_tls ? MHD_OPTION_HTTPS_CERT_CALLBACK : MHD_OPTION_END, no_certificate,
		MHD_OPTION_HTTPS_PRIORITIES, TLS_PRIORITIES,
		MHD_OPTION_END);
	/* clang-format on */
}

/* `s->connections` must be set, except for its daemon. */
static bool start(struct server *s, uv_loop_t *loop, const char *socket_path, exchange_fn *handler)
{
	struct MHD_Daemon *daemon = start_daemon(s, s->connections.tls != NULL);

	if (!daemon ||
	    uv_poll_init(loop, &s->daemon_poll,
			 MHD_get_daemon_info(daemon, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd) != 0)
		return false;
	s->loop = loop;
	s->handler = handler;
	work_queue_init(&s->hashing, loop);
	work_queue_init(&s->decoding, loop);
	s->agent = agent_link_open(loop, socket_path);
	site_init(&s->site, s->connections.tls);
	s->connections.daemon = daemon;
	connections_start(&s->connections, loop);
	uv_idle_init(loop, &s->stay_awake);
	uv_prepare_init(loop, &s->before_sleep);
	s->daemon_poll.data = s->before_sleep.data = s;
	uv_poll_start(&s->daemon_poll, UV_READABLE, on_daemon_ready);
	uv_prepare_start(&s->before_sleep, before_sleep);
	return true;
}

bool server_start(struct server *s, uv_loop_t *loop, struct tls *tls, exchange_fn *handler)
{
	s->connections = (struct connections){
		.tls = tls, .settings = &tls->settings, .listener = HTTPS_LISTENER_FD};
	return start(s, loop, tls->settings.socket, handler);
}

bool server_start_local(struct server *s, uv_loop_t *loop, const char *socket_path,
			exchange_fn *handler)
{
	s->connections = (struct connections){.is_local = true};
	return start(s, loop, socket_path, handler);
}

void server_set_schedulers(struct server *s, const struct https_schedulers *list)
{
	s->schedulers[0] = '\0';
	for (uint32_t i = 0; i < list->count; i++) {
		const char *name = list->items[i].certified_name;

		text_append(s->schedulers, sizeof s->schedulers, "%s%s%s%s", i > 0 ? "," : "", name,
			    name[0] ? "@" : "", addr_text(list->items[i].addr).s);
	}
	s->schedulers_revision++;
}
