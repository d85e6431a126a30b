#include "test/swim/paper.h"

#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/base/must.h"

#define MEMBERS  128u
#define QUIET_US (15 * SECOND)
#define RUN_US   (120 * SECOND)
#define LOOK_US  (SECOND / 4)
#define KEY_MAX  128u

struct run {
	uint32_t anomalous;        /* C */
	uint32_t for_ms, apart_ms; /* D and I; I of 0: one anomaly only, the threshold experiment */
	uint32_t repetition;
	char key[KEY_MAX];
};

/* --- one run --- */

static void draw(struct world *w, uint32_t count, bool *anomalous)
{
	for (uint32_t drawn = 0; drawn < count;) {
		uint32_t i = (uint32_t)rng_below(&w->rng, w->count);

		drawn += !anomalous[i];
		anomalous[i] = true;
	}
}

static void anomaly(struct world *w, const bool *anomalous, uint32_t for_ms, uint64_t next_us)
{
	for (uint32_t i = 0; i < w->count; i++)
		if (anomalous[i])
			world_block(w, i);
	world_run(w, w->now_us + for_ms * UINT64_C(1000));
	for (uint32_t i = 0; i < w->count; i++)
		if (anomalous[i])
			world_release(w, i, next_us);
}

/* One write, so that lines of different runs do not mix. */
static void say(int file, const char *text)
{
	ssize_t wrote = write(file, text, strlen(text));

	must(wrote == (ssize_t)strlen(text));
}

static void run_interval(struct world *w, const struct run *run, int file)
{
	bool anomalous[MEMBERS] = {false};
	uint64_t end_us = w->now_us + RUN_US;
	uint64_t healthy = 0, all = 0;
	char line[2 * KEY_MAX];

	draw(w, run->anomalous, anomalous);
	for (;;) {
		uint64_t next_us = w->now_us + (run->for_ms + run->apart_ms) * UINT64_C(1000);

		anomaly(w, anomalous, run->for_ms, next_us);
		if (w->now_us >= end_us)
			break;
		world_run(w, next_us);
	}
	for (uint32_t i = 0; i < w->deaths; i++) {
		all += !anomalous[w->death[i].who];
		healthy += !anomalous[w->death[i].who] && !anomalous[w->death[i].at];
	}
	snprintf(line, sizeof(line), "%s %" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu64 "\n",
		 run->key, all, healthy, w->messages, w->bytes);
	say(file, line);
}

/* How long it took until somebody called `who` dead, and until all healthy ones had; UINT64_MAX: never. */
static void find(const struct world *w, uint64_t began_us, const bool *anomalous, uint32_t who,
		 uint64_t took_us[2])
{
	bool knows[MEMBERS] = {false};
	uint32_t healthy = 0, known = 0;

	took_us[0] = took_us[1] = UINT64_MAX;
	for (uint32_t i = 0; i < w->count; i++)
		healthy += !anomalous[i];
	for (uint32_t i = 0; i < w->deaths; i++) {
		const struct death *x = &w->death[i];

		if (x->who != who)
			continue;
		if (took_us[0] == UINT64_MAX)
			took_us[0] = x->at_us - began_us;
		known += !anomalous[x->at] && !knows[x->at];
		knows[x->at] = true;
		if (known == healthy && took_us[1] == UINT64_MAX)
			took_us[1] = x->at_us - began_us;
	}
}

static void run_threshold(struct world *w, const struct run *run, int file)
{
	bool anomalous[MEMBERS] = {false};
	uint64_t began_us = w->now_us, took_us[2];
	char text[MEMBERS * 2 * KEY_MAX] = "";
	size_t len = 0;

	draw(w, run->anomalous, anomalous);
	anomaly(w, anomalous, run->for_ms, UINT64_MAX);
	while (w->now_us < began_us + RUN_US && !world_agrees(w))
		world_run(w, w->now_us + LOOK_US);
	for (uint32_t i = 0; i < w->count; i++) {
		if (!anomalous[i])
			continue;
		find(w, began_us, anomalous, i, took_us);
		len += (size_t)snprintf(text + len, sizeof(text) - len,
					"%s %" PRIu64 " %" PRIu64 " 0 0\n", run->key, took_us[0],
					took_us[1]);
	}
	say(file, text);
}

