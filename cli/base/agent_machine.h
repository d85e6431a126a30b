/* Finds an agent's state after its host has been renamed.
 *
 * The file `machine` in a data directory has the machine id, and the hardware address of the interface
 * that the agent used. Clones may share the former and a home directory, but on one network they
 * cannot share the latter. */
#pragma once

#include "cli/base/agent_dir.h"

struct former_state {
	uint32_t certain_count;  /* this machine's */
	uint32_t doubtful_count; /* with its machine id only, or without a record of its machine */
	char path
		[AGENT_DIR_MAX]; /* the newest that is certain, or else the newest that is doubtful */
};

/* Failures are ignored, because an agent must start on a full disk. */
void agent_machine_record(const char *data_dir, const char *interface);
/* Search beside `link`, which is from agent_dir_link(), for the links of other host names. State that
 * another machine has locked is ignored. */
void agent_machine_find_link(const char *link, struct former_state *out);
/* Likewise for data directories whose names end in `suffix`. */
void agent_machine_find_directory(const char *link, const char *suffix, struct former_state *out);
