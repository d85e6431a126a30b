/* Execution options of a job: resource limits and secrets, and their encoding.
 *
 * Options are a trailing field of ASSIGNMENT and of the keeper's SPAWN. Whenever one is set, the
 * command moves inside the options, and the message's own command field is left empty. So a reader
 * that skips the options cannot run the job without its limits.
 *
 * Encoding: one array of tag, value, tag, value, ... with ascending tags, empty if no option is
 * set. An unknown tag is ERR_VERSION. */
#pragma once

#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/limits.h"
#include "core/base/pack.h"
#include "sched/shared/proto/exec/job_image.h"
#include "sched/shared/proto/exec/session_spec.h"
#include "sched/shared/proto/exec/supervision.h"
#include "sched/shared/proto/files/job_files.h"

/* Zero means unlimited. */
struct resource_limits {
	uint64_t memory;      /* bytes */
	uint32_t cpu_percent; /* 100 per core */
	uint32_t processes;
};

struct resource_limits_text {
	char s[112];
};

/* Format as "memory=512MiB cpu=1.50 processes=64", omitting unset limits. */
struct resource_limits_text resource_limits_text(const struct resource_limits *limits);

struct exec_options {
	struct resource_limits limits;
	struct bytes secrets; /* msgpack array: name, bytes, name, bytes… */
	bool secrets_omitted; /* the job has secrets, but this copy does not contain them */
	struct job_files files;
	struct session_spec session;
	struct job_image image;
	struct supervision supervision;
	bool withholds_input; /* only in assignments; see sched/shared/job/spec/job_stdin.h */
	struct bytes here;    /* an encoded proof (here.h), or empty */
};

/* Capability bits: the options that a worker can enforce. */
enum {
	EXEC_CAP_MEMORY = 1,
	EXEC_CAP_CPU = 2,
	EXEC_CAP_PROCESSES = 4,
	EXEC_CAP_FILES = 16, /* witan-files is installed */
	/* UPGRADE_FROM(0.6.0): its keeper can neither stream nor withhold standard input. Add this to
	 * EXEC_CAPS_ALWAYS, and delete the tests of it. */
	EXEC_CAP_INPUT = 1 << 15,
	/* UPGRADE_FROM(0.6.0): likewise, its keeper knows no job's own lease, and no check. */
	EXEC_CAP_OWN_LEASE = 1 << 5,
	EXEC_CAP_HERE = 1 << 9, /* UPGRADE_FROM(0.6.0): likewise, it knows no `--here`. */
	/* UPGRADE_FROM(0.6.0): its keeper creates no caches (owner_cache.h), so its jobs get none. */
	EXEC_CAP_OWNER_CACHE = 1 << 30,
	EXEC_CAP_IMAGE_TOOLS = 1 << 18,  /* witan-image, skopeo and umoci */
	EXEC_CAP_IMAGE_KERNEL = 1 << 19, /* user namespaces and overlays without privileges */
	EXEC_CAP_SUPERVISION = 1 << 22,  /* witan-image is installed */
	/* Not options: the launcher starts jobs as their submitters, or as root. */
	EXEC_CAP_ACCOUNTS = 1 << 11,
	EXEC_CAP_ROOT = 1 << 12,
	/* Not an option: the agent has a prolog or an epilog (sched/shared/proto/messages/hook_order.h). */
	EXEC_CAP_HOOKS = 1 << 23,
	EXEC_CAP_REBOOT = 1 << 29, /* not an option: the launcher has a reboot_command */
	/* witan-image can create containers, but witan-files cannot. This bit marks a fault. */
	EXEC_NO_IMAGE_WITH_FILES = 1 << 17,
	/* Likewise: skopeo or umoci runs only for jobs that are not isolated. */
	EXEC_NO_ISOLATED_IMAGE = 1 << 6,
};

/* UPGRADE_FROM(0.6.0): its agent and its director test these bits, so they are still sent. Delete
 * them and the two masks. */
