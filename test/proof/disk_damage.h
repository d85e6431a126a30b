/* Loss of synced data in a stopped node's store/, as by a file system repair or a failing disk. */
#pragma once

#include "test/proof/world.h"

enum disk_damage {
	DISK_DAMAGE_TRUNCATE,
	DISK_DAMAGE_ZERO_TAIL,
	DISK_DAMAGE_ZERO_SECTOR,
	DISK_DAMAGE_FLIP_BIT,
	DISK_DAMAGE_DELETE,
	DISK_DAMAGE_KIND_COUNT,
};

/* End the node's process, and write its page cache back. */
void disk_damage_stop_node(struct world *w, uint32_t at);
/* Damage one of the stopped node's files at `offset`, which must be inside it. */
void disk_damage_file(struct world *w, uint32_t at, const char *name, enum disk_damage kind,
		      size_t offset);
/* Stop the node, and damage a random log file or snapshot in a random way. */
void disk_damage_random(struct world *w, uint32_t at);
