/* A PMI-1 server on loopback, at which each MPICH program that connects is a world of one rank.
 *
 * MPICH would need no server for that, but from version 4.3 it refuses to run without one if it
 * sees the variables of PMIx, which Open MPI 4 needs in a step. PMI_FD would serve only one program,
 * and would not reach it through a wrapper that closes descriptors. */
#pragma once

#include <stdint.h>

/* Serves from other threads until the process ends. Returns the port, or 0 with errno set. */
uint16_t pmi_port_start(void);
