/* Fetches the status of each failed element, and prints the summary. */
#include "cli/job/sweep/failed_elements.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/base/fail.h"
#include "cli/base/shell_word.h"
#include "cli/client/pipeline.h"
#include "cli/job/files/job_sources.h"
#include "cli/job/job_detail.h"
#include "cli/job/sweep/element_values.h"
#include "cli/job/sweep/failure_groups.h"
#include "core/base/must.h"
#include "sched/shared/api/column_reader.h"
#include "sched/shared/api/job_columns.h"
#include "sched/shared/api/jobs.h"

#define REQUEST_TIMEOUT_MS      10000
#define VALUE_SHOWN_MAX         80u
#define VALUES_TEXT_MAX         240u
#define EXIT_NOT_FOUND_BY_SHELL 127

/* Those that the same command would only meet again. */
struct failure_causes {
	bool lacks_memory, lacks_time, lacks_program;
	bool has_other_than_program;
	bool lacks_output;
	uint32_t index_lacking_output; /* the first */
};

struct collector {
	struct id array;
	const uint32_t *indexes;
	struct element_failure *failures;
	uint32_t count;
	struct failure_causes *causes;
	bool has_downloads;
};

struct element_name {
	char s[ID_TEXT_LEN + sizeof(".4294967295")];
};

static struct element_name element_name(struct id array, uint32_t index)
{
	struct element_name name;

	snprintf(name.s, sizeof(name.s), "%s.%u", id_text(array).s, index);
	return name;
}

static void read_indexes(struct listing_cell list, struct failed_elements *out)
{
	struct listing_cell index;

	out->indexes =
		must_calloc(list.text.len + 1, sizeof(*out->indexes)); /* a byte or more each */
	while (listing_list_next(&list, &index))
		if (index.number <= ARRAY_INDEX_MAX)
			out->indexes[out->count++] = (uint32_t)index.number;
	if (out->total < out->count)
		out->total = out->count;
}

static int read_failed(struct client *c, const struct table *job, struct failed_elements *out)
{
	const struct listing_cell list =
		column_read(job, 0, &job_columns[JOB_COLUMN_ERRORED_INDEXES]);

	if (list.kind != CELL_LIST)
		return client_fail(c, EXIT_ERROR, BAD_RESPONSE_MESSAGE);
	out->total = (uint32_t)column_read(job, 0, &job_columns[JOB_COLUMN_ARRAY_ERRORED]).number;
	out->cancelled =
		(uint32_t)column_read(job, 0, &job_columns[JOB_COLUMN_ARRAY_FAILED]).number -
		out->total;
	out->has_upload = column_read(job, 0, &job_columns[JOB_COLUMN_UPLOAD_BYTES]).number > 0;
	out->has_downloads = column_read(job, 0, &job_columns[JOB_COLUMN_DOWNLOAD]).text.len > 0;
	read_indexes(list, out);
	return EXIT_OK;
}

int failed_elements_fetch(struct client *c, struct id array, struct failed_elements *out)
{
	AUTO_JOB_DETAIL job = {0};
	const int code = job_detail_read(c, id_text(array).s, &job);

	*out = (struct failed_elements){0};
	return code == EXIT_OK ? read_failed(c, &job.table, out) : code;
}

/* The unsuccessful elements in the history that are not among `failed`. */
static struct failed_elements read_cancelled(const struct table *job,
					     const struct failed_elements *failed)
{
	struct failed_elements all = {0};
	uint32_t count = 0;

	read_indexes(column_read(job, 0, &job_columns[JOB_COLUMN_FAILED_INDEXES]), &all);
	for (uint32_t i = 0, next = 0; i < all.count; i++) {
		while (next < failed->count && failed->indexes[next] < all.indexes[i])
			next++;
		if (next == failed->count || failed->indexes[next] != all.indexes[i])
			all.indexes[count++] = all.indexes[i];
	}
	return (struct failed_elements){.indexes = all.indexes, .count = count, .total = count};
}

/* --- The summary --- */

static enum err encode_request(void *context, uint32_t item, struct buffer *arguments)
{
	const struct collector *collector = context;
	struct job_wait_request request = {0};

	snprintf(request.prefix, sizeof(request.prefix), "%.*s", (int)JOB_REF_LEN,
		 element_name(collector->array, collector->indexes[item]).s);
	return job_wait_request_encode(&request, arguments);
}

