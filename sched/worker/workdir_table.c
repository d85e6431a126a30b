#include "sched/worker/workdir_table.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/must.h"

void homes_fini(struct homes *h)
{
	free(h->at);
	*h = (struct homes){0};
}

struct home *homes_find(const struct homes *h, struct id job, uint32_t run)
{
	for (uint32_t i = 0; i < h->count; i++)
		if (h->at[i].run == run && id_same(h->at[i].job, job))
			return &h->at[i];
	return NULL;
}

struct home *homes_add(struct homes *h, struct id job, uint32_t run)
{
	struct home *one = homes_find(h, job, run);

	must(run > 0);
	if (one)
		return one;
	if (h->count == h->room) {
		h->room = h->room ? 2 * h->room : 16;
		h->at = realloc(h->at, h->room * sizeof(*h->at));
		must(h->at);
	}
	one = &h->at[h->count++];
	*one = (struct home){.job = job, .run = run};
	return one;
}

void homes_drop(struct homes *h, struct home *one)
{
	must(h->count > 0);
	*one = h->at[--h->count];
}

struct home *homes_surplus(const struct homes *h)
{
	struct home *oldest = NULL;
	uint32_t idle = 0;

	for (uint32_t i = 0; i < h->count; i++) {
		if (h->at[i].idle_us == 0)
			continue;
		idle++;
		if (!oldest || h->at[i].idle_us < oldest->idle_us)
			oldest = &h->at[i];
	}
	return idle > HOMES_IDLE_MAX ? oldest : NULL;
}

struct spool_name home_name(struct id job, uint32_t run)
{
	struct spool_name out;
	int len = snprintf(out.s, sizeof(out.s), "spool/%s.%u", id_text(job).s, run);

	must(len > 0);
	must((size_t)len < sizeof(out.s));
	return out;
}

enum err home_parse(const char *name, struct id *job, uint32_t *run)
{
	char text[ID_TEXT_LEN + 1];
	struct id id;
	uint32_t n;

	if (strlen(name) <= ID_TEXT_LEN)
		return ERR_MALFORMED;
	memcpy(text, name, ID_TEXT_LEN);
	text[ID_TEXT_LEN] = '\0';
	if (id_parse(text, &id) != OK || sscanf(name + ID_TEXT_LEN, ".%u", &n) != 1 || n == 0 ||
	    strcmp(home_name(id, n).s + strlen("spool/"), name) != 0)
		return ERR_MALFORMED;
	*job = id;
	*run = n;
	return OK;
}
