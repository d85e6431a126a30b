/* `witan event`: something that every node is to hear, now and once. */
#include "cli/base/command.h"
#include "cli/client/local.h"
#include "cli/cmd/event_args.h"

#define ANSWER_MS 10000

static int say(struct client *c, int count, char **rest, enum output_format format)
{
	struct buffer arguments;
	struct bytes body;
	struct event_args t;
	int code = event_args_read(&t, false, count, rest);

	(void)format;
	if (code != EXIT_OK)
		return code;
	buffer_init(&arguments, FRAME_MAX);
	event_args_encode(&t, &arguments);
	code = client_call(c, RPC_USER_EVENT, id_none, buffer_bytes(&arguments), ANSWER_MS, &body);
	buffer_fini(&arguments);
	return code == EXIT_OK ? EXIT_OK : fail(code, "%s", c->error);
}

int event_command(int argc, char **argv)
{
	return client_act(argc, argv, say);
}
