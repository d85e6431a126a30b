/* The laboratory of gossip/: nothing but swims, in virtual time (test/swim/README.md). */
#include <fcntl.h>
#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/base/limits.h"
#include "core/base/must.h"
#include "test/swim/outage.h"
#include "test/swim/paper.h"
#include "test/swim/scale.h"
#include "test/swim/stable.h"

#define OURS_OFF (SWIM_ALL_FEATURES & ~(SWIM_LHA_PROBE | SWIM_LHA_SUSPICION | SWIM_BUDDY))

/* The first five are the paper's; memberlist's own extensions are on in all of them. */
static const struct plan plans[] = {
	{"swim", 5, 1, SWIM_ALL_FEATURES},
	{"probe", 5, 1, SWIM_ALL_FEATURES & ~SWIM_LHA_PROBE},
	{"suspicion", 5, 6, SWIM_ALL_FEATURES & ~SWIM_LHA_SUSPICION},
	{"buddy", 5, 1, SWIM_ALL_FEATURES & ~SWIM_BUDDY},
	{"lifeguard", 5, 6, OURS_OFF},
	{"ours", 0, 0, 0},
	{"without-health", 0, 0, SWIM_LHA_PROBE},
	{"without-confirm", 0, 0, SWIM_LHA_SUSPICION},
	{"without-buddy", 0, 0, SWIM_BUDDY},
	{"without-clock", 0, 0, SWIM_PAUSE_DETECTION},
	{"without-insist", 0, 0, SWIM_REPROBE},
	{"without-digest", 0, 0, SWIM_DIGEST_SYNC},
	{"without-witness", 0, 0, SWIM_NACK_CONFIRM},
	{"without-check", 0, 0, SWIM_VERIFY_SUSPECT},
	{"without-trip", 0, 0, SWIM_ADAPTIVE_TIMEOUT},
	{"without-ring", 0, 0, SWIM_RING_PROBE},
	{"without-eager", 0, 0, SWIM_EAGER_GOSSIP},
	{"without-sweep", 0, 0, SWIM_SWEEP},
	{"without-postpone", 0, 0, SWIM_POSTPONE},
};

static int usage(const char *name)
{
	fprintf(stderr,
		"usage: %s threshold|interval [--once|--whole] [--events] [--alpha A] [--beta B]\n"
		"            [--seed N] [--jobs N] [--results FILE] [PLAN…]\n"
		"       %s stable [--seed N] [NAME…]\n"
		"       %s outage [--seed N] MEMBERS LOST [SECONDS…]\n"
		"       %s scale [--seed N] [MEMBERS…]\nplans:",
		name, name, name, name);
	for (size_t i = 0; i < sizeof(plans) / sizeof(plans[0]); i++)
		fprintf(stderr, " %s", plans[i].name);
	fputs("\nstable:", stderr);
	for (uint32_t i = 0; i < stable_count; i++)
		fprintf(stderr, " %s", stables[i].name);
	fputs("\n", stderr);
	return 64;
}

static const struct identity *identities(uint32_t count)
{
	struct identity *all = calloc(count, sizeof(*all));

	must(all != NULL);
	for (uint32_t i = 0; i < count; i++) {
		uint8_t key[32] = {0};

		put_u64(key, i + 1);
		identity_from_seed(&all[i], key);
	}
	return all;
}

static bool is_wanted(const char *name, char **names)
{
	for (char **n = names; *n != NULL; n++)
		if (strcmp(*n, name) == 0)
			return true;
	return *names == NULL;
}

static int run_papers(struct paper *p, bool threshold, uint32_t alpha, uint32_t beta, char **names)
{
	for (size_t i = 0; i < sizeof(plans) / sizeof(plans[0]); i++) {
		struct plan plan = plans[i];

		if (!is_wanted(plan.name, names))
			continue;
		plan.alpha = alpha != 0 ? alpha : plan.alpha;
		plan.beta = beta != 0 ? beta : plan.beta;
		if (threshold)
			paper_threshold(p, &plan);
		else
			paper_interval(p, &plan);
	}
	return 0;
}

