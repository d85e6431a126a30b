/* Recognizes the Slurm jobs that keep old rules for dependencies. */
#include "sched/shared/old_data/slurm_dependencies.h"

#include <string.h>

#include "sched/shared/proto/exec/exec_options.h"
#include "sched/shared/proto/exec/slurm_job.h"

#define LEVEL_0_4 7u
/* The length of the array in SLURM_SECRET. Later releases have added fields. */
#define PAYLOAD_FIELDS_0_5 14u

bool old_slurm_level_had_old_rules(uint32_t level)
{
	return level <= LEVEL_0_4;
}

bool old_slurm_client_submitted(struct bytes secrets)
{
	struct secret list[SECRETS_MAX];
	const uint32_t count = secrets.len > 0 ? secrets_list(secrets, list) : 0;
	struct unpack u;

	for (uint32_t i = 0; i < count; i++)
		if (strcmp(list[i].name, SLURM_SECRET) == 0)
			return unpack_init_array(&u, list[i].value) <= PAYLOAD_FIELDS_0_5;
	return false;
}

bool old_slurm_aftercorr_is_by_index(bool has_ended, uint32_t unfinished, bool has_all_indexes)
{
	return has_ended && unfinished == 0 && has_all_indexes;
}
