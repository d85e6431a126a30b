/* sim --seed N [--seeds COUNT] [--hosts N] [--schedulers N] [--seconds T] [--faults] [--picky] [--loud]
 *     [--store embedded|etcd|dynamodb] [--secure] [--refusals] [--restarts] [--shortages] [--always]
 *                       --refusals adds keepers that refuse their agents to --faults
 *                       --restarts restarts agents just as they are assigned a job
 * sim --mix             each seed draws its own features and kinds of faults
 * sim --scramble        the same, and each seed again with the texts of reasons scrambled
 * sim --rights          each rule of secure mode, with a control
 * sim --kept FILE       seeds that failed once, one a line: `SEED HOSTS SCHEDULERS SECONDS # why`
 * sim --script FILE…
 * sim --holder N        one attempt of a job with `always` outlasts N crashes of the director, and restarts
 * sim --holder-stops N  such a job through an upgrade, each kind of stop, and N rounds of those with cuts
 * sim --twins N         the birth of a store in bad weather, N times: never a second one
 * sim --replace N       every machine is replaced N times under load: no job lost, no manual step
 * sim --uploads         the input of jobs, with crashes, lost copies and a small quota
 * sim --sharing N       N workers pass an upload on over limited links; with --faults, also bad ones
 * sim --results         copies of result files and their dependents, with lost nodes
 * sim --leaves          machines leave or are removed, and no needed file goes with them
 * sim --output          readers of output, and unread arrays, compared with what was printed
 * sim --retention       how long results are kept, compared with a model of the rule
 * sim --checkpoints     checkpoints, and the results of drained workers, with crashes
 * sim --cuts            every single cut link among three schedulers and two workers, and blocked UDP
 * sim --clocks          wall clocks that step by hours and are corrected
 * sim --keys            conversion, key rotation and revocation, with a crash in each phase
 * sim --grow N          N hosts started together: how long until all agree
 * sim --attach N        N workers attach again after a fail-over, and after a start of all schedulers
 * sim --calendar N      N entries every 5 s, the director killed each minute: no time missed, none doubled; with --faults under all of them
 * sim --daily HOURS     what every day brings: no alarm that is not due */
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "core/base/must.h"
#include "sched/worker/keeper/keeper.h"
#include "test/sim/agents.h"
#include "test/sim/always.h"
#include "test/sim/always_stops.h"
#include "test/sim/checkpoints.h"
#include "test/sim/clocks.h"
#include "test/sim/cuts.h"
#include "test/sim/database.h"
#include "test/sim/health.h"
#include "test/sim/keys.h"
#include "test/sim/leaves.h"
#include "test/sim/mix.h"
#include "test/sim/output.h"
#include "test/sim/owners.h"
#include "test/sim/replace.h"
#include "test/sim/reservations.h"
#include "test/sim/restarts.h"
#include "test/sim/results.h"
#include "test/sim/retention.h"
#include "test/sim/rights.h"
#include "test/sim/secure.h"
#include "test/sim/sharing.h"
#include "test/sim/shortages.h"
#include "test/sim/sim.h"
#include "test/sim/uploads.h"

struct wish {
	bool mix, scramble;
	bool keys;
	bool uploads;
	bool leaves;
	bool output;
	bool results;
	bool retention;
	bool checkpoints;
	bool cuts;
	bool clocks;
	uint64_t seed, seeds, hosts, schedulers, seconds;
	bool faults, loud, twice, picky, gangs, refusals, restarts, shortages, always;
	bool unsized; /* no job reserves resources */
	bool secure;
	uint32_t owners;   /* who get limits; 0 for one without */
	const char *store; /* NULL for the default */
};

/* After the faults everything heals within this, or it does not heal: a job of a minute and a half may have four tries, and an
 * array one element at a time, behind a thousand jobs that wait. */
#define SETTLE_US UINT64_C(900000000)
/* A keeper's refusal outlasts the other faults. Jobs with on_lost = hold wait until that keeper exits, which is so long
 * after their extended lease. */
#define REFUSAL_US (KEEPER_LINGER_MS * UINT64_C(1000))
/* Nothing happens any more: the last lists of members are logged within this. */
#define QUIET_US   UINT64_C(15000000)
#define BLOCKS_MAX 8u

static bool settle(struct sim *s, uint64_t limit_us, char why[200])
{
	uint64_t until = s->now_us + limit_us;

	while (s->now_us < until) {
		if (!sim_run(s, s->now_us + 1000000))
			return false;
		if (check_settled(s, why))
			return true;
		owners_relax(s);
		change_confirm_loss(s);
		chaos_raise(s); /* who slept over the word to stop ends only now */
	}
	return false;
}

