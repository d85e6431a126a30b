/* Sends, keeps and reads the nodes' reports of their problems. */
#include "net/node/problem_reports.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/codec.h"
#include "core/base/crc.h"
#include "core/base/grow.h"
#include "gossip/swim.h"
#include "net/node/internal.h"
#include "net/node/routing.h"
#include "net/transport/link.h"
#include "sched/api/problem_listing.h"

#define REPEAT_US (15 * SECOND_US)
#define FORGET_US (3 * REPEAT_US)
/* Enough for one entry of each kind that a worker can have. */
#define WORKER_REPORT_MAX  (32u << 10)
#define RECEIVED_BYTES_MAX (64u << 20)

struct received_report {
	struct id node;
	uint64_t boot;
	uint64_t received_us;
	bool is_director;
	struct buffer listing;
};

CODEC(problem_report, FIELD_BOOL(is_director), FIELD_BIN(listing, FRAME_MAX));

void problem_reports_fini(struct problem_reports *reports)
{
	for (uint32_t i = 0; i < reports->count; i++)
		buffer_fini(&reports->received[i].listing);
	free(reports->received);
}

/* --- Sending --- */

struct recipients {
	struct id self;
	struct id *ids;
	uint32_t count, capacity;
	uint32_t digest; /* changes when one restarts, and so has lost the report */
};

static void add_scheduler(void *context, const struct member *member)
{
	struct recipients *to = context;

	if (!(member->info->roles & ROLE_SCHEDULER) || id_equal(member->info->id, to->self))
		return;
	GROW(to->ids, to->capacity, to->count + 1, 8);
	to->ids[to->count++] = member->info->id;
	to->digest += (uint32_t)(id_hash(member->info->id) + member->boot);
}

static void send_report(struct node *n, struct id scheduler, struct bytes body)
{
	const struct node_info *info = swim_node_info(n->views[VIEW_ALL], scheduler);
	/* A link for gossip closes when it is idle. */
	const enum link_purpose purpose =
		links_is_connected(n->links, scheduler) ? PURPOSE_RPC : PURPOSE_GOSSIP;

	if (node_version_reports_problems(info->version) && outbox_has_space(n->effects))
		outbox_frame(n->effects, &(struct peer){.id = scheduler, .addr = info->addr},
			     purpose, FRAME_PROBLEMS, 0, body);
}

static void send_if_due(struct node *n, const struct problem_list *shared)
{
	struct problem_reports *reports = &n->problems.reports;
	struct problem_report report = {.is_director = n->lifecycle.is_director};
	struct recipients to = {.self = n->identity->id};
	AUTO_BUFFER listing = BUFFER_INIT(FRAME_MAX);

	if (shared->count == 0 && !report.is_director && !reports->sent_problems)
		return;
	must_ok(problem_list_encode(shared, &listing));
	report.listing = buffer_bytes(&listing);
	swim_for_each(n->views[VIEW_ALL], add_scheduler, &to);
	const struct bytes body = OUTBOX_ENCODE(n->effects, problem_report_encode, &report);
	const uint32_t digest = crc32c(to.digest, body);

	if (digest != reports->sent_digest || n->now_us >= reports->sent_us + REPEAT_US) {
		for (uint32_t i = 0; i < to.count; i++)
			send_report(n, to.ids[i], body);
		reports->sent_us = n->now_us;
		reports->sent_digest = digest;
	}
	reports->sent_problems = shared->count > 0;
	free(to.ids);
}

/* --- Receiving --- */

static void forget(struct problem_reports *reports, uint32_t index)
{
	buffer_fini(&reports->received[index].listing);
	reports->received[index] = reports->received[--reports->count];
}

void problem_reports_handle_frame(struct node *n, const struct event *event)
{
	struct problem_reports *reports = &n->problems.reports;
	const struct member *member = swim_find(n->views[VIEW_ALL], event->frame.peer.id);
	struct received_report received = {.node = event->frame.peer.id,
					   .boot = event->frame.boot,
					   .received_us = n->now_us,
					   .listing = BUFFER_INIT(FRAME_MAX)};
	struct problem_report report;
	struct listing_cursor cursor;
	size_t total_bytes = 0;

	if (!n->director || problem_report_decode(event->frame.body, &report) != OK ||
	    listing_cursor_init(report.listing, &cursor) != OK)
		return;
	/* Gossip may not have told of the sender yet. */
	received.is_director = report.is_director && !event->frame.worker_only &&
			       (!member || (member->info->roles & ROLE_SCHEDULER));
	for (uint32_t i = reports->count; i-- > 0;) {
		if (id_equal(reports->received[i].node, received.node))
			forget(reports, i);
		else
			total_bytes += reports->received[i].listing.len;
	}
	if (!received.is_director &&
	    (cursor.row_count == 0 || report.listing.len > WORKER_REPORT_MAX ||
	     total_bytes > RECEIVED_BYTES_MAX))
		return;
	must_ok(buffer_append(&received.listing, report.listing));
	GROW(reports->received, reports->capacity, reports->count + 1, 4);
	reports->received[reports->count++] = received;
}

