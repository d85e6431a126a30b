/* What is done to the local node: `witan node stop|leave|abort`; and its counters. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/base/command.h"
#include "cli/base/prompt.h"
#include "cli/client/local.h"
#include "cli/cmd/node_admin.h"
#include "core/base/pack.h"

#define NODE_WAIT_MS 10000

struct wish {
	enum rpc_method verb;
	bool hand_over;
	bool yes; /* not to be asked */
	struct deadline deadline;
	bool wait;
};

static int read_wish(struct wish *w, int count, char **rest)
{
	static const struct {
		const char *word;
		enum rpc_method verb;
	} words[] = {{"stop", RPC_STOP}, {"leave", RPC_LEAVE}, {"abort", RPC_ABORT}};
	bool known = false;
	int code = EXIT_OK;

	for (size_t i = 0; count > 0 && i < sizeof(words) / sizeof(*words); i++)
		if (!strcmp(rest[0], words[i].word)) {
			w->verb = words[i].verb;
			known = true;
		}
	if (!known)
		return fail(EXIT_USAGE,
			    "say what: witan node stop, leave or abort, here; witan node drain, "
			    "disable, enable or remove NODE");
	for (int i = 1; i < count; i++) {
		if (w->verb == RPC_STOP && !strcmp(rest[i], "--hand-over"))
			w->hand_over = true;
		else if (w->verb != RPC_ABORT &&
			 deadline_flag(&w->deadline, &i, count, rest, &code))
			continue;
		else if (w->verb != RPC_ABORT && !strcmp(rest[i], "--wait"))
			w->wait = true;
		else if (w->verb != RPC_STOP && !strcmp(rest[i], "--yes"))
			w->yes = true;
		else
			return fail(EXIT_USAGE, "`witan node %s` takes no `%s`", rest[0], rest[i]);
	}
	return code;
}

static int ask(const struct wish *w)
{
	if (w->yes || w->verb == RPC_STOP)
		return EXIT_OK;
	if (w->verb == RPC_ABORT)
		return prompt_confirm(
			"The local node ends at once, without a word, as by kill -9.");
	return prompt_confirm("The local node leaves for good: it gives up its vote, and ends.");
}

/* A worker does not end before its jobs have. */
static void print_running(struct bytes body)
{
	struct unpack u;

	unpack_init(&u, body);
	(void)unpack_array(&u, 1);
	uint64_t jobs = unpack_u64(&u);
	if (unpack_err(&u) == OK && jobs > 0)
		printf("it ends with its last job: %llu run\n", (unsigned long long)jobs);
}

/* Its end is the end of its socket. */
static void wait_gone(struct client *c)
{
	struct rpc_response response;
	uint64_t request_id;

	while (c->fd >= 0)
		(void)client_receive(c, NODE_WAIT_MS, &request_id, &response);
}

static int tell_local(const struct wish *w, const struct config *config)
{
	struct client c = {.fd = -1};
	struct buffer arguments;
	struct bytes body = {0};
	struct pack p;
	int code = client_open(&c, config);
	bool there = code == EXIT_OK;

	buffer_init(&arguments, 64);
	pack_init(&p, &arguments);
	pack_array(&p, 3);
	pack_bool(&p, w->hand_over);
	pack_bool(&p, w->deadline.is_set);
	pack_u64(&p, w->deadline.in_ms);
	if (code == EXIT_OK)
		code = client_call(&c, w->verb, id_none, buffer_bytes(&arguments), NODE_WAIT_MS,
				   &body);
	if (w->verb == RPC_ABORT && there && c.fd < 0)
		code = EXIT_OK; /* it is gone, as it should be */
	if (code != EXIT_OK)
		fail(code, "%s", c.error);
	else if (w->wait)
		wait_gone(&c);
	else
		print_running(body);
	buffer_fini(&arguments);
	client_close(&c);
	return code;
}

int node_command(int argc, char **argv)
{
	struct config config;
	struct wish wish = {0};
	char **rest = NULL;
	int count = 0;
	int code = client_settings(&config, argc, argv, &rest, &count);

	if (code == EXIT_OK && count > 0 && worker_knows(rest[0])) {
		code = worker_decide(&config, count, rest);
		free(rest);
		return code;
	}
	if (code == EXIT_OK)
		code = read_wish(&wish, count, rest);
	if (code == EXIT_OK)
		code = ask(&wish);
	if (code == EXIT_OK)
		code = tell_local(&wish, &config);
	free(rest);
	return code;
}

int metrics_command(int argc, char **argv)
{
	struct config config;
	struct client c = {.fd = -1};
	struct bytes body = {0};
	char **rest = NULL;
	int count = 0;
	static const uint8_t none[] = {0x90}; /* an empty array */
	int code = client_settings(&config, argc, argv, &rest, &count);

	if (code == EXIT_OK && count > 0)
		code = fail(EXIT_USAGE, "no `%s` is known here", rest[0]);
	if (code == EXIT_OK && (code = client_open(&c, &config)) != EXIT_OK)
		fail(code, "%s", c.error);
	else if (code == EXIT_OK && (code = client_call(&c, RPC_METRICS, id_none, bytes_of(none, 1),
							NODE_WAIT_MS, &body)) != EXIT_OK)
		fail(code, "%s", c.error);
	if (code == EXIT_OK)
		fwrite(body.data, 1, body.len, stdout);
	client_close(&c);
	free(rest);
	return code;
}