static bool life_of_a_cluster(const struct wish *w, uint64_t seed, uint64_t *hash)
{
	struct sim *s = sim_open(seed, (uint32_t)w->hosts, (uint32_t)w->schedulers);
	char why[200] = "";
	uint64_t end = s->now_us + w->seconds * 1000000;

	s->loud = w->loud;
	if (w->secure)
		secure_open(s);
	if (w->store && !sim_database_open(s, w->store)) {
		fprintf(stderr, "sim: unknown store `%s`\n", w->store);
		exit(64);
	}
	s->wish = (struct load_wish){.every_us = 2000000, .long_ms = 90000};
	if (w->faults)
		chaos_vary(s);
	else if (w->restarts) /* workers are to be idle now and then */
		s->wish.long_ms = 6000;
	s->wish.until_us = end;
	if (!w->unsized && seed % 4 != 0)
		reservations_vary(s);
	if (w->owners)
		owners_open(s, w->owners, NULL);
	s->has_shortages = w->shortages;
	if (w->always)
		always_open(s);
	s->wish.picky = w->picky;
	s->wish.gangs = w->gangs;
	for (uint32_t i = 0; i < s->hosts && w->picky; i++)
		load_label(&s->host[i]);
	if (w->faults)
		change_begin(s, end);
	for (uint32_t i = 1; i <= s->hosts; i++)
		sim_later(s, rng_below(&s->rng, 500000),
			  (struct happening){.kind = HAPPEN_START, .host = i});
	load_begin(s, s->wish);
	if (w->faults)
		chaos_begin(s, end);
	if (w->faults && w->refusals)
		chaos_add_refusals(s);
	if (w->restarts)
		restarts_open(s, end, !w->faults);
	bool good = owners_run(s, end + 13000000);
	if (good && w->faults)
		chaos_heal(s);
	s->faults_ended = true;
	uint64_t healed = s->now_us;
	good = good && settle(s, SETTLE_US + (w->refusals ? REFUSAL_US : 0), why) &&
	       crier_is_heard(s, why);
	*hash = s->hash;
	if (s->broken)
		printf("seed %llu: at %.3f s: %s: %s\n", (unsigned long long)seed,
		       (double)s->now_us / 1e6, s->broken, s->broken_text);
	else if (!good)
		printf("seed %llu: did not settle: %s\n", (unsigned long long)seed, why);
	else if (w->seeds == 1)
		printf("seed %llu: %u jobs accepted, %u attempts started, settled after %llu s, "
		       "%llu "
		       "steps, %llu packets, history %016llx\n",
		       (unsigned long long)seed, load_accepted(s), household_started(s),
		       (unsigned long long)((s->now_us - healed) / 1000000),
		       (unsigned long long)s->steps, (unsigned long long)s->packets,
		       (unsigned long long)s->hash);
	sim_close(s);
	return good;
}

static int many_lives(const struct wish *w)
{
	uint64_t failed = 0;

	for (uint64_t i = 0; i < w->seeds; i++) {
		uint64_t hash = 0, again = 0;
		bool good = life_of_a_cluster(w, w->seed + i, &hash);
		/* The first of a run is lived twice, once with real ciphers: one seed, one history. */
		if (good && (w->twice || i == 0)) {
			struct wish silent = *w;
			silent.loud = false;
			silent.seeds = 2;
			cipher_is_real(true);
			good = life_of_a_cluster(&silent, w->seed + i, &again);
			cipher_is_real(false);
			if (good && hash != again) {
				printf("seed %llu: two histories: %016llx and %016llx\n",
				       (unsigned long long)(w->seed + i), (unsigned long long)hash,
				       (unsigned long long)again);
				good = false;
			}
		}
		failed += !good;
		if (i % 100 == 99)
			printf("sim: %llu seeds lived\n", (unsigned long long)i + 1);
		fflush(stdout);
	}
	printf("sim: %llu passed, %llu failed\n", (unsigned long long)(w->seeds - failed),
	       (unsigned long long)failed);
	if (w->shortages) {
		printf("sim: %llu stops for a shortage were recorded\n",
		       (unsigned long long)shortages_recorded_count());
		failed += shortages_recorded_count() == 0;
	}
	if (w->always) {
		printf("sim: %llu attempts followed another of their name\n",
		       (unsigned long long)always_successor_count());
		failed += always_successor_count() == 0;
	}
	if (w->restarts && w->gangs) {
		printf("sim: %llu tasks were given back and sent again\n",
		       (unsigned long long)restarts_resumed_count());
		/* One seed may well have none. */
		failed += w->seeds > 1 && restarts_resumed_count() == 0;
	}
	return failed != 0;
}

