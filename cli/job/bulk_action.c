/* Lists the jobs first and then acts on them, so that the action does not affect the selection. */
#include "cli/job/bulk_action.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "cli/base/fail.h"
#include "cli/base/prompt.h"
#include "cli/client/failover.h"
#include "cli/client/pipeline.h"
#include "cli/format/render_json.h"
#include "cli/job/other_owners.h"
#include "cli/job/set_warning.h"
#include "core/base/grow.h"
#include "sched/shared/api/access.h"
#include "sched/shared/api/job_columns.h"
#include "sched/shared/api/jobs.h"

struct selection {
	enum job_action action;
	bool discards_checkpoint;
	const struct job_set_request *change; /* if set, it replaces the action */
	enum output_format format;
	struct other_owners *others; /* if set, their jobs need a confirmation */
	struct id *jobs;
	uint32_t count, capacity, changed;
	int code;
};

static int select_jobs(struct client *c, struct pages *pages, struct selection *out)
{
	struct table page;

	while (!pages->done) {
		int code = pages_next(pages, c, &page);

		if (code != EXIT_OK)
			return code;
		GROW(out->jobs, out->capacity, out->count + page.row_count, 64);
		for (uint32_t row = 0; row < page.row_count; row++) {
			out->jobs[out->count] =
				column_read_id(&page, row, &job_columns[JOB_COLUMN_ID]);
			if (id_is_none(out->jobs[out->count]))
				continue;
			out->count++;
			if (out->others)
				other_owners_count(out->others, &page, row);
		}
		table_fini(&page);
	}
	return EXIT_OK;
}

/* A job with --keep that has succeeded while the user decided could still be cancelled. */
static int drop_succeeded(struct client *c, const struct pages *listed, struct selection *selection)
{
	struct pages pages = {
		.method = RPC_JOBS, .arguments = listed->arguments, .query = listed->query};
	struct selection succeeded = {0};
	uint32_t left = 0;

	if (listed->query.states & 1u << JOB_EXECUTED)
		return EXIT_OK;
	pages.query.states = 1u << JOB_EXECUTED;
	pages.query.cursor[0] = '\0';
	const int code = select_jobs(c, &pages, &succeeded);

	if (code == EXIT_OK && succeeded.count > 0) {
		qsort(succeeded.jobs, succeeded.count, sizeof(struct id), id_compare);
		for (uint32_t i = 0; i < selection->count; i++)
			if (!bsearch(&selection->jobs[i], succeeded.jobs, succeeded.count,
				     sizeof(struct id), id_compare))
				selection->jobs[left++] = selection->jobs[i];
		selection->count = left;
	}
	free(succeeded.jobs);
	return code;
}

static int confirm(const struct selection *selection)
{
	char warning[OTHER_OWNERS_TEXT_SIZE + 64];

	snprintf(warning, sizeof(warning), "This cancels %" PRIu32 " job%s, including %s.",
		 selection->count, selection->count == 1 ? "" : "s",
		 other_owners_text(selection->others).s);
	return prompt_confirm(warning);
}

static enum err encode_request(void *context, uint32_t item, struct buffer *arguments)
{
	const struct selection *selection = context;
	const struct job_action_request action = {
		.action = selection->action, .discards_checkpoint = selection->discards_checkpoint};

	if (!selection->change)
		return job_action_encode_like(&action, id_text(selection->jobs[item]).s, arguments);
	struct job_set_request request = *selection->change;

	id_format(selection->jobs[item], request.prefix);
	return job_set_request_encode(&request, arguments);
}

static void print_changed(const struct selection *selection, struct id job)
{
	if (selection->format == FORMAT_JSON) {
		render_json_begin_item(selection->changed);
		render_json_id(job);
	} else {
		render_job_id(job, selection->format == FORMAT_JSONL);
	}
}

static bool handle_response(void *context, uint32_t item, const struct rpc_response *response)
{
	struct selection *selection = context;

	if (response->code == EXIT_OK) {
		print_changed(selection, selection->jobs[item]);
		selection->changed++;
		set_warning_print(id_text(selection->jobs[item]).s, response->body);
	} else if (selection->change || !job_action_was_needless(selection->action, response)) {
		fail(response->code, "%s: %.*s", id_text(selection->jobs[item]).s,
		     BYTES_ARG(response->error));
		selection->code = selection->code ? selection->code : response->code;
	}
	return true;
}

static int apply_to_listing(struct client *c, struct pages *pages, enum rpc_method method,
			    struct selection *selection)
{
	int code = select_jobs(c, pages, selection);

	if (code == EXIT_OK && selection->others && selection->others->job_count > 0) {
		code = confirm(selection);
		if (code != EXIT_OK) {
			free(selection->jobs);
			return code;
		}
		code = drop_succeeded(c, pages, selection);
	}
	const struct pipeline pipeline = {.method = method,
					  .item_count = selection->count,
					  .outage_ms = FAILOVER_WAIT_MS,
					  .sends_lists = true,
					  .context = selection,
					  .encode = encode_request,
					  .handle = handle_response};

	if (code == EXIT_OK)
		code = pipeline_run(&pipeline, c);
	free(selection->jobs);
	if (selection->format == FORMAT_JSON)
		render_json_end_array(selection->changed);
	if (code != EXIT_OK)
		return fail(code, "%s", c->error);
	if (selection->count == 0 && !selection->change)
		fprintf(stderr, "witan: no job to %s matches\n",
			job_action_name(selection->action));
	return selection->code;
}

int bulk_action_apply(struct client *c, struct pages *pages, enum job_action action,
		      bool discards_checkpoint, enum output_format format)
{
	struct selection selection = {
		.action = action, .discards_checkpoint = discards_checkpoint, .format = format};

	return apply_to_listing(c, pages, job_action_method(action), &selection);
}

int bulk_action_cancel_asking(struct client *c, struct pages *pages, enum output_format format)
{
	struct selection selection = {.action = JOB_ACTION_CANCEL, .format = format};
	struct whoami_response self;
	struct bytes body;
	const int code = client_call_or_fail(c, RPC_WHOAMI, RPC_NO_ARGUMENTS, &body);

	if (code != EXIT_OK)
		return code;
	if (whoami_response_decode(body, &self) != OK)
		return fail_bad_response();
	struct other_owners others = {.caller = self.principal};

	/* The director refuses the other roles. Local users have none in shared-key mode. */
	if (self.principal.role == ACCESS_ADMIN || self.principal.role == ACCESS_NONE)
		selection.others = &others;
	return apply_to_listing(c, pages, RPC_JOB_CANCEL, &selection);
}

int bulk_action_set(struct client *c, struct pages *pages, const struct job_set_request *change,
		    enum output_format format)
{
	struct selection selection = {.change = change, .format = format};

	return apply_to_listing(c, pages, RPC_JOB_SET, &selection);
}