enum {
	EXEC_CAP_SECRETS = 8,
	EXEC_CAP_LARGE_JOBS = 1 << 10,
	EXEC_CAP_UPLOAD_PARTS = 1 << 13,
	EXEC_CAP_INPUTS = 1 << 14,
	EXEC_CAP_SESSIONS = 1 << 16,
	EXEC_CAP_CHECKPOINTS = 1 << 20,
	EXEC_CAP_EXACT_PATHS = 1 << 21,
	EXEC_CAP_TMPDIR = 1 << 24,
	EXEC_CAP_PACK_HEADS = 1 << 25,
	EXEC_CAP_LEASE_TERMS = 1 << 26,
	EXEC_CAP_SET_TIMEOUT = 1 << 27,
	EXEC_CAP_CONFIRM_TIMEOUT = 1 << 28,
};

/* What every supported keeper announces. A worker that lacks one of these has an outdated keeper. */
#define EXEC_CAPS_ALWAYS                                                                           \
	(EXEC_CAP_SECRETS | EXEC_CAP_LARGE_JOBS | EXEC_CAP_SESSIONS | EXEC_CAP_TMPDIR |            \
	 EXEC_CAP_LEASE_TERMS | EXEC_CAP_SET_TIMEOUT | EXEC_CAP_CONFIRM_TIMEOUT)
/* What it announces together with EXEC_CAP_FILES. */
#define EXEC_CAPS_WITH_FILES                                                                       \
	(EXEC_CAP_UPLOAD_PARTS | EXEC_CAP_INPUTS | EXEC_CAP_CHECKPOINTS | EXEC_CAP_EXACT_PATHS |   \
	 EXEC_CAP_PACK_HEADS)

#define EXEC_CAPS_IMAGE (EXEC_CAP_IMAGE_TOOLS | EXEC_CAP_IMAGE_KERNEL)
/* All bits about images. */
#define EXEC_IMAGE_BITS (EXEC_CAPS_IMAGE | EXEC_NO_IMAGE_WITH_FILES | EXEC_NO_ISOLATED_IMAGE)
/* What a worker without each of these lacks. */
#define LACKS_INPUT                                                                                \
	"cannot pass on standard input until its running jobs end and its keeper restarts"
#define LACKS_OWN_LEASE                                                                            \
	"cannot run jobs with always, lease or check until its running jobs end and its keeper "   \
	"restarts"
#define LACKS_HERE             "cannot run jobs with --here until its running jobs end and its keeper restarts"
#define LACKS_IMAGE_TOOLS      "lacks skopeo, umoci or witan-image"
#define LACKS_ISOLATED_IMAGE   "has no skopeo or umoci that an isolated job can run"
#define LACKS_IMAGE_KERNEL     "cannot create user namespaces with overlay mounts"
#define LACKS_IMAGE_WITH_FILES "cannot create user namespaces for jobs with files"
/* The bits of `required` that a worker with the capabilities `offered` does not provide, and
 * EXEC_NO_IMAGE_WITH_FILES if that rules the job out. */
uint32_t exec_capabilities_missing(uint32_t required, uint32_t offered);
/* "submitter", "root", "submitter,root" or "": the accounts that a worker's launcher allows. */
const char *exec_capabilities_accounts(uint32_t capabilities);

bool exec_options_any(const struct exec_options *options);
bool exec_options_use_image_cache(const struct exec_options *options);
/* Whether the attempts of a multi-node job only check that their workers can run it with `--here`. */
bool exec_options_await_here_check(const struct exec_options *options);
/* The EXEC_CAP_* bits that a worker needs for these options. */
uint32_t exec_options_required_capabilities(const struct exec_options *options);
/* Why a worker with these capabilities cannot run the job (a static string), or NULL if it can. */
const char *exec_options_reject_reason(const struct exec_options *options, uint32_t capabilities);

void exec_options_encode(struct pack *p, const struct exec_options *options, struct bytes command);
/* Sets `command` only if options are present. It and the secrets borrow from the input. */
void exec_options_decode(struct unpack *u, struct exec_options *options, struct bytes *command);

#define SECRET_FIRST_FD 3u /* the job gets its secrets on consecutive descriptors from here */

struct secret {
	char name[NAME_MAX_LEN + 1];
	struct bytes value;
};

/* Whether `name` can be an environment variable: letters, digits and _, with no leading digit. */
bool secret_name_is_valid(const char *name);
/* Validate an array of at most SECRETS_MAX uniquely named secrets. Returns it still encoded,
 * borrowed from the input. */
struct bytes secrets_decode(struct unpack *u);
/* Split an array that secrets_decode() has validated, and return the count. Values are borrowed. */
uint32_t secrets_list(struct bytes packed, struct secret out[SECRETS_MAX]);
