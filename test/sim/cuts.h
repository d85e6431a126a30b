/* `sim --cuts`: partial networks among three schedulers and two workers. */
#pragma once

#include "test/sim/sim.h"

/* Even seeds run in secure mode. Every third has schedulers without a worker of their own. */
bool cuts_run(uint64_t seed, const char *store, bool loud);
/* In wire.c. Drops the datagrams from one host to another, until wire_cut() is called for them. */
void wire_block_udp(struct sim *s, uint32_t from, uint32_t to);
