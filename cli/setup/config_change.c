/* A change has failed if the node does less after it than before. */
#include "cli/setup/config_change.h"

#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <time.h>
#include <unistd.h>

#include "cli/base/fail.h"
#include "cli/base/files.h"
#include "cli/base/settings.h"
#include "cli/format/listing_reader.h"
#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "core/proto/node_columns.h"
#include "sched/shared/api/health.h"

/* Only root can open it, so no user can hold up a change. Others restart no unit, and need no lock. */
#define LOCK_FILE         "/run/witan-config.lock"

#define RETURN_TIMEOUT_MS 30000

/* From worst to best. */
enum service_level {
	SERVICE_SILENT,
	SERVICE_ANSWERS,
	SERVICE_AVAILABLE, /* its health is ok or degraded */
};

struct node_report {
	enum service_level level;
	char problem[256];
};

static const struct node_report silent_report = {SERVICE_SILENT, "it does not answer"};

struct level_wait {
	enum service_level wanted;
	struct node_report report; /* from the last answer */
};

static const int stop_signals[] = {SIGINT, SIGTERM, SIGHUP};

static void stop_unchanged(int number)
{
	static const char message[] = "witan: interrupted; nothing was changed\n";
	sigset_t none;

	(void)!write(STDERR_FILENO, message, sizeof(message) - 1);
	signal(number, SIG_DFL);
	sigemptyset(&none);
	sigprocmask(SIG_SETMASK, &none, NULL);
	raise(number);
	_exit(128 + number); /* process 1 of a container survives that */
}

/* A signal that is ignored, as under nohup, stays so. */
static void replace_handlers(void (*from)(int), void (*to)(int))
{
	struct sigaction action;

	for (size_t i = 0; i < sizeof(stop_signals) / sizeof(*stop_signals); i++)
		if (sigaction(stop_signals[i], NULL, &action) == 0 && action.sa_handler == from)
			signal(stop_signals[i], to);
}

