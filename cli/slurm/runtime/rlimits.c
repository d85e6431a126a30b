/* Reads and sets the limits. */
#include "cli/slurm/runtime/rlimits.h"

#include <stdlib.h>
#include <strings.h>
#include <sys/param.h>
#include <sys/resource.h>

#include "cli/base/fail.h"

#define ALL_RLIMITS ((1u << SLURM_RLIMIT_COUNT) - 1)

/* The order is wire format. */
static const struct {
	const char *name;
	unsigned resource;
} known[SLURM_RLIMIT_COUNT] = {
	{"AS", RLIMIT_AS},         {"CORE", RLIMIT_CORE},   {"CPU", RLIMIT_CPU},
	{"DATA", RLIMIT_DATA},     {"FSIZE", RLIMIT_FSIZE}, {"MEMLOCK", RLIMIT_MEMLOCK},
	{"NOFILE", RLIMIT_NOFILE}, {"NPROC", RLIMIT_NPROC}, {"RSS", RLIMIT_RSS},
	{"STACK", RLIMIT_STACK},
};

static bool add_to_mask(const char *name, uint32_t *mask)
{
	for (uint32_t i = 0; i < SLURM_RLIMIT_COUNT; i++) {
		if (strcasecmp(name, known[i].name) == 0) {
			*mask |= 1u << i;
			return true;
		}
	}
	if (strcasecmp(name, "ALL") == 0) {
		*mask = ALL_RLIMITS;
		return true;
	}
	return strcasecmp(name, "NONE") == 0;
}

const char *slurm_rlimits_read(const char *propagate, struct slurm_rlimits *out)
{
	const struct words names = words_split(propagate && propagate[0] ? propagate : "ALL", ",");

	*out = (struct slurm_rlimits){.is_requested = propagate != NULL};
	for (uint32_t i = 0; i < names.count; i++)
		if (!add_to_mask(names.items[i], &out->mask))
			return slurm_printf(
				"--propagate takes ALL, NONE, AS, CORE, CPU, DATA, FSIZE, "
				"MEMLOCK, NOFILE, NPROC, RSS and STACK, not `%.100s`",
				names.items[i]);
	for (uint32_t i = 0; i < SLURM_RLIMIT_COUNT; i++) {
		struct rlimit own = {0};

		(void)getrlimit(known[i].resource, &own);
		out->soft[i] = own.rlim_cur;
	}
	return NULL;
}

void slurm_rlimits_apply(const struct slurm_rlimits *limits)
{
	for (uint32_t i = 0; i < SLURM_RLIMIT_COUNT; i++) {
		uint64_t wanted = limits->soft[i];
		struct rlimit own;

		if (!(limits->mask & (1u << i)) || getrlimit(known[i].resource, &own) != 0)
			continue;
		if (!limits->is_requested)
			wanted = MAX(wanted, own.rlim_cur);
		/* As in Slurm, the job goes on, and its own standard error says so. */
		if (limits->is_requested && wanted > own.rlim_max)
			print_warning("cannot propagate %s: the hard limit on %s is %llu",
				      known[i].name, getenv("SLURMD_NODENAME"),
				      (unsigned long long)own.rlim_max);
		own.rlim_cur = MIN(wanted, own.rlim_max);
		(void)setrlimit(known[i].resource, &own);
	}
}
