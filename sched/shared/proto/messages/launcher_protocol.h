/* The protocol between the keeper and witan-launcher. A connection runs one job at a time.
 *
 *   keeper                              launcher
 *   PROBE {node} + the spool       ->
 *                                  <-   READY {capabilities}, or REFUSED
 *   START {order} + descriptors    ->
 *                                  <-   STARTED; or REFUSED: the job may run elsewhere;
 *                                       or FAILED: it cannot run
 *   START + a socket to reply on   ->   adds the helper of a session to the running job
 *   SIGNAL {force}                 ->
 *                                  <-   EXITED, once all the job's processes are gone
 *   PACK + descriptors             ->   after an EXITED with `awaits_packer`; answered like START
 *   MEASURE {attempt}              ->
 *                                  <-   READY {usage}
 *   SCAN_MEMORY {attempt, scan}    ->
 *                                  <-   READY {scan, cpu_us}, or REFUSED
 *   REBOOT {order}                 ->
 *                                  <-   READY, REFUSED or FAILED, once reboot_command has ended
 *
 * The agent connects itself to have a hook run as root, with PROLOG or EPILOG and a hook_order.
 * READY, FAILED or REFUSED ends that connection.
 *
 * Closing the connection kills the job. Frames are those of keeper_protocol.h. The launcher trusts
 * nothing in a request except what the ticket covers. */
#pragma once

#include "sched/shared/proto/attempt.h"
#include "sched/shared/proto/exec/owner_cache.h"
#include "sched/shared/proto/files/job_files.h"
#include "sched/shared/proto/messages/launch_ticket.h"

#define LAUNCHER_PROGRAM "witan-launcher"
#define LAUNCHER_SOCKET  "/run/witan-launcher.sock"
/* Next to the configuration file: `CA_KEY_IN_HEX NODE_ID\n`. */
#define LAUNCHER_TRUST_FILE "launcher.trust"

/* What the worker gives the keeper for the launcher. */
struct launch_order {
	struct bytes ticket;
	struct bytes description;
	/* Not signed. They only become the values of WITAN_ variables, and shape the GPU variables. */
	struct epoch epoch;
	char node_name[NAME_MAX_LEN + 1];
	bool has_gpus;
	uint64_t image_cache_max;
	/* UPGRADE_FROM(0.6.0): always true. Its launcher reads it; later, ignore the field. */
	bool has_kill_after;
	uint32_t kill_after_ms;
	bool wants_tmpdir;             /* the launcher chooses its path */
	bool numbers_gpus;             /* UPGRADE_FROM(0.6.0): only its launcher reads this */
	struct owner_cache_name cache; /* among those of the job's account */
};

/* MEASURE's `uid` for a cache whose job has not started, and so has no known account. */
#define LAUNCHER_ANY_UID UINT32_MAX

/* The values of both enums are wire format. */
enum launcher_request_type {
	LAUNCHER_PROBE,
	LAUNCHER_START,
	LAUNCHER_SIGNAL,
	LAUNCHER_REBOOT,
	LAUNCHER_PROLOG,
	LAUNCHER_EPILOG,
	LAUNCHER_PACK,
	LAUNCHER_MEASURE,
	LAUNCHER_SCAN_MEMORY,
};

enum launcher_reply_type {
	LAUNCHER_READY,
	LAUNCHER_REFUSED,
	LAUNCHER_FAILED,
	LAUNCHER_STARTED,
	LAUNCHER_EXITED,
};

/* The purpose of a descriptor that comes with a request. Also wire format. */
enum launcher_fd {
	LAUNCHER_FD_SPOOL,
	LAUNCHER_FD_REPLY,
	LAUNCHER_FD_STDOUT,
	LAUNCHER_FD_STDERR,
	LAUNCHER_FD_CGROUP,                          /* the directories of up to four cgroups */
	LAUNCHER_FD_HELPER = LAUNCHER_FD_CGROUP + 4, /* plus an enum helper_fd */
	LAUNCHER_FD_COUNT = LAUNCHER_FD_HELPER + 24,
};

