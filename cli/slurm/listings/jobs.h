/* Reads jobs from the director, and describes them in Slurm's terms. */
#pragma once

#include "cli/slurm/options/request.h"
#include "core/base/id.h"
#include "sched/shared/proto/exec/slurm_state.h"

#define SLURM_ALL_STATES           ((1u << SLURM_STATE_COUNT) - 1)
#define SLURM_ACTIVE_STATES        ((1u << SLURM_COMPLETED) - 1)
#define SLURM_ENDED_STATES         (SLURM_ALL_STATES & ~SLURM_ACTIVE_STATES)

#define SLURM_PARTIAL_ARRAYS_NAMED 5u

/* The full name and the short one. */
extern const char *const slurm_state_names[SLURM_STATE_COUNT][2];

/* A job, an element of an array, or the elements that have not started. */
struct slurm_job {
	struct id id;
	uint32_t number;
	uint32_t array_number; /* 0 unless it is part of an array */
	const char *indexes;   /* `3`, or `3-9%2` if `is_folded` */
	bool is_folded, is_unstarted, is_held;
	bool is_held_by_array;
	enum slurm_state state;
	const char *name, *user, *reason, *partition;
	const char *worker, *step_workers; /* see slurm_job_nodes() */
	uint32_t uid, step_count, attempt, priority;
	uint32_t exit_code, signal;
	uint64_t submitted_us, started_us, ended_us;
	uint64_t ran_until_us;      /* 0 unless its last attempt ended earlier than that */
	uint64_t expected_start_us; /* 0 unless it is pending and the director knows */
	uint64_t limit_s;           /* its own timeout or its owner's default; 0 for none */
	bool is_supervised;         /* by witan-slurm; a native job has no options */
	const struct slurm_options *options; /* `arguments` is the command */
	struct bytes command;                /* as it was listed */
	struct slurm_request request;
	struct slurm_shape shape;
};

/* The caller sets the first group of members, and zeroes the rest. */
struct slurm_jobs {
	uint32_t states; /* a bit for each; 0 for all */
	const char *ids, *users, *names, *partitions, *nodes, *accounts; /* lists; NULL for all */
	bool only_own;
	bool has_exact_name; /* `names` is one name; otherwise, names match in any case */
	bool has_partitions_in_any_case;
	bool unfolds; /* a row for each element that has not started */
	/* Jobs that have ended earlier, or were submitted from then on, may be left out. 0: no bound. */
	uint64_t ended_since_us, submitted_until_us;

	struct words hosts; /* of `nodes` */
	struct slurm_job **items;
	uint32_t count, capacity;
	uint32_t last_array;    /* the array that was read last */
	uint64_t last_ended_us; /* of the job that a single id names; 0 if it is active */
	struct {
		uint32_t count, numbers[SLURM_PARTIAL_ARRAYS_NAMED];
		uint64_t element_count;
	} partial; /* the arrays of which elements have left the history, if ended jobs are wanted */
	uint64_t forgotten_count;  /* likewise, the single elements among `ids` that have left it */
	uint64_t history_start_us; /* as in struct listing_cursor */
};

/* The filters that squeue and scancel share. With `states` NULL, the active jobs pass. */
struct slurm_jobs slurm_jobs_filter(const struct slurm_options *options, const char *states);
/* Of --me and --user, only the last counts. Warn if both would select more than `selected_count`
 * rows. `filter` has not been read. */
void slurm_jobs_warn_of_replaced_owner(const struct slurm_options *options,
				       const struct slurm_jobs *filter, uint32_t selected_count);
/* Add the rows of `12` or `12_3` that pass the filters. Returns false if there is no such job. */
bool slurm_jobs_add(struct slurm_jobs *jobs, const char *id);
/* Keep all that pass in `items`, by number. Returns false if `ids` has no id, or only an unknown one. */
bool slurm_jobs_read(struct slurm_jobs *jobs);
/* It must make no request. The job, and all that it takes from strings.h, is freed when it returns. */
typedef void slurm_job_visitor(void *context, const struct slurm_job *job);
/* Like slurm_jobs_read(), but passes the jobs to `visit` as they arrive, oldest first, and only counts
 * them. */
bool slurm_jobs_visit(struct slurm_jobs *jobs, slurm_job_visitor *visit, void *context);
/* Exits if a name is unknown. An empty list gives a bit that no job has, and NULL gives 0. */
uint32_t slurm_states_parse(const char *list);

const char *slurm_job_id(const struct slurm_job *job);
/* The actual time or else the expected one; 0 if neither is known. */
uint64_t slurm_job_start_us(const struct slurm_job *job);
uint64_t slurm_job_end_us(const struct slurm_job *job);
/* All jobs are measured at the same moment. */
uint64_t slurm_job_elapsed_s(const struct slurm_job *job);
const char *slurm_job_nodes(const struct slurm_job *job);
