/* Lists the jobs with `always`. It shows committed records, so a fence in it is never given again. */
#include "sched/director/control/context.h"
#include "sched/director/control/jobs/always_jobs.h"
#include "sched/director/control/reply.h"
#include "sched/director/control/txn.h"
#include "sched/director/rpc/handlers.h"
#include "sched/shared/api/holders.h"
#include "sched/shared/auth/account_records.h"

/* A frame has room for this many rows. Only `witan status` asks for all names, and it shows a few. */
#define ROWS_MAX 1024u

struct holder_row {
	const struct director *d;
	const struct job *job;
	struct owner owner;
	const struct worker_entry *worker; /* NULL while the job has no attempt */
};

static struct listing_cell holder_cell(struct buffer *scratch, const void *data, uint32_t column)
{
	const struct holder_row *row = data;
	const struct job *job = row->job;
	char name[NAME_MAX_LEN + 1];

	switch ((enum holder_column)column) {
	case HOLDER_NAME:
		return cell_text(scratch, job->spec.name);
	case HOLDER_OWNER:
		return cell_text(scratch, owner_text(row->d->map, &row->owner).s);
	case HOLDER_JOB:
		return cell_text(scratch, id_text(job->id).s);
	case HOLDER_STATE:
		return cell_text(scratch, job_state_name(job->state));
	case HOLDER_WORKER:
		return row->worker ? cell_text(scratch, worker_entry_name(row->worker, name))
				   : cell_nil();
	case HOLDER_IP:
		return row->worker && !addr_is_none(row->worker->addr)
			       ? cell_text(scratch, addr_ip_text(row->worker->addr).s)
			       : cell_nil();
	case HOLDER_FENCE:
		return cell_if(row->worker != NULL, cell_number(job->always.fence));
	case HOLDER_RESTARTS:
		return cell_number(job->always.restarts);
	}
	return cell_nil();
}

static void add_row(const struct director *d, struct listing_builder *listing,
		    const struct job_entry *entry, const struct job *job)
{
	struct holder_row row = {.d = d, .job = job, .owner = OWNER_OF(d->map, job)};

	if (entry->pending_submit)
		return;
	if (job_state_is_assigned(job->state))
		row.worker = worker_table_find(&d->workers, job->worker);
	listing_add_row(listing, holder_cell, &row);
}

static void add_all(const struct director *d, struct listing_builder *listing)
{
	const struct always_list *list = &d->jobs.always;
	struct job job;

	for (uint32_t i = 0; i < list->count && i < ROWS_MAX; i++)
		if (txn_read_job(d, list->entries[i], &job) == OK)
			add_row(d, listing, list->entries[i], &job);
}

static void add_named(const struct director *d, struct listing_builder *listing,
		      const struct owner *owner, const char *name)
{
	const struct job_entry *entry;
	uint32_t position = 0;
	struct job job;

	while ((entry = always_jobs_next_named(d, owner->key, name, &position, &job)))
		add_row(d, listing, entry, &job);
}

/* owner_parse() takes any other name for an account. */
static bool is_known(const struct director *d, const struct owner *owner)
{
	struct account_record account;

	return !owner->account[0] || owner->uid == 0 ||
	       account_record_read(d->map, owner->account, &account) ||
	       owner_table_find(&d->jobs.fair_queue.owners, owner->key) != NULL;
}

void rpc_list_holders(struct director *d, const struct rpc_request *request,
		      const struct reply_target *reply)
{
	struct owner owner = owner_of_caller(d->map, &reply->caller);
	struct listing_builder listing;
	struct holders_query query;

	if (!DECODE_OR_REFUSE(d, request, reply, holders_query_decode, &query))
		return;
	if (query.owner[0] && !owner_parse(d->map, query.owner, &owner)) {
		reply_refuse(d, reply, EXIT_USAGE, OWNER_RULE);
		return;
	}
	if (query.owner[0] && !is_known(d, &owner)) {
		reply_not_found(
			d, reply,
			"the cluster has no user or token `%s`, and no account of that name "
			"has used it",
			query.owner);
		return;
	}
	listing_init_view(&listing, &holder_view, request, FRAME_MAX / 2);
	if (query.name[0])
		add_named(d, &listing, &owner, query.name);
	else
		add_all(d, &listing);
	reply_listing(d, reply, &listing);
}
