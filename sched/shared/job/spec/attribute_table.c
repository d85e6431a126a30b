/* The table of job attributes. Help, the OpenAPI document and the manual follow its order. */
#include <stddef.h>

#include "core/base/signal_name.h"
#include "sched/shared/job/arrays/columns.h"
#include "sched/shared/job/arrays/row_files.h"
#include "sched/shared/job/spec/attribute.h"
#include "sched/shared/job/spec/dependency.h"
#include "sched/shared/job/spec/spec.h"
#include "sched/shared/proto/exec/here.h"
#include "sched/shared/state/schema_version.h"

#define SIZE_OF(owner, member) sizeof(((struct owner *)0)->member)
#define MEMBER(owner, member)                                                                      \
	.offset = offsetof(struct owner, member), .size = SIZE_OF(owner, member)
#define JOB(member)          MEMBER(job_spec, member)
#define STEP(member)         MEMBER(job_step, member), .scope = OF_STEP
#define EACH_STEP(member)    MEMBER(job_step, member), .scope = OF_EACH_STEP

#define TEXT(member)         JOB(member), .type = ATTRIBUTE_TEXT, .max = SIZE_OF(job_spec, member) - 1
#define BOOL                 .type = ATTRIBUTE_BOOL, .max = true
#define NUMBER(of, from, to) .type = ATTRIBUTE_NUMBER, .unit = UNIT_##of, .min = (from), .max = (to)
#define CHOICE(names)        NUMBER(CHOICE, 0, sizeof(names) / sizeof(*(names)) - 2), .choices = (names)
#define ITEMS(kind)          .parser = (kind), .repeatable = true

/* Tags 1 and 2 are the command and the steps. A unit test checks that tags are unique. A new
 * extension also needs `.since`. */
#define EXTENSION(number) .tag = (number)

const char *const on_lost_names[] = {
	[ON_LOST_RESTART] = "restart", [ON_LOST_FAIL] = "fail", [ON_LOST_HOLD] = "hold", NULL};

static const char *const pull_names[] = {
	[IMAGE_PULL_ALWAYS] = "always", [IMAGE_PULL_IF_REACHABLE] = "if-reachable", NULL};

