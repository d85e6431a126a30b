/* witan: all commands, the worker and its keeper. */
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/base/command.h"
#include "core/base/suggest.h"
#include "core/proto/rpc.h"

/* clang-format off */
const struct command commands[] = {
	{"scheduler", "server", scheduler_command, "[flags]", "start a scheduler here, in the foreground"},
	{"worker",    "runner", worker_command,    "[flags]", "start a worker here, in the foreground"},
	{"start",     NULL, start_command,     "[flags]", "start the node that the configuration names"},
	{"dev",       NULL, dev_command,       "[--schedulers 2] [--workers 3]", "a whole cluster on this machine, in the foreground"},
	{"init",      NULL, init_command,      "[--cluster NAME]", "make a cluster; this machine is its first scheduler"},
	{"join",      NULL, join_command,      "INVITE [--role scheduler|worker]", "join this machine to a cluster"},
	{"invite",    NULL, invite_command,    "", "print what admits another machine (it is a secret)"},
	{"run",       NULL, run_command,       "[options] -- COMMAND… | FILE.job | service:NAME [--set NAME=VALUE…]", "run a command, a job file or a service on a worker; stream its output, exit with its code"},
	{"submit",    NULL, submit_command,    "[options] -- COMMAND… | [--check] FILE.job | service:NAME [--set NAME=VALUE…]", "submit a job and print its id"},
	{"exec",      NULL, exec_command,      "[--on label=value…] [--group NAME] [--timeout 30s] [--env NAME=value…] [-o json|jsonl] -- COMMAND…", "run a command once on every worker that matches; each line with the node's name"},
	{"service",   NULL, service_command,   "put NAME FILE | list | show NAME | remove NAME", "job files that the cluster keeps, to be run by name"},
	{"calendar",  NULL, calendar_command,  "put NAME --cron \"30 2 * * *\" [--timezone Europe/Berlin] [--catchup last|none|all] [--no-overlap] -- COMMAND… | FILE | service:NAME [--set NAME=VALUE…] | list | show NAME | pause NAME | resume NAME | remove NAME", "jobs that the cluster begins by itself, when it is time"},
	{"jobs",      NULL, jobs_command,      "[--all | --failed] [--watch]", "what waits and runs; with --all also what ended, with --failed only what went wrong"},
	{"job",       NULL, job_command,       "show|steps ID | stop|resume|abort|retry|archive|cancel ID… | skip ID [STEP] | list | logs ID", "look at one job, and manage it"},
	{"logs",      NULL, logs_command,      "[-f] [--step NAME] [--attempt N] [--stdout|--stderr] [--timestamps] [--tail N | --since TIME|10m] ID", "what a job wrote, in the order in which it did"},
	{"plan",      NULL, plan_command,      "FILE | [options] -- COMMAND…", "where a job would run now, and why not elsewhere"},
	{"why",       NULL, why_command,       "ID", "why a job waits: what keeps each worker from it"},
	{"group",     "groups", group_command,  "list | show NAME | remove NAME | set NAME [--policy round-robin|fixed-priority|least-loaded|affinity] [--members a,b:10 | --on label=value] [--max-active N]", "groups of workers: who belongs to one, who is chosen, how many jobs it runs"},
	{"members",   NULL, members_command,   "[--view schedulers|all] [--log|--watch]", "who is here"},
	{"workers",   "runners", workers_command,   "[--watch]", "workers with their slots and jobs"},
	{"director",  NULL, director_command,  "[switch-over [--to NODE] [--wait|--force] | confirm-loss NODE… [--yes]]", "who directs, who votes, what is survived; move the role"},
	{"store",     NULL, store_command,     "[retire SIDE [--yes]]", "what each scheduler holds; of two stores or generations that met, set the other side aside"},
	{"drill",     NULL, drill_command,     "[--yes]", "rehearse the loss of the director; say what it cost"},
	{"audit",     NULL, audit_command,     "", "what people moved, newest first"},
	{"status",    NULL, status_command,    "[--ready]", "this node at one glance; --ready: exit 0 only once it has joined"},
	{"top",       NULL, top_command,       "", "the whole cluster at one glance, live; q ends it"},
	{"doctor",    NULL, doctor_command,    "[flags]", "why does a node not join? Checks this machine, the others and the way there"},
	{"events",    NULL, events_command,    "[-f]", "what happened in this node's view: who came, went, failed, directs"},
	{"event",     NULL, event_command,     "NAME [TEXT]", "have every node hear it, once: in its log, in `witan events`, by its event_handler"},
	{"query",     NULL, query_command,     "ping|version|load|view|NAME [TEXT] [--on label=value…] [--timeout 5s] [-o json|jsonl]", "ask all nodes, or those that match; print their answers as they come"},
	{"rtt",       NULL, rtt_command,       "A [B]", "how long a round trip takes: from here to A, or from A to B"},
	{"discovery", NULL, discovery_command, "", "how nodes are being found"},
	{"node",      NULL, node_command,      "drain NODE [--deadline 10m] [--wait] | disable|enable|remove|restore|discard NODE | stop [--deadline 10m] [--wait] [--hand-over] | leave [--yes] | abort [--yes]", "what a worker may do; end the local node in order, for good, or at once"},
	{"metrics",   NULL, metrics_command,   "", "counters of the local node, Prometheus text"},
	{"config",    NULL, config_command,    "check|show [--origin]|reload|default", "check or show the configuration; have the node read it anew; print a file of all defaults"},
	{"keeper",    NULL, keeper_command,    "", "(started by a worker: owns its children)"},
	{"version",   NULL, version_command,   "", "the version"},
	{"help",      NULL, help_command,      "[COMMAND]", "this list, or one command's flags"},
	{NULL, NULL, NULL, NULL, NULL},
};
/* clang-format on */

