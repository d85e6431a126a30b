/* The rule for keeping result files, as a model that shares no code with witan:
 *
 *     A job's results are needed until their owner confirms or deletes them, and while a dependent
 *     needs them. The owner's need also ends with a term: output_keep_s from the job's end if that is
 *     set, an hour from a plain download, and otherwise seven days from a read. Terms count only the
 *     time during which the cluster ran.
 *
 *     Those that a job with a checkpoint has saved so far are kept while it waits, and are its results
 *     if it ends then. While it runs again, their copy can be evicted.
 *
 * Jobs are numbered from 0 in the order of submission, and times are in seconds. What cannot shorten
 * the time has no function here: other jobs, quotas, drains, unforced removals, restarts and clocks.
 * test/lab/jobs/combination/retention_model.py calls these functions too. */
#pragma once

#define MODEL_JOBS_MAX 4096
#define MODEL_NO_INPUT (-1)

enum model_verdict {
	MODEL_NOT_ENDED,
	MODEL_NEEDED,  /* they can be fetched */
	MODEL_COPIED,  /* they use no quota, but can be fetched as long as the job is listed */
	MODEL_UNKNOWN, /* they need not be there, but may use quota */
	MODEL_CACHE,   /* they use no quota */
};

/* Of the files that an unfinished job has saved so far. */
enum model_interim { MODEL_INTERIM_NONE, MODEL_INTERIM_KEPT, MODEL_INTERIM_EVICTABLE };

enum model_outcome { MODEL_SUCCEEDED, MODEL_FAILED, MODEL_CANCELLED };

enum model_read { MODEL_READ_UNCONFIRMED, MODEL_READ_SENT };

/* Forget all jobs. `output_keep_s` is 0 by default. */
void model_reset(double output_keep_s);
/* Returns the job's number. */
int model_submit(int owner, bool replicate, int input, bool takes_all_files);
void model_end(int job, enum model_outcome outcome, double now);
/* Complete means written and synced without a loss, or sent whole to a released client. */
void model_download(int job, int user, bool is_complete);
/* All of the results, without confirming them. */
void model_read(int job, int user, enum model_read read, double now);
/* The cluster was off in between. The times are equal if it has only changed its director. */
void model_interrupt(double from, double to);
/* The next attempt replaces the results, and nothing that was said of them applies to it. */
void model_retry(int job);
void model_delete(int job);
/* The only disk that held the job's results is gone. */
void model_lose(int job);
bool model_is_input(int job);
bool model_has_term(int job);
enum model_verdict model_verdict(int job, double now);

/* An attempt of a job with a checkpoint starts, ends with new files, or ends without. */
void model_start(int job);
void model_save(int job);
void model_wait(int job);
enum model_interim model_interim_verdict(int job);
