/* Named schedules in which replicas lose synced data. */
#pragma once

#include "test/proof/world.h"

void schedule_damaged_sole_voter(struct world *w);
void schedule_damaged_older_file(struct world *w);
void schedule_damaged_voter(struct world *w);
void schedule_damaged_everywhere(struct world *w);
