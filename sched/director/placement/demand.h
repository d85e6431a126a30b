/* What the queued jobs would take now if there were enough workers. */
#pragma once

struct job_index;

/* Set the `demand` of every group. Visits each queued job. */
void demand_update(const struct job_index *index);
