/* One table of commands; one file each. A command takes what stands behind its name, and returns the exit code. */
#ifndef CLI_BASE_COMMAND_H
#define CLI_BASE_COMMAND_H

#include "cli/base/fail.h"
#include "core/config/config.h"

struct command {
	const char *name;
	const char *alias; /* for people who come from elsewhere, or NULL */
	int (*run)(int argc, char **argv);
	const char *usage;
	const char *help; /* one line */
};

extern const struct command commands[]; /* ends with a NULL name */

int scheduler_command(int argc, char **argv);
int worker_command(int argc, char **argv);
int start_command(int argc, char **argv);
int dev_command(int argc, char **argv);
int init_command(int argc, char **argv);
int join_command(int argc, char **argv);
int invite_command(int argc, char **argv);
int members_command(int argc, char **argv);
int workers_command(int argc, char **argv);
int director_command(int argc, char **argv);
int store_command(int argc, char **argv);
int audit_command(int argc, char **argv);
int drill_command(int argc, char **argv);
int status_command(int argc, char **argv);
int rtt_command(int argc, char **argv);
int top_command(int argc, char **argv);
int discovery_command(int argc, char **argv);
int doctor_command(int argc, char **argv);
int events_command(int argc, char **argv);
int event_command(int argc, char **argv);
int query_command(int argc, char **argv);
int jobs_command(int argc, char **argv);
int job_command(int argc, char **argv);
int run_command(int argc, char **argv);
extern const char run_flags[]; /* for its help */
int submit_command(int argc, char **argv);
int exec_command(int argc, char **argv);
int service_command(int argc, char **argv);
int calendar_command(int argc, char **argv);
int logs_command(int argc, char **argv);
int plan_command(int argc, char **argv);
int why_command(int argc, char **argv);
int group_command(int argc, char **argv);
int node_command(int argc, char **argv);
int config_command(int argc, char **argv);
int metrics_command(int argc, char **argv);
int keeper_command(int argc, char **argv);
int version_command(int argc, char **argv);
int help_command(int argc, char **argv);

/* Usage of a command, on stdout. */
int usage_of(const char *command);

/* All sources of the configuration, in order: file, environment, flags. `rest` gets what is no setting, NULL-terminated,
 * to be freed by the caller (the array only). 0, or the exit code after the sentence was said. */
int settings_load(struct config *c, const char *role, int argc, char **argv, char ***rest,
		  int *rest_count);

/* The same, the sentence left in `why`. */
int settings_load_quiet(struct config *c, int argc, char **argv, char ***rest, int *rest_count,
			char error[CONFIG_ERROR_MAX]);

/* The same for a command that writes the configuration: a file that was named need not be there yet. */
int settings_to_write(struct config *c, const char *role, int argc, char **argv, char ***rest,
		      int *rest_count);

/* The same for a node that runs, checked as a whole. False: the sentence is in `why`. */
bool settings_again(struct config *c, const char *role, int argc, char **argv,
		    char error[CONFIG_ERROR_MAX]);

/* The same for a program that only asks: of the flags, those that say whom. */
int client_settings(struct config *c, int argc, char **argv, char ***rest, int *rest_count);

#endif
