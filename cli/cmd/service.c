/* `witan service`: job files that the cluster keeps, to be run by name. */
#include <stdio.h>
#include <string.h>

#include "cli/base/command.h"
#include "cli/client/local.h"
#include "cli/format/render.h"
#include "cli/job/source.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "sched/api/services.h"
#include "sched/job/service.h"

static const char usage[] =
	"say which: witan service put NAME FILE, list, show NAME, or remove NAME";

/* `wanted`: where the text is; NULL: there is none. */
static int ask(struct client *c, enum rpc_method method, const char *name,
	       const struct job_source *w, struct bytes *body)
{
	struct service_request a = {0};
	struct buffer text, arguments;
	int code = EXIT_OK;

	if (!service_name_is_valid(name))
		return fail(EXIT_USAGE, "a service's name has letters, digits and . _ -, not `%s`",
			    name);
	memcpy(a.name, name, strlen(name) + 1);
	buffer_init(&text, JOB_TEXT_MAX);
	buffer_init(&arguments, FRAME_MAX);
	if (w)
		code = source_read_text(w, &text);
	a.text = buffer_bytes(&text);
	if (code == EXIT_OK && service_request_encode(&a, &arguments) != OK)
		code = fail(EXIT_USAGE, "the file is no text, or too long");
	if (code == EXIT_OK)
		code = client_call_or_fail(c, method, buffer_bytes(&arguments), body);
	buffer_fini(&text);
	buffer_fini(&arguments);
	return code;
}

/* For programs: the file as one of its fields. */
static int show_fields(const char *name, const struct service_record *s, enum output_format format)
{
	const struct text_short put = text_time(s->updated_us);
	struct listing_cell cell[] = {{.kind = CELL_TEXT, .text = bytes_str(name)},
				      {.kind = CELL_TEXT, .text = bytes_str(put.s)},
				      {.kind = CELL_U64, .number = s->uid},
				      {.kind = CELL_TEXT, .text = s->text}};
	const struct table table = {
		.names = {BYTES("NAME"), BYTES("PUT"), BYTES("UID"), BYTES("FILE")},
		.column_count = 4,
		.row_count = 1,
		.cells = cell};

	render_table(&table, format, true);
	return EXIT_OK;
}

/* As it was written. */
static int show(struct client *c, const char *name, enum output_format format)
{
	struct service_record s;
	struct bytes body;
	int code = ask(c, RPC_SERVICE, name, NULL, &body);

	if (code != EXIT_OK)
		return code;
	if (service_record_decode(body, &s) != OK)
		return fail(EXIT_ERROR, "the answer could not be read");
	if (format > FORMAT_WIDE)
		return show_fields(name, &s, format);
	render_text(s.text);
	return EXIT_OK;
}

static int list(struct client *c, enum output_format format)
{
	struct bytes body;
	int code = client_call_or_fail(c, RPC_SERVICES, BYTES("\x90"), &body);

	return code == EXIT_OK ? render_listing(body, format, false) : code;
}

static int act(struct client *c, int count, char **rest, enum output_format format)
{
	const char *method = count ? rest[0] : "list";
	struct bytes body;

	if (!strcmp(method, "list") && count <= 1)
		return list(c, format);
	if (!strcmp(method, "show") && count == 2)
		return show(c, rest[1], format);
	if (!strcmp(method, "remove") && count == 2)
		return ask(c, RPC_SERVICE_REMOVE, rest[1], NULL, &body);
	if (!strcmp(method, "put") && count == 3)
		return ask(c, RPC_SERVICE_PUT, rest[1], &(struct job_source){.file = rest[2]},
			   &body);
	return fail(EXIT_USAGE, "%s", usage);
}

int service_command(int argc, char **argv)
{
	return client_act(argc, argv, act);
}
