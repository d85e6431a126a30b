/* Follows an array. While it runs, rounds take each element's output and files as it ends, and the first
 * element that has not ended is followed live. The rest are taken in index order once it has ended. */
#include "cli/job/follow/array_follow.h"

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
#include "cli/job/files/early_download.h"
#include "cli/job/follow/array_output.h"
#include "cli/job/follow/early_output.h"
#include "cli/job/follow/live_progress.h"
#include "cli/job/follow/started_elements.h"
#include "cli/job/follow/unprinted_output.h"
#include "core/base/limits.h"
#include "sched/shared/api/files.h"

#define RELEASE_TIMEOUT_MS 1000
/* Beyond this, the element that is followed live waits for the reader. It might never stop printing. */
#define HEAD_BACKLOG_MAX (256u << 20)
#define IDLE_TICK_MS     1000

struct array_follower {
	struct element_rounds rounds;
	struct ordered_output ordered;
	struct array_output output;
	struct early_output early_output;
	struct early_download *download; /* may be NULL */

	/* The head has a connection of its own, whose poller goes on with the rounds. */
	struct client head_client;
	struct follow_options head_options;
	uint32_t unavailable_head; /* following it has failed */
	int64_t next_round_ms;
	int round_code;
};

static int tell_director(struct client *c, enum rpc_method method, struct bytes arguments,
			 int timeout_ms)
{
	const int64_t deadline_ms = monotonic_ms() + timeout_ms;
	int code = EXIT_INTERRUPTED;

	while (monotonic_ms() < deadline_ms && !client_is_interrupted(c)) {
		code = client_try(c, method, id_none, arguments, timeout_ms, NULL);
		if (!client_is_retryable(code) || c->fd < 0)
			break;
		retry_pause(RETRY_REQUEST);
	}
	return code;
}

static void set_reader(struct client *c, struct id array, struct array_reader_request request,
		       int timeout_ms)
{
	id_format(array, request.prefix);
	(void)tell_director(c, RPC_ARRAY_READER, ARGUMENTS(array_reader_request_encode, &request),
			    timeout_ms);
}

/* The receipt is the array's end as of the last round, so this does not cover a later retry. */
static int release_output(const struct element_rounds *rounds, enum results_read read)
{
	struct results_release_request request = {
		.receipt = job_detail_cell(&rounds->detail, JOB_COLUMN_ENDED).number, .read = read};

	id_format(rounds->job.job, request.prefix);
	return tell_director(rounds->c, RPC_OUTPUT_RELEASE,
			     ARGUMENTS(results_release_request_encode, &request), FAILOVER_WAIT_MS);
}

void array_reading_begin(struct client *c, struct id array)
{
	set_reader(c, array, (struct array_reader_request){.has_reader = true}, FAILOVER_WAIT_MS);
}

