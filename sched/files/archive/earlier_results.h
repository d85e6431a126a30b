/* The result files that a job's earlier attempts left in its checkpoint. The command never sees them:
 * they are copied into the archives that this attempt writes. A file that this attempt has written
 * replaces an earlier one, which in turn replaces what is still as it was uploaded. Errors are
 * printed. */
#pragma once

#include "core/base/bytes.h"
#include "core/base/id_map.h"
#include "sched/files/archive/verified_file.h"

struct earlier_results {
	struct verified_file *file; /* NULL: there are none */
	uint64_t offset;            /* of their tar archive */
	bool is_incomplete;         /* this or an earlier checkpoint has dropped some */
};

/* The names in an archive, and the directories above them. */
struct name_set {
	struct id_map kinds; /* by digest_name() */
};

void name_set_init(struct name_set *set);
void name_set_fini(struct name_set *set);
bool name_set_add(struct name_set *set, const char *name, bool is_directory);
/* Whether the set has this entry, or something in whose presence it could not be unpacked. */
bool name_set_excludes(const struct name_set *set, const char *name, bool is_directory);

/* Add their names, up to any damage, which earlier_results_copy() reports. */
void earlier_results_list(const struct earlier_results *earlier, struct name_set *names);
/* Copy the entries that `newer` does not exclude to `out`, and add them to `copied`. The other files
 * and links are added to `dropped`. After a failure, `out` is unusable. */
bool earlier_results_copy(const struct earlier_results *earlier, struct bytes patterns,
			  const struct name_set *newer, struct tar_writer *out,
			  struct name_set *copied, struct name_set *dropped);
