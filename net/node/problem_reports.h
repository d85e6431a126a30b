/* Carries each worker's and scheduler's problems to every scheduler.
 *
 * A report (FRAME_PROBLEMS) has all of its sender's problems, and replaces its previous one. A node
 * sends it when they or the schedulers change, and repeats it while it is not empty. A scheduler
 * forgets a report that is not repeated, so a lost frame only delays the truth.
 *
 * A node without problems sends nothing. Only the director repeats an empty report: without one, a
 * standby says that the director's part of the list is unknown. The director also names the nodes
 * that have reported to it, so a standby knows whose reports it misses. */
#pragma once

#include "core/machine/event.h"
#include "sched/shared/api/problem.h"

struct node;

struct problem_report {
	bool is_director;
	struct bytes listing;   /* see sched/shared/api/problem_listing.h */
	struct bytes reporters; /* from the director: the ids of the nodes that have problems */
	/* UPGRADE_FROM(0.6.0): its nodes send some kinds of problem here. */
	struct bytes second_listing;
};

MUST_USE enum err problem_report_encode(const struct problem_report *report, struct buffer *out);
MUST_USE enum err problem_report_decode(struct bytes body, struct problem_report *out);

struct received_report;

struct problem_reports {
	uint64_t checked_us; /* of the last turn */
	bool was_director;   /* at that time */

	/* The last report that this node sent. */
	uint64_t sent_us;
	uint32_t sent_digest; /* of it and its recipients */
	bool sent_problems;

	/* Schedulers only. */
	struct received_report *received; /* sorted by sender */
	uint32_t count, capacity;
	uint64_t unknown_since_us; /* wall clock; 0 while it has the director's report */
};

void problem_reports_fini(struct problem_reports *reports);
/* Send a report of the finished list `found` if one is due, and forget old ones. */
void problem_reports_turn(struct node *n, const struct problem_list *found);
void problem_reports_handle_frame(struct node *n, const struct event *event);
/* A source of problems: the nodes whose reports have reached the director, but not this standby. */
void problem_reports_list_missing(struct node *n, struct problem_list *list);
/* Whether another node has reported that the disk of its data directory is full. */
bool problem_reports_has_full_disk(const struct node *n, struct id node);
/* Add what the other nodes have reported, or that it is unknown. */
void problem_reports_list(struct node *n, struct problem_list *list);
/* Add the entries that earlier directors reported in that role, once. */
void problem_reports_take_directors(struct problem_reports *reports, struct problem_list *list);
