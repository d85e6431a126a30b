/* Sends, keeps and reads the nodes' reports of their problems. */
#include "net/node/problem_reports.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/codec.h"
#include "core/base/crc.h"
#include "core/base/grow.h"
#include "gossip/swim.h"
#include "net/node/internal.h"
#include "net/node/routing.h"
#include "net/transport/link.h"
#include "sched/shared/api/problem_access.h"
#include "sched/shared/api/problem_listing.h"

#define REPEAT_US (15 * SECOND_US)
#define FORGET_US (3 * REPEAT_US)
/* Enough for one entry of each kind that a worker can have. */
#define WORKER_REPORT_MAX (32u << 10)

struct received_report {
	struct id node;
	uint64_t boot;
	uint64_t received_us;
	bool is_director;
	struct problem *problems; /* see problem_access_accept() */
	uint32_t problem_count;
	struct buffer reporters;
};

CODEC(problem_report, FIELD_BOOL(is_director), FIELD_BIN(listing, FRAME_MAX),
      FIELD_BIN(reporters, WORKER_TABLE_MAX * sizeof(struct id)),
      FIELDS_IF_SET(FIELD_BIN(second_listing, FRAME_MAX)));

static void received_report_fini(struct received_report *report)
{
	free(report->problems);
	buffer_fini(&report->reporters);
}

void problem_reports_fini(struct problem_reports *reports)
{
	for (uint32_t i = 0; i < reports->count; i++)
		received_report_fini(&reports->received[i]);
	free(reports->received);
}

/* A node that has failed or restarted no longer has the problems that it reported. */
static bool is_current(const struct node *n, const struct received_report *report)
{
	const struct member *member = swim_find(n->views[VIEW_ALL], report->node);

	return member && member_is_live(member) && member->boot <= report->boot;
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

	if (outbox_has_space(n->effects))
		outbox_frame(n->effects, &(struct peer){.id = scheduler, .addr = info->addr},
			     purpose, FRAME_PROBLEMS, 0, body);
}

static void append_reporters(const struct node *n, struct buffer *ids)
{
	const struct problem_reports *reports = &n->problems.reports;

	for (uint32_t i = 0; i < reports->count; i++) {
		const struct received_report *report = &reports->received[i];

		if (report->problem_count > 0 && !report->is_director && is_current(n, report))
			must_ok(buffer_append(ids, bytes_of(&report->node, sizeof(report->node))));
	}
}