/* An element may have left the history, or have been retried, since it was listed. */
static bool handle_status(void *context, uint32_t item, const struct rpc_response *response)
{
	struct collector *collector = context;
	struct job_status status;

	if (response->code != EXIT_OK || job_status_decode(response->body, &status) != OK)
		return true;
	struct element_failure failure = {
		.index = collector->indexes[item],
		.cause = job_status_failure(&status),
		.error = error_line_find(status.err_tail, status.err_size > status.err_tail.len)};

	if (job_status_lacks_output(&status) && collector->has_downloads) {
		/* The reason names the row's own path, and would make a group of each row. */
		const struct element_failure named = failure;

		failure.cause = (struct failure_text){"no complete result"};
		failure.error.s[0] = '\0';
		text_append(failure.error.s, sizeof(failure.error.s), "%s%s%s", named.cause.s,
			    named.error.s[0] ? "; " : "", named.error.s);
		text_sanitize(failure.error.s, false);
		if (!collector->causes->lacks_output)
			collector->causes->index_lacking_output = failure.index;
		collector->causes->lacks_output = true;
	}
	if (failure.cause.s[0])
		collector->failures[collector->count++] = failure;
	collector->causes->lacks_memory |= status.end_reason == END_REASON_OUT_OF_MEMORY;
	collector->causes->lacks_time |= status.end_reason == END_REASON_TIMEOUT;
	collector->causes->lacks_program |= status.exit_code == EXIT_NOT_FOUND_BY_SHELL;
	collector->causes->has_other_than_program |= status.exit_code != EXIT_NOT_FOUND_BY_SHELL;
	return true;
}

struct values_text {
	char s[VALUES_TEXT_MAX + sizeof(" (, …)")];
};

/* For example ` (alpha=0.1, file=a.dat)`; empty if the element has no values. */
static struct values_text describe_values(struct client *c, const char *element)
{
	AUTO_JOB_DETAIL job = {0};
	struct values_text text = {""};
	struct columns columns;

	if (job_detail_read(c, element, &job) != EXIT_OK)
		return text;
	element_values_read(&job.table, 0, &columns);
	for (uint32_t i = 0; i < columns.count; i++) {
		const struct bytes name = columns.names[i], value = columns.values[i];
		const struct bytes shown = text_prefix(value, VALUE_SHOWN_MAX);
		const char *ellipsis = shown.len < value.len ? "…" : "";

		text_append(text.s, sizeof(text.s), i == 0 ? " (" : ", ");
		if (strlen(text.s) + name.len + 1 + shown.len + strlen(ellipsis) >
		    VALUES_TEXT_MAX) {
			text_append(text.s, sizeof(text.s), "…");
			break;
		}
		text_append(text.s, sizeof(text.s), "%.*s=%.*s%s", BYTES_ARG(name),
			    BYTES_ARG(shown), ellipsis);
	}
	if (columns.count > 0)
		text_append(text.s, sizeof(text.s), ")");
	text_sanitize(text.s, false);
	return text;
}

static void print_group(struct client *c, struct id array, const struct failure_group *group)
{
	struct failure_text cause = group->examples[0]->cause;

	text_sanitize(cause.s, false);
	fprintf(stderr, "  %s: %u element%s (%s)\n", cause.s, group->count,
		group->count == 1 ? "" : "s", group->indexes);
	for (uint32_t i = 0; i < group->example_count; i++) {
		const struct element_failure *example = group->examples[i];
		const struct values_text values =
			describe_values(c, element_name(array, example->index).s);
		const char *error = example->error.s;

		if (i > 0 && error[0] && strcmp(error, group->examples[i - 1]->error.s) == 0)
			error = "the same";
		if (values.s[0] || error[0])
			fprintf(stderr, "    %u%s%s%s\n", example->index, values.s,
				error[0] ? ": " : "", error);
	}
}

static struct failure_causes print_groups(struct client *c, struct id array,
					  const struct failed_elements *failed)
{
	struct failure_causes causes = {0};
	struct collector collector = {
		.array = array,
		.indexes = failed->indexes,
		.causes = &causes,
		.has_downloads = failed->has_downloads,
		.failures = must_calloc(failed->count + 1, sizeof(*collector.failures))};
	const struct pipeline pipeline = {.method = RPC_JOB_WAIT,
					  .item_count = failed->count,
					  .outage_ms = REQUEST_TIMEOUT_MS,
					  .context = &collector,
					  .encode = encode_request,
					  .handle = handle_status};
	struct failure_groups groups;

	if (pipeline_run(&pipeline, c) != EXIT_OK)
		print_notice("cannot read all failed elements: %s", c->error);
	failure_groups_build(collector.failures, collector.count, &groups);
	for (uint32_t i = 0; i < groups.count; i++)
		print_group(c, array, &groups.groups[i]);
	if (groups.others > 0)
		fprintf(stderr, "  other causes: %u\n", groups.others);
	if (failed->total > collector.count)
		fprintf(stderr, "  no longer available: %u\n", failed->total - collector.count);
	free(collector.failures);
	return causes;
}

