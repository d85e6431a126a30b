/* When the keeper will stop the running attempts if no director renews their lease.
 *
 * The keeper enforces that by itself. The agent follows the same terms only to tell the operator. */
#pragma once

#include "sched/shared/proto/messages/lease_terms.h"

struct problem_list;
struct worker;

/* Per attempt. All times are CLOCK_BOOTTIME, or 0. */
struct outage_deadline {
	uint64_t grace_until_us, extended_until_us;
	uint64_t listed_us; /* from the keeper's inventory; UINT64_MAX if it needs no lease */
};

/* Call with the terms that go to the keeper. */
void outage_deadline_apply_terms(struct worker *w, const struct lease_terms *terms,
				 uint64_t from_us);
/* For a worker that has no director. */
void outage_deadline_list_problem(const struct worker *w, uint64_t now_us, uint64_t wall_us,
				  struct problem_list *list);