/* --- many runs --- */

static struct world *grow(const struct paper *p, const struct plan *plan)
{
	struct swim_config config = {.view = VIEW_ALL,
				     .identity = p->identity,
				     .suspicion_mult = plan->alpha,
				     .suspicion_max_mult = plan->beta,
				     .disabled_features = plan->without};
	struct world *w = world_grown(MEMBERS, &config, p->seed, QUIET_US);

	must(world_agrees(w));
	w->threads = p->threads;
	w->deaths = 0;
	w->messages = w->bytes = 0;
	return w;
}

static void begin(const struct paper *p, struct world *w, const struct run *run)
{
	uint64_t seed = p->seed;

	fflush(stdout);
	pid_t child = fork();
	must(child >= 0);
	if (child > 0)
		return;
	for (const char *c = strchr(run->key, ' '); *c != '\0'; c++) /* the same for all plans */
		seed = (seed ^ (uint8_t)*c) * 0x100000001b3u;
	world_reseed(w, seed);
	world_run(w, w->now_us + rng_below(&w->rng, SECOND));
	if (run->apart_ms == 0)
		run_threshold(w, run, p->file);
	else
		run_interval(w, run, p->file);
	_exit(0);
}

static void end_one(void)
{
	int status;
	pid_t child = wait(&status);

	must(child > 0 && status == 0);
}

/* All that is in the file, ended by a zero. */
static char *results(const struct paper *p)
{
	struct stat s;
	int err = fstat(p->file, &s);
	must(err == 0);
	char *text = malloc((size_t)s.st_size + 1);

	must(text != NULL);
	ssize_t got = pread(p->file, text, (size_t)s.st_size, 0);
	must(got == s.st_size);
	text[s.st_size] = '\0';
	return text;
}

struct many {
	const struct paper *paper;
	const struct plan *plan;
	struct world *world; /* grown when the first run needs it */
	char *known;
	uint32_t running;
	/* what the runs said, two numbers a line for the threshold experiment, four for the other */
	uint64_t mistakes, healthy, messages, bytes, runs;
	double healthy_squares;
	uint64_t *took_us[2];
	uint32_t count, room;
};

typedef void (*each)(struct many *m, const struct run *run);

static void need(struct many *m, const struct run *run)
{
	if (strstr(m->known, run->key) != NULL)
		return;
	if (m->world == NULL)
		m->world = grow(m->paper, m->plan);
	if (m->running == m->paper->jobs)
		end_one();
	else
		m->running++;
	begin(m->paper, m->world, run);
}

static void read_interval(struct many *m, const struct run *run)
{
	const char *line = strstr(m->known, run->key);
	uint64_t n[4];

	must(line != NULL);
	int got = sscanf(line + strlen(run->key), "%" SCNu64 " %" SCNu64 " %" SCNu64 " %" SCNu64,
			 &n[0], &n[1], &n[2], &n[3]);
	must(got == 4);
	m->mistakes += n[0];
	m->healthy += n[1];
	m->healthy_squares += (double)n[1] * (double)n[1];
	m->messages += n[2];
	m->bytes += n[3];
	m->runs++;
}

static void read_threshold(struct many *m, const struct run *run)
{
	const char *line = strstr(m->known, run->key);

	for (; line != NULL; line = strstr(line + 1, run->key)) {
		if (m->count == m->room) {
			m->room = m->room == 0 ? 1024 : 2 * m->room;
			for (uint32_t i = 0; i < 2; i++)
				m->took_us[i] = realloc(m->took_us[i], m->room * sizeof(uint64_t));
			must(m->took_us[0] != NULL && m->took_us[1] != NULL);
		}
		int got = sscanf(line + strlen(run->key), "%" SCNu64 " %" SCNu64,
				 &m->took_us[0][m->count], &m->took_us[1][m->count]);
		must(got == 2);
		m->count++;
	}
}

static const uint32_t C[] = {1, 4, 8, 12, 16, 20, 24, 28, 32};
static const uint32_t D[] = {128, 512, 2048, 8192, 16384, 32768};
static const uint32_t I[] = {1, 4, 16, 64, 256, 1024, 4096, 16384};

