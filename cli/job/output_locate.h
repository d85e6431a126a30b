/* Who still has what an attempt wrote, when the job's record names another worker by now: all that can be reached are asked at once. */
#ifndef CLI_JOB_OUTPUT_LOCATE_H
#define CLI_JOB_OUTPUT_LOCATE_H

#include <stdbool.h>

#include "cli/client/local.h"
#include "sched/proto/worker_protocol.h"

/* False: nobody has it. What else was under way on the client is forgotten. */
bool output_locate(struct client *c, struct attempt attempt, struct id *worker);

#endif
