/* The server: libmicrohttpd on a libuv loop. It runs until the process exits. */
#pragma once

#include "net/http/builtin/site.h"
#include "net/http/server/agent_link.h"
#include "net/http/server/connection.h"
#include "net/http/server/work_queue.h"

struct server {
	uv_loop_t *loop;
	exchange_fn *handler;
	struct site site;
	struct agent_link *agent;
	struct connections connections;
	uv_poll_t daemon_poll;
	uv_prepare_t before_sleep;
	uv_idle_t stay_awake;
	char schedulers[HTTPS_SCHEDULERS_MAX * (HTTPS_DNS_NAME_SIZE + ADDR_TEXT_LEN + 1)];
	uint64_t schedulers_revision;
	bool stopping; /* set to stop the loop once the finished responses are sent */

	/* Usage, to compare with net/http/base/limits.h. */
	size_t upload_bytes, response_bytes;
	uint32_t streams;
	LIST_HEAD(, request) large_requests; /* those with a large body that has been admitted */

	/* One hash and one decoding at a time bound their memory and CPU. */
	struct work_queue hashing, decoding;
};

/* Serve HTTPS_LISTENER_FD. `s` must be zeroed. Returns false if libmicrohttpd cannot start. */
MUST_USE bool server_start(struct server *s, uv_loop_t *loop, struct tls *tls,
			   exchange_fn *handler);
/* Like server_start(), for what is passed to connections_add(). There is no TLS, and a request
 * without a token has the rights of our Unix user. */
MUST_USE bool server_start_local(struct server *s, uv_loop_t *loop, const char *socket_path,
				 exchange_fn *handler);
/* Set what the header Witan-Schedulers tells authenticated clients. */
void server_set_schedulers(struct server *s, const struct https_schedulers *list);