/* A node that has failed or restarted no longer has the problems that it reported. */
static bool is_current(const struct node *n, const struct received_report *report)
{
	const struct member *member = swim_find(n->views[VIEW_ALL], report->node);

	return member && member_is_live(member) && member->boot <= report->boot;
}

static bool is_from_director(const struct node *n, const struct received_report *report)
{
	return report->is_director && id_equal(report->node, routing_director_id(n));
}

static bool knows_directors_part(const struct node *n)
{
	const struct problem_reports *reports = &n->problems.reports;

	for (uint32_t i = 0; i < reports->count; i++)
		if (is_from_director(n, &reports->received[i]) &&
		    is_current(n, &reports->received[i]))
			return true;
	return n->lifecycle.is_director;
}

static void update_unknown_since(struct node *n)
{
	struct problem_reports *reports = &n->problems.reports;

	if (!n->director || knows_directors_part(n))
		reports->unknown_since_us = 0;
	else if (reports->unknown_since_us == 0)
		reports->unknown_since_us = n->wall_us;
}

/* Apart from the director, a node can speak only of itself. */
static void list_report(struct node *n, const struct received_report *report,
			struct problem_list *list)
{
	const bool is_director = is_from_director(n, report);
	const struct node_info *info = swim_node_info(n->views[VIEW_ALL], report->node);
	AUTO_PROBLEMS entries = {0};

	if (problem_list_decode(buffer_bytes(&report->listing), &entries) != OK)
		return;
	problem_list_finish(&entries);
	for (uint32_t i = 0; i < entries.count; i++) {
		struct problem *problem = &entries.items[i];
		const enum problem_scope scope = problem_describe(problem->kind)->scope;

		if (is_director &&
		    (scope == PROBLEM_SCOPE_DIRECTOR || problem->kind == PROBLEM_OTHER)) {
			problem_list_put(list, problem);
		} else if (scope == PROBLEM_SCOPE_NODE) {
			memcpy(problem->subject, info->name, sizeof(info->name));
			problem->node = report->node;
			problem->count = 1;
			problem_list_put(list, problem);
		}
	}
}

void problem_reports_list(struct node *n, struct problem_list *list)
{
	const struct problem_reports *reports = &n->problems.reports;

	for (uint32_t i = 0; i < reports->count; i++)
		if (is_current(n, &reports->received[i]))
			list_report(n, &reports->received[i], list);
	update_unknown_since(n);
	if (reports->unknown_since_us != 0)
		problem_add(list, PROBLEM_UNKNOWN, "director",
			    "no director has reported on jobs, the calendar and the workers' "
			    "connections")
			->since_us = reports->unknown_since_us;
}

void problem_reports_take_directors(struct problem_reports *reports, struct problem_list *list)
{
	for (uint32_t i = 0; i < reports->count; i++) {
		struct received_report *report = &reports->received[i];
		AUTO_PROBLEMS entries = {0};

		if (!report->is_director ||
		    problem_list_decode(buffer_bytes(&report->listing), &entries) != OK)
			continue;
		report->is_director = false;
		problem_list_finish(&entries);
		for (uint32_t k = 0; k < entries.count; k++)
			if (problem_describe(entries.items[k].kind)->scope ==
			    PROBLEM_SCOPE_DIRECTOR)
				problem_list_put(list, &entries.items[k]);
	}
}

void problem_reports_turn(struct node *n, const struct problem_list *found)
{
	struct problem_reports *reports = &n->problems.reports;
	AUTO_PROBLEMS shared = {0};

	for (uint32_t i = reports->count; i-- > 0;)
		if (n->now_us >= reports->received[i].received_us + FORGET_US)
			forget(reports, i);
	update_unknown_since(n);
	for (uint32_t i = 0; i < found->count; i++)
		if (found->items[i].due_us <= n->now_us &&
		    problem_describe(found->items[i].kind)->scope != PROBLEM_SCOPE_VIEW)
			problem_list_put(&shared, &found->items[i]);
	problem_list_finish(&shared);
	send_if_due(n, &shared);
	reports->checked_us = n->now_us;
	reports->was_director = n->lifecycle.is_director;
}