int config_change_begin(struct config_change *change, const struct install *install)
{
	*change = (struct config_change){.install = install,
					 .previous = BUFFER_INIT(CONFIG_FILE_MAX)};
	sigprocmask(SIG_SETMASK, NULL, &change->previous_mask);
	replace_handlers(SIG_DFL, stop_unchanged);
	change->lock_fd = open(LOCK_FILE, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
	if (change->lock_fd >= 0 && flock(change->lock_fd, LOCK_EX | LOCK_NB) != 0) {
		print_notice("waiting for another change of %s", install->config_path);
		(void)flock(change->lock_fd, LOCK_EX);
	}
	const enum err err = file_read(install->config_path, &change->previous);

	if (err != OK && err != ERR_NOT_FOUND)
		return fail_file(install->config_path, err);
	return EXIT_OK;
}

void config_change_defer_signals(void)
{
	sigset_t blocked;

	sigemptyset(&blocked);
	sigaddset(&blocked, SIGPIPE);
	for (size_t i = 0; i < sizeof(stop_signals) / sizeof(*stop_signals); i++)
		sigaddset(&blocked, stop_signals[i]);
	sigprocmask(SIG_BLOCK, &blocked, NULL);
}

bool config_change_is_interrupted(void)
{
	struct sigaction action;
	sigset_t pending;

	sigpending(&pending);
	for (size_t i = 0; i < sizeof(stop_signals) / sizeof(*stop_signals); i++)
		if (sigismember(&pending, stop_signals[i]) &&
		    sigaction(stop_signals[i], NULL, &action) == 0 && action.sa_handler != SIG_IGN)
			return true;
	return false;
}

void config_change_end(struct config_change *change)
{
	if (change->lock_fd >= 0)
		close(change->lock_fd);
	buffer_fini(&change->previous);
	(void)fflush(stdout);
	replace_handlers(stop_unchanged, SIG_DFL);
	sigprocmask(SIG_SETMASK, &change->previous_mask, NULL);
}

static struct node_report read_report(const struct table *status)
{
	const struct listing_cell ready = column_read(status, 0, &status_columns[STATUS_READY]);
	const struct bytes health = column_read(status, 0, &status_columns[STATUS_HEALTH]).text;
	const struct bytes problem = column_read(status, 0, &status_columns[STATUS_PROBLEM]).text;
	const bool is_unavailable =
		bytes_equal(health, bytes_str(health_level_name(HEALTH_UNAVAILABLE)));
	struct node_report report = {.level = SERVICE_ANSWERS, .problem = "it is not ready"};

	if (ready.number != 0 && !is_unavailable)
		report.level = SERVICE_AVAILABLE;
	if (problem.len > 0)
		(void)bytes_to_string(problem, report.problem, sizeof(report.problem));
	return report;
}

static bool has_wanted_level(void *context, struct bytes encoded)
{
	struct level_wait *wait = context;
	AUTO_TABLE status = table_decode_or_empty(encoded);

	wait->report = status.row_count > 0 ? read_report(&status) : silent_report;
	return wait->report.level >= wait->wanted;
}

/* Poll the node that runs with the file `text` until it reaches `wanted`, or the time is over. */
static struct node_report await_level(struct bytes text, const char *role,
				      enum service_level wanted)
{
	struct config *config = must_malloc(sizeof(*config));
	struct level_wait wait = {.wanted = wanted, .report.problem = "its file is invalid"};
	char error[CONFIG_ERROR_MAX];

	config_init(config);
	if (config_parse_file(config, "", text, error) == OK &&
	    config_set(config, "role", role, ORIGIN_FLAG, error) == OK) {
		/* A worker is not ready before its first health check has ended. */
		const int64_t check_s =
			config->health_check[0] ? config->health_check_timeout_s : 0;
		const int64_t wait_ms =
			wanted == SERVICE_SILENT ? 0 : RETURN_TIMEOUT_MS + check_s * 1000;

		(void)install_poll_status(config, has_wanted_level, &wait, wait_ms, error);
		if (error[0] != '\0')
			wait.report = silent_report;
	}
	free(config);
	return wait.report;
}

/* The node's last errors and warnings. Before its log is open it writes them to stderr, which the
 * journal files under the transport "stdout", without their priority. */
static void print_errors(const char *role, time_t since)
{
	char command[256];

	snprintf(command, sizeof(command),
		 "journalctl --sync; journalctl -q --no-pager -o cat -u %s.service -t witan "
		 "--since=@%lld _TRANSPORT=stdout + PRIORITY=3 PRIORITY=4 | uniq | tail -n 3 >&2",
		 role, (long long)since);
	(void)!system(command);
}

static int undo(const struct config_change *change, const char *role, const char *unit,
		enum service_level before, const char *problem)
{
	const struct install *install = change->install;
	const struct bytes previous = buffer_bytes(&change->previous);
	const enum err err = file_write(install->config_path, previous, 0640, install->group);

	if (err != OK)
		return fail(EXIT_ERROR,
			    "%s does not work with the new settings (%s), and %s cannot be "
			    "restored: %s",
			    unit, problem, install->config_path, err_text(err));
	if (install_systemctl("restart", unit, true) != 0 ||
	    await_level(previous, role, before).level < before)
		return fail(EXIT_ERROR,
			    "%s does not work with the new settings (%s), nor with the previous "
			    "ones, which are restored; see `witan doctor` and `journalctl -u %s`",
			    unit, problem, role);
	return fail(EXIT_CONFIG,
		    "%s did not work with the new settings (%s), and runs with the previous ones "
		    "again; see `journalctl -u %s`. To keep the change regardless, edit %s",
		    unit, problem, role, install->config_path);
}

static int restart_role(const struct config_change *change, const char *role)
{
	AUTO_BUFFER text = BUFFER_INIT(CONFIG_FILE_MAX);
	const time_t started = time(NULL);
	struct node_report after = {.problem = "it does not start"};
	char unit[32];

	snprintf(unit, sizeof(unit), "%s.service", role);
	if (install_systemctl("is-active", unit, false) != 0)
		return EXIT_OK;
	const enum err err = file_read(change->install->config_path, &text);

	if (err != OK)
		return fail_file(change->install->config_path, err);
	const enum service_level before =
		await_level(buffer_bytes(&change->previous), role, SERVICE_SILENT).level;
	const bool has_started = install_systemctl("restart", unit, false) == 0;

	if (has_started)
		after = await_level(buffer_bytes(&text), role, before);
	if (has_started && after.level >= before) {
		printf("restarted %s\n", unit);
		return EXIT_OK;
	}
	print_errors(role, started);
	return undo(change, role, unit, before, after.problem);
}

int config_change_restart(struct config_change *change)
{
	static const char *const roles[] = {"scheduler", "worker", "member"};
	int code = EXIT_OK;

	if (!install_is_used_by_units(change->install)) {
		if (!change->has_asked_for_restart)
			puts("restart the node to apply the change");
		(void)fflush(stdout);
		change->has_asked_for_restart = true;
		return EXIT_OK;
	}
	for (size_t i = 0; i < sizeof(roles) / sizeof(*roles) && code == EXIT_OK; i++)
		code = restart_role(change, roles[i]);
	return code;
}
