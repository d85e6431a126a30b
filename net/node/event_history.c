#include "net/node/event_history.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "core/base/must.h"
#include "core/base/text.h"

static const char failed[] = "failed";

void chronicle_init(struct chronicle *c)
{
	*c = (struct chronicle){.count = 0};
	table_init(&c->here, MEMBERS_MAX);
}

void chronicle_fini(struct chronicle *c)
{
	table_fini(&c->here);
	free(c->entry);
}

static struct chronicle_entry *entry_at(const struct chronicle *c, uint64_t number)
{
	must(number > 0);
	must(number <= c->count);
	must(c->count - number < c->room);
	return &c->entry[(number - 1) % CHRONICLE_MAX];
}

static struct chronicle_entry *entry_new(struct chronicle *c)
{
	if (c->count == c->room && c->room < CHRONICLE_MAX) {
		c->room = c->room ? c->room * 2 : 8;
		c->entry = realloc(c->entry, c->room * sizeof(*c->entry));
		must(c->entry);
	}
	c->count++;
	return entry_at(c, c->count);
}

static void describe(struct chronicle_entry *to, const char *what, const struct facts *who)
{
	to->what = what;
	to->id = who ? who->id : id_none;
	to->addr = who ? who->addr : (struct addr){0};
	snprintf(to->name, sizeof(to->name), "%s", who ? who->name : "");
}

void chronicle_note(struct chronicle *c, const struct event *e, const char *what,
		    const struct facts *who, const char *format, ...)
{
	struct chronicle_entry *to = entry_new(c);
	va_list more;

	to->now_us = e->now_us;
	to->wall_us = e->wall_us;
	describe(to, what, who);
	va_start(more, format);
	(void)vsnprintf(to->detail, sizeof(to->detail), format, more);
	va_end(more);
}

/* One life ended and the next began: both are told in one moment. */
static bool is_again(const struct chronicle *c, const struct event *e)
{
	const struct chronicle_entry *last = c->count ? entry_at(c, c->count) : NULL;

	return last && last->what == failed && last->now_us == e->now_us &&
	       id_same(last->id, e->tell.member.facts->id);
}

void chronicle_member(struct chronicle *c, const struct event *e)
{
	const struct facts *who = e->tell.member.facts;
	bool was_here = table_find(&c->here, who->id) != TABLE_NONE;

	must(e->tell.kind == TELL_MEMBER);
	switch (e->tell.member.state) {
	case MEMBER_ALIVE:
		if (was_here || table_add(&c->here, who->id, 0) != OK)
			return;
		if (is_again(c, e))
			describe(entry_at(c, c->count), "restarted", who);
		else
			chronicle_note(c, e, "joined", who, "%s", "");
		return;
	case MEMBER_SUSPECT:
		return;
	case MEMBER_DEAD:
	case MEMBER_LEFT:
		if (table_take(&c->here, who->id) == TABLE_NONE)
			return;
		chronicle_note(c, e, e->tell.member.state == MEMBER_LEFT ? "left" : failed, who,
			       "%s", "");
		return;
	}
}

void chronicle_sheet(const struct chronicle *c, uint64_t after, struct sheet *s)
{
	static const char *const names[] = {"+number", "when", "what",   "name",
					    "address", "+id",  "detail", NULL};
	uint64_t first = c->count > c->room ? c->count - c->room : 0;

	sheet_init(s, names, FRAME_MAX);
	for (uint64_t i = after > first ? after : first; i < c->count; i++) {
		const struct chronicle_entry *one = entry_at(c, i + 1);
		bool somebody = !id_is_none(one->id);

		sheet_u64(s, i + 1);
		sheet_text(s, text_time(one->wall_us).s);
		sheet_text(s, one->what);
		sheet_text(s, one->name);
		sheet_text(s, somebody ? addr_text(one->addr).s : "");
		sheet_text(s, somebody ? id_text(one->id).s : "");
		sheet_text(s, one->detail);
	}
}
