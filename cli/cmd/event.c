/* `witan event`: something that every node is to hear, now and once. */
#include "cli/base/command.h"
#include "cli/client/local.h"
#include "cli/cmd/event_args.h"

#define ANSWER_MS 10000

static int say(struct client *c, int count, char **rest, enum show_form form)
{
	struct buffer arguments;
	struct bytes body;
	struct typed t;
	int code = typed_read(&t, false, count, rest);

	(void)form;
	if (code != EXIT_GOOD)
		return code;
	buffer_init(&arguments, FRAME_MAX);
	typed_put(&t, &arguments);
	code = client_call(c, CALL_NOTICE, id_none, buffer_bytes(&arguments), ANSWER_MS, &body);
	buffer_fini(&arguments);
	return code == EXIT_GOOD ? EXIT_GOOD : fail(code, "%s", c->why);
}

int event_command(int argc, char **argv)
{
	return client_act(argc, argv, say);
}
