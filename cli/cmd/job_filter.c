/* Turns the job filters into a listing query. */
#include "cli/cmd/job_filter.h"

#include <string.h>
#include <strings.h>

#include "core/base/text_value.h"
#include "sched/shared/api/jobs.h"

#define STATE(state) (1u << (state))

/* Returns 0 for an unknown name. */
static uint32_t states_named(struct bytes name)
{
	static const struct {
		const char *name;
		uint32_t states;
	} synonyms[] = {
		{"running", STATE(JOB_EXECUTING) | STATE(JOB_STOPPING) | STATE(JOB_FAILING) |
				    STATE(JOB_ABORTING) | STATE(JOB_CANCELLING)},
		{"waiting", STATE(JOB_PENDING) | STATE(JOB_SCHEDULED) | STATE(JOB_QUEUED)},
		{"canceled", STATE(JOB_CANCELLED)},
		{"cancelled", STATE(JOB_CANCELLED)},
	};

	for (enum job_state state = JOB_PENDING; state < JOB_STATE_COUNT; state++)
		if (bytes_equal(name, bytes_str(job_state_name(state))))
			return STATE(state);
	/* Only these may be in capitals, because Slurm's PENDING is not our `pending`. */
	for (size_t i = 0; i < sizeof(synonyms) / sizeof(*synonyms); i++)
		if (name.len == strlen(synonyms[i].name) &&
		    strncasecmp((const char *)name.data, synonyms[i].name, name.len) == 0)
			return synonyms[i].states;
	return 0;
}

static int set_states(void *target, const char *value)
{
	struct pages *pages = target;
	struct bytes rest = bytes_str(value), name;

	while (text_list_next(&rest, LIST_COMMAS_OR_BLANKS, &name)) {
		const uint32_t states = states_named(name);

		if (states == 0)
			return fail(EXIT_USAGE,
				    "--state: unknown state `%.*s`; the states are " STATE_NAMES
				    "; running and waiting stand for several",
				    BYTES_ARG(name));
		pages->query.states |= states;
	}
	return pages->query.states ? EXIT_OK
				   : fail(EXIT_USAGE, "--state needs one of " STATE_NAMES);
}

int job_filter_parse(struct command_context *ctx, struct pages *pages)
{
	struct listing_query *query = &pages->query;

	if (option_is_set(ctx->line, "--state") && option_is_set(ctx->line, "--failed"))
		return fail(EXIT_USAGE, "--state and --failed cannot be combined");
	option_copy(ctx->line, "--name", query->name, sizeof(query->name));
	option_copy(ctx->line, "--kind", query->kind, sizeof(query->kind));
	option_copy(ctx->line, "--search", query->search, sizeof(query->search));
	option_copy(ctx->line, "--worker", query->worker, sizeof(query->worker));
	option_copy(ctx->line, "--array", query->array, sizeof(query->array));
	return command_parse_query(ctx, pages);
}

const struct command_option job_list_options[] = {
	{.name = "--all", .alias = "-a", .help = "Include jobs that have ended"},
	{.name = "--results",
	 .help = "Select jobs, also ended ones, whose result files count towards a quota"},
	{.name = "--failed", .help = "Select jobs that have failed"},
	{.name = "--state",
	 .value = "STATES",
	 .help = "Select jobs in these states, separated by commas; also running or waiting",
	 .set = set_states},
	{.name = "--name",
	 .value = "NAME",
	 .help = "Select jobs with exactly this name",
	 .max_len = NAME_MAX_LEN},
	{.name = "--search",
	 .value = "TEXT",
	 .help = "Select jobs by a part of the name, the number, or the first 8 or more characters "
		 "of the id",
	 .max_len = NAME_MAX_LEN},
	{.name = "--worker",
	 .value = "NODE",
	 .help = "Select jobs and array elements whose latest attempt is on this worker",
	 .max_len = NAME_MAX_LEN,
	 .kind = VALUE_WORKER},
	{.name = "--array",
	 .value = "ID",
	 .help = "Select the elements of this array",
	 .max_len = NAME_MAX_LEN,
	 .kind = VALUE_JOB},
	{.name = "--kind",
	 .value = "KIND",
	 .help = "Select jobs of this kind",
	 .max_len = JOB_KIND_MAX},
	{0},
};
