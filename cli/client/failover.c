/* Decides when a request is sent again. */
#include "cli/client/failover.h"

#include <sodium.h>
#include <string.h>

#include "cli/base/clock.h"
#include "cli/base/fail.h"
#include "cli/base/retry.h"
#include "core/os/clock.h"
#include "sched/shared/job/spec/idempotency.h"

#define SAME_OUTAGE_MS      2000
#define RESPONSE_TIMEOUT_MS 10000 /* long enough for a newly elected director */

struct call {
	enum rpc_method method;
	struct id node;
	struct bytes arguments;
	int timeout_ms;
	bool may_be_applied; /* the outcome of an earlier try is unknown */
};

void failover_report(struct client *c, struct bytes reason)
{
	static const char advice[] = "; try again"; /* which the command does by itself */
	const uint8_t *found =
		reason.len ? memmem(reason.data, reason.len, advice, strlen(advice)) : NULL;

	if (found)
		reason.len = (size_t)(found - reason.data);
	if (monotonic_ms() < c->outage.quiet_until_ms)
		c->outage.retry.is_reported = true;
	retry_report(&c->outage.retry, "%.*s; waiting", BYTES_ARG(reason));
}

bool failover_wait(struct client *c, int64_t started_ms)
{
	struct retry *retry = &c->outage.retry;
	char error[sizeof(c->error)];

	retry_ensure_deadline(retry, started_ms + FAILOVER_WAIT_MS);
	retry->interrupted = c->interrupted;
	memcpy(error, c->error, sizeof(error));
	do {
		if (retry_is_over(retry))
			return false;
		failover_report(c, bytes_str(error));
		(void)retry_wait(retry);
		if (c->fd < 0)
			(void)client_reconnect(c, 0);
		memcpy(c->error, error, sizeof(error));
	} while (c->fd < 0);
	return true;
}

void failover_end(struct client *c)
{
	/* A new director answers some requests before others, so the command's next one may wait too. */
	const int64_t quiet_until_ms = c->outage.retry.is_reported ? monotonic_ms() + SAME_OUTAGE_MS
								   : c->outage.quiet_until_ms;

	c->outage = (struct client_outage){.quiet_until_ms = quiet_until_ms};
}

void failover_use_key(struct client *c, enum rpc_method method)
{
	uint8_t random[16];

	c->key[0] = '\0';
	if (!rpc_method_info((uint8_t)method)->keyed)
		return;
	randombytes_buf(random, sizeof(random));
	idempotency_key_generate(clock_wall_us(), random, c->key);
}

bool failover_may_repeat(enum rpc_method method)
{
	const struct rpc_method_info *info = rpc_method_info((uint8_t)method);

	return info->repeatable || info->keyed;
}

/* Stops at an unknown outcome, unless the request may be repeated. */
static int repeat_until_answered(struct client *c, struct call *call, struct bytes *body)
{
	for (;;) {
		const int64_t started_ms = monotonic_ms();
		const int code = client_try(c, call->method, call->node, call->arguments,
					    call->timeout_ms, body);

		call->may_be_applied = call->may_be_applied || c->outcome_unknown;
		if (!client_is_retryable(code))
			return code;
		if (call->may_be_applied && !failover_may_repeat(call->method))
			return code;
		if (!failover_wait(c, started_ms))
			return client_is_interrupted(c) ? EXIT_INTERRUPTED : code;
	}
}

/* A node reports an unknown outcome even for a request that it forwards to a director that is already
 * dead. So this waits for a director with a cheap request that every role may send. */
static int probe_director(struct client *c)
{
	struct call probe = {.method = RPC_JOB_STATS,
			     .arguments = RPC_NO_ARGUMENTS,
			     .timeout_ms = RESPONSE_TIMEOUT_MS};

	return repeat_until_answered(c, &probe, NULL);
}

/* A director looks for the key before it refuses a request, but only once it knows the caller, whose
 * token the first try may have revoked. */
static bool key_proves_failure(const struct client *c, int code)
{
	return c->key[0] && !client_is_retryable(code) && code != EXIT_INTERRUPTED &&
	       c->error_kind != RPC_ERROR_UNAUTHENTICATED;
}

static int call_director(struct client *c, struct call *call, struct bytes *body)
{
	int code = failover_may_repeat(call->method) ? EXIT_OK : probe_director(c);

	if (client_is_retryable(code) || code == EXIT_INTERRUPTED)
		return code;
	if (!c->key[0])
		failover_use_key(c, call->method);
	code = repeat_until_answered(c, call, body);
	const bool is_unknown = code != EXIT_OK && call->may_be_applied &&
				!rpc_method_info((uint8_t)call->method)->repeatable &&
				!key_proves_failure(c, code);

	if (is_unknown && !strstr(c->error, CLIENT_OUTCOME_UNKNOWN))
		client_append_error(c, CLIENT_OUTCOME_UNKNOWN);
	c->key[0] = '\0';
	return code;
}

int client_call(struct client *c, enum rpc_method method, struct id node, struct bytes arguments,
		int timeout_ms, struct bytes *body)
{
	struct call call = {
		.method = method, .node = node, .arguments = arguments, .timeout_ms = timeout_ms};

	if (c->wait != WAIT_ALWAYS || rpc_method_route((uint8_t)method) != ROUTE_DIRECTOR)
		return client_try(c, method, node, arguments, timeout_ms, body);
	/* A node that is not running, or a wrong address, is not a failover. */
	if (c->lazy_config && client_connect(c, c->lazy_config) != EXIT_OK)
		return c->error_code;
	if (!c->was_connected)
		return c->error_code;
	const int code = call_director(c, &call, body);

	if (!client_is_retryable(code))
		failover_end(c);
	return code;
}

int client_call_or_fail(struct client *c, enum rpc_method method, struct bytes arguments,
			struct bytes *body)
{
	int code = client_call(c, method, id_none, arguments, RESPONSE_TIMEOUT_MS, body);

	return code == EXIT_OK ? code : fail(code, "%s", c->error);
}
