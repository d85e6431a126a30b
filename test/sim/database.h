/* The simulated external database: a model from test/database, the network to it, and its faults.
 * It replays every write into the record of what was committed. */
#pragma once

#include "test/sim/sim.h"

/* Give the cluster a database, before any host starts. Returns false for an unknown back end. */
bool sim_database_open(struct sim *s, const char *name);
void sim_database_close(struct sim *s);

void sim_database_send(struct sim *s, const struct host *h, const struct effect *effect);
void sim_database_serve(struct sim *s, const struct happening *request);
void sim_database_deliver(struct sim *s, struct host *h, const struct happening *response);

/* Start a fault for one host, or for all if `h` is NULL: refuse, drop, late, slow, overloaded or
 * read-only. */
void sim_database_fault(struct sim *s, const struct host *h, const char *name, uint64_t for_us);
/* Start a random fault, which may concern only `h`. */
void sim_database_random_fault(struct sim *s, const struct host *h);
