/* Secure mode for simulated clusters. Hosts start with credentials, as if they had enrolled. */
#pragma once

#include "test/sim/sim.h"

/* Call before anything else uses s->ring. */
void secure_open(struct sim *s);
void secure_close(struct sim *s);
/* Put credentials on a disk that has none. Does nothing without secure_open(). */
void secure_enrol(struct sim *s, struct host *h);
/* A valid certificate for any key. */
struct certificate secure_certify(const struct sim *s, const uint8_t key[32], uint8_t roles);
/* Where a user who would have used `h` goes: a worker of a secure cluster serves no users. */
struct host *secure_user_host(struct sim *s, struct host *h);
