/* The load generator of test/bench/api. It submits COUNT jobs over 64 connections, with one request
 * outstanding on each, and prints the jobs per second.
 *
 *     bench-submits COUNT SOCKET
 *     bench-submits COUNT ADDRESS TOKEN
 *
 * With BURST=N it sends COUNT bursts of N, and prints their median and p99 in milliseconds. */
#include <gnutls/gnutls.h>
#include <netinet/tcp.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "core/os/clock.h"
#include "net/os/sockaddr.h"
#include "sched/shared/job/spec/idempotency.h"
#include "test/bench/agent.h"

#define CONNECTIONS 64
#define TIMEOUT_MS  60000

static struct client clients[CONNECTIONS];
static gnutls_session_t sessions[CONNECTIONS];
static const char *target, *token;

static void local_open(long i)
{
	static struct config config;
	char error[CONFIG_ERROR_MAX];

	config_init(&config);
	if (config_set(&config, "socket", target, ORIGIN_FLAG, error) != OK ||
	    client_open(&clients[i], &config) != EXIT_OK)
		give_up("cannot connect to %s", target);
}

/* With a generated idempotency key, like `witan submit` and the API. */
static void local_send(long i)
{
	static const char *const command[] = {"echo", "hi"};
	struct client *c = &clients[i];
	char key[JOB_KEY_MAX + 1];
	struct buffer arguments;
	uint8_t random[16];

	randombytes_buf(random, sizeof random);
	idempotency_key_generate(clock_wall_us(), random, key);
	buffer_init(&arguments, FRAME_MAX);
	submit_pack(command, 2, key, false, &arguments);
	/* The client by itself would not write until we wait for this connection. */
	if (client_send(c, RPC_SUBMIT, id_none, buffer_bytes(&arguments)) == 0 ||
	    send(c->fd, c->out.data, c->out.len, 0) != (ssize_t)c->out.len)
		give_up("cannot send a request");
	buffer_clear(&c->out);
	buffer_fini(&arguments);
}

static void local_receive(long i)
{
	struct rpc_response response;
	uint64_t id;

	if (!client_receive(&clients[i], TIMEOUT_MS, &id, &response) || response.code != EXIT_OK)
		give_up("a local submit failed");
}

static void https_open(long i)
{
	gnutls_certificate_credentials_t credentials;
	int fd = socket(AF_INET, SOCK_STREAM, 0), yes = 1;
	union sockaddr_any to;
	struct addr addr;

	if (addr_parse(target, 8080, &addr) != OK ||
	    connect(fd, &to.any, sockaddr_from_addr(addr, &to)) != 0)
		give_up("cannot connect to %s", target);
	setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes);
	gnutls_certificate_allocate_credentials(&credentials);
	gnutls_init(&sessions[i], GNUTLS_CLIENT);
	gnutls_set_default_priority(sessions[i]);
	gnutls_credentials_set(sessions[i], GNUTLS_CRD_CERTIFICATE, credentials);
	gnutls_transport_set_int(sessions[i], fd);
	if (gnutls_handshake(sessions[i]) != 0)
		give_up("the TLS handshake failed");
}

static void https_send(long i)
{
	static const char body[] = "{\"command\":[\"echo\",\"hi\"]}";
	char request[512];

	snprintf(request, sizeof request,
		 "POST /v1/jobs HTTP/1.1\r\nHost: %s\r\nAuthorization: Bearer %s\r\n"
		 "Content-Type: application/json\r\nContent-Length: %zu\r\n\r\n%s",
		 target, token, strlen(body), body);
	if (gnutls_record_send(sessions[i], request, strlen(request)) < 0)
		give_up("cannot send a request");
}

static void https_receive(long i)
{
	char response[2048] = "";

	for (size_t len = 0; !strstr(response, "}\n");) {
		ssize_t received =
			gnutls_record_recv(sessions[i], response + len, sizeof response - len - 1);

		if (received <= 0)
			give_up("the connection was lost");
		len += (size_t)received;
	}
	if (strstr(response, "HTTP/1.1 201") != response)
		give_up("a submit failed: %s", response);
}

static int compare_times(const void *a, const void *b)
{
	const double x = *(const double *)a, y = *(const double *)b;

	return (x > y) - (x < y);
}

static void time_bursts(long count, long size)
{
	if (count < 1 || size < 1 || size > CONNECTIONS)
		give_up("COUNT must be positive, and BURST from 1 to %d", CONNECTIONS);
	double *times_ms = calloc((size_t)count, sizeof *times_ms);

	if (!times_ms)
		give_up("out of memory");
	for (long round = 0; round < count; round++) {
		const double started_s = now_s();

		for (long i = 0; i < size; i++)
			(token ? https_send : local_send)(i);
		for (long i = 0; i < size; i++)
			(token ? https_receive : local_receive)(i);
		times_ms[round] = (now_s() - started_s) * 1000;
	}
	qsort(times_ms, (size_t)count, sizeof *times_ms, compare_times);
	printf("%.3f %.3f\n", times_ms[count / 2], times_ms[(count - 1) * 99 / 100]);
	free(times_ms);
}

int main(int argc, char **argv)
{
	if (argc < 3 || sodium_init() < 0)
		give_up("usage: bench-submits COUNT (SOCKET | ADDRESS TOKEN)");
	long count = strtol(argv[1], NULL, 10);

	target = argv[2];
	token = argv[3];
	for (long i = 0; i < CONNECTIONS; i++)
		(token ? https_open : local_open)(i);
	const char *burst = getenv("BURST");

	if (burst) {
		time_bursts(count, strtol(burst, NULL, 10));
		return 0;
	}
	double started_s = now_s();

	for (long i = 0; i < count + CONNECTIONS; i++) {
		if (i >= CONNECTIONS)
			(token ? https_receive : local_receive)(i % CONNECTIONS);
		if (i < count)
			(token ? https_send : local_send)(i % CONNECTIONS);
	}
	printf("%.0f\n", (double)count / (now_s() - started_s));
	return 0;
}
