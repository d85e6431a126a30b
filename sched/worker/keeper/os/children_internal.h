/* The state behind children.h, and what its source files share. */
#pragma once

#include <sys/inotify.h>
#include <sys/queue.h>

#include "sched/worker/keeper/cache_baseline.h"
#include "sched/worker/keeper/memory_stall.h"
#include "sched/worker/keeper/os/children.h"
#include "sched/worker/keeper/os/janitor.h"
#include "sched/worker/keeper/os/job_survey.h"
#include "sched/worker/keeper/os/memory_headroom.h"
#include "sched/worker/keeper/os/output_watch.h"
#include "sched/worker/keeper/os/usage_sampler.h"
#include "sched/worker/os/process_tree.h"
#include "sched/worker/os/supervisor_status.h"
#include "sched/worker/spawn/exec.h"
#include "sched/worker/spawn/resource_limits.h"

/* When the marker of a shared workdir is gone, a probe makes witan-launcher delete the workdir. The
 * delay lets one probe serve many jobs. */
#define MARKER_EVENTS   (IN_MOVE_SELF | IN_DELETE_SELF)
#define MARKER_DELAY_US UINT64_C(1000000)

enum child_phase {
	PHASE_RUNNING,
	PHASE_TERMINATING, /* SIGTERM was sent */
	/* The leader has exited after SIGTERM, and the other processes get the rest of the grace
	 * period. The leader stays a zombie, which keeps its pid from being reused. */
	PHASE_DRAINING,
	PHASE_ENDING, /* the leader's exit ends the attempt, even after SIGTERM */
};

/* What the keeper knows of COMMAND_ENDED or COMMAND_UNHEALTHY. A supervisor reports at most one. */
enum command_end_state { COMMAND_END_AWAITED, COMMAND_END_FOUND, COMMAND_END_REPORTED };

/* See child_shortage.c. */
enum memory_mark { MARK_LATEST, MARK_EARLIER, MEMORY_MARK_COUNT };

/* Makes a growing job the kernel's first choice. */
struct oom_preference {
	uint64_t until_us;
	uint64_t mapped, earlier_mapped; /* at the last two children_count_mapped_memory() */
	int32_t largest_pid;             /* of its processes with a raised score; 0: it has none */
	uint64_t largest_size;
	uint64_t seen_kills;                 /* in its memory cgroup, at the last check */
	bool has_new_kill, has_lost_largest; /* at that check */
};

struct child {
	struct process_tree tree; /* first, so that a process's mark is also its child */
	LIST_ENTRY(child) link;
	struct attempt attempt;
	char *shared_workdir; /* owned, or NULL; for witan-launcher, the marker that stands for it */
	uint32_t uid;
	uint32_t cache_uid; /* names its image cache */
	uint64_t tmpdir_key;
	struct owner_cache_name cache;
	bool has_shared_cache;      /* with another job, at some time */
	uint64_t blamed_cache_size; /* if it is stopped for its cache: in bytes or inodes; else 0 */
	struct sandbox *sandbox;    /* acquired, or NULL */
	int32_t inner_leader;       /* the leader's pid there */
	struct spawn_request *packer; /* owned; NULL unless the job has download paths */
	char *launcher_directory;     /* owned; where witan-launcher keeps its files, or NULL */
	bool is_packer;
	bool has_private_workdir;
	char *unisolated_workdir; /* owned; NULL unless it is among the `unisolated_steps` */
	LIST_ENTRY(child) unisolated_link;
	LIST_ENTRY(child) polled_link;
	LIST_ENTRY(child) command_end_link;
	enum command_end_state command_end;
	struct status_reader supervisor_status;
	bool polled;
	uint64_t token;    /* from the SPAWN effect */
	struct id joining; /* the session, if this is a helper that joins another child */
	enum child_phase phase;
	uint64_t started_us;
	uint64_t spawned_wall_us; /* by the coarse clock */
	uint64_t delay_us;        /* of its start, by the survey of its cache */
	/* "" unless the keeper has made it for this attempt. */
	char private_workdir[KEEPER_TEXT_MAX];
	struct output_pump pump;
	uint8_t lost_tail[STREAM_COUNT][OUTPUT_TAIL_MAX]; /* the pump's */
	struct output_watch output;
	uint64_t flowing_us;            /* when its large output last had room to grow */
	struct deadline_notice *notice; /* may be NULL */
	struct part_sender *parts;      /* NULL unless it is an early start */
	int launcher_fd;                /* if tree.supervisor is set */
	bool shares_workdir;
	bool has_files;
	bool may_share_results; /* with parallel steps, also in a directory of the user's */
	bool isolated;          /* under its owner's uid */
	bool uses_image_cache;
	bool has_limits;
	bool has_reservation;                /* it counts in `reserving_count` */
	bool was_killed;                     /* by the keeper */
	bool has_exited;                     /* its leader has been reaped */
	bool is_evicted;                     /* for filling a disk */
	bool oom_killed, is_short_of_memory; /* as in EVENT_EXITED */
	bool runs_once;                      /* see struct shortage_job */
	bool explains_shortage;              /* alone, as memory last fell */
	bool reports_oom;                    /* see struct launch_result */
	bool reports_shortage;               /* likewise, but it has no limit */
	uint64_t oom_kill_us;                /* when to kill it for its memory; 0: not due */
	uint64_t memory_limit;               /* bytes; 0: unlimited */
	uint64_t marked_memory[MEMORY_MARK_COUNT];
	struct oom_preference oom_preference;
	uint64_t oom_badness; /* of its worst process, at the last decision */
	int pending_signal;   /* for descendants outside its process group; 0: none */
	bool has_orphans;     /* at the last find_orphans() */
	struct usage_probe *probe;
	uint64_t cgroup_cpu_us; /* at its start */
	uint64_t cpu_us;        /* of the processes reaped so far */
	uint64_t max_rss;       /* of the largest of them, in bytes */
	struct job_holding holdings[JOB_DISK_COUNT][DISK_RESOURCE_COUNT];
};

