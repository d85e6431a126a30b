/* Debian's gearmand doing the same work: its workers start /bin/true for each job, its clients wait for each result. */
#pragma once

#include <stdint.h>
#include <sys/types.h>

#define GEARMAN_CLIENTS 8u /* each has one job under way */

struct gearman {
	pid_t server;
	pid_t worker[4];
	char port[8];
};

/* False when it is not installed. */
bool gearman_start(struct gearman *g);
void gearman_stop(struct gearman *g);
/* Jobs a second. */
double gearman_run(const struct gearman *g, uint32_t jobs);
