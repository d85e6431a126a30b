/* The jobs of one seed of --retention as their users see them, and their comparison with the model. */
#pragma once

#include "sched/shared/proto/results/results_footer.h"
#include "test/sim/retention_client.h"
#include "test/sim/retention_model.h"

#define HOSTS       6u /* the last is the client, and never fails */
#define SCHEDULERS  3u
#define WORKERS     2u
#define SLOTS       2u
#define FIRST_UID   1000u
#define OWNERS      2u
#define KEEP_S      400u
#define SPOOL_MAX   (UINT64_C(2) << 20)
#define OWNER_QUOTA (SPOOL_MAX * 70 / 100) /* on each worker */
#define ELEMENTS    2u
/* The most that one attempt leaves in the spool. */
#define OVERHEAD    (UINT64_C(20) << 10)
#define ATTEMPT_MAX (RESULTS_BLOCK_SIZE + (40u << 10) + OVERHEAD)
/* For the cluster to notice that results are freed, and to run the jobs that waited. */
#define GRACE_US (150 * SECOND_US)

#define EVENTS(X)                                                                                  \
	X(SUBMITTED, "jobs with results")                                                          \
	X(REPLICATING, "... with replicate")                                                       \
	X(ARRAY, "... arrays")                                                                     \
	X(FAILED, "... that failed")                                                               \
	X(RETRIED, "... and were retried")                                                         \
	X(CONFIRMED, "confirmed downloads")                                                        \
	X(FOREIGN, "complete downloads by an administrator")                                       \
	X(SENT, "plain downloads through the API")                                                 \
	X(READ, "reads without a confirmation")                                                    \
	X(UNWRITTEN, "downloads that were not written")                                            \
	X(PARTIAL, "partial downloads")                                                            \
	X(OLD_COMPLETE, "complete downloads by released clients")                                  \
	X(OLD_PARTIAL, "partial downloads by released clients")                                    \
	X(DELETED, "deletions")                                                                    \
	X(DELETE_REFUSED, "deletions refused for a dependent")                                     \
	X(TOOK_ALL, "dependents that took all files")                                              \
	X(TOOK_SOME, "dependents that took some files")                                            \
	X(TOOK_FOREIGN, "dependents of an administrator")                                          \
	X(DEPENDENT_FAILED, "failed dependents")                                                   \
	X(CANCELLED, "cancelled dependents")                                                       \
	X(CHURN, "other jobs that entered the history")                                            \
	X(RECORD_GONE, "records of freed results that left it")                                    \
	X(EVICTED, "freed results evicted before their time")                                      \
	X(WAITED, "jobs that waited for a quota")                                                  \
	X(RESUMED, "... and started later")                                                        \
	X(NAMED, "checks: problems that name an owner who can make room")                          \
	X(TERM_ENDED, "terms of plain downloads that ended")                                       \
	X(EXPIRED, "results that expired unconfirmed")                                             \
	X(DRAINED, "drains")                                                                       \
	X(LEFT, "workers that left")                                                               \
	X(STAYED, "workers that stayed when asked to leave")                                       \
	X(REMOVED, "removals")                                                                     \
	X(REMOVAL_REFUSED, "refused removals")                                                     \
	X(RESTARTED, "killed agents")                                                              \
	X(POWER_CUT, "power cuts")                                                                 \
	X(FAILOVER, "killed directors")                                                            \
	X(OUTAGE, "outages of the whole cluster")                                                  \
	X(DISK_LOST, "lost disks")                                                                 \
	X(ROUND, "rounds of an array that exceeds the quota")                                      \
	X(ROUND_FILLED_STATE, "... by its records")                                                \
	X(ROUND_AFTER_PRUNING, "... fetched after elements had left the history")                  \
	X(FETCHED, "checks: needed results fetched")                                               \
	X(FETCHED_LATE, "... later than a short output_keep_s")                                    \
	X(FETCHED_MOVED, "... after their worker was gone")                                        \
	X(FREED, "checks: freed results that use no quota")                                        \
	X(FETCHED_COPY, "checks: confirmed copies fetched")                                        \
	X(INTERIM_SUBMITTED, "jobs with a checkpoint")                                             \
	X(INTERIM_FETCHED, "checks: interim results fetched after a waiting job was cancelled")    \
	X(INTERIM_IN_PLACE, "... whose worker still existed")                                      \
	X(INTERIM_DRAINED, "... whose worker was deleted after a drain")                           \
	X(INTERIM_LEFT, "... whose worker had left")                                               \
	X(INTERIM_QUEUED, "... without their worker, of a queued job")                             \
	X(INTERIM_UNSAVED, "... without their worker, after an attempt that saved nothing")        \
	X(INTERIM_SPARED, "checks: moved results of waiting jobs kept in a full store")            \
	X(INTERIM_EVICTED, "checks: moved results of running jobs evicted")

#define EVENT_NAME(name, text) SEEN_##name,
enum seen_event { EVENTS(EVENT_NAME) SEEN_COUNT };
extern uint64_t events_seen[SEEN_COUNT]; /* in all seeds */

struct interim_files {
	uint64_t saving_attempts; /* a bit for each whose process wrote an archive */
	uint32_t started_attempt;
	struct attempt saved;      /* the latest; its number is 0 before the first */
	struct blob_id blob;       /* the name of any copy of it */
	enum seen_event departure; /* what has become of its worker */
};

/* A user's view of a job. Its index is its number in the model. */
struct user_job {
	struct id id;
	uint32_t uid;
	uint32_t archive_count;
	int input;
	bool takes_all_files, replicate, fails, has_checkpoint;
	uint64_t not_before_us; /* in simulated time */

	bool has_ended, has_succeeded;
	uint64_t ended_us;
	struct id workers[ELEMENTS]; /* of its archives */
	bool may_be_copied;          /* to the schedulers */
	bool has_failed_dependent;
	bool is_reported_replicated;
	bool is_neglected; /* nobody uses it any more, so the checks follow it until it expires */
	bool is_lost, has_waited, is_seen_freed, is_counted_as_gone;
	struct interim_files interim; /* only with a checkpoint */
	char story[200];
};

struct retention_history {
	struct user_job jobs[MODEL_JOBS_MAX];
	int job_count;
	uint32_t enabled_actions; /* a bit for each */
	bool has_small_store;     /* the schedulers have no room for copies */
	bool has_short_history;
	uint32_t keep_s;           /* the nodes' output_keep_s */
	uint64_t watched_position; /* in the log */
	struct rng rng;
};

extern struct retention_history history;

enum model_verdict history_verdict(const struct sim *s, int job);
/* Add to the story that a failure prints. */
void history_note(struct sim *s, int job, const char *what);
void history_fail(struct sim *s, const char *invariant, int job, const char *detail);
/* Tell the model of the jobs that have ended. */
void history_watch_jobs(struct sim *s);
void history_pass_time(struct sim *s, uint64_t duration_us);
void history_await_members(struct sim *s);
void history_excuse_if_lost(struct sim *s, int number, struct id lost_worker);
/* Fails if the model calls the results needed, and they are not there. */
enum download_result history_download(struct sim *s, int number, uint32_t uid,
				      enum download_kind kind);
/* Whether, by the model, some worker has room for this owner. */
bool history_has_quota(struct sim *s, uint32_t uid);
/* No worker has deleted a needed archive, unless a scheduler has its copy. */
void history_check_disks(struct sim *s);
/* Wait for the jobs that can run, and make all checks. */
void history_check_cluster(struct sim *s);
