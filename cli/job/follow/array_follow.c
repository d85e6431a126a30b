/* Follows the elements of an array job in index order. */
#include "cli/job/follow/array_follow.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/base/clock.h"
#include "cli/base/fail.h"
#include "cli/base/retry.h"
#include "cli/base/status_line.h"
#include "cli/client/arguments.h"
#include "cli/client/failover.h"
#include "cli/client/pipeline.h"
#include "cli/job/follow/live_progress.h"
#include "cli/job/follow/printer.h"
#include "cli/job/follow/started_elements.h"
#include "core/base/limits.h"
#include "sched/api/column_reader.h"
#include "sched/api/files.h"
#include "sched/api/job_columns.h"
#include "sched/api/jobs.h"
#include "sched/proto/exec/output_index.h"

#define REQUEST_TIMEOUT_MS  10000
#define POLL_INTERVAL_MS    200u /* while waiting for an element to start */
#define LOOKAHEAD_OUTAGE_MS 1000
#define RELEASE_TIMEOUT_MS  1000
#define LOOKAHEAD_COUNT     256u

struct element_output {
	uint32_t index;
	bool is_complete; /* the element has ended, and `text` is all its output */
	uint32_t stream;
	struct buffer text;
};

/* The short output of ended elements, fetched in bulk from the tails in their status. Following them
 * one by one is slower than a cluster runs them. */
struct array_lookahead {
	struct id array;
	const struct job_array *range;
	struct element_output elements[LOOKAHEAD_COUNT];
	uint32_t count, next;
};

static void set_reader(struct client *c, struct id array, struct array_reader_request request,
		       int timeout_ms)
{
	const int64_t deadline_ms = monotonic_ms() + timeout_ms;

	id_format(array, request.prefix);
	while (monotonic_ms() < deadline_ms && !client_is_interrupted(c)) {
		const int code = client_try(c, RPC_ARRAY_READER, id_none,
					    ARGUMENTS(array_reader_request_encode, &request),
					    timeout_ms, NULL);

		if (!client_is_retryable(code) || c->fd < 0)
			return;
		retry_pause(RETRY_REQUEST);
	}
}

void array_reading_begin(struct client *c, struct id array)
{
	set_reader(c, array, (struct array_reader_request){.has_reader = true}, FAILOVER_WAIT_MS);
}

void array_reading_finish(struct client *c, struct id array)
{
	set_reader(c, array, (struct array_reader_request){0}, RELEASE_TIMEOUT_MS);
}

void array_reading_end(struct client *c, const struct follow_options *options, bool is_finished)
{
	volatile sig_atomic_t *const interrupted = c->interrupted;
	char error[sizeof(c->error)];

	if (options->has_key) /* readers are not counted, and this may not be the last */
		return;
	memcpy(error, c->error, sizeof(error));
	c->interrupted = NULL;
	set_reader(c, options->job, (struct array_reader_request){.is_unfinished = !is_finished},
		   RELEASE_TIMEOUT_MS);
	c->interrupted = interrupted;
	memcpy(c->error, error, sizeof(error));
}

/* Fetch the status of the array, or of one element if `element` is not NULL. */
static int fetch_status(struct client *c, struct id array, const uint32_t *element, uint64_t cursor,
			struct job_status *out)
{
	struct job_wait_request request = {.cursor = cursor,
					   .wait_ms = cursor && !element ? POLL_INTERVAL_MS : 0};
	struct bytes body;
	size_t len = strlen(id_format(array, request.prefix));

	if (element)
		snprintf(request.prefix + len, sizeof(request.prefix) - len, ".%u", *element);
	const struct bytes arguments = ARGUMENTS(job_wait_request_encode, &request);
	int code = client_call(c, RPC_JOB_WAIT, id_none, arguments, REQUEST_TIMEOUT_MS, &body);
	return code == EXIT_OK && job_status_decode(body, out) != OK ? EXIT_ERROR : code;
}

/* Wait until the element has started, across director changes and agent restarts. Returns
 * EXIT_ERROR if it will never start or has been evicted from the job history. */
static int wait_for_element(struct client *c, const struct follow_options *options, uint32_t index,
			    struct id *out)
{
	struct job_status element, array = {.state = JOB_QUEUED};
	struct retry retry = retry_forever(RETRY_REQUEST);