static const struct command *find(const char *name)
{
	for (const struct command *c = commands; c->name; c++)
		if (!strcmp(c->name, name) || (c->alias && !strcmp(c->alias, name)))
			return c;
	return NULL;
}

/* Behind the first word of some stands a command with flags of its own. */
static bool asked_for_help(const struct command *c, int argc, char **argv)
{
	bool flags_only = c->run == run_command || c->run == submit_command ||
			  c->run == exec_command || c->run == plan_command;

	for (int i = 0; i < argc && strcmp(argv[i], "--") != 0; i++)
		if (flags_only && argv[i][0] != '-')
			return false;
		else if (!strcmp(argv[i], "--help") || !strcmp(argv[i], "-h"))
			return true;
	return false;
}

int usage_of(const char *command)
{
	const struct command *c = find(command);

	printf("usage: witan %s%s%s\n\n%s\n", c->name, c->usage[0] ? " " : "", c->usage, c->help);
	if (c->run == scheduler_command || c->run == worker_command || c->run == start_command) {
		struct buffer text;

		buffer_init(&text, 64u << 10);
		if (config_help(&text) == OK)
			printf("\n%.*s", (int)text.len, (const char *)text.data);
		buffer_fini(&text);
	}
	if (c->run == run_command || c->run == submit_command || c->run == plan_command)
		printf("\n%s", run_flags);
	return EXIT_OK;
}

int version_command(int argc, char **argv)
{
	(void)argc;
	(void)argv;
	puts("witan " WITAN_VERSION);
	return EXIT_OK;
}

/* Words of a command of ours, and what others call it. */
static const char *equivalent_command(const char *name)
{
	static const char *const words[][2] = {
		{"cancel", "job cancel ID"},
		{"stop", "job stop ID"},
		{"abort", "job abort ID"},
		{"resume", "job resume ID"},
		{"retry", "job retry ID"},
		{"skip", "job skip ID"},
		{"archive", "job archive ID"},
		{"kill", "job cancel ID"},
		{"scancel", "job cancel ID"},
		{"ps", "jobs"},
		{"squeue", "jobs"},
		{"sacct", "jobs --all"},
		{"sbatch", "submit"},
		{"srun", "run"},
		{"parallel", "run --array"},
		{"sinfo", "workers"},
		{"drain", "node drain NODE"},
		{"disable", "node disable NODE"},
		{"enable", "node enable NODE"},
		{"cron", "calendar"},
	};

	for (size_t i = 0; i < sizeof(words) / sizeof(*words); i++)
		if (!strcmp(words[i][0], name))
			return words[i][1];
	return NULL;
}

static int unknown(const char *name)
{
	const char *words[sizeof(commands) / sizeof(*commands)];
	const char *elsewhere = equivalent_command(name);
	size_t count = 0;

	for (const struct command *c = commands; c->name; c++)
		words[count++] = c->name;
	words[count] = NULL;
	const char *suggestion = suggest_closest(name, words);
	if (elsewhere)
		return fail(EXIT_USAGE, "there is no command `%s`: that is `witan %s`", name,
			    elsewhere);
	if (suggestion)
		return fail(EXIT_USAGE, "there is no command `%s`: did you mean `%s`?", name,
			    suggestion);
	return fail(EXIT_USAGE, "there is no command `%s`: see `witan help`", name);
}

int help_command(int argc, char **argv)
{
	if (argc > 0)
		return find(argv[0]) ? usage_of(argv[0]) : unknown(argv[0]);
	puts("witan: machines that find each other, choose a director, and run your jobs\n");
	for (const struct command *c = commands; c->name; c++)
		if (c->help[0] != '(')
			printf("  %-10s %s\n", c->name, c->help);
	puts("\nListings take -o wide|json|jsonl|name; --socket=PATH asks another node of this "
	     "machine.\n"
	     "witan help COMMAND says more.");
	return EXIT_OK;
}

/* What was printed and did not arrive is no success; that a reader has enough needs no word. */
static int flush_stdout(int code)
{
	struct pollfd reader = {.fd = STDOUT_FILENO};

	if ((fflush(stdout) == 0 && !ferror(stdout)) || code != EXIT_OK)
		return code;
	if (poll(&reader, 1, 0) > 0) /* a pipe without one */
		return EXIT_ERROR;
	return fail(EXIT_ERROR, "stdout could not be written");
}

/* What we open must not take the number of a stream that was closed: it would be written to. */
static void reserve_standard_fds(void)
{
	for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++)
		if (fcntl(fd, F_GETFD) < 0)
			(void)!open("/dev/null", fd == STDIN_FILENO ? O_WRONLY : O_RDONLY);
}

int main(int argc, char **argv)
{
	reserve_standard_fds();
	signal(SIGPIPE, SIG_IGN);
	if (sodium_init() < 0)
		return fail(EXIT_ERROR, "libsodium could not start");
	if (argc < 2) {
		help_command(0, NULL);
		return EXIT_USAGE;
	}

	const char *name = argv[1];
	if (!strcmp(name, "--help") || !strcmp(name, "-h"))
		name = "help";
	else if (!strcmp(name, "--version"))
		name = "version";
	const struct command *c = find(name);
	if (!c)
		return unknown(name);
	if (asked_for_help(c, argc - 2, argv + 2))
		return flush_stdout(usage_of(c->name));
	return flush_stdout(c->run(argc - 2, argv + 2));
}
