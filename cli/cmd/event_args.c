/* Arguments and options of `witan event` and `witan query`. */
#include "cli/cmd/event_args.h"

#include <string.h>

#include "cli/base/fail.h"
#include "cli/client/arguments.h"
#include "core/base/text.h"
#include "core/proto/node_rpc.h"
#include "sched/shared/job/spec/certified_label.h"

#define DEFAULT_TIMEOUT_MS 5000u

static int add_selector(void *target, const char *value)
{
	struct event_args *args = target;

	if (is_certified_constraint(bytes_str(value)))
		return fail(EXIT_USAGE, "--on: certified labels apply only to jobs and groups");
	if (!option_is_pair(value) || strchr(value, ','))
		return fail(EXIT_USAGE, "--on takes LABEL=VALUE, not `%s`", value);
	text_append_item(args->selector, sizeof(args->selector), ",", value);
	return EXIT_OK;
}

static int set_timeout(void *target, const char *value)
{
	struct event_args *args = target;
	uint64_t us;

	if (text_to_duration(value, &us) != OK || us < 1000)
		return fail(EXIT_USAGE, "--timeout takes a time like 30s, not `%s`", value);
	args->event.wait_ms = us / 1000 > UINT32_MAX ? UINT32_MAX : (uint32_t)(us / 1000);
	return EXIT_OK;
}

const struct command_option query_options[] = {
	{.name = "--on",
	 .value = "LABEL=VALUE",
	 .help = "Query only nodes with this label",
	 .max_count = UNLIMITED,
	 .set = add_selector},
	{.name = "--timeout",
	 .value = "DURATION",
	 .help = "How long to wait for responses, up to 5m (default: 5s)",
	 .set = set_timeout},
	{0},
};

int event_args_read(struct event_args *args, bool is_query, const struct command_line *line)
{
	const char *name = "";

	*args = (struct event_args){.event.wait_ms = is_query ? DEFAULT_TIMEOUT_MS : 0};
	int code = options_apply(line, args);
	if (code != EXIT_OK)
		return code;
	for (uint32_t i = 0; i < line->argument_count; i++) {
		if (name[0])
			text_append_item(args->payload, sizeof(args->payload), " ",
					 line->arguments[i]);
		else
			name = line->arguments[i];
	}
	args->event.name = bytes_str(name);
	args->event.selector = bytes_str(args->selector);
	args->event.payload = bytes_str(args->payload);
	const char *error = user_event_validate(&args->event);
	return error ? fail(EXIT_USAGE, "%s", error) : EXIT_OK;
}

struct bytes event_args_encode(const struct event_args *args)
{
	const struct user_event_request request = {.name = args->event.name,
						   .selector = args->event.selector,
						   .payload = args->event.payload,
						   .wait_ms = args->event.wait_ms};

	return ARGUMENTS(user_event_request_encode, &request);
}
