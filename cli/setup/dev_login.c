/* Creates the admin token of a test cluster. */
#include "cli/setup/dev_login.h"

#include <sodium.h>
#include <stdio.h>

#include "cli/base/fail.h"
#include "cli/client/arguments.h"
#include "cli/client/local.h"
#include "core/proto/https_status.h"
#include "sched/shared/api/access.h"
#include "sched/shared/proto/messages/job_authors.h"

/* Short, because `witan dev` handles no signals meanwhile. */
#define REQUEST_TIMEOUT_MS 2000

static int fetch_listener(struct client *c, struct https_status *out)
{
	struct bytes body;
	int code = client_call(c, RPC_HTTPS_STATUS, id_none, RPC_NO_ARGUMENTS, REQUEST_TIMEOUT_MS,
			       &body);

	if (code != EXIT_OK)
		return code;
	if (https_status_decode(body, out) != OK)
		return fail_into(c->error, EXIT_ERROR, BAD_RESPONSE_MESSAGE);
	if (out->state == HTTPS_LISTENING)
		return EXIT_OK;
	return fail_into(c->error, out->state == HTTPS_STARTING ? EXIT_UNAVAILABLE : EXIT_ERROR,
			 "%s", out->error);
}

static int call(struct client *c, enum rpc_method method, const struct access_request *request)
{
	const struct bytes arguments = ARGUMENTS(access_request_encode, request);

	return client_call(c, method, id_none, arguments, REQUEST_TIMEOUT_MS, NULL);
}

static int replace_token(struct client *c, char token[TOKEN_TEXT_LEN + 1])
{
	struct access_request request = {.name = DEV_LOGIN};
	uint8_t random[TOKEN_RANDOM_SIZE];
	int code = call(c, RPC_TOKEN_REVOKE, &request); /* fails in a new cluster */

	if (client_is_retryable(code))
		return code;
	randombytes_buf(random, sizeof(random));
	request.role = ACCESS_ADMIN;
	request.token = token_generate(random, token);
	return call(c, RPC_TOKEN_CREATE, &request);
}

bool dev_login_print(const char *socket)
{
	struct client c = {.fd = -1, .next_request_id = 1};
	struct https_status listener = {0};
	char token[TOKEN_TEXT_LEN + 1] = "";

	snprintf(c.path, sizeof(c.path), "%s", socket);
	int code = client_reconnect(&c, 0) ? fetch_listener(&c, &listener) : EXIT_UNAVAILABLE;
	if (code == EXIT_OK)
		code = replace_token(&c, token);
	client_close(&c);
	if (client_is_retryable(code))
		return false;
	if (code != EXIT_OK) {
		fail(code, "cannot create a dashboard link: %s", c.error);
		return true;
	}
	printf("\ndashboard, logged in as an admin:\n  %s/#token=%s\n", listener.url, token);
	if (listener.fingerprint[0])
		printf("the browser will warn about the cluster's own CA, whose fingerprint is\n  "
		       "%s\n",
		       listener.fingerprint);
	putchar('\n');
	fflush(stdout);
	return true;
}
