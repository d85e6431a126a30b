/* Cleanup of orphaned processes, for a subreaper (PR_SET_CHILD_SUBREAPER). */
#ifndef CLI_SETUP_REAPER_H
#define CLI_SETUP_REAPER_H

#include <stdint.h>

/* Send SIGKILL to all current children and return their number. Their own children are then
 * reparented to us, so reap and repeat until this returns 0. */
uint32_t reaper_kill_children(void);

#endif
