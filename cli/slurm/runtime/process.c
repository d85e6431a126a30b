/* Helpers for the supervisor, its steps and srun. */
#include "cli/slurm/runtime/process.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/job/submit/inheritance.h"
#include "cli/slurm/options/placement.h"
#include "cli/slurm/options/values.h"
#include "cli/slurm/runtime/rlimits.h"
#include "core/base/gpu_list.h"
#include "core/base/must.h"
#include "sched/shared/proto/exec/job_tmpdir.h"
#include "sched/worker/os/isolated_view.h"

static struct rlimit original_file_limit;

void slurm_set_variable(const char *name, const char *value)
{
	(void)(value ? setenv(name, value, 1) : unsetenv(name));
}

void slurm_set_number(const char *name, uint64_t value)
{
	slurm_set_variable(name, slurm_decimal(value));
}

uint32_t slurm_variable_number(const char *name)
{
	const char *text = getenv(name);
	uint32_t number;

	return text && slurm_parse_number(text, &number) ? number : 0;
}

struct words slurm_environment(void)
{
	struct words all = {0};
	size_t position = 0;

	for (const char *entry; (entry = inheritance_next_variable(&position));)
		words_add(&all, entry);
	return all;
}

static const char *name_of(const char *entry)
{
	return slurm_copy(bytes_of(entry, strcspn(entry, "=")));
}

static void put_entry(const char *entry)
{
	const char *value = strchr(entry, '=');

	if (value)
		slurm_set_variable(name_of(entry), value + 1);
}

bool slurm_has_own_hip_variable(void)
{
	return getenv(GPU_IDS_VARIABLE) && getenv("ROCR_VISIBLE_DEVICES");
}

/* Whether a job gets the variable from its worker, whatever its submitter exports. */
static bool is_local(const char *entry, bool has_own_hip_variable)
{
	return inheritance_scope(bytes_str(entry)) == SCOPE_OF_ATTEMPT ||
	       (has_own_hip_variable && strcmp(name_of(entry), "HIP_VISIBLE_DEVICES") == 0);
}

/* The last entry counts, as in slurm_replace_environment(). */
static const char *value_in(const struct words *environment, const char *name)
{
	for (uint32_t i = environment->count; i-- > 0;)
		if (strchr(environment->items[i], '=') &&
		    strcmp(name_of(environment->items[i]), name) == 0)
			return environment->items[i] + strlen(name) + 1;
	return NULL;
}

/* The attempt's own directory replaces the submitter's, and that of another attempt or node. Only a
 * TMPDIR that a job has chosen instead of its own is passed on. A node without such directories
 * falls back to /tmp, because Slurm scripts rely on the variable. */
static void use_own_tmpdir(const struct words *exported, const char *own)
{
	const char *tmpdir = value_in(exported, "TMPDIR");
	const char *senders = value_in(exported, TMPDIR_VARIABLE);
	const bool is_chosen = tmpdir && senders && strcmp(tmpdir, senders) != 0;

	slurm_set_variable(TMPDIR_VARIABLE, own);
	if (!is_chosen && (own || senders))
		slurm_set_variable("TMPDIR", own ? own : "/tmp");
}

/* The worker's numbers are in PCI order. Under any other, only UUIDs select the job's GPUs. */
static void adapt_to_device_order(void)
{
	const char *ids = getenv(GPU_IDS_VARIABLE), *order = getenv("CUDA_DEVICE_ORDER");

	if (ids && !getenv("ROCR_VISIBLE_DEVICES") && order && strcmp(order, GPU_PCI_ORDER) != 0)
		slurm_set_variable("CUDA_VISIBLE_DEVICES", ids);
}

void slurm_replace_environment(const struct words *environment)
{
	const bool has_hip = slurm_has_own_hip_variable();
	const struct words defaults = words_split("PATH HOME USER LANG CUDA_DEVICE_ORDER", " ");
	const struct words before = slurm_environment();

	environ = NULL; /* the strings stay valid */
	for (uint32_t i = 0; i < before.count; i++)
		if (is_local(before.items[i], has_hip) ||
		    words_contain(&defaults, name_of(before.items[i])))
			put_entry(before.items[i]);
	for (uint32_t i = 0; i < environment->count; i++)
		if (!is_local(environment->items[i], has_hip))
			put_entry(environment->items[i]);
	use_own_tmpdir(environment, value_in(&before, TMPDIR_VARIABLE));
	adapt_to_device_order();
}

