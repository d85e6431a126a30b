/* Slurm's notations for times, host lists, signals and file names. */
#pragma once

#include "cli/slurm/strings.h"

/* MINUTES, M:S, H:M:S, DAYS-H, D-H:M or D-H:M:S, rounded up to minutes. 0 is unlimited. */
bool slurm_parse_time_limit(const char *text, uint32_t *minutes);
/* Such as now+1hour, 16:00, noon, 01/31 or 2030-01-31T18:00, in local time. If `is_future`, a time
 * without a day or year is the next such time. Otherwise it is today's, or the last such day. */
bool slurm_parse_date(const char *text, bool is_future, uint64_t *wall_us);
/* 1:05, 2:01:05 or 3-02:01:05; with `always_hours`, 00:01:05. */
const char *slurm_duration_text(uint64_t seconds, bool always_hours);
const char *slurm_date_text(uint64_t wall_us);

/* Expand a list such as `a,n[01-03,7]`. */
bool slurm_parse_hosts(const char *text, struct words *out);
/* The same for a list such as `7,12_[1-3]`. It does not check the ids themselves. */
bool slurm_parse_job_ids(const char *text, struct words *out);
/* Numbers by node, such as `2(x3),1`. */
const char *slurm_counts_text(const uint32_t *counts, uint32_t count);

/* The items of --export. A comma between quotes is part of its item. As in Slurm, the quotes stay
 * unless they enclose the whole item. */
struct words slurm_split_exports(const char *text);

/* Apply --gpu-bind to a node's task. The mask has a bit for each of the step's GPUs there, of which
 * there is at least one. It stays as it is if `text` is NULL. Returns false if that is invalid. */
bool slurm_bind_gpus(const char *text, uint32_t task, uint32_t gpu_count, uint64_t *mask);

/* A supervisor must know whether a signal is for the script or for the tasks of its steps. Each
 * pair of signal and receiver therefore travels as one real-time signal. */
struct slurm_signal {
	int number;
	bool is_for_script;
};

/* A name, with or without SIG, or a number. Returns 0 unless it can be encoded. */
int slurm_parse_signal(const char *text);
int slurm_signal_encode(struct slurm_signal decoded);
bool slurm_signal_decode(int encoded, struct slurm_signal *out);

/* Replace %j, %A and the like. The job's values come from this process's SLURM_* variables. `step`
 * is NULL for the script. */
struct slurm_file_owner {
	const char *step, *node_name;
	uint32_t node, task;
};

const char *slurm_file_name(const char *pattern, const struct slurm_file_owner *owner);

struct slurm_file_job {
	const char *number, *name, *user;
	const char *array_number, *index; /* may be NULL */
};

/* The same for any job. */
const char *slurm_file_name_of(const struct slurm_file_job *job, const char *pattern,
			       const struct slurm_file_owner *owner);
