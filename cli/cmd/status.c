/* `witan status`: a summary of the local node. */
#include <stdio.h>
#include <string.h>

#include "cli/base/command.h"
#include "cli/client/local.h"
#include "cli/format/listing_reader.h"
#include "cli/format/render.h"
#include "core/base/limits.h"
#include "sched/proto/self_test.h"

#define STATUS_WAIT_MS 10000
#define STATE_WAIT_MS  2000 /* short, because the other fields are useful without it */

static const uint8_t no_arguments[] = {0x90};

/* Only schedulers know the state of the director role. If the local node leaves it empty, fill it
 * in from a scheduler, or else with the error. */
static int fetch_status(struct client *c, struct buffer *row)
{
	char state[256], held[256];
	const struct row_default defaults[] = {{"state", state}, {"held", held}, {0}};
	struct bytes none = bytes_of(no_arguments, sizeof(no_arguments)), body;
	int code = client_call(c, RPC_STATUS, id_none, none, STATUS_WAIT_MS, &body);

	if (code != EXIT_OK)
		return code;
	if (buffer_append(row, body) != OK)
		return EXIT_ERROR;
	if (!row_text(body, 0, "state", state, sizeof(state)) || state[0])
		return EXIT_OK;
	held[0] = '\0';
	if (client_call(c, RPC_DIRECTOR_STATUS, id_none, none, STATE_WAIT_MS, &body) == EXIT_OK) {
		(void)row_text(body, 0, "STATE", state, sizeof(state));
		(void)row_text(body, 0, "HELD", held, sizeof(held));
	} else {
		snprintf(state, sizeof(state), "not known here: %.200s", c->error);
	}
	struct buffer local_row = *row;
	buffer_init(row, FRAME_MAX);
	enum err err = row_fill_defaults(buffer_bytes(&local_row), defaults, row);
	buffer_fini(&local_row);
	return err == OK ? EXIT_OK : EXIT_ERROR;
}

/* For readiness probes. Depends on the local node only. */
static int check_ready(struct client *c)
{
	char ready[8], result[16], detail[SELF_TEST_DETAIL_MAX];
	struct bytes body;
	int code = client_call(c, RPC_STATUS, id_none, bytes_of(no_arguments, sizeof(no_arguments)),
			       STATUS_WAIT_MS, &body);

	if (code != EXIT_OK)
		return fail(code, "%s", c->error);
	if (!row_text(body, 0, "ready", ready, sizeof(ready)))
		return fail(EXIT_ERROR, "the running node is too old for --ready; restart it");
	if (strcmp(ready, "yes") == 0) {
		puts("ready");
		return EXIT_OK;
	}
	(void)row_text(body, 0, "self_test", result, sizeof(result));
	(void)row_text(body, 0, "self_test_detail", detail, sizeof(detail));
	if (strcmp(result, self_test_result_name(SELF_TEST_FAILED)) == 0)
		return fail(EXIT_ERROR, "not ready: %s", detail);
	if (strcmp(result, SELF_TEST_PENDING) == 0)
		return fail(EXIT_ERROR, "not ready: the keeper has not answered");
	return fail(EXIT_NO_DIRECTOR,
		    "not ready: the node has not reached a director; see `witan doctor`");
}

static int status(struct client *c, int count, char **rest, enum output_format format)
{
	struct buffer row;

	if (count == 1 && strcmp(rest[0], "--ready") == 0)
		return check_ready(c);
	if (count > 0)
		return fail(EXIT_USAGE, "`witan status` takes no `%s`", rest[0]);
	buffer_init(&row, FRAME_MAX);
	int code = fetch_status(c, &row);
	if (code == EXIT_OK)
		code = render_listing(buffer_bytes(&row), format, true);
	else
		fail(code, "%s", c->error[0] ? c->error : "the answer could not be read");
	buffer_fini(&row);
	return code;
}

int status_command(int argc, char **argv)
{
	return client_act(argc, argv, status);
}
