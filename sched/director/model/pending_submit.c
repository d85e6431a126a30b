#include "sched/director/model/pending_submit.h"

#include <search.h>
#include <string.h>

#include "core/base/must.h"

static int by_key(const void *a, const void *b)
{
	return strcmp(((const struct fresh *)a)->key, ((const struct fresh *)b)->key);
}

void freshes_add(struct freshes *all, struct fresh *f)
{
	struct fresh **added = f->key[0] ? tsearch(f, &all->keys, by_key) : &f;

	must(added && *added == f);
	f->before = all->last;
	f->next = NULL;
	*(f->before ? &f->before->next : &all->first) = f;
	all->last = f;
	all->count++;
	all->bytes += f->record.len;
}

void freshes_drop(struct freshes *all, struct fresh *f)
{
	must(all->count > 0);
	must(all->bytes >= f->record.len);
	if (f->key[0])
		tdelete(f, &all->keys, by_key);
	*(f->before ? &f->before->next : &all->first) = f->next;
	*(f->next ? &f->next->before : &all->last) = f->before;
	all->count--;
	all->bytes -= f->record.len;
}

bool freshes_have(const struct freshes *all, const char *key)
{
	struct fresh like;

	must(strlen(key) < sizeof(like.key));
	memcpy(like.key, key, strlen(key) + 1);
	return tfind(&like, &all->keys, by_key) != NULL;
}
