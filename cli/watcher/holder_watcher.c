/* The loop of a holder's watcher: poll and run. */
#include "cli/watcher/holder_watcher.h"

#include <pwd.h>

#include "cli/base/clock.h"
#include "cli/base/fail.h"
#include "cli/client/arguments.h"
#include "cli/format/listing_reader.h"
#include "cli/format/render_json.h"
#include "cli/watcher/connection.h"
#include "cli/watcher/wakeup.h"
#include "core/base/bytes_ops.h"
#include "sched/shared/state/schema_version.h"

#define POLL_INTERVAL_MS    200
#define RESPONSE_TIMEOUT_MS 2000
/* A director that has been deposed answers for much less. */
#define DEPOSED_MAX_MS 5000
#define RETRY_MAX_MS   30000u

struct holder {
	uint64_t fence; /* 0 if nobody runs the job */
	char job[ID_TEXT_LEN + 1], worker[NAME_MAX_LEN + 1], ip[NAME_MAX_LEN + 1];
};

struct holder_watcher {
	struct client *client;
	const struct config *config;
	const struct holders_query *query;
	struct handler *handler;
	struct handler_retry retry;
	struct holder present, delivered;
	uint64_t highest_fence;
	int64_t lower_since_ms; /* all answers since then have had a lower fence; 0 if the last had none */
	bool has_state, has_delivered;
	struct watcher_contact contact;
};

static void copy_cell(const struct table *table, uint32_t row, enum holder_column column, char *out,
		      size_t size)
{
	(void)bytes_to_string(column_read(table, row, &holder_columns[column]).text, out, size);
}

/* A job that is being replaced has a row beside its successor's, but only one of them has a fence. */
static struct holder find_holder(const struct table *table)
{
	struct holder holder = {0};

	for (uint32_t row = 0; row < table->row_count && holder.fence == 0; row++) {
		holder.fence = column_read(table, row, &holder_columns[HOLDER_FENCE]).number;
		if (holder.fence == 0)
			continue;
		copy_cell(table, row, HOLDER_JOB, holder.job, sizeof(holder.job));
		copy_cell(table, row, HOLDER_WORKER, holder.worker, sizeof(holder.worker));
		copy_cell(table, row, HOLDER_IP, holder.ip, sizeof(holder.ip));
	}
	return holder;
}

/* A director that has been deposed may still name an earlier holder. If the answers go on naming one,
 * the later start was dropped, as by a restore or confirm-loss. */
static bool may_be_outdated(struct holder_watcher *w, const struct holder *holder)
{
	if (holder->fence == 0 || holder->fence >= w->highest_fence) {
		w->lower_since_ms = 0;
		return false;
	}
	if (w->lower_since_ms == 0)
		w->lower_since_ms = monotonic_ms();
	return monotonic_ms() < w->lower_since_ms + DEPOSED_MAX_MS;
}

/* A new director may not know the holder's address yet. */
static void take_holder(struct holder_watcher *w, const struct holder *holder)
{
	if (may_be_outdated(w, holder) || (holder->fence != 0 && !holder->ip[0]))
		return;
	if (holder->fence != 0)
		w->highest_fence = holder->fence;
	w->present = *holder;
	w->has_state = true;
}

/* The cluster knows an account only once it has been used there. */
static bool may_await_owner(const struct holder_watcher *w)
{
	return w->contact.was_connected || (!w->client->remote && getpwnam(w->query->owner));
}

static int handle_error(struct holder_watcher *w, int code)
{
	struct client *c = w->client;
	const enum rpc_error_kind kind = c->fd >= 0 ? c->error_kind : RPC_ERROR_OTHER;

	/* UPGRADE_FROM(0.6.0): only its nodes lack the request. */
	if (kind == RPC_ERROR_UNSUPPORTED)
		return fail(code,
			    "upgrade the cluster first: --holder needs every node to run %s or "
			    "later; `witan members -o wide` has their versions",
			    schema_version_release(SCHEMA_ALWAYS));
	if (kind != RPC_ERROR_NOT_FOUND || !may_await_owner(w))
		return watcher_handle_error(&w->contact, c, code);
	watcher_note_answer(&w->contact);
	take_holder(w, &(struct holder){0});
	return EXIT_OK;
}

static int poll_holder(struct holder_watcher *w)
{
	struct client *c = w->client;
	AUTO_TABLE table = {0};
	struct bytes body;
	int code = watcher_connect(c, w->config);

	if (code == EXIT_OK)
		code = client_try(c, RPC_HOLDERS, id_none,
				  ARGUMENTS(holders_query_encode, w->query), RESPONSE_TIMEOUT_MS,
				  &body);
	if (wakeup_stop_requested)
		return EXIT_OK;
	if (code != EXIT_OK) {
		w->lower_since_ms = 0;
		return handle_error(w, code);
	}
	if (table_decode(body, &table) != OK)
		return fail_bad_response();
	const struct holder holder = find_holder(&table);

	watcher_note_answer(&w->contact);
	take_holder(w, &holder);
	return EXIT_OK;
}

static json_t *holder_to_json(const struct holder *holder)
{
	if (holder->fence == 0)
		return json_null();
	json_t *object = json_object();

	json_add_member(object, "job", json_from_string(holder->job));
	json_add_member(object, "worker", render_json_text_or_null(holder->worker));
	json_add_member(object, "ip", render_json_text_or_null(holder->ip));
	json_add_member(object, "fence", json_from_u64(holder->fence));
	return object;
}

static void write_input(const struct holder_watcher *w, FILE *out)
{
	json_t *input = json_object();

	json_add_member(input, "initial", json_boolean(!w->has_delivered));
	json_add_member(input, "name", render_json_text_or_null(w->query->name));
	json_add_member(input, "holder", holder_to_json(&w->present));
	json_add_member(input, "previous", holder_to_json(&w->delivered));
	render_json_line(input, out);
}

/* A failed run may have applied a change in part, so it is repeated even if that was undone. */
static bool is_due(const struct holder_watcher *w)
{
	if (w->retry.failures > 0)
		return monotonic_ms() >= w->retry.due_ms;
	return w->has_state && (!w->has_delivered || w->present.fence != w->delivered.fence);
}

static void deliver(struct holder_watcher *w)
{
	FILE *input = handler_open_input();

	if (input)
		write_input(w, input);
	const bool has_failed = !handler_run(w->handler, input);

	if (wakeup_stop_requested ||
	    (has_failed && handler_plan_retry(w->handler, &w->retry, UINT32_MAX, RETRY_MAX_MS, "")))
		return;
	w->retry = (struct handler_retry){0};
	w->delivered = w->present;
	w->has_delivered = true;
}

int holder_watcher_run(struct client *client, const struct config *config,
		       const struct holders_query *query, struct handler *handler)
{
	struct holder_watcher w = {
		.client = client, .config = config, .query = query, .handler = handler};

	while (!wakeup_stop_requested) {
		const int code = poll_holder(&w);

		if (code != EXIT_OK)
			return code;
		if (!wakeup_stop_requested && is_due(&w))
			deliver(&w);
		else
			wakeup_wait(-1, monotonic_ms() + POLL_INTERVAL_MS);
	}
	return EXIT_OK;
}