	for (;;) {
		int code = fetch_status(c, options->job, &index, 0, &element);

		if (code == EXIT_OK)
			*out = element.job;
		if (code == EXIT_OK || *options->interrupted)
			return code == EXIT_OK ? code : EXIT_INTERRUPTED;
		if (code == EXIT_ERROR && job_state_is_ended(array.state))
			return code;
		code = fetch_status(c, options->job, NULL, array.cursor, &array);
		if (c->fd < 0 && !client_reconnect(c, AGENT_RESTART_TIMEOUT_MS))
			return EXIT_UNAVAILABLE;
		if (code == EXIT_ERROR || code == EXIT_DENIED)
			return code;
		if (client_is_retryable(code))
			(void)retry_wait(&retry);
	}
}

/* `reached` counts the elements before the first that has never had a committed record. */
static int fetch_range(struct client *c, struct id array, struct buffer *storage,
		       struct job_array *out, uint32_t *reached)
{
	char name[ID_TEXT_LEN + 1];
	AUTO_TABLE table = {0};
	const struct bytes arguments = ARGUMENTS(job_request_encode, id_format(array, name));
	struct bytes body;

	int code = client_call(c, RPC_JOB, id_none, arguments, REQUEST_TIMEOUT_MS, &body);
	if (code != EXIT_OK)
		return code;
	if (table_decode(body, &table) != OK)
		return client_fail(c, EXIT_ERROR, BAD_RESPONSE_MESSAGE);
	const struct bytes indexes =
		column_read(&table, 0, &job_columns[JOB_COLUMN_ARRAY_INDEXES]).text;
	const struct listing_cell next =
		column_read(&table, 0, &job_columns[JOB_COLUMN_ARRAY_NEXT]);
	const uint32_t waiting =
		(uint32_t)column_read(&table, 0, &job_columns[JOB_COLUMN_ARRAY_WAITING]).number;
	if (indexes.len == 0 || job_array_parse_list(indexes, storage, out))
		return client_fail(c, EXIT_ERROR, BAD_RESPONSE_MESSAGE);
	*reached = next.number <= out->last ? job_array_position(out, (uint32_t)next.number)
					    : job_array_count(out) - waiting;
	return EXIT_OK;
}

/* Why an element was not found. */
enum absence {
	ABSENCE_PRUNED,    /* it has left the history */
	ABSENCE_HELD,      /* its array has passed it, and has ended without starting it */
	ABSENCE_UNREACHED, /* of the elements after it, only those out of turn have started */
};

/* Updates `reached` if the caller has waited for the element. */
static int explain_absence(struct client *c, const struct follow_options *options,
			   const struct job_array *range, uint32_t index, uint32_t *reached,
			   enum absence *out)
{
	const uint32_t position = job_array_position(range, index);
	struct job_array current = {0};
	AUTO_BUFFER storage = {0};
	struct job_status status;

	if (position >= *reached && options->until_end) {
		const int code = fetch_range(c, options->job, &storage, &current, reached);

		if (code != EXIT_OK)
			return code;
	}
	if (position >= *reached)
		*out = ABSENCE_UNREACHED;
	else if (fetch_status(c, options->job, &index, JOB_CURSOR_UNTIL_ENDED, &status) ==
			 EXIT_OK &&
		 !job_state_is_ended(status.state))
		*out = ABSENCE_HELD;
	else
		*out = ABSENCE_PRUNED;
	return EXIT_OK;
}

static enum err encode_request(void *context, uint32_t item, struct buffer *arguments)
{
	const struct array_lookahead *ahead = context;
	struct job_wait_request request = {0};

	snprintf(request.prefix, sizeof(request.prefix), "%s.%u", id_text(ahead->array).s,
		 ahead->elements[item].index % (ARRAY_INDEX_MAX + 1));
	return job_wait_request_encode(&request, arguments);
}

static bool handle_status(void *context, uint32_t item, const struct rpc_response *response)
{
	struct element_output *element = &((struct array_lookahead *)context)->elements[item];
	struct job_status status;

	if (response->code != EXIT_OK || job_status_decode(response->body, &status) != OK ||
	    status.state != JOB_DONE || status.step_count > 1)
		return true;
	const struct bytes tail = status.err_size > 0 ? status.err_tail : status.out_tail;

	/* Only the worker knows how two streams interleave. */
	element->stream = status.err_size > 0 ? STREAM_ERR : STREAM_OUT;
	element->is_complete = status.out_size + status.err_size == tail.len &&
			       buffer_append(&element->text, tail) == OK;
	return true;
}

static void array_lookahead_fini(struct array_lookahead *ahead)
{
	while (ahead->count > 0)
		buffer_fini(&ahead->elements[--ahead->count].text);
	ahead->next = 0;
}

