/* Job sizes in the simulator, and the invariant that no worker is ever over-reserved. The check
 * reads committed job records and the hosts' settings, and shares no code with placement. */
#pragma once

#include "test/sim/sim.h"

#define HOST_GPU_COUNT 3u

/* Enable the check. Every host needs `cpus` and `memory`. */
void reservations_open(struct sim *s);
void reservations_close(struct sim *s);
/* Give the hosts different capacities, and enable the check. */
void reservations_vary(struct sim *s);

/* These do nothing unless the check is enabled. */
void reservations_draw_size(struct sim *s, struct job_spec *spec);
void reservations_record(struct sim *s, const struct job *job);

uint64_t reservations_cpu_percent(const struct sim *s);

/* `--saturate`: keep the queue full of mixed sizes, and print the share of CPU that is reserved. */
bool saturate_run(uint64_t seed, uint32_t workers, uint64_t seconds);
/* The worker's settings if the job has it to itself, and otherwise NULL. */
const struct config *reservations_whole_worker(struct sim *s, const struct job *job,
					       struct id worker);