/* What a scan of a job's memory updates (sched/worker/os/memory_scan.h). */
struct memory_figures {
	bool walks;          /* if it is not set, a change of `file_bytes` sets it */
	uint64_t file_bytes; /* the job's files in memory */
	uint64_t page_bytes; /* from the last walk: its memory that is in none of those */
};

struct launcher_request {
	enum launcher_request_type type;
	uint32_t fd_mask;     /* a bit for each enum launcher_fd that is attached, in that order */
	struct id node;       /* PROBE */
	struct bytes order;   /* START: a launch_order; REBOOT: a reboot_message */
	uint64_t deadline_us; /* START: CLOCK_BOOTTIME after which the job must not start */
	bool force;           /* SIGNAL: SIGKILL instead of SIGTERM */
	bool warns_of_oom;    /* SIGNAL: SLURM_OUT_OF_MEMORY_SIGNAL instead, to the first process */
	bool may_pack;        /* START: the keeper understands `awaits_packer` */
	bool yields_memory;   /* START: as in struct spawn_request */
	/* MEASURE and SCAN_MEMORY. With `force`, MEASURE has the image caches make room too. */
	struct attempt attempt;
	int32_t supervisor;
	uint32_t uid;
	struct memory_figures scan; /* SCAN_MEMORY */
	uint64_t started_wall_us;   /* SCAN_MEMORY; MEASURE: files from before it are old */

	struct owner_cache_name cache; /* MEASURE: this cache of `uid`, in place of the job */
};

struct launcher_reply {
	enum launcher_reply_type type;
	uint32_t capabilities; /* READY: EXEC_CAP_ACCOUNTS, _ROOT and _REBOOT */
	char reason[128];      /* REFUSED, FAILED; READY: as `exposed_file` in keeper_status.h */
	bool workdir_missing;  /* REFUSED: that of earlier steps is gone */
	bool is_not_here;      /* REFUSED: see END_REASON_NOT_HERE */
	bool not_found;        /* FAILED: the program does not exist */
	bool setup_failed;     /* FAILED: before the program was tried */
	int32_t pid;           /* STARTED */
	int32_t supervisor;    /* STARTED: the job's parent, which also adopts its orphans */
	uint32_t uid;          /* STARTED */
	int32_t status;        /* EXITED: as from waitpid */
	uint64_t cpu_us;       /* EXITED: of all its processes. READY: of SCAN_MEMORY */
	uint64_t max_rss;      /* EXITED: of the largest, in bytes */
	bool reports_oom;      /* STARTED: the job and the launcher both know `warns_of_oom` */
	bool awaits_packer;    /* EXITED: its result files are not saved, and PACK may follow */
	/* READY: launcher_dir. EXITED: where the job's private workdir stays, or "". */
	char directory[UNPACKED_PATH_MAX];
	struct {
		uint64_t bytes, inodes, shared_bytes, uncertain_bytes, old_bytes, old_inodes;
	} used;                     /* READY after MEASURE; see struct tree_usage */
	struct memory_figures scan; /* READY after SCAN_MEMORY */
};

/* Decoded messages borrow from `body`. */
MUST_USE enum err launch_order_encode(const struct launch_order *order, struct buffer *out);
MUST_USE enum err launch_order_decode(struct bytes body, struct launch_order *out);
MUST_USE enum err launcher_request_encode(const struct launcher_request *request,
					  struct buffer *out);
MUST_USE enum err launcher_request_decode(struct bytes body, struct launcher_request *out);
MUST_USE enum err launcher_reply_encode(const struct launcher_reply *reply, struct buffer *out);
MUST_USE enum err launcher_reply_decode(struct bytes body, struct launcher_reply *out);

/* The content of LAUNCHER_TRUST_FILE. */
struct launcher_trust {
	uint8_t ca_key[32];
	struct id node;
};

struct launcher_trust_text {
	char s[64 + 1 + ID_TEXT_LEN + 2];
};

struct launcher_trust_text launcher_trust_text(const struct launcher_trust *trust);
MUST_USE enum err launcher_trust_parse(struct bytes text, struct launcher_trust *out);
