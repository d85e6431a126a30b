/* Injection of disk damage. */
#include "test/proof/disk_damage.h"

void disk_damage_stop_node(struct world *w, uint32_t at)
{
	world_stop(w, at);
	for (int i = 0; i < FILES_MAX; i++) {
		struct wfile *file = &w->node[at].shelf.file[i];

		if (file->removed)
			shelf_clear(file);
		else if (file->name[0] != '\0')
			shelf_sync(file);
	}
}

void disk_damage_file(struct world *w, uint32_t at, const char *name, enum disk_damage kind,
		      size_t offset)
{
	struct wfile *file = shelf_find(&w->node[at].shelf, name, false);

	must(w->node[at].store == NULL && file != NULL && offset < file->len);
	if (w->loud)
		printf("[%8.3f] ---- damage %u: %s kind=%d offset=%zu\n", (double)w->now / 1e6, at,
		       name, (int)kind, offset);
	w->node[at].damaged = true;
	if (kind == DISK_DAMAGE_DELETE) {
		shelf_clear(file);
		return;
	}
	if (kind == DISK_DAMAGE_TRUNCATE)
		shelf_cut(file, offset);
	else if (kind == DISK_DAMAGE_ZERO_TAIL)
		memset(file->cache + offset, 0, file->len - offset);
	else if (kind == DISK_DAMAGE_ZERO_SECTOR)
		memset(file->cache + offset - offset % SECTOR, 0, SECTOR);
	else
		file->cache[offset] ^= 0x10;
	memcpy(file->safe, file->cache, file->room);
}

static bool holds_state(const struct wfile *file)
{
	return file->len > 0 && (strncmp(file->name, "store/wal-", 10) == 0 ||
				 strncmp(file->name, "store/snapshot-", 15) == 0);
}

void disk_damage_random(struct world *w, uint32_t at)
{
	const struct wfile *files[FILES_MAX];
	size_t count = 0;

	disk_damage_stop_node(w, at);
	for (int i = 0; i < FILES_MAX; i++)
		if (holds_state(&w->node[at].shelf.file[i]))
			files[count++] = &w->node[at].shelf.file[i];
	if (count == 0)
		return;
	const struct wfile *file = files[rng_below(&w->rng, count)];
	const enum disk_damage kind = (enum disk_damage)rng_below(&w->rng, DISK_DAMAGE_KIND_COUNT);

	disk_damage_file(w, at, file->name, kind, (size_t)rng_below(&w->rng, file->len));
}
