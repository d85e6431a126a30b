/* Lifeguard's two experiments (Dadgar, Phillips, Currey, DSN 2018, chapter V): 128 members, of which some are anomalous, all
 * at the same times: they block before they send and after they received, while suspicions run on.
 *
 * One world is grown for each configuration; every run is a child process that begins with a copy of it, with seeds of its
 * own. What a run has to say are lines, each with its key in front, appended to one file: what is there is not run again. */
#pragma once

#include <stdint.h>

#include "test/swim/world.h"

struct plan {
	const char *name;
	uint32_t alpha, beta; /* 0: the default */
	uint32_t without;     /* enum swim_feature */
};

struct paper {
	uint32_t
		repetitions; /* of all settings of the paper, which has 10; 0: a choice of settings */
	bool threads;        /* world.h */
	uint64_t seed;
	uint32_t jobs;
	int file; /* results, opened to be read and appended to */
	const struct identity *identity;
};

/* Both run what is missing and print one row of the paper's table and the figures. */
void paper_threshold(const struct paper *p, const struct plan *plan);
void paper_interval(const struct paper *p, const struct plan *plan);
