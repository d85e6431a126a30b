/* Hashes the name and status of each file. */
#include "sched/worker/image/fingerprint.h"

#include <fts.h>
#include <sodium.h>
#include <string.h>
#include <sys/stat.h>

#include "core/os/fd.h"
#include "sched/worker/image/cache.h"
#include "sched/worker/image/files.h"

#define RECORD    "fingerprint"
#define HASH_SIZE 16u

struct fingerprint {
	char s[2 * HASH_SIZE + 1];
};

static int compare_names(const FTSENT **a, const FTSENT **b)
{
	return strcmp((*a)->fts_name, (*b)->fts_name);
}

static void add_file(crypto_generichash_state *state, const FTSENT *file)
{
	const struct stat *st = file->fts_statp;
	const int64_t status[] = {file->fts_level,    st->st_mode,         st->st_size,
				  st->st_mtim.tv_sec, st->st_mtim.tv_nsec, st->st_ctim.tv_sec,
				  st->st_ctim.tv_nsec};

	crypto_generichash_update(state, (const uint8_t *)status, sizeof(status));
	if (file->fts_level > FTS_ROOTLEVEL) /* the root's name has a descriptor's number */
		crypto_generichash_update(state, (const uint8_t *)file->fts_name,
					  file->fts_namelen + 1u);
}

static bool compute(int entry_fd, struct fingerprint *out)
{
	struct fd_path root = fd_path(entry_fd, IMAGE_ROOT);
	FTS *walk = fts_open((char *[]){root.s, NULL}, FTS_PHYSICAL, compare_names);
	crypto_generichash_state state;
	uint8_t hash[HASH_SIZE];

	if (!walk)
		return false;
	crypto_generichash_init(&state, NULL, 0, sizeof(hash));
	for (const FTSENT *file; (file = fts_read(walk));)
		if (file->fts_info != FTS_DP && file->fts_info != FTS_NS &&
		    file->fts_info != FTS_ERR)
			add_file(&state, file);
	fts_close(walk);
	crypto_generichash_final(&state, hash, sizeof(hash));
	sodium_bin2hex(out->s, sizeof(out->s), hash, sizeof(hash));
	return true;
}

bool fingerprint_store(int entry_fd)
{
	struct fingerprint now;

	return compute(entry_fd, &now) && file_replace_at(entry_fd, RECORD, bytes_str(now.s));
}

bool fingerprint_matches(int entry_fd)
{
	struct fingerprint stored, now;

	read_file_string(fd_path(entry_fd, RECORD).s, stored.s, sizeof(stored.s));
	return compute(entry_fd, &now) && strcmp(stored.s, now.s) == 0;
}
