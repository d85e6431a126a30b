/* `witan status`: this node at one glance. The state of the directorship is the schedulers' to know: where the node itself
 * does not, one of them is asked, and when none answers that is what stands there. */
#include <stdio.h>
#include <string.h>

#include "cli/base/command.h"
#include "cli/client/local.h"
#include "cli/format/render.h"
#include "cli/format/row.h"
#include "core/base/limits.h"
#include "sched/proto/self_test.h"

#define STATUS_WAIT_MS 10000
#define STATE_WAIT_MS  2000 /* it is one line of many */

static const uint8_t no_arguments[] = {0x90};

/* The node's row, and what it does not know filled in. */
static int look(struct client *c, struct buffer *row)
{
	char state[256], held[256];
	const struct row_cell fill[] = {{"state", state}, {"held", held}, {0}};
	struct bytes none = bytes_of(no_arguments, sizeof(no_arguments)), body;
	int code = client_call(c, CALL_STATUS, id_none, none, STATUS_WAIT_MS, &body);

	if (code != EXIT_GOOD)
		return code;
	if (buffer_add(row, body) != OK)
		return EXIT_OTHER;
	if (!row_text(body, 0, "state", state, sizeof(state)) || state[0])
		return EXIT_GOOD;
	held[0] = '\0';
	if (client_call(c, CALL_DIRECTOR, id_none, none, STATE_WAIT_MS, &body) == EXIT_GOOD) {
		(void)row_text(body, 0, "STATE", state, sizeof(state));
		(void)row_text(body, 0, "HELD", held, sizeof(held));
	} else {
		snprintf(state, sizeof(state), "not known here: %.200s", c->why);
	}
	struct buffer known = *row;
	buffer_init(row, FRAME_MAX);
	enum err err = row_fill(buffer_bytes(&known), fill, row);
	buffer_fini(&known);
	return err == OK ? EXIT_GOOD : EXIT_OTHER;
}

/* For readiness probes: only the local node is asked. */
static int check_ready(struct client *c)
{
	char ready[8], result[16], detail[SELF_TEST_DETAIL_MAX];
	struct bytes body;
	int code = client_call(c, CALL_STATUS, id_none,
			       bytes_of(no_arguments, sizeof(no_arguments)), STATUS_WAIT_MS, &body);

	if (code != EXIT_GOOD)
		return fail(code, "%s", c->why);
	if (!row_text(body, 0, "ready", ready, sizeof(ready)))
		return fail(EXIT_OTHER, "the running node is too old for --ready; restart it");
	if (strcmp(ready, "yes") == 0) {
		puts("ready");
		return EXIT_GOOD;
	}
	(void)row_text(body, 0, "self_test", result, sizeof(result));
	(void)row_text(body, 0, "self_test_detail", detail, sizeof(detail));
	if (strcmp(result, self_test_result_name(SELF_TEST_FAILED)) == 0)
		return fail(EXIT_OTHER, "not ready: %s", detail);
	if (strcmp(result, SELF_TEST_PENDING) == 0)
		return fail(EXIT_OTHER, "not ready: the keeper has not answered");
	return fail(EXIT_NO_DIRECTOR,
		    "not ready: the node has not reached a director; see `witan doctor`");
}

static int status(struct client *c, int count, char **rest, enum show_form form)
{
	struct buffer row;

	if (count == 1 && strcmp(rest[0], "--ready") == 0)
		return check_ready(c);
	if (count > 0)
		return fail(EXIT_USAGE, "`witan status` takes no `%s`", rest[0]);
	buffer_init(&row, FRAME_MAX);
	int code = look(c, &row);
	if (code == EXIT_GOOD)
		code = show_sheet(buffer_bytes(&row), form, true);
	else
		fail(code, "%s", c->why[0] ? c->why : "the answer could not be read");
	buffer_fini(&row);
	return code;
}

int status_command(int argc, char **argv)
{
	return client_act(argc, argv, status);
}