static int kept(struct wish w, const char *path)
{
	unsigned long long seed, hosts, schedulers, seconds;
	FILE *f = path ? fopen(path, "re") : NULL;
	uint64_t failed = 0, hash;
	char line[512];

	if (!f) {
		fprintf(stderr, "sim: no seeds in %s\n", path ? path : "no file");
		return 1;
	}
	w.faults = true;
	w.unsized = true; /* the load with which they failed */
	w.seeds = 2;
	while (fgets(line, sizeof(line), f)) {
		if (sscanf(line, "%llu %llu %llu %llu", &seed, &hosts, &schedulers, &seconds) != 4)
			continue;
		w.hosts = hosts;
		w.schedulers = schedulers;
		w.seconds = seconds;
		failed += !life_of_a_cluster(&w, seed, &hash);
	}
	fclose(f);
	printf("kept seeds: %s\n", failed ? "some failed" : "all passed");
	return failed != 0;
}

/* The beacons of the one that spoke most until then: a crowd must not become a storm. */
static bool speak_little(struct sim *s, uint64_t until_us)
{
	uint32_t most = 0;

	if (s->now_us > until_us)
		return true; /* the figure would be of another time */
	(void)sim_run(s, until_us);
	for (uint32_t i = 0; i < s->hosts; i++)
		most = s->host[i].beacons > most ? s->host[i].beacons : most;
	printf("figure discovery.beacons.%u %u per_node_5s\n", s->hosts, most);
	return most <= 3;
}

/* Those who start together are logged together. The last block lists all, or counts them above log_members_max. */
static bool few_blocks(struct sim *s)
{
	uint32_t most = 0, whole = 0;

	if (!sim_run(s, s->now_us + QUIET_US))
		return false;
	for (uint32_t i = 0; i < s->hosts; i++) {
		most = s->host[i].blocks > most ? s->host[i].blocks : most;
		whole += s->host[i].listed == s->hosts;
	}
	printf("figure bootstrap.%u.blocks %u blocks\n", s->hosts, most);
	if (whole < s->hosts)
		printf("only %u of %u logged all members in the end\n", whole, s->hosts);
	return whole == s->hosts && most <= BLOCKS_MAX;
}

static int grow(const struct wish *w)
{
	struct sim *s = sim_open(w->seed, (uint32_t)w->hosts, (uint32_t)w->schedulers);
	struct timespec a, b;
	uint64_t began = s->now_us;

	s->loud = w->loud;
	if (w->secure)
		secure_open(s);
	clock_gettime(CLOCK_MONOTONIC, &a);
	for (uint32_t i = 1; i <= s->hosts; i++)
		sim_later(s, rng_below(&s->rng, 100000),
			  (struct happening){.kind = HAPPEN_START, .host = i});
	uint32_t agree = 0;
	while (agree < s->hosts && s->now_us < began + 60000000) {
		if (!sim_run(s, s->now_us + 100000))
			break;
		agree = check_views_agree(s);
	}
	clock_gettime(CLOCK_MONOTONIC, &b);
	printf("figure bootstrap.%llu.seconds %.1f s\n", (unsigned long long)w->hosts,
	       (double)(s->now_us - began) / 1e6);
	printf("%u of %u agree; %llu packets, %.1f s of this machine\n", agree, s->hosts,
	       (unsigned long long)s->packets,
	       (double)(b.tv_sec - a.tv_sec) + (double)(b.tv_nsec - a.tv_nsec) / 1e9);
	bool quiet = speak_little(s, began + 5000000);
	bool good = agree == s->hosts && quiet && few_blocks(s) && !s->broken;
	if (s->broken)
		printf("%s: %s\n", s->broken, s->broken_text);
	sim_close(s);
	return !good;
}

static int days(const struct wish *w, uint64_t hours)
{
	int bad = 0;

	for (uint64_t i = 0; i < w->seeds; i++)
		bad |= daily(w->seed + i, hours, w->loud);
	return bad;
}

static int each_seed(const struct wish *w, bool (*scenario)(uint64_t, const char *, bool))
{
	int bad = 0;

	for (uint64_t i = 0; i < w->seeds; i++)
		bad |= !scenario(w->seed + i, w->store, w->loud);
	return bad;
}