/* clang-format off */
const struct job_attribute job_attributes[] = {
	{.name = "command", .flag = "", .key = "run",
	 .help = "The program and its arguments; after `--` on the command line"},
	{.name = "steps", .flag = "", .key = "",
	 .help = "Instead of a command; the `[step NAME]` sections of a job file"},
	{.name = "name", TEXT(name), .value = "NAME", .quoting = QUOTING_WARN,
	 .api_with_file = true,
	 .help = "Name in listings (default: the command)",
	 .api_help = "Shown in listings"},
	{.name = "env", JOB(env), ITEMS(PARSER_VARIABLE), .audience = SHOWN_TO_OWNER},
	{.name = "secret", JOB(exec_options.secrets), .type = ATTRIBUTE_LIST,
	 .decode = secrets_decode, EXTENSION(12),
	 .api = "secrets", .api_with_file = true, .audience = SHOWN_TO_OWNER},
	{.name = "directory", TEXT(directory), .value = "PATH", .quoting = QUOTING_IF_QUOTED,
	 .audience = SHOWN_TO_OWNER,
	 .help = "Working directory on the worker (default: a new, empty one)",
	 .api_help = "The working directory (default: a new, empty one)"},
	{.name = "here", JOB(exec_options.here), .type = ATTRIBUTE_LIST, .decode = here_proof_consume,
	 EXTENSION(35), .since = SCHEMA_HERE, .key = "", .api = ""},
	{.name = "inherited_env", JOB(inherited_env), .type = ATTRIBUTE_LIST, EXTENSION(36),
	 .since = SCHEMA_HERE, .flag = "", .key = "", .api = "", .audience = SHOWN_TO_NOBODY},
	/* In the API's responses, `user` is the job's owner. */
	{.name = "user", TEXT(user), .value = "NAME", .api = "run_as",
	 .help = "For admins: run as this account, where job_account or job_root allows it",
	 .api_help = "An account on the worker. Only admins may choose it, in secure mode."},

	/* Container images. */
	{.name = "image", JOB(exec_options.image.reference), .type = ATTRIBUTE_TEXT,
	 .max = IMAGE_NAME_MAX, EXTENSION(30), .value = "REFERENCE",
	 .help = "Run in this container image: a registry's name for it, oci-archive:FILE or "
		 "docker-archive:FILE"},
	{.name = "entrypoint", TEXT(exec_options.image.entrypoint), EXTENSION(31),
	 .audience = SHOWN_TO_OWNER,
	 .min = 1, .value = "PROGRAM",
	 .help = "Replace the image's entry point; `none` removes it"},
	{.name = "mount", JOB(exec_options.image.mounts), .type = ATTRIBUTE_LIST,
	 ITEMS(PARSER_STRING), EXTENSION(32), .api = "mounts"},
	{.name = "workdir", TEXT(exec_options.image.workdir), EXTENSION(33),
	 .audience = SHOWN_TO_OWNER,
	 .value = "PATH", .alias = "--image-workdir",
	 .help = "Directory in the image to start in; the job's own is /job"},
	{.name = "image_user", TEXT(exec_options.image.user), EXTENSION(53),
	 .value = "USER[:GROUP]", .help = "Start as this user of the image, by name or number"},
	{.name = "pull", JOB(exec_options.image.pull), CHOICE(pull_names),
	 EXTENSION(54), .value = "POLICY",
	 .help = "With if-reachable, run the tag's last known image while its registry is down"},

	/* Placement. */
	{.name = "on", JOB(constraints), .type = ATTRIBUTE_LIST, EXTENSION(4),
	 ITEMS(PARSER_STRING), .api = "constraints"},
	{.name = "group", TEXT(group), EXTENSION(3), .value = "NAME",
	 .help = "Run only on workers of this group"},
	{.name = "affinity", TEXT(affinity), EXTENSION(5), .value = "KEY",
	 .audience = SHOWN_TO_OWNER,
	 .quoting = QUOTING_WARN,
	 .help = "Prefer the same worker for all jobs with this key",
	 .api_help = "Jobs with this key prefer the same worker"},
	{.name = "nodes", JOB(nodes), NUMBER(COUNT, 1, STEPS_MAX), EXTENSION(44),
	 .value = "N", .help = "Run the command on N workers at the same time, or not at all"},
	{.name = "tasks_per_node", JOB(tasks_per_node), NUMBER(COUNT, 1, STEPS_MAX),
	 EXTENSION(45), .value = "N",
	 .help = "Run it N times on each of them; every task gets a slot and the job's resources"},
	{.name = "layouts", JOB(layouts), .type = ATTRIBUTE_LAYOUTS, EXTENSION(59),
	 .flag = "", .key = "", .api = ""},
	{.name = "priority", JOB(priority), NUMBER(COUNT, 0, JOB_PRIORITY_MAX), .value = "N",
	 .help = "Queue priority from 0 (default) to 100; higher runs first",
	 .api_help = "Higher runs first (default: 0)"},

	/* Resources and limits. */
	{.name = "memory", JOB(exec_options.limits.memory),
	 NUMBER(BYTES, JOB_MEMORY_MIN, UINT64_MAX), EXTENSION(9), .value = "SIZE",
	 .api_object = "limits", .api = "memory_bytes",
	 .help = "Reserve memory for the job's processes, such as 512M; the job is killed if it "
		 "exceeds it",
	 .api_help = "For all of the job's processes"},
	{.name = "cpu", JOB(exec_options.limits.cpu_percent), NUMBER(CPU_PERCENT, 1, UINT32_MAX),
	 .stored_max = 1024 * 100, EXTENSION(10), .value = "CORES",
	 .api_object = "limits", .api = "cpu_percent", .alias = "--cpus",
	 .help = "Reserve CPU cores, such as 1.5; the job is throttled above that",
	 .api_help = "100 per core"},
	{.name = "reserve_cpu", JOB(reserved_cpu_percent), NUMBER(CPU_PERCENT, 1, UINT32_MAX),
	 EXTENSION(40), .value = "CORES", .api = "reserve_cpu_percent",
	 .help = "Reserve CPU cores without limiting the job to them; needs no cgroup",
	 .api_help = "100 per core; reserved, but not enforced"},
	{.name = "exclusive", JOB(exclusive), BOOL, EXTENSION(41),
	 .help = "Run no other job on the worker at the same time"},
	{.name = "preemptible", JOB(preemptible), BOOL, EXTENSION(51),
	 .help = "Be preemptible: start in any gap, and queue again if another job needs the room"},
	{.name = "gpus", .parser = PARSER_GPUS, .api = ""},
	{.name = "resources", JOB(resources), .type = ATTRIBUTE_RESOURCES,
	 .parser = PARSER_RESOURCES, EXTENSION(18), .flag = "resource"},
	{.name = "processes", JOB(exec_options.limits.processes), NUMBER(COUNT, 0, UINT32_MAX),
	 EXTENSION(11), .value = "N", .api_object = "limits",
	 .help = "Limit on the number of processes and threads",
	 .api_help = "Processes and threads"},
	{.name = "max_output", JOB(max_output), NUMBER(BYTES, 1, UINT64_MAX), .value = "SIZE",
	 .api = "max_output_bytes",
	 .help = "Output limit per stream; head and tail are kept",
	 .api_help = "Per stream; head and tail are kept"},
	{.name = "stdout_file", TEXT(stdout_path), EXTENSION(42),
	 .audience = SHOWN_TO_OWNER,
	 .value = "PATH",
	 .help = "Append standard output to this file on the worker, not to the log; %j is the "
		 "job's id, %n its number and %i its index or rank"},
	{.name = "stderr_file", TEXT(stderr_path), EXTENSION(43),
	 .audience = SHOWN_TO_OWNER,
	 .value = "PATH", .help = "The same for standard error"},

	/* Timing and failures. */
	{.name = "timeout", JOB(timeout_ms), NUMBER(MS, 0, UINT64_MAX), .value = "DURATION",
	 .api = "timeout_ms",
	 .help = "Terminate an attempt that runs longer than this, such as 30s",
	 .api_help = "Terminate an attempt that runs longer"},
	{.name = "timeout", STEP(timeout_ms), NUMBER(MS, 0, UINT64_MAX), .flag = "",
	 .api = "timeout_ms",
	 .help = "For each try"},
	{.name = "warn_before", JOB(warn_before_ms), NUMBER(MS, 0, UINT32_MAX),
	 EXTENSION(46), .value = "DURATION", .api = "warn_before_ms",
	 .help = "Signal the command this long before its timeout"},
	{.name = "warn_signal", JOB(warn_signal), CHOICE(signal_names),
	 EXTENSION(47), .value = "SIGNAL",
	 .help = "The signal for that (default: TERM)"},
	{.name = "kill_after", JOB(kill_after_ms), NUMBER(MS, 0, UINT32_MAX), .flag = "",
	 .api = "kill_after_ms",
	 .help = "The time from SIGTERM to SIGKILL"},
	{.name = "retries", EACH_STEP(retries), NUMBER(COUNT, 0, UINT32_MAX), .stored_max = 1000,
	 .value = "N",
	 .help = "Retry up to N times if the command fails",
	 .api_help = "Extra tries after a failure"},
	{.name = "backoff", EACH_STEP(backoff_ms), NUMBER(MS, 0, STEP_BACKOFF_MAX_MS),
	 .value = "DURATION", .api = "backoff_ms",
	 .help = "Delay before the first retry, doubled each time (default: 1s)",
	 .api_help = "Before the first retry, then doubled (default: 1000)"},
	{.name = "check", TEXT(check), EXTENSION(23), .since = SCHEMA_ALWAYS, .value = "COMMAND",
	 .quoting = QUOTING_KEEP, .audience = SHOWN_TO_OWNER,
	 .help = "Run this shell command beside the job every 2s, and end the attempt if it fails "
		 "three times in a row"},
	{.name = "on_lost", JOB(on_lost), CHOICE(on_lost_names), .value = "POLICY",
	 .help = "If the worker is lost: start again elsewhere (default), give up, or wait for it "
		 "to return",
	 .api_help = "If the worker is lost (default: restart)"},
	{.name = "always", JOB(always), BOOL, EXTENSION(21), .since = SCHEMA_ALWAYS,
	 .help = "Keep the job running on one worker until it is cancelled, in place of your other "
		 "such job of this name"},
	{.name = "lease", JOB(lease_ms), NUMBER(MS, JOB_LEASE_MIN_MS, JOB_LEASE_MAX_MS),
	 EXTENSION(22), .since = SCHEMA_ALWAYS, .value = "DURATION", .api = "lease_ms",
	 .help = "End an attempt whose worker is cut off for this long, so that it can start "
		 "elsewhere (default with always: 5s)"},
	{.name = "not_before", JOB(not_before_us), NUMBER(WALL_US, 0, UINT64_MAX),
	 EXTENSION(6), .flag = "at", .api = "start_at", .api_with_file = true,
	 .help = "The earliest start"},
	{.name = "pause_before", STEP(pause_before), BOOL, .flag = "",
	 .help = "Stop the job here until it is resumed"},
	{.name = "beside", STEP(with_previous), BOOL, .flag = "", .api = "parallel",
	 .help = "Run at the same time as the previous step"},

	/* Input and arrays. */
	{.name = "upload", .api = ""},
	{.name = "upload_id", .flag = "", .api_with_file = true,
	 .help = "Instead of `upload`: the ID of a finished upload"},
	{.name = "overlay", JOB(overlay), BOOL, EXTENSION(57),
	 .help = "Unpack the upload once on each worker, and give each job a private layer over it"},
	{.name = "stdin", .key = "", .api = "stdin_id", .api_with_file = true},
	{.name = "array", JOB(array), .type = ATTRIBUTE_ARRAY, .parser = PARSER_INDEXES,
	 EXTENSION(15)},
	{.name = "each_line", JOB(lines), .type = ATTRIBUTE_LINES, EXTENSION(17),
	 .api_with_file = true},
	{.name = "each_row", JOB(columns), .type = ATTRIBUTE_LIST, .decode = columns_decode,
	 EXTENSION(62), .api_with_file = true},
	{.name = "each", .api_with_file = true},
	{.name = "max_parallel", JOB(array.max_parallel), NUMBER(COUNT, 0, UINT32_MAX),
	 .value = "N", .api_object = "array",
	 .help = "Run at most N array elements at a time",
	 .api_help = "Limit on active elements"},
	{.name = "max_failures", JOB(max_failures), NUMBER(COUNT, 1, UINT32_MAX),
	 EXTENSION(26), .value = "N", .api_object = "array",
	 .help = "Start no more array elements once N have failed"},

	/* The rest. */
	{.name = "kind", TEXT(kind), EXTENSION(16), .value = "KIND",
	 .help = "Category for filters and `witan workers`, such as deployment or control",
	 .api_help = "A category, such as deployment or control"},
	/* Its extension also holds the upload and standard input. */
	{.name = "download", JOB(exec_options.files), .type = ATTRIBUTE_FILES,
	 ITEMS(PARSER_DOWNLOAD), EXTENSION(19)},
	{.name = "download_optional", ITEMS(PARSER_DOWNLOAD_OPTIONAL)},
	{.name = "optional_downloads", JOB(optional_downloads), NUMBER(COUNT, 0, DOWNLOAD_TEXT_MAX),
	 EXTENSION(20), .since = SCHEMA_OUTPUT_VERDICT,
	 .flag = "", .key = "", .api = "", .audience = SHOWN_TO_NOBODY},
	{.name = "input", ITEMS(PARSER_INPUT), .api = "inputs", .api_with_file = true},
	{.name = "replicate", JOB(replicate), BOOL, EXTENSION(25),
	 .help = "Copy the result files to the schedulers, so that they outlive the worker"},
	{.name = "checkpoint", TEXT(checkpoint), EXTENSION(34), .value = "PATH",
	 .help = "File or directory that is saved when an attempt is stopped, and restored for "
		 "the next"},
	{.name = "mail_type", TEXT(mail_type), EXTENSION(49), .value = "TYPES",
	 .help = "When a mail watcher sends mail: " MAIL_TYPE_NAMES ", separated by commas"},
	{.name = "mail_user", TEXT(mail_user), EXTENSION(50),
	 .value = "ADDRESSES", .audience = SHOWN_TO_OWNER,
	 .help = "Who gets that mail (default: the owner's account)"},
	{.name = "keep", JOB(keep), BOOL, EXTENSION(7),
	 .help = "Do not archive the job automatically when it succeeds",
	 .api_help = "Do not archive the job when it succeeds"},
	{.name = "noop", JOB(noop), BOOL, EXTENSION(8), .flag = "",
	 .help = "Start no process; for measuring overhead"},
	{.name = "after", JOB(dependencies), .type = ATTRIBUTE_LIST, .decode = dependencies_decode,
	 ITEMS(PARSER_AFTER), EXTENSION(14), .api_with_file = true},
	{.name = "after_ok", ITEMS(PARSER_AFTER_OK), .api_with_file = true},
	{.name = "row_files", JOB(row_files), .type = ATTRIBUTE_LIST, .decode = row_files_consume,
	 EXTENSION(63), .flag = "", .key = "", .api = "",
	 .audience = SHOWN_TO_NOBODY},
	{.name = "hold", JOB(hold), BOOL, EXTENSION(52),
	 .flag = "", .key = "", .api = ""},
	{.name = "terminal", TEXT(terminal), EXTENSION(28),
	 .flag = "", .key = "", .api = "", .audience = SHOWN_TO_NOBODY},
	{.name = "input_session", TEXT(input.session), EXTENSION(39), .since = SCHEMA_STANDARD_INPUT,
	 .flag = "", .key = "", .api = "", .audience = SHOWN_TO_NOBODY},
	{.name = "input_withheld", JOB(input.is_withheld), BOOL, EXTENSION(60),
	 .since = SCHEMA_STANDARD_INPUT, .flag = "", .key = "", .api = "", .audience = SHOWN_TO_NOBODY},
	{.name = "exec", JOB(is_exec), BOOL, EXTENSION(58),
	 .flag = "", .key = "", .api = ""},
	{.name = "admin_exec", JOB(is_admin_exec), BOOL, EXTENSION(61),
	 .flag = "", .key = "", .api = ""},
	{.name = "service", TEXT(service), EXTENSION(13),
	 .flag = "", .key = "", .api = ""},
	{.name = "calendar", TEXT(calendar), EXTENSION(48),
	 .flag = "", .key = "", .api = ""},
	{.name = "image_is_stale", JOB(exec_options.image.is_stale), BOOL,
	 EXTENSION(55), .flag = "", .key = "", .api = ""},
	{.name = "awaits_pulls", JOB(exec_options.image.awaits_pulls), BOOL,
	 EXTENSION(56), .flag = "", .key = "", .api = "",
	 .audience = SHOWN_TO_NOBODY},
	{0},
};
/* clang-format on */

static_assert(sizeof(job_attributes) / sizeof(*job_attributes) <= JOB_ATTRIBUTES_MAX,
	      "raise JOB_ATTRIBUTES_MAX");
