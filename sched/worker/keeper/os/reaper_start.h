#pragma once

/* Fork, and turn the parent into the child's reaper (sched/worker/os/reaper_protocol.h). Returns true in the child, which has
 * a session of its own, and false if there is none. */
bool reaper_start(void);
