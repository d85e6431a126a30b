/* Warnings from the processes that run a job. They go to the log that `witan logs` shows, because
 * programs read the script's output and error files. */
#pragma once

/* Call before standard error is redirected. Children inherit the log until they execute a program. */
void slurm_job_log_open(void);
void slurm_job_log_warn(const char *format, ...) __attribute__((format(printf, 1, 2)));
