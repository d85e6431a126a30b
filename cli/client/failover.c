/* Decides when a request is sent again. */
#include "cli/client/failover.h"

#include <poll.h>
#include <string.h>

#include "cli/base/clock.h"
#include "cli/base/fail.h"

#define PAUSE_MS            100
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
	if (!c->outage.is_reported)
		fail(EXIT_OK, "%.*s; waiting", BYTES_ARG(reason));
	c->outage.is_reported = true;
}

bool failover_wait(struct client *c, int64_t started_ms)
{
	char error[sizeof(c->error)];

	if (c->outage.deadline_ms == 0)
		c->outage.deadline_ms = started_ms + FAILOVER_WAIT_MS;
	memcpy(error, c->error, sizeof(error));
	do {
		if (client_is_interrupted(c) || monotonic_ms() >= c->outage.deadline_ms)
			return false;
		failover_report(c, bytes_str(error));
		(void)poll(NULL, 0, PAUSE_MS);
		if (c->fd < 0)
			(void)client_reconnect(c, 0);
		memcpy(c->error, error, sizeof(error));
	} while (c->fd < 0);
	return true;
}

void failover_end(struct client *c)
{
	c->outage = (struct client_outage){0};
}

static bool may_repeat(enum rpc_method method)
{
	const struct rpc_method_info *info = rpc_method_info((uint8_t)method);

	return info->repeatable || info->second_try != SECOND_TRY_UNSAFE;
}

/* Stops at an unknown outcome, unless the request may be repeated. */
static int repeat_until_answered(struct client *c, struct call *call, struct bytes *body)
{
	for (;;) {
		const int64_t started_ms = monotonic_ms();
		const int code = client_try(c, call->method, call->node, call->arguments,
					    call->timeout_ms, body);

		if (!client_is_retryable(code))
			return code;
		call->may_be_applied = call->may_be_applied || c->outcome_unknown;
		if (call->may_be_applied && !may_repeat(call->method))
			return code;
		if (!failover_wait(c, started_ms))
			return client_is_interrupted(c) ? EXIT_INTERRUPTED : code;
	}
}

/* Say so if a change has, or may have, taken effect although the request has failed. */
static int explain_failure(struct client *c, const struct call *call, int code)
{
	const struct rpc_method_info *info = rpc_method_info((uint8_t)call->method);

	if (!call->may_be_applied || info->repeatable)
		return code;
	if (info->second_try == SECOND_TRY_NOT_FOUND && c->error_kind == RPC_ERROR_NOT_FOUND)
		return fail(EXIT_OK,
			    "it no longer exists; the interrupted request may have removed "
			    "it (%s)",
			    c->error);
	if (!strstr(c->error, CLIENT_OUTCOME_UNKNOWN))
		client_append_error(c, CLIENT_OUTCOME_UNKNOWN);
	return code;
}

static int call_director(struct client *c, struct call *call, struct bytes *body)
{
	const struct rpc_method_info *info = rpc_method_info((uint8_t)call->method);

	if (!info->repeatable && info->second_try != SECOND_TRY_MAY_FAIL) {
		struct call probe = {.method = FAILOVER_PROBE,
				     .arguments = RPC_NO_ARGUMENTS,
				     .timeout_ms = RESPONSE_TIMEOUT_MS};
		const int code = repeat_until_answered(c, &probe, body);

		if (client_is_retryable(code) || code == EXIT_INTERRUPTED)
			return code;
		/* Release 0.1.0 lacks the probe, and does not report unknown outcomes. */
		if (code == EXIT_USAGE && !may_repeat(call->method))
			return client_try(c, call->method, call->node, call->arguments,
					  call->timeout_ms, body);
	}
	const int code = repeat_until_answered(c, call, body);

	return code == EXIT_OK ? code : explain_failure(c, call, code);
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