static void send_if_due(struct node *n, const struct problem_list *shared)
{
	struct problem_reports *reports = &n->problems.reports;
	struct problem_report report = {.is_director = n->lifecycle.is_director};
	struct recipients to = {.self = n->identity->id};
	AUTO_BUFFER listing = BUFFER_INIT(FRAME_MAX);
	AUTO_BUFFER reporters = BUFFER_INIT(FRAME_MAX);

	if (shared->count == 0 && !report.is_director && !reports->sent_problems)
		return;
	must_ok(problem_list_encode(shared, &listing));
	if (report.is_director)
		append_reporters(n, &reporters);
	report.listing = buffer_bytes(&listing);
	report.reporters = buffer_bytes(&reporters);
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

/* The position of the node's report, or where it would be inserted. */
static uint32_t position_of(const struct problem_reports *reports, struct id node)
{
	uint32_t low = 0, high = reports->count;

	while (low < high) {
		const uint32_t middle = low + (high - low) / 2;

		if (memcmp(&reports->received[middle].node, &node, sizeof(node)) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

static bool has_report(const struct problem_reports *reports, struct id node)
{
	const uint32_t index = position_of(reports, node);

	return index < reports->count && id_equal(reports->received[index].node, node);
}

/* Takes over `report`. */
static void keep(struct problem_reports *reports, struct received_report report)
{
	const uint32_t index = position_of(reports, report.node);

	if (has_report(reports, report.node)) {
		received_report_fini(&reports->received[index]);
	} else {
		GROW(reports->received, reports->capacity, reports->count + 1, 4);
		memmove(&reports->received[index + 1], &reports->received[index],
			(reports->count - index) * sizeof(report));
		reports->count++;
	}
	reports->received[index] = report;
}

static void forget_old_reports(struct problem_reports *reports, uint64_t now_us)
{
	uint32_t kept = 0;

	for (uint32_t i = 0; i < reports->count; i++) {
		if (now_us >= reports->received[i].received_us + FORGET_US)
			received_report_fini(&reports->received[i]);
		else
			reports->received[kept++] = reports->received[i];
	}
	reports->count = kept;
}

static enum problem_sender sender_of(const struct node *n, const struct event *event,
				     const struct problem_report *report)
{
	/* Gossip may not have told of the sender yet. */
	const struct member *member = swim_find(n->views[VIEW_ALL], event->frame.peer.id);

	if (event->frame.worker_only || (member && !(member->info->roles & ROLE_SCHEDULER)))
		return PROBLEM_SENDER_WORKER;
	return report->is_director ? PROBLEM_SENDER_DIRECTOR : PROBLEM_SENDER_SCHEDULER;
}

/* An empty report is kept too: the director names its sender for a few seconds more. */
void problem_reports_handle_frame(struct node *n, const struct event *event)
{
	struct problem_reports *reports = &n->problems.reports;
	struct problem_report report;
	AUTO_PROBLEMS reported = {0};
	AUTO_PROBLEMS accepted = {0};

	if (!n->director || problem_report_decode(event->frame.body, &report) != OK)
		return;
	const enum problem_sender sender = sender_of(n, event, &report);
	const bool has_room =
		reports->count < WORKERS_MAX || has_report(reports, event->frame.peer.id);

	if (sender == PROBLEM_SENDER_WORKER &&
	    (report.listing.len + report.second_listing.len > WORKER_REPORT_MAX || !has_room))
		return;
	if (problem_list_decode(report.listing, &reported) != OK)
		return;
	if (report.second_listing.len > 0 &&
	    problem_list_decode(report.second_listing, &reported) != OK)
		return;
	problem_list_finish(&reported);
	problem_access_accept(&reported, sender, &accepted);
	struct received_report received = {.node = event->frame.peer.id,
					   .boot = event->frame.boot,
					   .received_us = n->now_us,
					   .is_director = sender == PROBLEM_SENDER_DIRECTOR,
					   .problem_count = accepted.count,
					   .reporters = BUFFER_INIT(FRAME_MAX)};

	/* A copy, because the list has kept the room of the entries that it joined. */
	if (accepted.count > 0) {
		received.problems = must_calloc(accepted.count, sizeof(struct problem));
		memcpy(received.problems, accepted.items, accepted.count * sizeof(struct problem));
	}
	if (received.is_director)
		must_ok(buffer_append(&received.reporters, report.reporters));
	keep(reports, received);
}

/* --- Listing --- */

/* NULL if there is none. */
static const struct received_report *directors_report(const struct node *n)
{
	const struct problem_reports *reports = &n->problems.reports;
	const struct id director = routing_director_id(n);

	if (!has_report(reports, director))
		return NULL;
	const struct received_report *report = &reports->received[position_of(reports, director)];

	return report->is_director && is_current(n, report) ? report : NULL;
}

bool problem_reports_has_full_disk(const struct node *n, struct id node)
{
	const struct problem_reports *reports = &n->problems.reports;

	if (!has_report(reports, node))
		return false;
	const struct received_report *report = &reports->received[position_of(reports, node)];

	for (uint32_t i = 0; i < report->problem_count; i++)
		if (report->problems[i].kind == PROBLEM_DISK_FULL ||
		    report->problems[i].kind == PROBLEM_INODES_FULL)
			return is_current(n, report);
	return false;
}

static void update_unknown_since(struct node *n)
{
	struct problem_reports *reports = &n->problems.reports;

	if (!n->director || n->lifecycle.is_director || directors_report(n))
		reports->unknown_since_us = 0;
	else if (reports->unknown_since_us == 0)
		reports->unknown_since_us = n->wall_us;
}

void problem_reports_list_missing(struct node *n, struct problem_list *list)
{
	const struct received_report *director = directors_report(n);
	const struct bytes ids = director ? buffer_bytes(&director->reporters) : BYTES("");
	struct id id, example = id_none;
	uint32_t count = 0;

	for (size_t at = 0; at + sizeof(id) <= ids.len; at += sizeof(id)) {
		memcpy(&id, ids.data + at, sizeof(id));
		const struct member *member = swim_find(n->views[VIEW_ALL], id);

		if (!member || !member_is_live(member) || id_equal(id, n->identity->id) ||
		    has_report(&n->problems.reports, id))
			continue;
		example = id;
		count++;
	}
	if (count == 0)
		return;
	struct problem *problem =
		problem_add(list, PROBLEM_UNKNOWN, "unreachable nodes",
			    "the problems of %u node(s), such as %s, have not reached %s", count,
			    swim_node_info(n->views[VIEW_ALL], example)->name, n->info.name);

	snprintf(
		problem->remedy, sizeof(problem->remedy),
		"see `witan status` on the director; `witan doctor` on such a node tests the path");
}

/* Of two nodes with one identity, only the one with the older boot notices the other. */
static bool is_from_older_boot(const struct node *n, const struct received_report *report)
{
	const struct member *member = swim_find(n->views[VIEW_ALL], report->node);

	return member && member_is_live(member) && member->boot > report->boot;
}

static void list_report(struct node *n, const struct received_report *report,
			struct problem_list *list)
{
	const struct node_info *info = swim_node_info(n->views[VIEW_ALL], report->node);

	for (uint32_t i = 0; i < report->problem_count; i++) {
		struct problem problem = report->problems[i];

		if (problem.kind != PROBLEM_CLONED && is_from_older_boot(n, report))
			continue;
		if (problem.subject[0] == '\0') {
			memcpy(problem.subject, info->name, sizeof(info->name));
			problem.node = report->node;
		} else if (report != directors_report(n)) {
			continue;
		}
		problem_list_put(list, &problem);
	}
}

void problem_reports_list(struct node *n, struct problem_list *list)
{
	const struct problem_reports *reports = &n->problems.reports;

	for (uint32_t i = 0; i < reports->count; i++)
		if (reports->received[i].problem_count > 0 &&
		    (is_current(n, &reports->received[i]) ||
		     is_from_older_boot(n, &reports->received[i])))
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

		if (!report->is_director)
			continue;
		report->is_director = false;
		for (uint32_t k = 0; k < report->problem_count; k++)
			if (report->problems[k].subject[0] != '\0')
				problem_list_put(list, &report->problems[k]);
	}
}

void problem_reports_turn(struct node *n, const struct problem_list *found)
{
	struct problem_reports *reports = &n->problems.reports;
	AUTO_PROBLEMS shared = {0};

	forget_old_reports(reports, n->now_us);
	update_unknown_since(n);
	for (uint32_t i = 0; i < found->count; i++)
		if (found->items[i].due_us <= n->now_us &&
		    problem_describe(found->items[i].kind)->scope != PROBLEM_SCOPE_VIEW)
			problem_list_put(&shared, &found->items[i]);
	problem_list_finish(&shared);
	if (!node_is_member_only(n)) /* its problems stop no work */
		send_if_due(n, &shared);
	reports->checked_us = n->now_us;
	reports->was_director = n->lifecycle.is_director;
}