static int sharing(const struct wish *w, uint32_t worker_count)
{
	int bad = 0;

	for (uint64_t i = 0; i < w->seeds; i++)
		bad |= !sharing_run(w->seed + i, worker_count, w->faults);
	return bad;
}

static int replacements(const struct wish *w, uint32_t rounds)
{
	int bad = 0;

	for (uint64_t i = 0; i < w->seeds; i++)
		bad |= !replace_run(w->seed + i, (uint32_t)w->hosts, (uint32_t)w->schedulers,
				    rounds, w->loud);
	return bad;
}

static int agent_churn(const struct wish *w, uint32_t faults)
{
	int bad = 0;

	for (uint64_t i = 0; i < w->seeds; i++)
		bad |= !agents_run(w->seed + i, (uint32_t)w->hosts, faults, w->secure, w->always,
				   w->loud);
	return bad;
}

static int holders(const struct wish *w, bool (*scenario)(uint64_t, uint32_t, bool), uint32_t count)
{
	int bad = 0;

	for (uint64_t i = 0; i < w->seeds; i++)
		bad |= !scenario(w->seed + i, count, w->loud);
	return bad;
}

static int health_reports(const struct wish *w, uint32_t outages)
{
	int bad = 0;

	for (uint64_t i = 0; i < w->seeds; i++)
		bad |= !health_run(w->seed + i, (uint32_t)w->hosts, (uint32_t)w->schedulers,
				   outages, w->loud);
	return bad;
}

static int calendars(const struct wish *w, uint32_t entries)
{
	int bad = 0;

	for (uint64_t i = 0; i < w->seeds; i++)
		bad |= calendar(w->seed + i, entries, w->seconds, w->faults, w->loud);
	return bad;
}

static int mixed_seeds(const struct wish *w)
{
	if (w->store || w->secure || w->gangs || w->picky || w->owners || w->uploads ||
	    w->results || w->leaves || w->retention || w->checkpoints || w->clocks || w->refusals ||
	    w->restarts || w->shortages || w->always || w->output) {
		fprintf(stderr, "sim: with --mix, the seed chooses the features and the store\n");
		return 64;
	}
	return !mix_run(&(struct mix_arguments){.first_seed = w->seed,
						.seed_count = w->seeds,
						.seconds = w->seconds,
						.hosts = (uint32_t)w->hosts,
						.schedulers = (uint32_t)w->schedulers,
						.loud = w->loud,
						.twice = w->twice,
						.scramble = w->scramble});
}

static uint64_t number(const char *text)
{
	return text ? strtoull(text, NULL, 10) : 0;
}

