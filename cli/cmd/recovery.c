/* The node says what would be done; the person says yes; the node does it when nothing has changed meanwhile. */
#include "cli/cmd/recovery.h"

#include <stdio.h>
#include <string.h>

#include "cli/base/command.h"
#include "core/base/limits.h"
#include "core/base/pack.h"

#define CONFIRM_WAIT_MS 20000
#define CONFIRM_TEXT    4096u

struct told {
	uint64_t facts;
	char text[CONFIRM_TEXT];
};

static int ask(struct client *c, enum rpc_method method, bool acts, uint64_t facts, int count,
	       char **names, struct told *out)
{
	struct buffer arguments;
	struct bytes body;
	struct unpack u;
	struct pack p;
	int code;

	buffer_init(&arguments, FRAME_MAX);
	pack_init(&p, &arguments);
	pack_array(&p, 3);
	pack_bool(&p, acts);
	pack_u64(&p, facts);
	pack_array(&p, (uint32_t)count);
	for (int i = 0; i < count; i++)
		pack_str(&p, names[i]);
	code = client_call(c, method, id_none, buffer_bytes(&arguments), CONFIRM_WAIT_MS, &body);
	buffer_fini(&arguments);
	if (code != EXIT_OK)
		return fail(code, "%s", c->error);
	unpack_init(&u, body);
	uint32_t fields = unpack_array(&u, 2);
	out->facts = unpack_u64(&u);
	unpack_str(&u, out->text, sizeof(out->text));
	unpack_skip(&u, fields - (fields >= 2 ? 2 : fields));
	return unpack_err(&u) ? fail(EXIT_ERROR, "the answer could not be read") : EXIT_OK;
}

static bool says_yes(void)
{
	char line[16] = "";

	fputs("\nDo it? yes/no: ", stderr);
	return fgets(line, sizeof(line), stdin) && !strcmp(line, "yes\n");
}

/* `usage` stands behind "say which: ". */
static int confirm(struct client *c, enum rpc_method method, const char *usage, int count,
		   char **rest)
{
	struct told told = {0};
	int names = 0, code = EXIT_OK;
	bool yes = false;

	for (int i = 0; code == EXIT_OK && i < count; i++) {
		if (!strcmp(rest[i], "--yes"))
			yes = true;
		else if (rest[i][0] == '-')
			code = fail(EXIT_USAGE, "no `%s` is known here", rest[i]);
		else if (strlen(rest[i]) > NAME_MAX_LEN)
			code = fail(EXIT_USAGE, "no name is longer than %u bytes", NAME_MAX_LEN);
		else
			rest[names++] = rest[i];
	}
	if (code == EXIT_OK && (names == 0 || names > (int)STORE_REPLICAS_MAX))
		code = fail(EXIT_USAGE, "say which: %s", usage);
	if (code == EXIT_OK)
		code = ask(c, method, false, 0, names, rest, &told);
	if (code == EXIT_OK) {
		puts(told.text);
		fflush(stdout);
		if (!yes && !says_yes())
			code = fail(EXIT_ERROR, "nothing was done");
	}
	if (code == EXIT_OK)
		code = ask(c, method, true, told.facts, names, rest, &told);
	if (code == EXIT_OK)
		puts(told.text);
	return code;
}

int confirm_loss(struct client *c, int count, char **rest)
{
	return confirm(c, RPC_CONFIRM_LOSS, "witan director confirm-loss NODE… [--yes]", count,
		       rest);
}

int retire_store(struct client *c, int count, char **rest)
{
	return confirm(c, RPC_RETIRE, "witan store retire SIDE [--yes]", count, rest);
}
