/* Polls the jobs in turn, one request at a time, and redraws the status line. */
#include "cli/job/follow/live_progress.h"

#include <stdlib.h>
#include <string.h>

#include "cli/base/clock.h"
#include "cli/base/status_line.h"
#include "cli/job/follow/progress.h"
#include "cli/job/job_detail.h"
#include "cli/job/sweep/sweep_counts.h"
#include "core/base/must.h"
#include "sched/shared/api/column_reader.h"
#include "sched/shared/api/job_columns.h"

#define REDRAW_MS         100
#define ROUND_MS          500
#define ROUND_JOBS_MAX    100u /* bounds the director's work for one waiting client */
#define ANSWER_TIMEOUT_MS 5000 /* a reconnection drops the request */

struct live_progress {
	struct client_poller poller;
	struct client *client;
	const char *const *jobs;
	uint32_t job_count;
	struct sweep_counts *job_counts, total;
	char wait_reason[JOB_REASON_MAX]; /* of the last job that was seen with nothing running */
	struct time_estimate estimate;
	uint32_t next_job;
	uint32_t round_visited, round_requests;
	uint64_t request_id; /* for next_job; 0 if none is outstanding */
	int64_t request_ms;  /* when to send the next request */
	int64_t draw_ms;
	bool has_answer;
};

static uint64_t read_number(const struct table *job, enum job_column column)
{
	return column_read(job, 0, &job_columns[column]).number;
}

static struct sweep_counts read_array_counts(const struct table *job)
{
	struct sweep_counts counts = {.done = read_number(job, JOB_COLUMN_ARRAY_SUCCEEDED),
				      .failed = read_number(job, JOB_COLUMN_ARRAY_FAILED),
				      .running = read_number(job, JOB_COLUMN_ARRAY_RUNNING),
				      .waiting = read_number(job, JOB_COLUMN_ARRAY_WAITING)};
	const uint64_t total = read_number(job, JOB_COLUMN_ARRAY_TOTAL);

	if (read_number(job, JOB_COLUMN_ARRAY_CANCELLED) > 0) {
		counts.failed = read_number(job, JOB_COLUMN_ARRAY_ERRORED);
		counts.waiting = read_number(job, JOB_COLUMN_ARRAY_REMAINING);
	}
	if (job_state_is_ended(job_detail_state(job)))
		counts.waiting = 0; /* those will never start */
	const uint64_t counted = counts.done + counts.failed + counts.running + counts.waiting;

	counts.cancelled = total > counted ? total - counted : 0;
	return counts;
}

/* An archived job is `done` either way, so its state alone is only a fallback. */
static bool has_succeeded(const struct table *job, enum job_state state)
{
	const struct listing_cell cell = column_read(job, 0, &job_columns[JOB_COLUMN_SUCCEEDED]);

	return cell.kind == CELL_NIL ? state == JOB_DONE || state == JOB_EXECUTED
				     : cell.number != 0;
}

static struct sweep_counts read_counts(const struct table *job)
{
	const enum job_state state = job_detail_state(job);

	if (read_number(job, JOB_COLUMN_ARRAY_TOTAL) > 0)
		return read_array_counts(job);
	if (job_state_is_assigned(state))
		return (struct sweep_counts){.running = 1};
	if (!job_state_is_ended(state))
		return (struct sweep_counts){.waiting = 1};
	if (has_succeeded(job, state))
		return (struct sweep_counts){.done = 1};
	if (state == JOB_CANCELLED)
		return (struct sweep_counts){.cancelled = 1};
	return (struct sweep_counts){.failed = 1};
}

static void set_counts(struct live_progress *p, uint32_t job, struct sweep_counts counts)
{
	const struct sweep_counts old = p->job_counts[job];

	p->total.done += counts.done - old.done;
	p->total.failed += counts.failed - old.failed;
	p->total.cancelled += counts.cancelled - old.cancelled;
	p->total.running += counts.running - old.running;
	p->total.waiting += counts.waiting - old.waiting;
	p->job_counts[job] = counts;
}

