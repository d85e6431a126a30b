/* The table of shared workdirs: an unordered array. */
#include "sched/worker/workdir_table.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/grow.h"
#include "core/base/must.h"
#include "core/base/text.h"

#define MARK_PREFIX "isolated."

void workdir_table_fini(struct workdir_table *table)
{
	free(table->items);
	*table = (struct workdir_table){0};
}

struct workdir *workdir_table_find(const struct workdir_table *table, struct id job, uint32_t run)
{
	for (uint32_t i = 0; i < table->count; i++)
		if (table->items[i].run == run && id_equal(table->items[i].job, job))
			return &table->items[i];
	return NULL;
}

struct workdir *workdir_table_add(struct workdir_table *table, struct id job, uint32_t run)
{
	struct workdir *workdir = workdir_table_find(table, job, run);

	must(run > 0);
	if (workdir)
		return workdir;
	GROW(table->items, table->capacity, table->count + 1, 16);
	workdir = &table->items[table->count++];
	*workdir = (struct workdir){.job = job, .run = run};
	return workdir;
}

void workdir_table_remove(struct workdir_table *table, struct workdir *workdir)
{
	must(table->count > 0);
	*workdir = table->items[--table->count];
}

void workdir_table_mark_unpacked(struct workdir_table *table, struct id job)
{
	for (uint32_t i = 0; i < table->count; i++)
		if (id_equal(table->items[i].job, job))
			table->items[i].has_unpacked = true;
}

struct workdir *workdir_table_find_excess(const struct workdir_table *table)
{
	struct workdir *oldest = NULL;
	uint32_t idle = 0;

	if (table->count <= IDLE_WORKDIRS_MAX)
		return NULL;
	for (uint32_t i = 0; i < table->count; i++) {
		if (table->items[i].idle_since_us == 0 || table->items[i].has_unpacked)
			continue;
		idle++;
		if (!oldest || table->items[i].idle_since_us < oldest->idle_since_us)
			oldest = &table->items[i];
	}
	return idle > IDLE_WORKDIRS_MAX ? oldest : NULL;
}

struct spool_path workdir_path(struct id job, uint32_t run)
{
	struct spool_path out;
	int len = snprintf(out.s, sizeof(out.s), "spool/%s.%u", id_text(job).s, run);

	must(len > 0);
	must((size_t)len < sizeof(out.s));
	return out;
}

enum err workdir_parse_name(const char *name, struct id *job, uint32_t *run)
{
	struct id id;
	uint32_t n;

	if (id_parse_start(name, &id) != OK || sscanf(name + ID_TEXT_LEN, ".%u", &n) != 1 ||
	    n == 0 || strcmp(workdir_path(id, n).s + strlen("spool/"), name) != 0)
		return ERR_MALFORMED;
	*job = id;
	*run = n;
	return OK;
}

struct spool_path workdir_mark_path(struct id job, uint32_t run)
{
	struct spool_path out;
	int len = snprintf(out.s, sizeof(out.s), "spool/" MARK_PREFIX "%s.%u", id_text(job).s, run);

	must(len > 0);
	must((size_t)len < sizeof(out.s));
	return out;
}

enum err workdir_parse_mark_name(const char *name, struct id *job, uint32_t *run)
{
	if (!text_has_prefix(name, MARK_PREFIX))
		return ERR_MALFORMED;
	return workdir_parse_name(name + strlen(MARK_PREFIX), job, run);
}
