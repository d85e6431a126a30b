/* Runs fair share on the active director (sched/director/model/fair_share.h), and stores each
 * owner's use about once a minute, for the next director to continue from. */
#pragma once

#include <stdint.h>

struct director;

struct share_records_state {
	uint64_t next_charge_us;
	uint64_t next_save_us;
	uint64_t workers_version; /* when the capacity was added up */
};

/* Start or stop fair share, or change its half-life. Call when the defaults or `serving` change. */
void share_records_configure(struct director *d);
/* Add the use of a login to the account that it was linked to. */
void share_records_move_use(struct director *d, const char *from_key, const char *to_key);
/* Call before jobs are assigned. */
void share_records_turn(struct director *d);
