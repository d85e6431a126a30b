/* Compares a flow with the quotas for results that are full. */
#include "sched/director/placement/result_room.h"

#include "core/base/grow.h"

static bool saves_results(const struct job_flow *flow)
{
	return (flow->job_class->required_capabilities & NEEDS_RESULT_ROOM) != 0;
}

const struct owner_records *result_room_find_full_records(const struct worker_table *table,
							  const struct job_flow *flow)
{
	const uint32_t hash = flow->submitter->owner->key_hash;
	uint32_t i;

	LOWER_BOUND(i, 0, table->full_record_count, table->full_records[i].owner_hash < hash);
	if (i < table->full_record_count && table->full_records[i].owner_hash == hash)
		return &table->full_records[i];
	return NULL;
}

static int compare_quota(const struct full_quota *quota, struct id worker, uint32_t owner_hash)
{
	const int order = id_compare(&quota->worker, &worker);

	if (order != 0)
		return order;
	return (quota->owner_hash > owner_hash) - (quota->owner_hash < owner_hash);
}

const struct full_quota *result_room_find_full_quota(const struct full_quotas *quotas,
						     struct id worker, const struct job_flow *flow)
{
	const uint32_t hash = flow->submitter->owner->key_hash;
	uint32_t i;

	LOWER_BOUND(i, 0, quotas->count, compare_quota(&quotas->items[i], worker, hash) < 0);
	if (i < quotas->count && compare_quota(&quotas->items[i], worker, hash) == 0)
		return &quotas->items[i];
	return NULL;
}

static enum result_shortage shortage_for_packing(const struct full_quota *quota)
{
	if (!quota->blocks_packing)
		return SHORTAGE_NONE;
	return quota->shortage != SHORTAGE_NONE ? SHORTAGE_PACKED_RESULTS : SHORTAGE_PACKING_PAUSE;
}

enum result_shortage result_room_check_quotas(const struct full_quotas *quotas, struct id worker,
					      const struct job_flow *flow)
{
	const struct full_quota *quota = result_room_find_full_quota(quotas, worker, flow);
	const bool is_dependent = flow->job_class->required_capabilities & NEEDS_ROOM_AS_DEPENDENT;

	if (!quota)
		return SHORTAGE_NONE;
	if (flow->needs_output_room && quota->is_output_full)
		return SHORTAGE_OUTPUT;
	if (saves_results(flow) && flow->job_class->size.is_packing_job)
		return shortage_for_packing(quota);
	if (!saves_results(flow) || (is_dependent && quota->admits_dependents))
		return SHORTAGE_NONE;
	return quota->shortage;
}

bool result_room_is_needed(const struct job_flow *flow)
{
	return saves_results(flow) || flow->needs_output_room;
}

enum result_shortage result_room_check(const struct worker_table *table,
				       const struct worker_entry *worker,
				       const struct job_flow *flow)
{
	if (flow && flow->job_class->size.is_packing_job)
		return worker->packing_pause_end_us != 0
			       ? SHORTAGE_PACKING_PAUSE
			       : result_room_check_quotas(&table->full_quotas, worker->id, flow);
	if (!flow || !result_room_is_needed(flow))
		return SHORTAGE_NONE;
	if (flow->lacks_output_records)
		return SHORTAGE_OUTPUT_RECORDS;
	if (saves_results(flow) && result_room_find_full_records(table, flow))
		return SHORTAGE_RECORDS;
	return result_room_check_quotas(&table->full_quotas, worker->id, flow);
}

const char *result_shortage_text(enum result_shortage shortage)
{
	static const char *const texts[] = {
		[SHORTAGE_NONE] = "",
		[SHORTAGE_OWNER_QUOTA] = "the owner's quota for results is full",
		[SHORTAGE_WORKER_QUOTA] = "the owner's share of all results is full",
		[SHORTAGE_RECORDS] =
			"the owner's jobs with results fill their share of the cluster state",
		[SHORTAGE_OUTPUT] = "the owner's quota for arrays' unread output is full",
		[SHORTAGE_OUTPUT_RECORDS] =
			"the owner's arrays with unread output fill their share of the state",
		[SHORTAGE_PACKED_RESULTS] =
			"the owner's quota is full, with the results of an earlier fetch-ID job",
		[SHORTAGE_PACKING_PAUSE] = "it is being drained, and so pauses between fetches",
	};

	return texts[shortage];
}