/* Follows the kills by the OOM killer in one memory cgroup. */
struct kill_counter {
	char cgroup[KEEPER_TEXT_MAX];
	uint64_t next_scan_us;
	bool is_of_machine; /* that cgroup has no count that can be read */
	uint64_t count, counted_us;
	uint64_t kill_us; /* when the count was last seen to rise */
};

struct memory_watch {
	char slots_dir[KEEPER_TEXT_MAX];
	bool slots_have_controller; /* so a job without a limit has a memory cgroup too */
	struct outer_cgroups cgroups;
	uint64_t next_check_us, next_scan_us;
	uint64_t marked_free[MEMORY_MARK_COUNT];
	uint64_t measured_free; /* as the jobs were last measured */
	uint64_t next_decision_us, eviction_us;
	uint64_t counted_free, counted_us; /* at the last children_count_mapped_memory() */
	bool has_raised_scores;            /* perhaps */
	bool has_stopped_job;              /* since the latest mark */
	bool is_short;                     /* and no job is being stopped for that */
	struct memory_stall stall;
	struct kill_counter keeper_kills, launcher_kills;
	uint64_t machine_kills;   /* as last read, if the slots have the controller */
	uint64_t machine_kill_us; /* when that last changed */
};

/* An owner's cache that jobs have used. On a scarce disk it is judged like one more job. */
struct watched_cache {
	struct owner_cache_name name;
	int32_t first_user; /* the leader of its first job since the disks' baselines, or 0 */
	uint64_t used_us;   /* when it was last seen with a job */
	struct cache_baseline baselines[JOB_DISK_COUNT][DISK_RESOURCE_COUNT];
	bool was_surveyed; /* by a cache_survey, whatever came of it */
	bool is_unchanged; /* no job has used it since its latest survey began */
	bool has_holdings; /* the last survey has measured it */
	struct job_holding holdings[JOB_DISK_COUNT][DISK_RESOURCE_COUNT];
};

/* A job that starts once its owner's cache has been measured. */
struct delayed_spawn {
	struct child *child;
	struct spawn_request *request; /* owned */
	uint64_t since_us, until_us;
};

struct disk_watch {
	struct disk_sampler *sampler; /* NULL until children_watch_disks() */
	bool has_jobs;                /* as the sampler was last told */
	uint32_t starting_count;      /* of the children that are not packers */
	struct disk_sample sample;
	struct disk_pressure pressure[JOB_DISK_COUNT][DISK_RESOURCE_COUNT];
	struct job_survey *survey;    /* the one in progress, or NULL */
	struct watched_cache *caches; /* owned */
	uint32_t cache_count;
	struct job_survey *cache_survey; /* of stale baselines, or NULL. No verdict waits for it. */
	uint64_t cache_survey_started_us, next_cache_survey_us;
	struct delayed_spawn *delayed; /* owned; only while there is a cache_survey */
	uint32_t delayed_count, delayed_capacity;
	/* As the latest survey began. */
	bool trims_caches[JOB_DISK_COUNT];
	uint64_t survey_started_us;
	uint64_t survey_count;
	uint32_t eviction_count;
	struct keeper_status status;
};