static void one(struct many *m, struct run run, each call)
{
	snprintf(run.key, sizeof(run.key), "%s/%u/%u/%s C=%u D=%u I=%u R=%u S=%" PRIu64 " :",
		 m->plan->name, m->plan->alpha, m->plan->beta,
		 m->paper->threads ? "threads" : "events", run.anomalous, run.for_ms, run.apart_ms,
		 run.repetition, m->paper->seed);
	call(m, &run);
}

/* Short anomalies are left out of this one: with them the quick would seem quicker than they are, for whoever is late never
 * calls anybody dead. */
static void all_threshold(struct many *m, each call)
{
	uint32_t times = m->paper->repetitions;

	for (uint32_t c = 0; c<9; c += times> 0 ? 1 : 4)
		for (uint32_t d = 4; d < 6; d++)
			for (uint32_t r = 0; r < (times > 0 ? times : 6); r++)
				one(m, (struct run){C[c], D[d], 0, r, ""}, call);
}

static void all_interval(struct many *m, each call)
{
	uint32_t times = m->paper->repetitions;

	for (uint32_t r = 0; r < (times > 0 ? times : 1); r++)
		for (uint32_t c = 0; c<9; c += times> 0 ? 1 : 4)
			for (uint32_t d = 0; d < 6; d++)
				for (uint32_t i = times > 0 ? 0 : 1; i<8; i += times> 0 ? 1 : 3)
					one(m, (struct run){C[c], D[d], I[i], r, ""}, call);
}

static void run_all(struct many *m, void (*all)(struct many *m, each call))
{
	m->known = results(m->paper);
	all(m, need);
	for (; m->running > 0; m->running--)
		end_one();
	if (m->world != NULL)
		world_close(m->world);
	free(m->known);
	m->known = results(m->paper);
}

/* --- tables --- */

static int by_size(const void *a, const void *b)
{
	uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

	return (x > y) - (x < y);
}

void paper_threshold(const struct paper *p, const struct plan *plan)
{
	static const char *const what[] = {"first", "full"};
	static const char *const part[] = {"median", "p99", "p999"};
	static const uint32_t permille[] = {500, 990, 999};
	struct many m = {.paper = p, .plan = plan};

	run_all(&m, all_threshold);
	all_threshold(&m, read_threshold);
	for (uint32_t i = 0; i < 2; i++) {
		uint32_t known = 0;

		qsort(m.took_us[i], m.count, sizeof(uint64_t), by_size);
		while (known < m.count && m.took_us[i][known] != UINT64_MAX)
			known++;
		for (uint32_t k = 0; k < 3 && known > 0; k++)
			printf("figure lifeguard.%s.%s.%s %.2f s\n", plan->name, what[i], part[k],
			       (double)m.took_us[i][known * permille[k] / 1000] / 1e6);
		printf("figure lifeguard.%s.%s.never %.1f %%\n", plan->name, what[i],
		       100.0 * (m.count - known) / m.count);
		free(m.took_us[i]);
	}
	free(m.known);
}

/* By how much the sum of so many runs may err by chance: twice its standard error. */
static double doubt_of_healthy(const struct many *m)
{
	double runs = (double)m->runs, sum = (double)m->healthy;

	return 2 * sqrt(m->healthy_squares - sum * sum / runs);
}

void paper_interval(const struct paper *p, const struct plan *plan)
{
	struct many m = {.paper = p, .plan = plan};

	run_all(&m, all_interval);
	all_interval(&m, read_interval);
	printf("figure lifeguard.%s.fp %" PRIu64 "\n", plan->name, m.mistakes);
	printf("figure lifeguard.%s.fp_minus %" PRIu64 "\n", plan->name, m.healthy);
	printf("figure lifeguard.%s.fp_minus.doubt %.0f\n", plan->name, doubt_of_healthy(&m));
	printf("figure lifeguard.%s.runs %" PRIu64 "\n", plan->name, m.runs);
	printf("figure lifeguard.%s.messages %.2f M\n", plan->name, (double)m.messages / 1e6);
	printf("figure lifeguard.%s.bytes %.3f GiB\n", plan->name, (double)m.bytes / (1 << 30));
	free(m.known);
}
