/* Serves one connection from the keeper. It is the parent of one job at a time and adopts the job's
 * orphans, so all its descendants are that job's. */
#pragma once

/* Returns the exit code, once the connection is closed and the job is killed. */
int supervisor_main(int fd, const char *config_path);
