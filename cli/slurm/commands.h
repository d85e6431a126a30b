/* The entry points of witan-slurm. Each returns the exit code. */
#pragma once

#include "cli/slurm/options/options.h"
#include "cli/slurm/runtime/protocol.h"

extern const struct slurm_option squeue_options[], sacct_options[], scancel_options[],
	sinfo_options[], scontrol_options[], sacctmgr_options[];

int sbatch_run(struct slurm_options *options);
/* `words` is the command line that `options` came from. */
int srun_run(struct slurm_options *options, const struct words *words);
int salloc_run(struct slurm_options *options);
int squeue_run(struct slurm_options *options);
int sacct_run(struct slurm_options *options);
int scancel_run(struct slurm_options *options);
int sinfo_run(struct slurm_options *options);
int scontrol_run(struct slurm_options *options);
/* `arguments` follow the word `show`; there is at least one. */
int scontrol_show(const struct words *arguments, bool one_line);
/* For the settings of `scontrol update`. */
bool scontrol_updates_nodes(const struct words *settings);
int scontrol_update_nodes(const struct words *settings);
int sacctmgr_run(struct slurm_options *options);
/* The command of a job's task on each node. */
int supervisor_run(const struct words *command);
/* From the job's secret and variables, which its sessions have too. */
bool slurm_payload_read(struct slurm_payload *out);
/* What scancel runs inside a job: pass encoded signals to its supervisors. */
#define SLURM_RELAY_SIGNALS "relay-signals"
int scancel_relay_signals(const struct words *command);
