/* Checks the order for a hook, and keeps the record of its attempt. */
#include "sched/worker/launcher/os/root_hooks.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sodium.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/file.h>
#include <unistd.h>

#include "core/os/clock.h"
#include "core/os/directory.h"
#include "core/os/fd.h"
#include "sched/shared/proto/exec/node_name.h"
#include "sched/worker/hook_environment.h"
#include "sched/worker/launcher/host/root_command.h"
#include "sched/worker/launcher/os/hook_process.h"
#include "sched/worker/spawn/launch_plan.h"

/* For the run of an agent that has just restarted to be killed. */
#define LOCK_TRIES    40u
#define LOCK_RETRY_MS 50

struct hook_call {
	bool is_prolog;
	const char *name, *command;
	struct hook_order order;
	char record_name[2 * LAUNCH_DIGEST_SIZE + 1];
	int connection, signal_fd;
};

static const struct launcher_reply success = {.type = LAUNCHER_READY};

static __attribute__((format(printf, 2, 3))) struct launcher_reply reply_of(
	enum launcher_reply_type type, const char *format, ...)
{
	struct launcher_reply reply = {.type = type};
	va_list args;

	va_start(args, format);
	vsnprintf(reply.reason, sizeof(reply.reason), format, args);
	va_end(args);
	text_sanitize(reply.reason, false);
	return reply;
}

static struct launcher_reply record_failure(void)
{
	return reply_of(LAUNCHER_FAILED, "cannot write to hooks/ in launcher_dir: %s",
			strerror(errno));
}

static int open_records(const char *launcher_dir)
{
	AUTO_FD parent = open(launcher_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (parent < 0)
		return -1;
	if (mkdirat(parent, "hooks", 0700) == 0)
		(void)fsync(parent);
	return directory_open(parent, "hooks");
}

static bool lock_record(int record)
{
	for (uint32_t i = 0; i < LOCK_TRIES; i++) {
		if (flock(record, LOCK_EX | LOCK_NB) == 0)
			return true;
		poll(NULL, 0, LOCK_RETRY_MS);
	}
	return false;
}

/* `record` proves that a ticket has covered the description. */
static struct launcher_reply run_command(const struct job_starter *s, const struct hook_call *call,
					 int record)
{
	AUTO_BUFFER environment = BUFFER_INIT(HOOK_ENVIRONMENT_MAX);
	struct launcher_reply failure = {.type = LAUNCHER_FAILED};
	struct hook_job job;

	if (call->command[0] == '\0')
		return success;
	if (hook_job_decode(call->order.job, &job) != OK)
		return reply_of(LAUNCHER_FAILED, "this version cannot read the job's description");
	if (root_command_program_is_exposed(call->command))
		return reply_of(
			LAUNCHER_FAILED,
			"its program and the directories above it must be writable only by root");
	hook_environment_build(&job, call->name, call->order.node_name, &environment);
	const struct hook_process process = {.command = call->command,
					     .variables = (char *)environment.data,
					     .timeout_s = s->settings.hook_timeout_s,
					     .null_fd = s->plan->null_fd,
					     .lock_fd = record,
					     .connection = call->connection,
					     .signal_fd = call->signal_fd};

	return hook_process_run(&process, failure.reason) ? success : failure;
}

static struct launcher_reply run_once(const struct job_starter *s, const struct hook_call *call,
				      int records, int record)
{
	struct stat st;

	if (!lock_record(record))
		return reply_of(LAUNCHER_FAILED,
				"an earlier run has still not ended; a mount may hang");
	if (fstat(record, &st) != 0)
		return record_failure();
	if (st.st_nlink == 0 || (call->is_prolog && st.st_size > 0))
		return success; /* the agent has missed the reply */
	const struct launcher_reply reply = run_command(s, call, record);

	if (reply.type != LAUNCHER_READY)
		return reply;
	const int result =
		call->is_prolog ? ftruncate(record, 1) : unlinkat(records, call->record_name, 0);

	return result == 0 ? success : record_failure();
}

static struct launcher_reply begin_attempt(const struct job_starter *s,
					   const struct hook_call *call, int records)
{
	struct launch_ticket ticket;
	const char *reason = launch_check_hook(&s->settings.policy, &call->order,
					       clock_wall_us() / 1000000, &ticket);

	if (reason == NULL)
		reason = job_starter_use_ticket(s, &ticket);
	if (reason != NULL) {
		fprintf(stderr, "refused a prolog: why=\"%s\"\n", reason);
		return reply_of(LAUNCHER_REFUSED, "%s", reason);
	}
	AUTO_FD record = openat(records, call->record_name, O_RDWR | O_CREAT | O_CLOEXEC, 0600);

	if (record < 0 || fsync(record) != 0 || fsync(records) != 0)
		return record_failure();
	return run_once(s, call, records, record);
}

static struct launcher_reply run_recorded(const struct job_starter *s, const struct hook_call *call)
{
	AUTO_FD records = open_records(s->settings.directory);

	if (records < 0)
		return record_failure();
	AUTO_FD record = openat(records, call->record_name, O_RDWR | O_CLOEXEC);

	if (record >= 0)
		return run_once(s, call, records, record);
	if (errno != ENOENT)
		return record_failure();
	return call->is_prolog ? begin_attempt(s, call, records) : success;
}

struct launcher_reply root_hooks_run(struct job_starter *s, const struct launcher_request *request,
				     int connection, int signal_fd)
{
	struct hook_call call = {.is_prolog = request->type == LAUNCHER_PROLOG,
				 .connection = connection,
				 .signal_fd = signal_fd};
	struct launcher_reply refusal = {0};
	uint8_t digest[LAUNCH_DIGEST_SIZE];

	if (!job_starter_prepare(s, &refusal))
		return reply_of(LAUNCHER_FAILED, "%s", refusal.reason);
	if (hook_order_decode(request->order, &call.order) != OK)
		return reply_of(LAUNCHER_REFUSED, "the order for the hook is malformed");
	call.name = call.is_prolog ? "prolog" : "epilog";
	call.command = call.is_prolog ? s->settings.prolog : s->settings.epilog;
	if (!s->settings.allows_hooks)
		return reply_of(LAUNCHER_FAILED, "%.64s lacks hook_root = yes",
				s->settings.paths[0]);
	if (call.order.expects_command && call.command[0] == '\0')
		return reply_of(LAUNCHER_FAILED, "%.64s has no %s", s->settings.paths[0],
				call.name);
	if (call.order.node_name[0] == '\0') /* it would change the meaning of a path */
		strcpy(call.order.node_name, "_");
	node_name_sanitize(call.order.node_name);
	launch_digest(call.order.job, digest);
	sodium_bin2hex(call.record_name, sizeof(call.record_name), digest, sizeof(digest));
	return run_recorded(s, &call);
}