#define SURVIVORS_MAX 16u

struct survivors {
	struct survivor {
		pid_t group;
		struct id job;
		uint64_t since_us;
	} items[SURVIVORS_MAX]; /* oldest first */
	uint32_t count;
	uint64_t next_check_us;
	struct id stuck_job; /* or id_none */
};

struct output_sharing {
	uint64_t spool_max; /* as the latest spawn gave it */
	bool has_large_output;
	uint64_t room;          /* see output_limits_room() */
	uint64_t measured_free; /* of the sample from which that is */
	struct id blocked_job;  /* as in struct keeper_status */
	uint64_t checked_us, due_us;
	struct output_limit **limits; /* scratch */
	uint32_t capacity;
};

struct children {
	LIST_HEAD(, child) running; /* children that have called exec */
	LIST_HEAD(, child) polled;  /* those with an output check scheduled */
	LIST_HEAD(, child) joining; /* first processes of session helpers, until they are reaped */
	LIST_HEAD(, child) command_ends;    /* those in COMMAND_END_FOUND */
	LIST_HEAD(, child) awaiting_packer; /* until their cgroup is empty */
	uint64_t next_packer_us;
	/* Those that are starting or running in a shared workdir, without isolation. */
	LIST_HEAD(, child) unisolated_steps;
	struct process_tree **trees; /* scratch for children_list_trees() */
	uint32_t tree_capacity;
	uint32_t draining_count;
	uint32_t reserving_count; /* children with a memory limit, from their spawn */
	struct memory_watch memory;
	struct disk_watch disks;
	struct survivors survivors;
	struct output_sharing output_sharing;
	struct usage_sampler *sampler;
	struct launcher *launcher;
	struct sandbox_table *sandboxes; /* NULL if jobs are isolated by their uids */
	uint64_t next_drain_check_us;
	struct launcher_client *launcher_client; /* may be NULL */
	struct spawn_pool *spawn_pool;
	struct cgroup_controllers controllers;
	struct janitor janitor;
	int inotify_fd;                /* watches their output files */
	uint64_t next_memory_check_us; /* UINT64_MAX: no child needs it */
	uint64_t next_sweep_us;
	bool reap_deferred;
	bool reap_due; /* a zombie is ready although no SIGCHLD will come */
	bool signals_pending;
	uint64_t next_signal_scan_us;
	struct launch_result launched; /* backs the strings of the last SPAWNED event */
	char unpacked_directory[UNPACKED_PATH_MAX]; /* likewise, and of EXITED */
	struct owned_gaps gaps;                     /* backs those of the last EXITED event */
	struct buffer lost_tails[STREAM_COUNT];     /* likewise */
};

/* --- child_table.c --- */

struct child *children_find(struct children *c, int32_t pid);
const struct child *children_find_token(const struct children *c, uint64_t token);
void child_set_phase(struct children *c, struct child *child, enum child_phase phase);
/* Fill c->trees, and return their number. */
uint32_t children_list_trees(struct children *c);
/* List all processes, each marked with the child whose tree it is in. */
void children_snapshot_trees(struct children *c, struct procfs_snapshot *processes);

/* --- child_memory.c --- */

/* Whether the keeper has to poll to enforce this child's memory limit. */
bool child_needs_memory_check(const struct children *c, const struct child *child);
/* Why the job has no room for this session, or NULL. */
const char *children_refuse_session(struct children *c, const struct spawn_request *spawn);
/* Kill the whole process tree of each job that exceeded its memory limit. cgroup v1 kills only one
 * process, and without a memory controller the kernel kills none. */
void children_check_memory(struct children *c, uint64_t now_us);
/* For a child that has `reports_oom` or `reports_shortage`. */
void child_warn_of_oom(const struct child *child);
void child_start_sampling(struct children *c, struct child *child);
/* Returns its peak. Call it after child_find_memory_cause(). */
uint64_t child_end_sampling(struct children *c, struct child *child, uint64_t now_us);

/* --- child_shortage.c --- */

