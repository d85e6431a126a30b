/* The listings of workers, with the released order of their columns. */
#include "sched/shared/api/worker_columns.h"

const struct column worker_columns[] = {WORKER_COLUMNS(COLUMN_ENTRY)};
const struct column_view worker_view = {
	VIEW_OF(worker_columns),
	VIEW_ORDER(WORKER_ID, WORKER_NAME, WORKER_ADDRESS, WORKER_STATE_TEXT, WORKER_SLOTS_TEXT,
		   WORKER_JOBS, WORKER_LAST_CONTACT, WORKER_VERSION, WORKER_REASON, WORKER_ENABLED,
		   WORKER_LEASE, WORKER_GOSSIP_STATE, WORKER_STATUS, WORKER_DRAINED,
		   WORKER_SLOTS_USED, WORKER_SLOTS_TOTAL, WORKER_LAST_CONTACT_MS, WORKER_LEASE_MS)};
const struct column_view candidate_view = {
	VIEW_OF(worker_columns), .is_detail = true,
	VIEW_ORDER(CANDIDATE_ANSWER, CANDIDATE_NAME, CANDIDATE_VERDICT, CANDIDATE_REASON,
		   WORKER_SLOTS_TEXT, CANDIDATE_LOAD_TEXT, CANDIDATE_PRIORITY, CANDIDATE_ID,
		   WORKER_STATE_TEXT, CANDIDATE_FITS, CANDIDATE_HAS_LEFT, CANDIDATE_SLOTS_USED,
		   CANDIDATE_SLOTS_TOTAL, CANDIDATE_LOAD)};

const struct column group_columns[] = {GROUP_COLUMNS(COLUMN_ENTRY)};
const struct column_view group_view = {VIEW_OF(group_columns), .json_needs_query = true};

const struct column stats_columns[] = {STATS_COLUMNS(COLUMN_ENTRY)};
const struct column_view stats_view = {VIEW_OF(stats_columns),
				       VIEW_ORDER(STATS_TIME, STATS_INTERVAL_MS)};
