/* Names the temporary directories of attempts, and removes them. See sched/shared/proto/exec/job_tmpdir.h. */
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "core/base/grow.h"
#include "sched/shared/proto/exec/job_tmpdir.h"
#include "sched/worker/internal.h"

uint64_t tmpdir_key(struct attempt attempt)
{
	const struct spool_path name = spool_path(attempt, "");
	uint8_t hash[crypto_generichash_BYTES_MIN];

	crypto_generichash(hash, sizeof(hash), (const uint8_t *)name.s, strlen(name.s), NULL, 0);
	return get_u64(hash) | 1; /* 0 means none */
}

static struct spool_path guard_path(uint64_t key)
{
	struct spool_path path;

	snprintf(path.s, sizeof(path.s), TMPDIR_GUARD, key);
	return path;
}

struct spool_path tmpdir_path(struct attempt attempt)
{
	struct spool_path path;

	snprintf(path.s, sizeof(path.s), TMPDIR_GUARD TMPDIR_INNER, tmpdir_key(attempt));
	return path;
}

void tmpdir_remove(struct spool_entry *entry, struct outbox *outbox)
{
	if (entry->has_tmpdir)
		outbox_remove_lazy(outbox, guard_path(tmpdir_key(entry->attempt)).s);
	entry->has_tmpdir = false;
}

void tmpdirs_load_name(struct worker *w, const char *name)
{
	const size_t prefix_len = strlen(TMPDIR_PREFIX);

	if (strncmp(name, TMPDIR_PREFIX, prefix_len) != 0)
		return;
	GROW(w->tmpdirs.keys, w->tmpdirs.capacity, w->tmpdirs.count + 1, 16);
	w->tmpdirs.keys[w->tmpdirs.count++] = strtoull(name + prefix_len, NULL, 16);
}

static struct spool_entry *find_user(const struct worker *w, uint64_t key)
{
	for (uint32_t i = w->spool.idle_count; i < w->spool.count; i++) {
		struct spool_entry *entry = w->spool.entries[i];

		if (entry->state <= SPOOL_CLOSING && tmpdir_key(entry->attempt) == key)
			return entry;
	}
	return NULL;
}

void tmpdirs_reconcile(struct worker *w, struct outbox *outbox)
{
	for (uint32_t i = 0; i < w->tmpdirs.count; i++) {
		struct spool_entry *entry = find_user(w, w->tmpdirs.keys[i]);

		if (entry != NULL)
			entry->has_tmpdir = true;
		else
			outbox_remove_lazy(outbox, guard_path(w->tmpdirs.keys[i]).s);
	}
	w->tmpdirs.count = 0;
}