int main(int argc, char **argv)
{
	struct wish w = {.seed = 1, .seeds = 1, .hosts = 7, .schedulers = 3, .seconds = 60};
	bool growing = false;
	uint64_t twins = 0, hours = 0;
	uint32_t crowded = 0, rounds = 0, outages = 0, entries = 0, saturated = 0, shared = 0;
	uint32_t churn = 0, sharers = 0, crashes = 0, stops = 0;

	if (sodium_init() < 0)
		return 1;
	setlinebuf(stdout);
	for (int i = 1; i < argc; i++) {
		const char *word = argv[i], *next = argv[i + 1];
		if (!strcmp(word, "--seed"))
			w.seed = number(next), i++;
		else if (!strcmp(word, "--seeds"))
			w.seeds = number(next), i++;
		else if (!strcmp(word, "--hosts"))
			w.hosts = number(next), i++;
		else if (!strcmp(word, "--schedulers"))
			w.schedulers = number(next), i++;
		else if (!strcmp(word, "--seconds"))
			w.seconds = number(next), i++;
		else if (!strcmp(word, "--store"))
			w.store = next, i++;
		else if (!strcmp(word, "--faults"))
			w.faults = true;
		else if (!strcmp(word, "--mix"))
			w.mix = true;
		else if (!strcmp(word, "--scramble"))
			w.mix = w.scramble = true;
		else if (!strcmp(word, "--keys"))
			w.keys = true;
		else if (!strcmp(word, "--uploads"))
			w.uploads = true;
		else if (!strcmp(word, "--results"))
			w.results = true;
		else if (!strcmp(word, "--leaves"))
			w.leaves = true;
		else if (!strcmp(word, "--output"))
			w.output = true;
		else if (!strcmp(word, "--retention"))
			w.retention = true;
		else if (!strcmp(word, "--checkpoints"))
			w.checkpoints = true;
		else if (!strcmp(word, "--cuts"))
			w.cuts = true;
		else if (!strcmp(word, "--clocks"))
			w.clocks = true;
		else if (!strcmp(word, "--loud"))
			w.loud = true;
		else if (!strcmp(word, "--picky"))
			w.picky = true;
		else if (!strcmp(word, "--gangs"))
			w.gangs = true;
		else if (!strcmp(word, "--refusals"))
			w.refusals = true;
		else if (!strcmp(word, "--restarts"))
			w.restarts = true;
		else if (!strcmp(word, "--shortages"))
			w.shortages = true;
		else if (!strcmp(word, "--always"))
			w.always = true;
		else if (!strcmp(word, "--holder"))
			crashes = (uint32_t)number(next), i++;
		else if (!strcmp(word, "--holder-stops"))
			stops = (uint32_t)number(next), i++;
		else if (!strcmp(word, "--secure"))
			w.secure = true;
		else if (!strcmp(word, "--rights"))
			return !rights_run(w.loud);
		else if (!strcmp(word, "--twice"))
			w.twice = true;
		else if (!strcmp(word, "--kept"))
			return kept(w, next);
		else if (!strcmp(word, "--twins"))
			twins = number(next), i++;
		else if (!strcmp(word, "--grow"))
			growing = true, w.hosts = number(next), i++;
		else if (!strcmp(word, "--daily"))
			hours = number(next), i++;
		else if (!strcmp(word, "--replace"))
			rounds = (uint32_t)number(next), i++;
		else if (!strcmp(word, "--agents"))
			churn = (uint32_t)number(next), i++;
		else if (!strcmp(word, "--sharing"))
			sharers = (uint32_t)number(next), i++;
		else if (!strcmp(word, "--health"))
			outages = (uint32_t)number(next), i++;
		else if (!strcmp(word, "--limits"))
			w.owners = (uint32_t)number(next), i++;
		else if (!strcmp(word, "--fair-share"))
			shared = (uint32_t)number(next), i++;
		else if (!strcmp(word, "--saturate"))
			saturated = (uint32_t)number(next), i++;
		else if (!strcmp(word, "--attach"))
			crowded = (uint32_t)number(next), i++;
		else if (!strcmp(word, "--calendar"))
			entries = (uint32_t)number(next), i++;
		else if (!strcmp(word, "--script")) {
			int bad = 0;
			for (i++; i < argc; i++)
				bad |= script_run(argv[i], w.loud);
			return bad;
		} else {
			fprintf(stderr, "sim: what is `%s`?\n", word);
			return 64;
		}
	}
	if (w.mix)
		return mixed_seeds(&w);
	if (w.store && (hours || rounds || outages || entries || crowded || twins || growing ||
			saturated || shared || churn)) {
		fprintf(stderr, "sim: --store applies only to seeded runs and --kept\n");
		return 64;
	}
	if (shared)
		return !fair_share_run(w.seed, shared, w.seconds, w.picky);
	if (saturated)
		return !saturate_run(w.seed, saturated, w.seconds);
	if (w.secure && (hours || rounds || outages || entries || crowded || twins)) {
		fprintf(stderr,
			"sim: --secure applies only to seeded runs, --kept, --grow and --agents\n");
		return 64;
	}
	if (hours)
		return days(&w, hours);
	if (w.keys)
		return each_seed(&w, keys_run);
	if (w.cuts)
		return each_seed(&w, cuts_run);
	if (w.clocks)
		return each_seed(&w, clocks_run);
	if (w.uploads)
		return each_seed(&w, uploads_run);
	if (sharers)
		return sharing(&w, sharers);
	if (w.results)
		return each_seed(&w, results_run);
	if (w.leaves)
		return each_seed(&w, leaves_run);
	if (w.output)
		return !output_run(w.seed, w.seeds, w.store, w.loud);
	if (w.retention)
		return !retention_run(w.seed, w.seeds, w.store, w.loud);
	if (w.checkpoints)
		return each_seed(&w, checkpoints_run);
	if (rounds)
		return replacements(&w, rounds);
	if (churn)
		return agent_churn(&w, churn);
	if (crashes)
		return holders(&w, always_holder_run, crashes);
	if (stops)
		return holders(&w, always_stops_run, stops);
	if (outages)
		return health_reports(&w, outages);
	if (entries)
		return calendars(&w, entries);
	if (crowded)
		return crowd(w.seed, crowded, w.loud);
	if (twins)
		return births(w.seed, twins, w.loud) != 0;
	return growing ? grow(&w) : many_lives(&w);
}
