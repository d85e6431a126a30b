/* bench-jobs WITAN NEW-DIRECTORY [ROUNDS]: how many jobs a second, and how soon one is done.
 *
 * Every round measures the same things one after the other, the machine's own rate of starting processes (the ceiling)
 * among them; printed are medians, and what share of its own round's ceiling each rate was; and what a job costs agent and
 * keeper of processor time, which other work on the machine changes least. Jobs are durable, their results awaited. gearmand
 * (Debian's gearman-job-server) keeps nothing on a disk.
 *
 * For job-budget, `--ceiling JOBS` and `--stream JOBS DIRECTORY` each run one load, and print its rate.
 * DIRECTORY has the `socket` of a running node. */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/base/must.h"
#include "core/proto/listing.h"
#include "sched/shared/api/jobs.h"
#include "sched/shared/job/records/codec.h"
#include "test/bench/agent.h"
#include "test/bench/bare.h"
#include "test/bench/gearman.h"

#define ROUNDS_MAX  32u
#define JOBS        2000u
#define NOOPS       40000u
#define FLIGHT      64u
#define NOOP_FLIGHT 512u
#define SERIAL      400u
#define COLD        30u
#define SLOTS       4u
#define PATIENCE_MS 30000

static const char *const truth[] = {"/bin/true"};

static int by_size(const void *a, const void *b)
{
	double x = *(const double *)a, y = *(const double *)b;

	return x < y ? -1 : x > y;
}

/* --- the ceiling: vfork and exec, four at a time, nothing else --- */

static double ceiling(uint32_t jobs)
{
	double began = now_s();
	uint32_t running = 0, done = 0;

	for (uint32_t next = 0; done < jobs;) {
		for (; running < SLOTS && next < jobs; next++, running++) {
			pid_t pid = vfork();

			if (pid == 0) {
				execl(truth[0], truth[0], (char *)NULL);
				_exit(127);
			}
		}
		if (wait(NULL) > 0) {
			running--;
			done++;
		}
	}
	return jobs / (now_s() - began);
}

/* What one durable job can not do without: its acceptance synced, its process, its result synced; ms. */
static double floor_of(const char *directory)
{
	static double took[SERIAL];
	struct bare_log log;

	if (!bare_open(&log, directory))
		give_up("%s can not be written", directory);
	for (uint32_t i = 0; i < SERIAL; i++) {
		double began = now_s();

		if (!bare_append(&log))
			give_up("the disk can not be synced");
		(void)ceiling(1);
		if (!bare_append(&log))
			give_up("the disk can not be synced");
		took[i] = (now_s() - began) * 1e3;
	}
	bare_close(&log);
	qsort(took, SERIAL, sizeof(*took), by_size);
	return took[SERIAL / 2];
}

/* --- jobs under way on one connection --- */

/* A request's number leads to nothing but whether it was a submit: both are counted. */
static void ask_end(struct client *c, struct id job, struct buffer *b)
{
	struct job_wait_request ask = {.cursor = JOB_CURSOR_UNTIL_ENDED, .wait_ms = PATIENCE_MS};

	id_format(job, ask.prefix);
	buffer_clear(b);
	must(job_wait_request_encode(&ask, b) == OK);
	if (client_send(c, RPC_JOB_WAIT, id_none, buffer_bytes(b)) == 0)
		give_up("%s", c->error);
}

static void check_end(const struct rpc_response *a)
{
	struct job_status news;

	if (job_status_decode(a->body, &news) != OK || news.state != JOB_DONE ||
	    news.exit_code != 0)
		give_up("a job did not end well: %s", news.reason);
}

static double run_many(struct client *c, struct bytes submit, uint32_t jobs, uint32_t flight)
{
	static bool waits[1u << 16]; /* by request number: it asks for an end */
	uint32_t begun = 0, ended = 0;
	double began = now_s();
	struct rpc_response answer;
	struct buffer b;
	uint64_t request;

	buffer_init(&b, 256);
	while (ended < jobs) {
		for (; begun < jobs && begun < ended + flight; begun++) {
			request = client_send(c, RPC_SUBMIT, id_none, submit);
			if (request == 0)
				give_up("%s", c->error);
			waits[request % (1u << 16)] = false;
		}
		if (!client_receive(c, PATIENCE_MS, &request, &answer))
			give_up("no answer: %s", c->error);
		if (answer.code != 0)
			give_up("refused: %.*s", (int)answer.error.len,
				(const char *)answer.error.data);
		if (waits[request % (1u << 16)]) {
			check_end(&answer);
			ended++;
			continue;
		}
		struct submit_response done;
		must(submit_response_decode(answer.body, &done) == OK);
		waits[c->next_request_id % (1u << 16)] = true;
		ask_end(c, done.job, &b);
	}
	buffer_fini(&b);
	return jobs / (now_s() - began);
}

