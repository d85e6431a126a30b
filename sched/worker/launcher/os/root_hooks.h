/* Runs the prolog and the epilog as root, with the commands from root's configuration file.
 *
 *     LAUNCHER_DIR/hooks/DIGEST    an attempt that needs its epilog; empty until its prolog succeeds
 *
 * Only a valid ticket creates the file, whose name is the digest that the ticket covers. The file then
 * stands in for the ticket, which has expired or is from an earlier boot by the time of the epilog.
 * So for each ticket the prolog succeeds at most once, and so does the epilog. */
#pragma once

#include "sched/worker/launcher/os/job_start.h"

/* Handle LAUNCHER_PROLOG or LAUNCHER_EPILOG, and block until the hook has ended. It is killed when
 * `connection` becomes readable, or `signal_fd` yields SIGTERM. Returns LAUNCHER_READY for a success,
 * LAUNCHER_FAILED if it may be repeated, and LAUNCHER_REFUSED for a bad order. */
struct launcher_reply root_hooks_run(struct job_starter *s, const struct launcher_request *request,
				     int connection, int signal_fd);