void children_check_shortage(struct children *c, uint64_t now_us);
uint64_t children_shortage_due_us(const struct children *c);
/* Set `oom_killed` and `is_short_of_memory` of a child that has ended with this wait status. */
void child_find_memory_cause(struct children *c, struct child *child, int status, uint64_t now_us);
/* Shared memory that an ended job has left must not count for its slot's next job. */
void child_retire_used_cgroup(const struct children *c, const struct child *child, uint64_t now_us);

/* --- child_oom_score.c --- */

/* As the kernel would compute it without an oom_preference. `limit` is that of the shortage. */
uint64_t process_oom_badness(int32_t pid, uint64_t limit);
/* Whether it has been sent SIGKILL, or is gone. */
bool process_was_killed(int32_t pid);
/* Sum each job's anonymous and shared pages, once for each process that maps them. */
void children_count_mapped_memory(struct children *c);
/* Raise or restore each job's scores, by its `oom_preference.until_us`. */
void children_update_oom_scores(struct children *c, uint64_t now_us);

static inline bool child_has_raised_score(const struct child *child)
{
	return child->oom_preference.largest_pid != 0;
}

/* --- child_disk.c --- */

/* Call when `running` or `starting_count` has changed. */
void children_tell_disk_watch(struct children *c);
uint64_t children_survey_due_us(const struct children *c);
void children_start_survey(struct children *c, uint64_t now_us);
/* Call when its process is reaped, or has been killed. */
void children_finish_survey(struct children *c, pid_t pid, uint64_t now_us);
/* Returns true if the job's cache is to be measured first. The spawn is then submitted or refused later. */
bool children_delay_spawn(struct children *c, struct child *child,
			  const struct spawn_request *request, uint64_t now_us);
/* The job has just started, and `is_new` if its owner's cache was created for it. */
void children_watch_cache(struct children *c, const struct child *child, bool is_new);

static inline bool children_is_survey(const struct children *c, pid_t pid)
{
	return (c->disks.survey != NULL && c->disks.survey->pid == pid) ||
	       (c->disks.cache_survey != NULL && c->disks.cache_survey->pid == pid);
}

/* --- child_packer.c --- */

/* For a job with download paths, before its spawn. */
void child_prepare_packer(struct child *child, const struct spawn_request *spawn);
/* Returns where they stay, until the next call; or NULL if the directory is not witan's. */
const char *child_keep_unpacked_files(struct children *c, const struct child *child);
/* The same for a workdir that stays as cache. Returns false if it does not. */
bool child_cache_workdir(struct children *c, const struct child *child);
/* The child has left `running`. */
void child_queue_packer(struct children *c, struct child *child, uint64_t now_us);
void children_start_packers(struct children *c, uint64_t now_us);

/* --- child_survivors.c --- */

/* Call when its leader has been reaped. */
void children_watch_survivors(struct children *c, const struct child *child, uint64_t now_us);
uint64_t children_survivors_due_us(const struct children *c);
void children_check_survivors(struct children *c, uint64_t now_us);

/* --- child_orphans.c --- */

/* The child that an orphan belongs to, or NULL. `tree_count` is the result of children_list_trees(). */
struct child *children_orphan_owner(struct children *c, uint32_t tree_count,
				    const struct procfs_process *orphan, bool *has_markers);
/* Kill the orphans of ended attempts. An orphan of unknown origin is killed once it is older than
 * every running child. Returns true if another pass is needed: the children of a killed orphan are
 * reparented to the keeper in turn, and an orphan in exec cannot be identified yet. */
bool children_kill_orphans(struct children *c);
/* `options` may restrict the question to the main thread, which starts no jobs but adopts orphans. */
bool has_child_processes(int options);
/* Whether any process may be left, besides the inits of sandboxes. */
bool children_have_processes(const struct children *c);
/* End the grace period of the children that have no process left. Returns whether there was one. */
bool children_end_drained(struct children *c);
/* Of the processes that outlive the child's leader, kill those outside its group. Returns the CPU
 * time of all of them. */
uint64_t child_end_survivors(struct children *c, const struct child *child);

/* --- child_output_limit.c --- */

/* Call when the child's output has grown. */
void child_schedule_output_limit(struct children *c, const struct child *child);
/* Drop output, and stop or resume its writers, if that is due. */
void children_limit_output(struct children *c, uint64_t now_us);

/* --- child_output.c --- */

void child_set_polled(struct children *c, struct child *child, bool polled);
void child_check_command_end(struct children *c, struct child *child);
/* Call before its pipes are closed. */
struct supervisor_status child_read_status(const struct child *child);