void array_reading_finish(const struct element_rounds *rounds)
{
	const int code = release_output(rounds, RESULTS_STORED);

	/* UPGRADE_FROM(0.6.0): that request is refused below level 10. */
	if (code != EXIT_OK && !client_is_retryable(code))
		set_reader(rounds->c, rounds->job.job, (struct array_reader_request){0},
			   RELEASE_TIMEOUT_MS);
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

void array_report_unreachable(struct id array, uint32_t count)
{
	print_notice("the output of %u %s is on a worker that does not answer; `witan logs %.8s` "
		     "prints it "
		     "once the worker is back",
		     count, count == 1 ? "element" : "elements", id_text(array).s);
}

/* --- Rounds --- */

static int visit_batch(struct array_follower *f, const uint32_t *positions, uint32_t count)
{
	const int code = array_output_take_ended(&f->output, positions, count);
	uint32_t index;

	if (code != EXIT_OK || !f->download)
		return code;
	for (uint32_t i = 0; i < count; i++)
		if (element_rounds_has_ended(&f->rounds, positions[i]) &&
		    job_array_at(&f->rounds.job.range, positions[i], &index))
			early_download_add(f->download, index);
	return EXIT_OK;
}

/* Only a listing of all elements finds them, which is costly. */
static int visit_out_of_turn(struct array_follower *f)
{
	const struct element_rounds *rounds = &f->rounds;
	struct started_elements started;
	uint32_t positions[PREFETCH_BATCH_MAX], count = 0, first;

	if (!job_array_at(&rounds->job.range, rounds->counts.started, &first))
		return EXIT_OK;
	int code = started_elements_fetch(rounds->c, rounds->job.job, first, &started);

	for (uint32_t i = 0; code == EXIT_OK && i < started.count; i++) {
		if (!job_array_contains(&rounds->job.range, started.indexes[i]))
			continue;
		positions[count] = job_array_position(&rounds->job.range, started.indexes[i]);
		count += !element_rounds_has_ended(rounds, positions[count]);
		if (count == PREFETCH_BATCH_MAX) {
			code = visit_batch(f, positions, count);
			count = 0;
		}
	}
	free(started.indexes);
	return code == EXIT_OK && count > 0 ? visit_batch(f, positions, count) : code;
}

static int visit_ended(struct array_follower *f)
{
	uint32_t positions[PREFETCH_BATCH_MAX], count;

	while (!f->output.is_closed &&
	       (count = element_rounds_next_batch(&f->rounds, positions)) > 0) {
		const int code = visit_batch(f, positions, count);

		if (code != EXIT_OK)
			return code;
	}
	if (f->output.is_closed || !element_rounds_lacks_out_of_turn(&f->rounds))
		return EXIT_OK;
	return visit_out_of_turn(f);
}

/* Output for which there was no room has to wait for the head, and so does the array. But the array must
 * go on if the head itself has yet to start. */
static bool has_output_left_behind(const struct array_follower *f)
{
	const uint32_t head = f->ordered.head;

	if (f->output.refused_end <= head || head == f->unavailable_head)
		return false;
	return f->rounds.counts.running > 0 || element_rounds_has_ended(&f->rounds, head);
}

/* After element_rounds_begin(). */
static int finish_round(struct array_follower *f)
{
	int code = f->output.ordered || f->download ? visit_ended(f) : EXIT_OK;

	if (code == EXIT_OK && f->output.ordered)
		code = array_output_check_retries(&f->output);
	if (code == EXIT_OK && f->output.ordered)
		early_output_run(&f->early_output);
	if (code == EXIT_OK && !has_output_left_behind(f))
		element_rounds_mark_output_taken(&f->rounds);
	if (code == EXIT_OK && f->download && !f->output.is_closed) {
		code = early_download_run(f->download);
		if (early_download_is_idle(f->download))
			element_rounds_mark_handled(&f->rounds);
	}
	f->next_round_ms = monotonic_ms() + element_rounds_next_pause_ms(&f->rounds);
	return code;
}

static int run_round(struct array_follower *f)
{
	const int code = element_rounds_begin(&f->rounds);

	if (code != EXIT_OK || !f->rounds.counts.has_ended)
		return code == EXIT_OK ? finish_round(f) : code;
	f->next_round_ms = monotonic_ms() + IDLE_TICK_MS;
	return EXIT_OK;
}

static void print_backlog(struct array_follower *f, int wake_fd)
{
	ordered_output_print(&f->ordered, f->next_round_ms, wake_fd);
	f->output.is_closed = f->ordered.printer.closed;
}

/* --- The head --- */

static bool must_stop(const struct array_follower *f)
{
	return f->round_code != EXIT_OK || f->output.is_closed || *f->ordered.interrupted;
}

/* Runs whenever follow_job() would wait for the head. */
static int tick_beside_head(void *context)
{
	static volatile sig_atomic_t stopped = 1;
	struct array_follower *f = context;
	struct client *c = &f->head_client;
	bool is_head_ahead;

	if (c->release
		    .is_awaited) /* a request waits to be sent, and a round would reuse its buffer */
		return IDLE_TICK_MS;
	if (!client_flush(c))
		return 0;
	do {
		if (monotonic_ms() >= f->next_round_ms)
			f->round_code = run_round(f);
		is_head_ahead = f->ordered.head_backlog > HEAD_BACKLOG_MAX;
		print_backlog(f, is_head_ahead ? -1 : c->fd);
	} while (is_head_ahead && !must_stop(f));
	if (must_stop(f)) {
		f->head_options.interrupted = c->interrupted = &stopped;
		f->next_round_ms = INT64_MAX;
		return 0;
	}
	return ordered_output_has_backlog(&f->ordered) ? 0 : timeout_until(f->next_round_ms);
}

static bool take_no_response(void *context, uint64_t request_id,
			     const struct rpc_response *response)
{
	(void)context, (void)request_id, (void)response;
	return false;
}

static int follow_head(struct array_follower *f)
{
	const struct client_poller poller = {f, tick_beside_head, take_no_response};
	const uint32_t head = f->ordered.head;
	struct client *c = &f->head_client;

	if (c->fd < 0 && !client_reconnect(c, 0)) {
		element_rounds_wait(&f->rounds, f->rounds.pause_ms);
		return EXIT_OK;
	}
	f->head_options = *f->output.options;
	f->output.followed_position = head;
	c->poller = &poller;
	const int code = array_output_follow(&f->output, c, &f->head_options, head);

	c->poller = NULL;
	f->output.followed_position = NO_POSITION;
	if (must_stop(f))
		return *f->ordered.interrupted ? EXIT_INTERRUPTED : f->round_code;
	if (code == EXIT_ERROR)
		f->unavailable_head = head;
	if (code == EXIT_OK || code == EXIT_ERROR)
		return EXIT_OK;
	return client_fail(f->rounds.c, code, c->error);
}

/* A head that ends within a round is not worth requests of its own. One that has ended is still there
 * if there was no room for it. */
static bool should_follow_head(const struct array_follower *f, uint32_t earlier_head)
{
	const uint32_t head = f->ordered.head;

	if (ordered_output_has(&f->ordered, head)) /* the next round checks it for a retry */
		return false;
	return f->output.ordered && head < f->rounds.counts.started &&
	       head != f->unavailable_head &&
	       (head == earlier_head || element_rounds_has_ended(&f->rounds, head));
}

/* --- `witan run` --- */

/* After the first element_rounds_begin(). */
static int follow_while_running(struct array_follower *f)
{
	uint32_t earlier_head = NO_POSITION;
	int code = f->rounds.counts.has_ended ? EXIT_OK : finish_round(f);

	while (code == EXIT_OK && !f->rounds.counts.has_ended && !f->output.is_closed) {
		const bool follows_head = should_follow_head(f, earlier_head);

		earlier_head =
			f->ordered.head < f->rounds.counts.started ? f->ordered.head : NO_POSITION;
		if (follows_head)
			code = follow_head(f);
		else if (ordered_output_has_backlog(&f->ordered))
			print_backlog(f, -1);
		else
			element_rounds_wait(&f->rounds, f->rounds.pause_ms);
		if (code == EXIT_OK && !f->output.is_closed)
			code = run_round(f);
	}
	return code;
}

static bool is_stdout_discarded(void)
{
	struct stat out, null;

	return fstat(STDOUT_FILENO, &out) == 0 && stat("/dev/null", &null) == 0 &&
	       S_ISCHR(out.st_mode) && out.st_rdev == null.st_rdev;
}

/* A reader that closes it, like `head`, wants no more. */
static bool is_stdout_pipe(void)
{
	struct stat out;

	return fstat(STDOUT_FILENO, &out) == 0 && (S_ISFIFO(out.st_mode) || S_ISSOCK(out.st_mode));
}

static int begin_first_round(struct element_rounds *rounds)
{
	const int code = element_rounds_begin(rounds);

	if (code == EXIT_OK && !rounds->job.is_array)
		return client_fail(rounds->c, EXIT_ERROR, BAD_RESPONSE_MESSAGE);
	return code;
}

static int take_all_output(struct array_follower *f)
{
	struct client *c = f->rounds.c;
	const struct follow_options *options = f->output.options;
	uint32_t unused;

	early_output_begin(&f->early_output, &f->ordered);
	array_reading_begin(c, options->job);
	int code = follow_while_running(f);

	if (code == EXIT_OK && !f->output.is_closed)
		code = array_output_check_retries(&f->output);
	if (code == EXIT_OK && !f->output.is_closed)
		code = array_output_take_in_order(&f->output, &f->rounds.job.range, UINT32_MAX,
						  &unused);
	if (code != EXIT_INTERRUPTED) { /* after a failure, only up to the head */
		if (code == EXIT_OK && !f->output.is_closed)
			ordered_output_skip_to(&f->ordered, UINT32_MAX);
		ordered_output_drain(&f->ordered);
	}
	f->output.is_closed = f->ordered.printer.closed;
	if (code == EXIT_OK && !*options->interrupted)
		code = array_output_print_retried(&f->output);
	if (*options->interrupted)
		code = EXIT_INTERRUPTED;
	if (!f->output.is_closed || code == EXIT_INTERRUPTED || !is_stdout_pipe())
		unprinted_output_save(&f->ordered, &f->rounds.job);
	array_reading_end(c, options,
			  code == EXIT_OK && !f->output.is_closed && !f->rounds.has_missed_output);
	f->output.is_lost = f->output.is_lost || code == EXIT_ERROR;
	return code == EXIT_ERROR ? EXIT_OK : code;
}

static int follow_elements(struct array_follower *f)
{
	const struct id array = f->output.options->job;
	const int code = begin_first_round(&f->rounds);

	if (code != EXIT_OK)
		return code;
	if (job_array_count(&f->rounds.job.range) <= HISTORY_MAX || !is_stdout_discarded())
		return take_all_output(f);
	print_notice("the array is too large to stream its output; use `witan logs %s.INDEX`",
		     id_text(array).s);
	set_reader(f->rounds.c, array, (struct array_reader_request){0}, RELEASE_TIMEOUT_MS);
	f->output.ordered = NULL;
	return f->download ? follow_while_running(f) : EXIT_OK;
}

static void report_lost_output(const struct array_output *output)
{
	if (output->unreachable_count > 0)
		array_report_unreachable(output->options->job, output->unreachable_count);
	if (output->unreachable_count == 0 || output->has_gone)
		print_notice("the output of some elements is no longer available; submit them "
			     "again to get it");
}

static int follow_to_end(struct array_follower *f, struct follow_result *out)
{
	struct follow_options parent = *f->output.options;
	int code = follow_elements(f);

	early_output_fini(&f->early_output);
	element_rounds_leave(&f->rounds, client_is_interrupted(f->rounds.c));
	if (code != EXIT_OK || f->output.is_closed) {
		*out = (struct follow_result){.stdout_closed = f->output.is_closed};
		return code;
	}
	parent.wait_for_array = true;
	parent.early_output = NULL;
	code = follow_job(f->rounds.c, &parent, out);
	out->output_cut = f->output.is_cut;
	if (f->output.is_lost && out->state != JOB_CANCELLED) {
		out->output_lost = true;
		report_lost_output(&f->output);
	}
	return code;
}

int follow_array(struct client *c, const struct follow_options *options, bool stages_files,
		 struct follow_result *out)
{
	const struct id_text id = id_text(options->job);
	const char *const jobs[] = {id.s};
	struct follow_options array = *options;
	struct array_follower f = {.head_client = client_unconnected_twin(c),
				   .unavailable_head = NO_POSITION};
	struct early_download download;
	struct live_progress *progress = options->report_progress && !status_line_is_stdout_piped()
						 ? live_progress_open(c, jobs, 1)
						 : NULL;

	if (progress)
		array.report_progress = array.report_waiting = false;
	element_rounds_init(&f.rounds, c, options->job);
	early_output_init(&f.early_output, &f.rounds, &f.output.followed_position);
	array.early_output = &f.early_output;
	ordered_output_init(&f.ordered, options->interrupted);
	f.output = array_output_of(&f.rounds, &array, &f.ordered);
	if (stages_files) {
		early_download_init(&download, &f.rounds);
		f.download = &download;
	}
	const int code = follow_to_end(&f, out);

	if (stages_files)
		early_download_fini(&download);
	client_close(&f.head_client);
	array_output_fini(&f.output);
	ordered_output_fini(&f.ordered);
	element_rounds_fini(&f.rounds);
	live_progress_close(progress);
	return code;
}

/* --- `witan logs` --- */

static bool selects_all_output(const struct follow_options *options)
{
	return options->step[0] == '\0' && options->attempt == 0 && !options->tail &&
	       options->since_us == 0 && !options->skip_stream[STREAM_OUT] &&
	       !options->skip_stream[STREAM_ERR];
}

/* After following a running array. An element that had failed may have been retried since it was read.
 * The array itself ends just after its last element. */
static bool has_followed_to_end(const struct array_output *output)
{
	struct element_rounds *rounds = output->rounds;
	const uint32_t count = job_array_count(&rounds->job.range);

	if (!output->options->until_end || output->succeeded_count < count)
		return false;
	element_rounds_wait(rounds, RELEASE_TIMEOUT_MS);
	rounds->outage_ms = FAILOVER_WAIT_MS;
	return element_rounds_begin(rounds) == EXIT_OK && rounds->counts.has_ended;
}

int follow_array_logs(struct client *c, const struct follow_options *options,
		      const struct job_array *selected, struct array_logs *out)
{
	struct element_rounds rounds;
	struct array_output output = array_output_of(&rounds, options, NULL);

	*out = (struct array_logs){0};
	element_rounds_init(&rounds, c, options->job);
	if (!options->until_end)
		rounds.outage_ms = FAILOVER_WAIT_MS;
	int code = begin_first_round(&rounds);
	const bool had_ended = rounds.counts.has_ended && rounds.counts.running == 0;

	if (code == EXIT_OK)
		code = array_output_take_in_order(&output, selected ? selected : &rounds.job.range,
						  ARRAY_LOGS_MAX, &out->next_index);
	const bool has_printed_all = code == EXIT_OK && !selected && selects_all_output(options) &&
				     out->next_index == 0 && !output.is_lost && !output.is_closed &&
				     !ferror(stderr);

	if (has_printed_all && (had_ended || has_followed_to_end(&output)))
		(void)release_output(&rounds, RESULTS_UNCONFIRMED);
	out->lost = output.incomplete_count;
	out->unreachable = output.unreachable_count;
	element_rounds_fini(&rounds);
	return code;
}
