/* The `witan keeper` process, which performs the I/O for the keeper core.
 *
 * It listens on a Unix socket in the data directory and speaks sched/shared/proto/messages/keeper_protocol.h. It
 * serves one agent at a time, the newest, which must run as the keeper's user or as root. One
 * poll() covers the sockets, signals, inotify and a CLOCK_BOOTTIME timer, so it needs no event
 * library. */
#pragma once

/* Run the keeper and return its exit code.
 *
 *     witan keeper --socket PATH [--node ID] [--cgroup none|auto|PATH] [--user NAME] [--listen FD]
 *     witan keeper --service
 *
 * With --listen it daemonizes and serves that inherited listener; --unit-error TEXT explains why it
 * was not started in its own unit. With --service the agent sends the options (service.h). */
int keeper_main(int argc, char **argv);