static int run_stables(const struct paper *p, char **names)
{
	struct swim_config config = {.view = VIEW_ALL, .identity = p->identity};
	uint32_t bad = 0, ran = 0;

	for (uint32_t i = 0; i < stable_count; i++) {
		if (!is_wanted(stables[i].name, names))
			continue;
		bool good = stables[i].run(&stables[i], &config, p->seed);
		printf("%-8s %s\n", good ? "ok" : "FAILED", stables[i].name);
		bad += !good;
		ran++;
	}
	return bad > 0 || ran == 0;
}

/* Each in a process of its own: it ends without giving back ten thousand times ten thousand members one by one. */
static int run_scales(uint64_t seed, char **sizes)
{
	static char *usual[] = {"100", "1000", "10000", NULL};
	int bad = 0;

	for (char **n = *sizes != NULL ? sizes : usual; *n != NULL; n++) {
		uint32_t members = (uint32_t)strtoul(*n, NULL, 10);
		struct swim_config config = {.view = VIEW_ALL};
		int status;

		must(members > 1 && members < MEMBERS_MAX);
		fflush(stdout);
		pid_t child = fork();
		must(child >= 0);
		if (child == 0) {
			config.identity = identities(members + 1);
			_exit(!scale(&config, members, seed));
		}
		waitpid(child, &status, 0);
		printf("%-8s scale %s\n", status == 0 ? "ok" : "FAILED", *n);
		bad += status != 0;
	}
	return bad > 0;
}

int main(int argc, char **argv)
{
	static const struct option options[] = {
		{"whole", no_argument, NULL, 'w'},
		{"once", no_argument, NULL, 'o'},
		{"events", no_argument, NULL, 'e'},
		{"alpha", required_argument, NULL, 'a'},
		{"beta", required_argument, NULL, 'b'},
		{"seed", required_argument, NULL, 's'},
		{"jobs", required_argument, NULL, 'j'},
		{"results", required_argument, NULL, 'r'},
		{NULL, 0, NULL, 0},
	};
	struct paper p = {.seed = 1, .jobs = 1, .file = -1, .threads = true};
	char temporary[] = "/tmp/swim-XXXXXX";
	uint32_t alpha = 0, beta = 0;

	setvbuf(stdout, NULL, _IOLBF, 0);
	for (int c; (c = getopt_long(argc, argv, "", options, NULL)) != -1;) {
		if (c == 'w')
			p.repetitions = 10;
		else if (c == 'o')
			p.repetitions = 1;
		else if (c == 'e')
			p.threads = false;
		else if (c == 'a')
			alpha = (uint32_t)strtoul(optarg, NULL, 10);
		else if (c == 'b')
			beta = (uint32_t)strtoul(optarg, NULL, 10);
		else if (c == 's')
			p.seed = strtoull(optarg, NULL, 10);
		else if (c == 'j')
			p.jobs = (uint32_t)strtoul(optarg, NULL, 10);
		else if (c == 'r')
			p.file = open(optarg, O_RDWR | O_CREAT | O_APPEND, 0666);
		else
			return usage(argv[0]);
	}
	if (optind == argc || p.jobs == 0)
		return usage(argv[0]);
	if (p.file < 0) {
		p.file = mkostemp(temporary, O_APPEND);
		unlink(temporary);
	}
	must(p.file >= 0);
	p.identity = identities(2000);
	const char *verb = argv[optind];
	if (strcmp(verb, "threshold") == 0 || strcmp(verb, "interval") == 0)
		return run_papers(&p, verb[0] == 't', alpha, beta, argv + optind + 1);
	if (strcmp(verb, "stable") == 0)
		return run_stables(&p, argv + optind + 1);
	if (strcmp(verb, "outage") == 0 && argc - optind >= 3)
		return outage(identities, p.seed, argv + optind + 1);
	if (strcmp(verb, "scale") == 0)
		return run_scales(p.seed, argv + optind + 1);
	return usage(argv[0]);
}
