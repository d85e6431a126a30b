/* The loop of a job watcher: poll, run, retry and save. */
#include "cli/watcher/job_watcher.h"

#include <sys/param.h>

#include "cli/base/clock.h"
#include "cli/base/fail.h"
#include "cli/client/arguments.h"
#include "cli/watcher/wakeup.h"

#define POLL_INTERVAL_MS    500
#define START_INTERVAL_MS   50 /* while the director begins the log */
#define SAVE_INTERVAL_MS    1000
#define RESPONSE_TIMEOUT_MS 10000

/* --- Saving --- */

/* A full disk is a likely reason for jobs to fail, so it must not stop the notifications. */
static void save(struct job_watcher *w)
{
	const enum err err = state_file_save(&w->file, &w->queue);

	state_file_log_result(&w->file, err, &w->save_failed);
	w->is_unsaved = err != OK;
	w->save_ms = monotonic_ms() + SAVE_INTERVAL_MS;
}

static void save_if_due(struct job_watcher *w)
{
	if (w->is_unsaved && monotonic_ms() >= w->save_ms)
		save(w);
}

/* --- Reading --- */

static int request_page(struct job_watcher *w, struct bytes *body)
{
	struct client *c = w->client;
	const int code = watcher_connect(c, w->config);

	if (code != EXIT_OK)
		return code;
	return client_try(c, RPC_JOB_EVENTS, id_none,
			  ARGUMENTS(job_event_cursor_encode, &w->queue.cursor), RESPONSE_TIMEOUT_MS,
			  body);
}

static int queue_page(struct job_watcher *w, struct job_events_page page)
{
	const struct job_event_cursor before = w->queue.cursor;
	struct job_event event;

	for (uint32_t i = 0; page.events.len > 0; i++) {
		if (i == JOB_EVENTS_PAGE_MAX || job_event_take(&page.events, &event) != OK)
			return fail_bad_response();
		if (event.type == JOB_EVENT_GAP)
			wakeup_log("events were missed: %s", event.reason);
		if (job_input_matches(&w->filter, &event))
			event_queue_add(&w->queue, &event);
	}
	w->queue.cursor = page.next;
	if (before.log == 0) {
		/* Without any file, a restart would skip the events up to then. */
		const enum err err = state_file_save(&w->file, &w->queue);

		if (err != OK)
			return fail(EXIT_ERROR, "cannot write %s: %s", w->file.path, err_text(err));
	} else if (before.log != page.next.log || before.position != page.next.position) {
		w->is_unsaved = true;
	}
	return EXIT_OK;
}

static bool has_space(struct job_watcher *w)
{
	const bool is_full = w->queue.count + JOB_EVENTS_PAGE_MAX > EVENT_QUEUE_MAX;

	if (is_full && !w->is_full)
		wakeup_log("%u events wait for `%s` to succeed; new ones wait in the cluster",
			   w->queue.count, w->handler.argv[0]);
	w->is_full = is_full;
	return !is_full;
}

static int poll_events(struct job_watcher *w)
{
	const bool is_new = w->queue.cursor.log == 0;
	struct job_events_page page;
	struct bytes body;
	int code = request_page(w, &body);

	w->poll_ms = monotonic_ms() + POLL_INTERVAL_MS;
	if (code != EXIT_OK) {
		w->is_reading = false;
		return watcher_handle_error(&w->contact, w->client, code);
	}
	if (job_events_page_decode(body, &page) != OK)
		return fail_bad_response();
	watcher_note_answer(&w->contact);
	if (page.next.log == 0) {
		w->poll_ms = monotonic_ms() + START_INTERVAL_MS;
		return EXIT_OK;
	}
	if (page.has_more)
		w->poll_ms = 0;
	code = queue_page(w, page);
	if (code == EXIT_OK && !w->is_reading)
		wakeup_log("watching jobs %s; the state is in %s",
			   is_new ? "from now on" : "from the last event", w->file.path);
	w->is_reading = true;
	return code;
}

/* --- Running --- */

static bool plan_retry(const struct job_watcher *w, struct queued_event *item)
{
	char prefix[80] = "event gap: ";

	if (item->event.type != JOB_EVENT_GAP)
		snprintf(prefix, sizeof(prefix),
			 "event %s of job %s: ", job_event_names[item->event.type],
			 id_text(item->event.job).s);
	return handler_plan_event_retry(&w->handler, &item->retry, prefix);
}

static void deliver(struct job_watcher *w, struct queued_event *item)
{
	FILE *input = handler_open_input();

	if (input)
		job_input_write(&item->event, input);
	const bool has_failed = !handler_run(&w->handler, input);

	if (has_failed && (wakeup_stop_requested || plan_retry(w, item)))
		return;
	event_queue_remove(&w->queue, item);
	w->is_unsaved = true;
}

/* One retry for each poll, so that neither retries nor new events keep the others waiting. Returns
 * when the next run is due. */
static int64_t deliver_due_events(struct job_watcher *w)
{
	struct queued_event *item;

	while (!wakeup_stop_requested && (item = event_queue_next_new(&w->queue))) {
		deliver(w, item);
		save_if_due(w);
	}
	item = event_queue_next_retry(&w->queue);
	if (!item)
		return NO_DEADLINE;
	if (wakeup_stop_requested || monotonic_ms() < item->retry.due_ms)
		return item->retry.due_ms;
	deliver(w, item);
	return 0;
}

static int follow_jobs(struct job_watcher *w)
{
	while (!wakeup_stop_requested) {
		const int code =
			has_space(w) && monotonic_ms() >= w->poll_ms ? poll_events(w) : EXIT_OK;

		if (code != EXIT_OK)
			return code;
		int64_t deadline_ms = deliver_due_events(w);

		save_if_due(w);
		if (has_space(w))
			deadline_ms = MIN(deadline_ms, w->poll_ms);
		if (w->is_unsaved)
			deadline_ms = MIN(deadline_ms, w->save_ms);
		if (!wakeup_stop_requested)
			wakeup_wait(-1, deadline_ms);
	}
	return EXIT_OK;
}

int job_watcher_run(struct job_watcher *w)
{
	event_queue_init(&w->queue);
	int code = state_file_open(&w->file, &w->queue);

	if (code == EXIT_OK)
		code = follow_jobs(w);
	if (w->is_unsaved)
		save(w);
	state_file_close(&w->file);
	event_queue_fini(&w->queue);
	return code;
}
