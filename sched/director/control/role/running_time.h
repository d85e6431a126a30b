/* A clock that advances only while a director serves. The terms of files are measured on it, so
 * neither an outage nor a wrong wall clock ends one.
 *
 * It begins at the latest timestamp in the state, and so can also be compared with the wall-clock
 * expiry of results that ended below SCHEMA_TERMS. From then on it follows the monotonic clock. It is
 * stored once a minute, and only while a term is running. A new director continues from the stored
 * time, which makes terms up to a minute longer. */
#pragma once

#include <stdint.h>

#include "sched/director/control/module.h"

#define RUNNING_TIME_INTERVAL_US UINT64_C(60000000)

struct director;

/* One advances the clock, and the other stores it when the director may commit. */
extern const struct director_module running_time_module, stored_running_time_module;

uint64_t running_time_us(const struct director *d);
/* The same, for a record that is staged next. The clock is stored with it. Needs SCHEMA_TERMS. */
uint64_t running_time_stamp(struct director *d);
/* When the clock reaches `time_us` by the wall clock, if the cluster keeps running. */
uint64_t running_time_to_wall_us(const struct director *d, uint64_t time_us);
