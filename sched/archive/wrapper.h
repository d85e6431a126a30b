/* Runs a job that has files: unpacks its upload, feeds its standard input and packs its results. It
 * is the job's first process, with the job's user and limits. See sched/proto/job_files.h. */
#ifndef SCHED_ARCHIVE_WRAPPER_H
#define SCHED_ARCHIVE_WRAPPER_H

/* `plan` is the value of FILES_VARIABLE. Ends like the command, or with 125 if only the files
 * failed. */
int wrapper_run(const char *plan, char **argv);

#endif
