/* Warnings from the processes that run a job. Programs read the job's output and error files, so a
 * warning goes to the log that `witan logs` shows. A copy is held for the standard error of the script
 * or step, in case that fails.
 *
 * srun cannot write to the log. It sends its own warnings with the step, and gets those of each node
 * back in SLURM_WARNINGS. Children share the log and the held warnings until they execute a program. */
#pragma once

#include "core/base/bytes.h"

/* Call before standard error is redirected. Without it, the log is standard error. */
void slurm_job_log_open(void);
void slurm_job_log_write(struct bytes lines);
/* Writes the warning, and holds it. */
void slurm_job_log_warn(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* Start to hold warnings, without those of the parent. */
void slurm_job_log_start_holding(void);
/* Drop the held warnings, and hold no further ones. */
void slurm_job_log_stop_holding(void);
void slurm_job_log_hold(struct bytes lines);
/* Hold what is printed on standard error until the second call, if warnings are held at all. */
void slurm_job_log_begin_capture(void);
void slurm_job_log_end_capture(void);
/* The first 4 KiB of held lines, from the pool of strings.h. Only those stay held. */
const char *slurm_job_log_held(void);
void slurm_job_log_print_held(void);