static void advance(struct live_progress *p)
{
	p->next_job = (p->next_job + 1) % p->job_count;
	p->round_visited++;
}

static bool take_response(void *context, uint64_t request_id, const struct rpc_response *response)
{
	struct live_progress *p = context;
	AUTO_TABLE job = {0};

	if (p->request_id == 0 || request_id != p->request_id)
		return false;
	if (response->code == EXIT_OK && table_decode(response->body, &job) == OK) {
		const struct sweep_counts counts = read_counts(&job);
		const struct bytes reason =
			column_read(&job, 0, &job_columns[JOB_COLUMN_REASON]).text;

		set_counts(p, p->next_job, counts);
		if (counts.running > 0)
			p->wait_reason[0] = '\0';
		else if (counts.waiting > 0)
			snprintf(p->wait_reason, sizeof(p->wait_reason), "%.*s",
				 BYTES_ARG(text_prefix(reason, sizeof(p->wait_reason) - 1)));
		p->has_answer = true;
	} else if (response->kind == RPC_ERROR_NOT_FOUND) {
		set_counts(p, p->next_job, (struct sweep_counts){0});
	}
	p->request_id = 0;
	p->request_ms = 0;
	advance(p);
	return true;
}

static bool has_ended(struct sweep_counts counts)
{
	return counts.running + counts.waiting == 0;
}

static void send_request(struct live_progress *p, int64_t now_ms)
{
	/* Not ARGUMENTS(): the caller of client_receive() may still need its own. */
	AUTO_BUFFER arguments = BUFFER_INIT(FRAME_MAX);

	while (p->round_visited < p->job_count && has_ended(p->job_counts[p->next_job]))
		advance(p);
	p->request_id = 0;
	if (p->round_visited == p->job_count || p->round_requests == ROUND_JOBS_MAX) {
		if (p->has_answer)
			time_estimate_add(&p->estimate, p->total, now_ms);
		p->round_visited = p->round_requests = 0;
		p->request_ms = now_ms + ROUND_MS;
		return;
	}
	if (job_request_encode(p->jobs[p->next_job], &arguments) == OK)
		p->request_id = client_send(p->client, RPC_JOB, id_none, buffer_bytes(&arguments));
	p->round_requests++;
	p->request_ms = now_ms + ANSWER_TIMEOUT_MS;
}

static int tick(void *context)
{
	struct live_progress *p = context;
	const int64_t now_ms = monotonic_ms();

	if (now_ms >= p->request_ms)
		send_request(p, now_ms);
	if (now_ms >= p->draw_ms && p->has_answer) {
		const bool is_stalled = p->total.running == 0 && p->total.waiting > 0;
		const struct sweep_text text =
			sweep_counts_text(p->total, time_estimate_left_ms(&p->estimate),
					  is_stalled ? p->wait_reason : "", status_line_width());

		status_line_draw(text.s);
		p->draw_ms = now_ms + REDRAW_MS;
	}
	return REDRAW_MS;
}

struct live_progress *live_progress_open(struct client *c, const char *const *jobs, uint32_t count)
{
	if (!status_line_enable())
		return NULL;
	struct live_progress *p = must_calloc(1, sizeof(*p));

	*p = (struct live_progress){.poller = {.context = p, .tick = tick, .take = take_response},
				    .client = c,
				    .jobs = jobs,
				    .job_count = count,
				    .job_counts = must_calloc(count, sizeof(*p->job_counts)),
				    .draw_ms = monotonic_ms() + PROGRESS_DELAY_MS};
	for (uint32_t i = 0; i < count; i++)
		set_counts(p, i, (struct sweep_counts){.waiting = 1});
	c->poller = &p->poller;
	return p;
}

void live_progress_close(struct live_progress *progress)
{
	if (!progress)
		return;
	status_line_erase();
	progress->client->poller = NULL;
	free(progress->job_counts);
	free(progress);
}
