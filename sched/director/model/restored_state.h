/* Adjusts the map from a backup for the time that has passed since, before any director sees it. */
#pragma once

#include "sched/shared/state/kv.h"

/* Drop the records that reserve the director's role for a former scheduler, and keep assignments
 * from being sent again. Returns ERR_VERSION if the state is too new for this program. */
MUST_USE enum err restored_state_prepare(struct kv *map);
