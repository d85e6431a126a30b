/* `witan service`: job files that the cluster keeps, to be run by name. */
#include <stdio.h>
#include <string.h>

#include "cli/base/command.h"
#include "cli/client/local.h"
#include "cli/format/render.h"
#include "cli/job/source.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "sched/job/service.h"

static const char usage[] =
	"say which: witan service put NAME FILE, list, show NAME, or remove NAME";

/* `wanted`: where the text is; NULL: there is none. */
static int ask(struct client *c, enum call_verb verb, const char *name, const struct wanted *w,
	       struct bytes *body)
{
	struct service_ask a = {0};
	struct buffer text, arguments;
	int code = EXIT_GOOD;

	if (!service_is_name(name))
		return fail(EXIT_USAGE, "a service's name has letters, digits and . _ -, not `%s`",
			    name);
	memcpy(a.name, name, strlen(name) + 1);
	buffer_init(&text, JOB_TEXT_MAX);
	buffer_init(&arguments, FRAME_MAX);
	if (w)
		code = wanted_text(w, &text);
	a.text = buffer_bytes(&text);
	if (code == EXIT_GOOD && service_ask_put(&a, &arguments) != OK)
		code = fail(EXIT_USAGE, "the file is no text, or too long");
	if (code == EXIT_GOOD)
		code = client_question(c, verb, buffer_bytes(&arguments), body);
	buffer_fini(&text);
	buffer_fini(&arguments);
	return code;
}

/* For programs: the file as one of its fields. */
static int show_fields(const char *name, const struct service *s, enum show_form form)
{
	const struct text_short put = text_time(s->put_us);
	struct cell cell[] = {{.kind = CELL_TEXT, .text = bytes_str(name)},
			      {.kind = CELL_TEXT, .text = bytes_str(put.s)},
			      {.kind = CELL_U64, .number = s->uid},
			      {.kind = CELL_TEXT, .text = s->text}};
	const struct grid g = {.name = {BYTES("NAME"), BYTES("PUT"), BYTES("UID"), BYTES("FILE")},
			       .columns = 4,
			       .rows = 1,
			       .cell = cell};

	show_grid(&g, form, true);
	return EXIT_GOOD;
}

/* As it was written. */
static int show(struct client *c, const char *name, enum show_form form)
{
	struct service s;
	struct bytes body;
	int code = ask(c, CALL_SERVICE, name, NULL, &body);

	if (code != EXIT_GOOD)
		return code;
	if (service_get(body, &s) != OK)
		return fail(EXIT_OTHER, "the answer could not be read");
	if (form > SHOW_WIDE)
		return show_fields(name, &s, form);
	show_text(s.text);
	return EXIT_GOOD;
}

static int list(struct client *c, enum show_form form)
{
	struct bytes body;
	int code = client_question(c, CALL_SERVICES, BYTES("\x90"), &body);

	return code == EXIT_GOOD ? show_sheet(body, form, false) : code;
}

static int act(struct client *c, int count, char **rest, enum show_form form)
{
	const char *verb = count ? rest[0] : "list";
	struct bytes body;

	if (!strcmp(verb, "list") && count <= 1)
		return list(c, form);
	if (!strcmp(verb, "show") && count == 2)
		return show(c, rest[1], form);
	if (!strcmp(verb, "remove") && count == 2)
		return ask(c, CALL_SERVICE_REMOVE, rest[1], NULL, &body);
	if (!strcmp(verb, "put") && count == 3)
		return ask(c, CALL_SERVICE_PUT, rest[1], &(struct wanted){.file = rest[2]}, &body);
	return fail(EXIT_USAGE, "%s", usage);
}

int service_command(int argc, char **argv)
{
	return client_act(argc, argv, act);
}