static void fetch_ahead(struct array_lookahead *ahead, struct client *c, uint32_t index)
{
	struct pipeline pipeline = {.method = RPC_JOB_WAIT,
				    .outage_ms = LOOKAHEAD_OUTAGE_MS,
				    .context = ahead,
				    .encode = encode_request,
				    .handle = handle_status};

	array_lookahead_fini(ahead);
	for (; ahead->count < LOOKAHEAD_COUNT && index <= ahead->range->last;
	     index = job_array_next(ahead->range, index))
		ahead->elements[ahead->count++] =
			(struct element_output){.index = index, .text.limit = OUTPUT_TAIL_MAX};
	pipeline.item_count = ahead->count;
	/* The first elements of a new array have not ended yet. Following them reports any failure. */
	if (ahead->elements[0].index != ahead->range->first)
		(void)!pipeline_run(&pipeline, c);
}

/* Call for every index in order. Returns NULL if the element has to be followed instead. */
static const struct element_output *array_lookahead_next(struct array_lookahead *ahead,
							 struct client *c, uint32_t index)
{
	if (ahead->next == ahead->count)
		fetch_ahead(ahead, c, index);
	const struct element_output *element = &ahead->elements[ahead->next++];

	return element->is_complete ? element : NULL;
}

static int follow_element(struct client *c, const struct follow_options *options,
			  struct array_lookahead *ahead, uint32_t index, struct follow_result *out)
{
	const struct element_output *output = array_lookahead_next(ahead, c, index);
	struct follow_options element = *options;
	struct printer printer;

	if (output) {
		printer_init(&printer, false, false);
		printer_write(&printer, output->stream, 0, buffer_bytes(&output->text));
		*out = (struct follow_result){.state = JOB_DONE, .stdout_closed = printer.closed};
		printer_fini(&printer);
		return *options->interrupted ? EXIT_INTERRUPTED : EXIT_OK;
	}
	element.report_progress = element.report_waiting = false;
	int code = wait_for_element(c, options, index, &element.job);

	return code == EXIT_OK ? follow_job(c, &element, out) : code;
}

static void add_result(struct follow_result *total, const struct follow_result *element)
{
	total->output_lost |= element->output_lost;
	total->output_cut |= element->output_cut;
	total->stdout_closed |= element->stdout_closed;
}

static int follow_out_of_turn(struct client *c, const struct follow_options *options,
			      uint32_t after, struct follow_result *out)
{
	struct follow_options element = *options;
	struct started_elements started;
	int code = started_elements_fetch(c, options->job, after, &started);

	element.report_progress = element.report_waiting = false;
	for (uint32_t i = 0; code == EXIT_OK && i < started.count && !out->stdout_closed; i++) {
		struct follow_result result;

		element.job = job_array_element_id(options->job, started.indexes[i]);
		code = follow_job(c, &element, &result);
		add_result(out, &result);
	}
	free(started.indexes);
	return code;
}

static int follow_in_order(struct client *c, const struct follow_options *options,
			   struct array_lookahead *ahead, uint32_t reached,
			   struct follow_result *out)
{
	const struct job_array *range = ahead->range;

	for (uint32_t i = range->first; i <= range->last && !out->stdout_closed;
	     i = job_array_next(range, i)) {
		struct follow_result result = {0};
		enum absence absence;
		int code = follow_element(c, options, ahead, i, &result);

		if (code == EXIT_OK) {
			add_result(out, &result);
			continue;
		}
		if (code == EXIT_ERROR)
			code = explain_absence(c, options, range, i, &reached, &absence);
		if (code != EXIT_OK)
			return code;
		if (absence == ABSENCE_PRUNED)
			out->output_lost = true;
		if (absence == ABSENCE_UNREACHED)
			return follow_out_of_turn(c, options, i, out);
	}
	return EXIT_OK;
}

static int follow_elements(struct client *c, const struct follow_options *options,
			   const struct job_array *range, uint32_t reached,
			   struct follow_result *out)
{
	struct array_lookahead ahead = {.array = options->job, .range = range};

	array_reading_begin(c, options->job);
	const int code = follow_in_order(c, options, &ahead, reached, out);

	array_reading_end(c, options, code == EXIT_OK && !out->stdout_closed);
	array_lookahead_fini(&ahead);
	out->output_lost |= code == EXIT_ERROR;
	return code == EXIT_ERROR ? EXIT_OK : code;
}

static bool is_stdout_discarded(void)
{
	struct stat out, null;

	return fstat(STDOUT_FILENO, &out) == 0 && stat("/dev/null", &null) == 0 &&
	       S_ISCHR(out.st_mode) && out.st_rdev == null.st_rdev;
}

