/* Applies the rule of sched/shared/proto/messages/job_authors.h to a flow. */
#include "sched/director/placement/isolation_fit.h"

#include <stdio.h>

#include "core/base/text.h"
#include "sched/director/model/record_authors.h"

bool isolation_fit_is_own(const struct worker_table *table, const struct job_flow *flow,
			  const struct node_user *user)
{
	if (job_authors_are_own(&flow->authors, user))
		return true;
	const struct job_authors authors = record_authors_follow_links(table->map, &flow->authors);

	return job_authors_are_own(&authors, user);
}

/* As with capabilities, a detached worker is not ruled out. */
static bool is_outside_limit(const struct worker_table *table, const struct worker_entry *worker,
			     const struct job_flow *flow)
{
	if (!worker->own_jobs_only || !flow || !worker_entry_is_attached(worker))
		return false;
	/* The launcher starts all but root's, under their own accounts. */
	if ((worker->capabilities & EXEC_CAP_ACCOUNTS) && flow->authors.submitter.uid != 0)
		return false;
	return !isolation_fit_is_own(table, flow, &worker->own_jobs_only->user);
}

bool isolation_fit_fails(const struct worker_table *table, const struct worker_entry *worker,
			 const struct job_flow *flow)
{
	return is_outside_limit(table, worker, flow) && worker->own_jobs_only->cause[0] != '\0';
}

bool isolation_fit_lacks_image_tools(const struct worker_table *table,
				     const struct worker_entry *worker, const struct job_flow *flow)
{
	return (worker->capabilities & EXEC_NO_ISOLATED_IMAGE) &&
	       is_outside_limit(table, worker, flow) &&
	       (flow->job_class->required_capabilities & EXEC_CAP_IMAGE_TOOLS);
}

struct isolation_advice isolation_fit_advice(const struct worker_table *table,
					     const struct worker_entry *worker,
					     const struct job_flow *flow)
{
	const struct job_authors authors = record_authors_follow_links(table->map, &flow->authors);
	const struct node_user *user = &worker->own_jobs_only->user;
	const struct job_author *other =
		job_author_is_own(&authors.submitter, user) ? &authors.writer : &authors.submitter;
	const bool can_link = user->uid != 0 && user->account[0] != '\0';
	struct isolation_advice advice;
	char name[NAME_MAX_LEN + 1];

	/* UPGRADE_FROM(0.6.0): delete this case; only its keeper lacks the capability. */
	if (!(worker->capabilities & EXEC_CAP_INPUT)) {
		snprintf(advice.s, sizeof(advice.s),
			 "the old keeper on %s is replaced once that worker is idle or drained",
			 worker_entry_name(worker, name));
		return advice;
	}
	snprintf(advice.s, sizeof(advice.s), "fix the cause on %s",
		 worker_entry_name(worker, name));
	/* Both alternatives give the job the node's keys. Each follows its condition, so that a text
	 * that is cut short never has one without the other. */
	text_append(advice.s, sizeof(advice.s),
		    "; or if its users trust each other, set job_isolation = no");
	if (!other->is_known)
		text_append(advice.s, sizeof(advice.s), "; or run the changed service again");
	else if (other->login[0] != '\0' && other->account[0] == '\0' && can_link)
		text_append(advice.s, sizeof(advice.s), "; or if the login %s is %s's own, link it",
			    other->login, user->account);
	return advice;
}