/* Only `job rerun` and --resume complete a directory of results. */
static void print_commands(struct id array, bool has_upload, const char *results,
			   enum resume_advice resume, struct failure_causes causes)
{
	const struct id_text id = id_text(array);
	const bool needs_limits = causes.lacks_memory || causes.lacks_time;
	const bool replaces_files = has_upload && !job_sources_have_row_uploads(array);
	const bool would_fail_alike = causes.lacks_program && !causes.has_other_than_program;
	const bool can_rerun =
		needs_limits || replaces_files || (results && !has_upload && !would_fail_alike);
	char limits[sizeof(" --memory SIZE --timeout DURATION")];

	snprintf(limits, sizeof(limits), "%s%s", causes.lacks_memory ? " --memory SIZE" : "",
		 causes.lacks_time ? " --timeout DURATION" : "");
	fprintf(stderr, "witan: to read their output: witan logs --failed %.8s\n", id.s);
	if (causes.lacks_output)
		fprintf(stderr,
			"witan: if the command has written to another path, this gets an element's "
			"files: witan job fetch %.8s.%u PATH\n",
			id.s, causes.index_lacking_output);
	if (causes.lacks_program)
		fprintf(stderr, "witan: a program was not found; correct its name, send it with "
				"--upload, or "
				"add its directory to --env PATH, and submit the job again\n");
	if (resume != RESUME_NOT_ADVISED)
		fprintf(stderr, "witan: after any correction%s%s, repeat this command%s\n",
			needs_limits ? ", such as a higher" : "", limits,
			resume == RESUME_ADD_OPTION ? " with --resume" : "");
	if (resume != RESUME_NOT_ADVISED)
		fprintf(stderr,
			"witan: if you change the command or a file that all rows share, also add "
			"`--earlier-rows repeat`, or `keep`\n");
	if (resume == RESUME_REPEAT)
		return;
	if (!needs_limits && !would_fail_alike && (has_upload || !results))
		fprintf(stderr, "witan: to run them again%s: witan job retry %.8s\n",
			has_upload ? " with the stored files" : "", id.s);
	if (!can_rerun)
		return;
	fprintf(stderr, "witan: to run them again%s: witan job rerun %.8s%s",
		needs_limits     ? " with higher limits"
		: replaces_files ? " with your current files"
				 : "",
		id.s, limits);
	if (results)
		fprintf(stderr, " --results %s", shell_word(results).s);
	fputc('\n', stderr);
}

void failed_elements_report(struct client *c, struct id array, const char *results,
			    enum resume_advice resume)
{
	const struct id_text id = id_text(array);
	struct failure_causes causes = {0};
	struct failed_elements failed = {0};
	AUTO_JOB_DETAIL job = {0};

	if (job_detail_read(c, id.s, &job) != EXIT_OK ||
	    read_failed(c, &job.table, &failed) != EXIT_OK) {
		print_notice("cannot list the failed elements: %s; try `witan job show %.8s`",
			     c->error, id.s);
		return;
	}
	const struct failed_elements cancelled = read_cancelled(&job.table, &failed);

	if (cancelled.count > 0) {
		fprintf(stderr, "witan: the cancelled elements of job %.8s:\n", id.s);
		(void)print_groups(c, array, &cancelled);
	}
	if (failed.total > 0) {
		fprintf(stderr, "witan: the failures of job %.8s:\n", id.s);
		causes = print_groups(c, array, &failed);
	}
	if (failed.count > 0 && resume != RESUME_UNDER_WAY)
		print_commands(array, failed.has_upload, results, resume, causes);
	if (failed.count < failed.total && failed.count < FAILED_INDEXES_MAX &&
	    resume != RESUME_UNDER_WAY)
		print_notice("elements that have left the job history cannot be retried; to run "
			     "them, submit the array again");
	free(cancelled.indexes);
	free(failed.indexes);
}