static int follow_to_end(struct client *c, const struct follow_options *options,
			 struct follow_result *out)
{
	struct follow_options parent = *options;
	struct follow_result elements = {0};
	struct job_array range = {0};
	AUTO_BUFFER indexes = {0};
	uint32_t reached = 0;
	int code = fetch_range(c, options->job, &indexes, &range, &reached);

	parent.wait_for_array = true;
	if (code == EXIT_OK && job_array_count(&range) > HISTORY_MAX && is_stdout_discarded()) {
		fail(EXIT_OK,
		     "the array is too large to stream its output; use `witan logs %s.INDEX`",
		     id_text(options->job).s);
		array_reading_finish(c, options->job);
	} else if (code == EXIT_OK) {
		code = follow_elements(c, options, &range, reached, &elements);
	}
	if (code != EXIT_OK || elements.stdout_closed) {
		*out = elements;
		return code;
	}
	code = follow_job(c, &parent, out);
	out->output_cut = elements.output_cut;
	if (elements.output_lost && out->state != JOB_CANCELLED) {
		out->output_lost = true;
		fail(EXIT_OK, "the output of some elements is no longer available; submit them "
			      "again to get it");
	}
	return code;
}

int follow_array(struct client *c, const struct follow_options *options, struct follow_result *out)
{
	const struct id_text id = id_text(options->job);
	const char *const jobs[] = {id.s};
	struct follow_options array = *options;
	struct live_progress *progress = options->report_progress && !status_line_is_stdout_piped()
						 ? live_progress_open(c, jobs, 1)
						 : NULL;

	if (progress)
		array.report_progress = array.report_waiting = false;
	const int code = follow_to_end(c, &array, out);

	live_progress_close(progress);
	return code;
}

/* --- `witan logs` --- */

/* Returns EXIT_ERROR if the element has no record. */
static int print_labelled(struct client *c, const struct follow_options *options, uint32_t index,
			  struct follow_result *out)
{
	volatile sig_atomic_t never_interrupted = 0;
	struct follow_options element = *options;
	struct job_status status;
	char label[16];
	int code;

	snprintf(label, sizeof(label), "%u: ", index);
	element.interrupted = &never_interrupted;
	if (options->until_end)
		code = wait_for_element(c, &element, index, &status.job);
	else
		code = fetch_status(c, options->job, &index, 0, &status);
	if (code != EXIT_OK)
		return code;
	element.job = status.job;
	element.label = label;
	element.interrupted = options->interrupted;
	return follow_job(c, &element, out);
}

static int print_out_of_turn(struct client *c, const struct follow_options *options,
			     const struct job_array *selected, uint32_t after,
			     struct array_logs *out)
{
	struct follow_result result = {0};
	struct started_elements started;
	int code = started_elements_fetch(c, options->job, after, &started);

	for (uint32_t i = 0; code == EXIT_OK && i < started.count && !result.stdout_closed; i++) {
		if (!job_array_contains(selected, started.indexes[i]))
			continue;
		code = print_labelled(c, options, started.indexes[i], &result);
		out->lost += code == EXIT_ERROR || follow_has_gap(&result);
		if (code == EXIT_ERROR)
			code = EXIT_OK;
	}
	free(started.indexes);
	return code;
}

static int print_elements(struct client *c, const struct follow_options *options,
			  const struct job_array *range, const struct job_array *selected,
			  uint32_t reached, struct array_logs *out)
{
	struct follow_result result = {0};

	for (uint32_t i = selected->first, visited = 0;
	     i <= selected->last && !result.stdout_closed; i = job_array_next(selected, i)) {
		enum absence absence;

		if (visited++ == ARRAY_LOGS_MAX) {
			out->next_index = i;
			break;
		}
		if (!job_array_contains(range, i))
			continue;
		int code = print_labelled(c, options, i, &result);

		if (code == EXIT_OK) {
			out->lost += follow_has_gap(&result);
			continue;
		}
		if (code == EXIT_ERROR)
			code = explain_absence(c, options, range, i, &reached, &absence);
		if (code != EXIT_OK)
			return code;
		if (absence == ABSENCE_UNREACHED)
			return print_out_of_turn(c, options, selected, i, out);
		out->lost += absence == ABSENCE_PRUNED;
	}
	return EXIT_OK;
}

int follow_array_logs(struct client *c, const struct follow_options *options,
		      const struct job_array *selected, struct array_logs *out)
{
	struct job_array range = {0};
	AUTO_BUFFER indexes = {0};
	uint32_t reached = 0;

	*out = (struct array_logs){0};
	int code = fetch_range(c, options->job, &indexes, &range, &reached);

	if (code == EXIT_OK)
		code = print_elements(c, options, &range, selected ? selected : &range, reached,
				      out);
	return code;
}
