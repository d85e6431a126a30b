/* Named schedules in which replicas lose synced data. */
#ifndef TEST_PROOF_DAMAGE_SCHEDULES_H
#define TEST_PROOF_DAMAGE_SCHEDULES_H

#include "test/proof/world.h"

void schedule_damaged_sole_voter(struct world *w);
void schedule_damaged_older_file(struct world *w);
void schedule_damaged_voter(struct world *w);
void schedule_damaged_everywhere(struct world *w);

#endif