/* One after the other on an open connection; ms from the word to the result. */
static void run_serial(struct client *c, struct bytes submit, double *p50, double *p99)
{
	static double took[SERIAL];

	for (uint32_t i = 0; i < SERIAL; i++) {
		double began = now_s();

		(void)run_many(c, submit, 1, 1);
		took[i] = (now_s() - began) * 1e3;
	}
	qsort(took, SERIAL, sizeof(*took), by_size);
	*p50 = took[SERIAL / 2];
	*p99 = took[SERIAL * 99 / 100];
}

/* `witan run -- /bin/true`, as typed; ms. */
static double run_cold(const char *witan, const struct agent *a)
{
	static double took[COLD];
	char socket[PATH_MAX + 16];

	snprintf(socket, sizeof(socket), "--socket=%s/socket", a->root);
	for (uint32_t i = 0; i < COLD; i++) {
		double began = now_s();
		int status = 1;
		pid_t pid = vfork();

		if (pid == 0) {
			execl(witan, witan, "run", socket, "--", truth[0], (char *)NULL);
			_exit(127);
		}
		if (waitpid(pid, &status, 0) != pid || status != 0)
			give_up("`witan run` failed");
		took[i] = (now_s() - began) * 1e3;
	}
	qsort(took, COLD, sizeof(*took), by_size);
	return took[COLD / 2];
}

/* --- rounds --- */

enum figure {
	CEILING,
	ONE,
	CPU_AGENT,
	CPU_KEEPER,
	THREE,
	GEARMAN,
	NOOP,
	FLOOR,
	P50,
	P99,
	COLD_CLI,
	FIGURES
};

static const struct {
	const char *name;
	const char *unit;
	bool rate; /* a share of the ceiling is printed, too */
} figures[FIGURES] = {
	[CEILING] = {"jobs.ceiling", "1/s", false},
	[ONE] = {"jobs.one_node", "1/s", true},
	[THREE] = {"jobs.three_nodes", "1/s", true},
	[GEARMAN] = {"gearmand.jobs", "1/s", true},
	[CPU_AGENT] = {"jobs.one_node.cpu.agent", "us", false},
	[CPU_KEEPER] = {"jobs.one_node.cpu.keeper", "us", false},
	[NOOP] = {"jobs.noop", "1/s", false},
	[FLOOR] = {"jobs.serial.floor", "ms", false},
	[P50] = {"jobs.serial.p50", "ms", false},
	[P99] = {"jobs.serial.p99", "ms", false},
	[COLD_CLI] = {"jobs.cold_cli", "ms", false},
};

static double found[FIGURES][ROUNDS_MAX], share[FIGURES][ROUNDS_MAX];

static double median(double *of, uint32_t n)
{
	qsort(of, n, sizeof(*of), by_size);
	return of[n / 2];
}

static void print_all(uint32_t rounds)
{
	for (int f = 0; f < FIGURES; f++) {
		double m = median(found[f], rounds);

		if (m == 0)
			continue;
		printf("figure %s %.*f %s\n", figures[f].name, m < 100 ? 2 : 0, m, figures[f].unit);
		if (figures[f].rate)
			printf("figure %s.of_ceiling %.2f\n", figures[f].name,
			       median(share[f], rounds));
	}
}

struct place {
	const char *witan;
	const char *directory;
	struct agent one, wide, three[3];
	struct client to_one, to_wide, to_three;
	struct gearman gearman;
	bool has_gearman;
	struct buffer truth, noop;
};

/* A node that is a cluster of its own. */
static void start_alone(const struct place *p, const char *name, const char *slots, struct agent *a,
			struct client *to)
{
	const char *const args[] = {"--discovery=none", slots, NULL};
	char root[PATH_MAX];

	snprintf(root, sizeof(root), "%s/%s", p->directory, name);
	agent_start(a, p->witan, root, true, args);
	agent_connect(a, to);
	await_director(to, buffer_bytes(&p->truth));
}

/* Workers that offer slots. */
static uint32_t count_workers(struct client *c)
{
	struct listing_cursor r;
	struct bytes body;

	if (client_call(c, RPC_WORKERS, id_none, (struct bytes){0}, PATIENCE_MS, &body) != 0 ||
	    listing_cursor_init(body, &r) != OK)
		return 0;
	return r.row_count;
}

