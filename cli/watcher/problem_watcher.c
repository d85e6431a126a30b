/* The loop of a problem watcher: poll, save, run and save. */
#include "cli/watcher/problem_watcher.h"

#include <inttypes.h>
#include <sys/param.h>

#include "cli/base/clock.h"
#include "cli/base/fail.h"
#include "cli/client/problem_reader.h"
#include "cli/format/render_json.h"
#include "cli/watcher/connection.h"
#include "cli/watcher/wakeup.h"
#include "core/base/bytes_ops.h"
#include "core/base/crc.h"
#include "core/base/must.h"
#include "core/os/clock.h"

#define POLL_INTERVAL_MS    1000
#define RESPONSE_TIMEOUT_MS 10000
#define FIRST_LINE          BYTES("witan problem watcher 1\n")
#define FILE_SIZE_MAX       ((size_t)(TRACKED_PROBLEMS_MAX + 1) * TRACKED_PROBLEM_SIZE_MAX)

/* --- The state file --- */

static enum err write_state(struct problem_watcher *w)
{
	AUTO_BUFFER content = BUFFER_INIT(FILE_SIZE_MAX);

	buffer_must_append(&content, FIRST_LINE);
	must_ok(problem_tracker_encode(&w->tracker, &content));
	return state_file_write(&w->file, buffer_bytes(&content));
}

/* A full disk is a likely problem, so it must not stop the notifications. */
static void save(struct problem_watcher *w)
{
	state_file_log_result(&w->file, write_state(w), &w->save_failed);
}

static bool decode_state(struct bytes content, void *tracker)
{
	return bytes_strip_prefix(&content, FIRST_LINE) &&
	       problem_tracker_decode(content, tracker) == OK;
}

/* --- Reading --- */

/* A cluster that does not answer is a problem like any other. Only a watcher that has never been
 * let in ends. */
static int poll_problems(struct problem_watcher *w)
{
	struct client *c = w->client;
	const int code = watcher_connect(c, w->config);
	AUTO_PROBLEMS list = {0};

	if (wakeup_stop_requested)
		return EXIT_OK;
	if (code == EXIT_OK) {
		if (!w->was_connected)
			wakeup_log("watching problems; the state is in %s", w->file.path);
		w->was_connected = true;
		(void)problem_reader_read(c, c->remote != NULL, RESPONSE_TIMEOUT_MS, &list);
	} else if (w->was_connected || (client_is_retryable(code) && c->wait != WAIT_DECLINED)) {
		struct problem *gap = problem_add(&list, PROBLEM_UNKNOWN, PROBLEM_SUBJECT_CLUSTER,
						  "the watcher cannot connect: %s", c->error);

		snprintf(gap->remedy, sizeof(gap->remedy), "start the node that the watcher asks");
		problem_list_finish(&list);
	} else {
		return fail(code, "%s", c->error);
	}
	if (wakeup_stop_requested)
		return EXIT_OK;
	if (problem_tracker_update(&w->tracker, &list, monotonic_ms(), clock_wall_us()) ||
	    w->save_failed)
		save(w);
	w->poll_ms = monotonic_ms() + POLL_INTERVAL_MS;
	return EXIT_OK;
}

/* --- Running --- */

static const char *event_name(const struct tracked_problem *item)
{
	return item->state == TRACKED_CLEARED ? "clear" : "problem";
}

/* The entry of an absent node also goes when the cluster gives that node up. */
static bool has_expired(const struct tracked_problem *item)
{
	const struct problem *problem = &item->problem;

	return item->state == TRACKED_CLEARED && problem_deadline_is_expiry(problem->kind) &&
	       problem->deadline_us != 0 && problem->deadline_us <= item->absent_us;
}

static json_t *problem_to_json(const struct problem *problem)
{
	const struct problem_description *kind = problem_describe(problem->kind);
	json_t *object = json_object();
	char remedy[PROBLEM_TEXT_MAX];

	json_add_member(object, "kind", json_string(kind->name));
	json_add_member(object, "severity",
			render_json_text_or_null(problem_severity_name(kind->severity)));
	json_add_member(object, "subject", render_json_text_or_null(problem->subject));
	json_add_member(object, "node",
			render_json_text_or_null(
				id_is_none(problem->node) ? NULL : id_text(problem->node).s));
	json_add_member(object, "count", json_from_u64(problem->count));
	json_add_member(object, "since", render_json_time_or_null(problem->since_us));
	json_add_member(object, "deadline", render_json_time_or_null(problem->deadline_us));
	json_add_member(object, "detail", render_json_text_or_null(problem->detail));
	json_add_member(object, "remedy",
			render_json_text_or_null(problem_remedy(problem, remedy)));
	return object;
}

static void write_input(const struct tracked_problem *item, FILE *out)
{
	const struct problem *problem = &item->problem;
	const uint32_t subject_hash =
		crc32c((uint32_t)id_hash(problem->node), bytes_str(problem->subject));
	json_t *input = json_object();

	json_add_member(input, "event", json_string(event_name(item)));
	json_add_member(input, "id",
			json_sprintf("%s-%08" PRIx32 "-%" PRIx64,
				     problem_describe(problem->kind)->name, subject_hash,
				     item->event_us));
	json_add_member(input, "time", render_json_time_or_null(item->event_us));
	if (has_expired(item))
		json_add_member(input, "expired", json_true());
	json_add_member(input, "problem", problem_to_json(problem));
	render_json_line(input, out);
}

static void deliver(struct problem_watcher *w, struct tracked_problem *item)
{
	FILE *input = handler_open_input();
	char prefix[2 * NAME_MAX_LEN + 32];

	if (input)
		write_input(item, input);
	const bool has_failed = !handler_run(&w->handler, input);

	snprintf(prefix, sizeof(prefix), "event %s of %s %s: ", event_name(item),
		 problem_describe(item->problem.kind)->name, item->problem.subject);
	if (has_failed &&
	    (wakeup_stop_requested || handler_plan_event_retry(&w->handler, &item->retry, prefix)))
		return;
	problem_tracker_complete(&w->tracker, item);
	save(w);
}

static int follow_problems(struct problem_watcher *w)
{
	while (!wakeup_stop_requested) {
		const int code = monotonic_ms() >= w->poll_ms ? poll_problems(w) : EXIT_OK;
		struct tracked_problem *item = problem_tracker_next_event(&w->tracker);

		if (code != EXIT_OK || wakeup_stop_requested)
			return code;
		if (item && monotonic_ms() >= item->retry.due_ms)
			deliver(w, item);
		else
			wakeup_wait(-1, item ? MIN(item->retry.due_ms, w->poll_ms) : w->poll_ms);
	}
	return EXIT_OK;
}

int problem_watcher_run(struct problem_watcher *w)
{
	const struct state_format format = {
		.size_max = FILE_SIZE_MAX,
		.decode = decode_state,
		.if_damaged = "or is not the state of a problem watcher; without that file, the "
			      "watcher reports the present problems again"};
	int code = state_file_open_as(&w->file, &format, &w->tracker);

	if (code == EXIT_OK)
		code = follow_problems(w);
	state_file_close(&w->file);
	problem_tracker_fini(&w->tracker);
	return code;
}
