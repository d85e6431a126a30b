/* What sbatch, srun and the supervisors of a job send each other. Decoded values come from the pool
 * of strings.h, or borrow from the input. */
#pragma once

#include "cli/slurm/strings.h"
#include "core/base/addr.h"
#include "core/base/limits.h"
#include "sched/shared/proto/exec/slurm_job.h"

#define SLURM_KEY_SIZE 32u
/* The payload is cut into parts. The first is a secret of the job, and the others, which only a
 * large job has, are numbered variables in base64. */
#define SLURM_PART_VARIABLE   "SLURM_PAYLOAD_%u"
#define SLURM_PART_SIZE       48000u
#define SLURM_PAYLOAD_MAX     (512u << 10)
#define SLURM_ALLOCATION_FILE "slurm_allocation" /* in the job's own directory */
/* Appended to that name: a file that exists until the job gets SIGTERM. */
#define SLURM_RUNNING_SUFFIX ".running"
/* Appended to that name: a file that exists once a step has used another node than the first. */
#define SLURM_SPREAD_SUFFIX ".spread"

/* The position of a task's first GPU, which the steps that it starts prefer. */
#define SLURM_FIRST_GPU_VARIABLE "SLURM_WITAN_FIRST_GPU"

/* Each message also has a number, which is explained here. */
enum slurm_message_type {
	SLURM_JOIN, /* to the first supervisor: the sender's rank, and an allocation of its node */
	SLURM_ALLOCATION, /* the response */
	SLURM_SCRIPT_ENDED,
	SLURM_START,  /* from srun: a step */
	SLURM_INPUT,  /* empty at the end. The next one waits for SLURM_INPUT_TAKEN */
	SLURM_SIGNAL, /* the signal. Instead of SLURM_START: an encoded one for the supervisor */
	SLURM_INPUT_TAKEN, /* to srun */
	SLURM_STDOUT,      /* the task's rank. Empty at the end */
	SLURM_STDERR,      /* the same */
	SLURM_EXIT,        /* the same, and a wait status (put_u32) */
	SLURM_VERDICT, /* to a first supervisor without a proof: 1 if it is accepted, otherwise 0 */
	SLURM_MPI, /* to srun: the task's rank; an enum slurm_mpi_event and an exit code, a byte each */
	SLURM_GATHER, /* to srun: the node's first rank. Its data for a barrier; empty at the end */
	SLURM_GATHERED, /* from srun: the same of all nodes. The next waits for an empty answer */
	SLURM_RESIZE,   /* from srun: a new terminal_size */
	SLURM_WARNINGS, /* to srun: SLURM_ALL_TASKS. Lines to print if the step fails */
	SLURM_JOIN_WITHOUT_KEY, /* as SLURM_JOIN, from a node that needs the account's key but lacks it */
	SLURM_LOG_IS_SHOWN, /* to srun: SLURM_ALL_TASKS. The job's submitter gets the logged warnings */
};

/* The body of a SLURM_SIGNAL for the script that is also for its children. */
#define SLURM_SIGNAL_FULL "full"

enum slurm_mpi_event {
	SLURM_MPI_NONE,
	SLURM_MPI_INIT,
	SLURM_MPI_BARRIER,
	SLURM_MPI_FINALIZE,
	SLURM_MPI_ABORT,
	SLURM_MPI_UNSUPPORTED,
};

enum slurm_mpi_servers { SLURM_MPI_PMI = 1, SLURM_MPI_PMIX = 2, SLURM_MPI_NEEDS_PMIX = 4 };

#define SLURM_GATHER_MAX (256u << 20)

enum slurm_key_use {
	SLURM_KEY_IF_SHARED, /* also from a client that knows no key files */
	SLURM_KEY_REQUIRED,
	SLURM_KEY_DECLINED,
};

/* Which file holds the account's key; see account_key.h. */
struct slurm_key_file {
	uint32_t use;            /* enum slurm_key_use */
	const char *path, *host; /* of the client; empty if it has no key */
	uint8_t fingerprint[SLURM_KEY_SIZE];
	const char *problem; /* why the client has no key, or empty */
};

#define SLURM_RLIMIT_COUNT 10u

/* The soft limits of a client; see rlimits.h. Absent in older records. */
struct slurm_rlimits {
	uint32_t mask;     /* of those to set */
	bool is_requested; /* by --propagate */
	uint64_t soft[SLURM_RLIMIT_COUNT];
};

/* The part of a job that other users cannot read. The agents of its nodes can. */
struct slurm_payload {
	uint8_t key[SLURM_KEY_SIZE]; /* for joining the first node */
	uint32_t umask;
	uint32_t fewest_cpus, most_cpus; /* that a worker of the partition offers; 0 if unknown */
	struct words environment;
	struct bytes script;
	struct words srun; /* instead of a script: the arguments of srun, and its input */
	struct bytes input;
	struct slurm_key_file key_file;
	struct slurm_rlimits rlimits;
	/* Written as 0. Stored payloads with fewer fields keep old rules for dependencies; see
	 * sched/shared/old_data/slurm_dependencies.h. */
	uint32_t unused;
	/* If the job has several nodes, those that the launcher starts must have the account's key,
	 * unless it is declined. Absent in older records, whose jobs go on without it. */
	bool needs_key_file;
};

/* UPGRADE_FROM(0.6.0): its srun tests this. Delete it, and the field `version`. */
#define SLURM_NODE_VERSION 1u

struct slurm_node {
	const char *name;
	struct addr address; /* of its supervisor */
	uint32_t cpus, version;
};

struct slurm_allocation {
	uint8_t key[SLURM_KEY_SIZE];   /* for starting steps */
	uint8_t proof[SLURM_KEY_SIZE]; /* that the sender has the account's key; otherwise zero */
	uint32_t node_gpus, node_count;
	struct slurm_node nodes[STEPS_MAX];
};

#define SLURM_ALL_TASKS UINT32_MAX

/* The tasks of a step on one node. */
struct slurm_step {
	uint32_t node, first_task, task_count;
	uint32_t input_task; /* the one that gets the input, or SLURM_ALL_TASKS */
	uint32_t gpus_per_task, umask;
	const char *directory;
	struct words command, environment;
	struct slurm_rlimits rlimits;
	uint64_t hidden_gpus; /* a mask of positions among the job's GPUs on this node */
	uint32_t cpus;        /* 0 if it may use all of the job's */
	bool is_unbuffered;
	uint32_t terminal_size; /* of task 0, as from terminal_size(); 0 without --pty */
	bool is_cyclic;         /* the tasks go to the nodes in turn */
	uint32_t mpi;           /* enum slurm_mpi_servers */
	uint32_t total_tasks;
	struct words node_names;
	uint8_t pmix_key[SLURM_KEY_SIZE];
	struct bytes warnings; /* of srun, for the job's log */
};

struct bytes slurm_payload_encode(const struct slurm_payload *payload);
bool slurm_payload_decode(struct bytes encoded, struct slurm_payload *out);
struct bytes slurm_allocation_encode(const struct slurm_allocation *allocation);
bool slurm_allocation_decode(struct bytes encoded, struct slurm_allocation *out);
uint32_t slurm_step_rank(const struct slurm_step *step, uint32_t index_on_node);
struct bytes slurm_step_encode(const struct slurm_step *step);
bool slurm_step_decode(struct bytes encoded, struct slurm_step *out);