/* Three schedulers are three voters: each commit stands on two disks of this machine. */
static void start_three(struct place *p)
{
	double until = now_s() + PATIENCE_MS / 1e3;
	char root[PATH_MAX], seeds[48];
	const char *args[] = {seeds, "--discovery=static", "--slots=4", NULL};

	for (int i = 0; i < 3; i++) {
		snprintf(root, sizeof(root), "%s/three-%d", p->directory, i);
		snprintf(seeds, sizeof(seeds), "--seeds=127.0.0.1:%u", i ? p->three[0].port : 1);
		agent_start(&p->three[i], p->witan, root, i == 0, args);
		if (i == 0) {
			agent_connect(&p->three[0], &p->to_three);
			await_director(&p->to_three, buffer_bytes(&p->truth));
		}
	}
	while (count_workers(&p->to_three) < 3) {
		if (now_s() > until)
			give_up("three nodes did not find each other");
		usleep(100000);
	}
}

static void round_of(struct place *p, uint32_t r)
{
	struct bytes submit = buffer_bytes(&p->truth);
	double agent[2], keeper[2];

	found[CEILING][r] = ceiling(JOBS);
	agent_cpu(&p->one, &agent[0], &keeper[0]);
	found[ONE][r] = run_many(&p->to_one, submit, JOBS, FLIGHT);
	agent_cpu(&p->one, &agent[1], &keeper[1]);
	found[CPU_AGENT][r] = (agent[1] - agent[0]) / JOBS;
	found[CPU_KEEPER][r] = (keeper[1] - keeper[0]) / JOBS;
	found[FLOOR][r] = floor_of(p->directory);
	run_serial(&p->to_one, submit, &found[P50][r], &found[P99][r]);
	found[COLD_CLI][r] = run_cold(p->witan, &p->one);
	found[NOOP][r] = run_many(&p->to_wide, buffer_bytes(&p->noop), NOOPS, NOOP_FLIGHT);
	found[THREE][r] = run_many(&p->to_three, submit, JOBS, FLIGHT);
	if (p->has_gearman)
		found[GEARMAN][r] = gearman_run(&p->gearman, JOBS);
	for (int f = 0; f < FIGURES; f++)
		share[f][r] = found[f][r] / found[CEILING][r];
}

static double stream(uint32_t jobs, const char *directory)
{
	static struct agent node;
	static struct client client;
	AUTO_BUFFER submit = BUFFER_INIT(4096);

	snprintf(node.root, sizeof(node.root), "%s", directory);
	agent_connect(&node, &client);
	submit_pack(truth, 1, "", false, &submit);
	return run_many(&client, buffer_bytes(&submit), jobs, FLIGHT);
}

static int run_rounds(int argc, char **argv)
{
	uint32_t rounds = argc > 3 ? (uint32_t)atoi(argv[3]) : 5;
	struct place p = {0};

	if (argc < 3 || mkdir(argv[2], 0700) != 0 || rounds == 0 || rounds > ROUNDS_MAX) {
		fputs("usage: bench-jobs WITAN NEW-DIRECTORY [ROUNDS]\n", stderr);
		return 64;
	}
	p.witan = argv[1];
	p.directory = argv[2];
	buffer_init(&p.truth, 4096);
	buffer_init(&p.noop, 4096);
	submit_pack(truth, 1, "", false, &p.truth);
	submit_pack(truth, 1, "", true, &p.noop);
	start_alone(&p, "one", "--slots=4", &p.one, &p.to_one);
	start_alone(&p, "wide", "--slots=1024", &p.wide, &p.to_wide); /* jobs without a process */
	start_three(&p);
	p.has_gearman = gearman_start(&p.gearman);
	if (!p.has_gearman)
		puts("skipped: gearmand is not installed (gearman-job-server, gearman-tools)");
	for (uint32_t r = 0; r < rounds; r++)
		round_of(&p, r);
	print_all(rounds);
	if (p.has_gearman)
		gearman_stop(&p.gearman);
	agent_end(&p.one);
	agent_end(&p.wide);
	for (int i = 0; i < 3; i++)
		agent_end(&p.three[i]);
	return 0;
}

int main(int argc, char **argv)
{
	if (sodium_init() < 0)
		give_up("cannot initialize libsodium");
	if (argc == 3 && strcmp(argv[1], "--ceiling") == 0)
		printf("%.0f\n", ceiling((uint32_t)atoi(argv[2])));
	else if (argc == 4 && strcmp(argv[1], "--stream") == 0)
		printf("%.0f\n", stream((uint32_t)atoi(argv[2]), argv[3]));
	else
		return run_rounds(argc, argv);
	return 0;
}