bool slurm_exports_all(const char *export)
{
	const struct words items = slurm_split_exports(export);

	for (uint32_t i = 0; i < items.count; i++)
		if (strcasecmp(items.items[i], "ALL") == 0)
			return true;
	return !export || !export[0];
}

struct words slurm_exported_environment(const struct slurm_options *options)
{
	const char *export = slurm_option(options, "export");
	const struct words items = slurm_split_exports(export);
	const struct words all = slurm_environment();
	const bool has_hip = slurm_has_own_hip_variable();
	const bool wants_all = slurm_exports_all(export);
	struct words exported = {0};

	for (uint32_t i = 0; i < all.count; i++) {
		const char *name = name_of(all.items[i]);

		if (is_local(name, has_hip))
			continue;
		if (wants_all || !strncmp(name, "SLURM_", 6) || words_contain(&items, name))
			words_add(&exported, all.items[i]);
	}
	for (uint32_t i = 0; i < items.count; i++) {
		if (is_local(items.items[i], has_hip))
			slurm_warn(options,
				   slurm_printf("cannot export %s: the job gets its own value",
						name_of(items.items[i])));
		if (strchr(items.items[i], '='))
			words_add(&exported, items.items[i]);
	}
	return exported;
}

int slurm_catch_signals(void)
{
	static const int caught[] = {SIGCHLD, SIGHUP,  SIGINT,  SIGQUIT, SIGTERM,
				     SIGUSR1, SIGUSR2, SIGALRM, SIGWINCH};
	sigset_t set;

	sigemptyset(&set);
	for (size_t i = 0; i < sizeof(caught) / sizeof(*caught); i++)
		sigaddset(&set, caught[i]);
	sigaddset(&set, SLURM_OUT_OF_MEMORY_SIGNAL);
	for (int number = SIGRTMIN; number <= SIGRTMAX; number++)
		sigaddset(&set, number);
	sigprocmask(SIG_BLOCK, &set, NULL);
	const int fd = signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);

	must(fd >= 0);
	return fd;
}

int slurm_next_signal(int fd)
{
	struct signalfd_siginfo info;

	return read(fd, &info, sizeof(info)) == sizeof(info) ? (int)info.ssi_signo : 0;
}

void slurm_exec(const struct words *command, const struct slurm_rlimits *limits)
{
	sigset_t none;

	if (original_file_limit.rlim_cur > 0)
		(void)setrlimit(RLIMIT_NOFILE, &original_file_limit);
	slurm_rlimits_apply(limits);
	signal(SIGPIPE, SIG_DFL);
	sigemptyset(&none);
	sigprocmask(SIG_SETMASK, &none, NULL);
	execvp(command->items[0], (char *const *)command->items);
	const int error = errno;

	slurm_fail("cannot run %s: %s", command->items[0], strerror(error));
	_exit(error);
}

int slurm_open_output(const char *path, bool append)
{
	const int fd =
		open(strcmp(path, "none") == 0 ? "/dev/null" : path,
		     O_WRONLY | O_CREAT | O_CLOEXEC | O_APPEND | (append ? 0 : O_TRUNC), 0666);

	if (fd < 0)
		slurm_fail("cannot open the output file %s: %s%s", path, strerror(errno),
			   isolated_view_explain(errno));
	if (fd < 0 || !isolated_view_is_transient(path))
		return fd;
	close(fd);
	slurm_fail(TRANSIENT_OUTPUT_FORMAT, path);
	return -1;
}

void slurm_raise_file_limit(void)
{
	if (getrlimit(RLIMIT_NOFILE, &original_file_limit) == 0)
		(void)setrlimit(RLIMIT_NOFILE, &(struct rlimit){original_file_limit.rlim_max,
								original_file_limit.rlim_max});
}
