/* Entry point of witan-slurm. The command is the name of the link to it, or its first argument. */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cli/base/fail.h"
#include "cli/slurm/commands.h"
#include "cli/slurm/options/request.h"
#include "cli/slurm/runtime/attached.h"

static const struct slurm_command {
	const char *name, *arguments;
	const struct slurm_option *options;
	int (*run)(struct slurm_options *options); /* NULL for srun */
} commands[] = {
	{"sbatch", "[SCRIPT [ARGUMENT...]]", slurm_job_options, sbatch_run},
	{"srun", "COMMAND...", slurm_job_options, NULL},
	{"salloc", "[COMMAND...]", slurm_job_options, salloc_run},
	{"squeue", "", squeue_options, squeue_run},
	{"scancel", "[ID...]", scancel_options, scancel_run},
	{"sacct", "", sacct_options, sacct_run},
	{"sinfo", "", sinfo_options, sinfo_run},
	{"scontrol",
	 "show job [ID] | show node [LIST] | show partition [NAME] | show hostnames [LIST] | show "
	 "config | hold ID | release ID | requeue ID | reboot [ASAP] [nextstate=RESUME|DOWN] "
	 "[reason=TEXT] LIST|ALL | cancel_reboot LIST | update JobId=ID TimeLimit=TIME | "
	 "update NodeName=LIST State=DRAIN|RESUME Reason=TEXT | show reservation [NAME] | "
	 "create reservation Flags=MAINT StartTime=TIME Duration=TIME Nodes=LIST|ALL | "
	 "update ReservationName=NAME KEY=VALUE | delete ReservationName=NAME",
	 scontrol_options, scontrol_run},
	{"sacctmgr", "list user NAME format=account", sacctmgr_options, sacctmgr_run},
};

static void warn_of_replaced_filters(const struct slurm_options *options)
{
	const char *advice = "to select both, write one list, as in a,b";

	if (options->replaced_filters.count == 0)
		return;
	if (strcmp(options->command, "scancel") == 0)
		advice = "to select both, call scancel for each";
	print_warning("ignoring %s: of a repeated option, only the last counts; %s",
		      words_join(&options->replaced_filters, " "), advice);
}

static int run_command(const struct slurm_command *command, const struct words *words)
{
	const bool starts_jobs = command->options == slurm_job_options;
	const char *first = words->count ? words->items[0] : "";
	struct slurm_options options = {.table = command->options,
					.command = command->name,
					.stops_at_argument = starts_jobs};

	program_invocation_short_name = slurm_printf("%s", command->name);
	if (!strcmp(first, "--version") || !strcmp(first, "-V")) {
		/* Programs choose their options by this number. */
		puts("slurm 22.05.8");
		return 0;
	}
	if (!strcmp(first, "--help") || !strcmp(first, "--usage") ||
	    (starts_jobs && !strcmp(first, "-h"))) {
		printf("Usage: %s [OPTION...] %s\n", command->name, command->arguments);
		slurm_options_print(&options);
		puts("This is " SLURM_PROGRAM " " WITAN_VERSION "; see witan-slurm(1).");
		return 0;
	}
	const char *error = slurm_options_parse(&options, words->items, words->count);

	if (error) {
		slurm_fail("%s", error);
		return starts_jobs ? SLURM_EXIT_BAD_OPTION : 1;
	}
	warn_of_replaced_filters(&options);
	return command->run ? command->run(&options) : srun_run(&options, words);
}

static int dispatch(const struct words *line)
{
	for (uint32_t position = 0; position < 2 && position < line->count; position++)
		for (size_t i = 0; i < sizeof(commands) / sizeof(*commands); i++)
			if (strcmp(basename(line->items[position]), commands[i].name) == 0)
				return run_command(
					&commands[i],
					&(struct words){.items = line->items + position + 1,
							.count = line->count - position - 1});
	if (line->count > 1 && strcmp(line->items[1], SLURM_SUPERVISE) == 0)
		return supervisor_run(line);
	if (line->count > 1 && strcmp(line->items[1], SLURM_RELAY_SIGNALS) == 0)
		return scancel_relay_signals(line);
	if (line->count > 1 && strcmp(line->items[1], SLURM_AWAIT) == 0)
		return slurm_await_run();
	if (line->count > 2 && strcmp(line->items[1], SLURM_ENTER) == 0)
		return slurm_enter_run(
			&(struct words){.items = line->items + 2, .count = line->count - 2});
	return slurm_fail(
		"run it as sbatch, srun, salloc, squeue, scancel, sacct, sinfo, scontrol or "
		"sacctmgr; see witan-slurm(1)");
}

int main(int argc, char **argv)
{
	for (int fd = STDIN_FILENO; fd <= STDERR_FILENO;
	     fd++) /* so that no file takes their place */
		if (fcntl(fd, F_GETFD) < 0)
			(void)!open("/dev/null", O_RDONLY);
	signal(SIGPIPE, SIG_IGN);
	if (sodium_init() < 0)
		return slurm_fail("cannot initialize libsodium");
	const int code =
		dispatch(&(struct words){.items = (const char **)argv, .count = (uint32_t)argc});

	if ((fflush(stdout) == 0 && !ferror(stdout)) || code != 0)
		return code;
	return errno == EPIPE ? 1 : slurm_fail("cannot write to stdout");
}
