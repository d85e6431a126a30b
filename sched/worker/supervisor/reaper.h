#pragma once

/* `witan-image reap KEEPER_PID`; see sched/worker/os/reaper_protocol.h. Returns the exit code. */
int reaper_main(const char *keeper_pid);
