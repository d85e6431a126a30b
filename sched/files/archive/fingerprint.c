/* Hashes what an upload would list. */
#include "sched/files/archive/fingerprint.h"

#include <sodium.h>
#include <string.h>
#include <unistd.h>

#include "core/base/bytes_ops.h"
#include "core/os/fd.h"
#include "sched/files/archive/create.h"
#include "sched/files/archive/row_list.h"

struct fingerprint {
	crypto_generichash_state hash;
	struct stat table; /* zero if there is none */
};

/* Directories are left out, because that of the results may be among them. */
static void add_entry(void *context, const char *path, const char *name, const struct stat *st,
		      bool)
{
	struct fingerprint *fingerprint = context;
	const struct stat *table = &fingerprint->table;

	(void)path;
	if (!st || S_ISDIR(st->st_mode) ||
	    (st->st_dev == table->st_dev && st->st_ino == table->st_ino))
		return;
	const uint64_t facts[] = {st->st_mode, (uint64_t)st->st_size, (uint64_t)st->st_mtime,
				  (uint64_t)st->st_mtim.tv_nsec};

	crypto_generichash_update(&fingerprint->hash, (const uint8_t *)name, strlen(name) + 1);
	crypto_generichash_update(&fingerprint->hash, (const uint8_t *)facts, sizeof(facts));
}

static bool add_paths(struct fingerprint *fingerprint, char *const *paths)
{
	struct upload_check check;

	if (!paths[0])
		return true;
	upload_check_init(&check, UINT64_MAX);
	check.is_quiet = true;
	const bool ok = check_upload(paths, &check, add_entry, fingerprint);

	upload_check_fini(&check);
	return ok;
}

bool fingerprint_rows(char *const *shared, const char *table)
{
	AUTO_BUFFER answer = BUFFER_INIT(SIZE_MAX);
	struct fingerprint common = {0};
	struct row_list rows;

	row_list_receive(&rows);
	(void)stat(table, &common.table);
	crypto_generichash_init(&common.hash, NULL, 0, crypto_generichash_BYTES_MIN);
	bool ok = add_paths(&common, shared);

	while (ok && row_list_next(&rows)) {
		uint8_t digest[crypto_generichash_BYTES_MIN];
		struct fingerprint own = common;

		ok = add_paths(&own, rows.paths);
		crypto_generichash_final(&own.hash, digest, sizeof(digest));
		buffer_must_append(&answer, bytes_of(digest, sizeof(uint64_t)));
	}
	row_list_fini(&rows);
	return ok && fd_write_all(STDIN_FILENO, buffer_bytes(&answer));
}
