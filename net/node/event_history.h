/* What happened in this node's view of the cluster: who came, went, failed or was started again, who directs, what state the
 * directorship is in. The newest CHRONICLE_MAX entries, in memory: an operator's first look; the log has it all, and for
 * longer.
 *
 *   1. A member is `joined` only while it was not here, and `left` or `failed` only while it was.
 *   2. Entries are numbered from 1 without a gap; a number never comes twice in one life of the node. */
#ifndef NET_NODE_EVENT_HISTORY_H
#define NET_NODE_EVENT_HISTORY_H

#include <stdint.h>

#include "core/base/id_map.h"
#include "core/machine/event.h"
#include "core/proto/listing.h"

#define CHRONICLE_DETAIL_MAX 96u

struct chronicle_entry {
	uint64_t now_us, wall_us;
	const char *what; /* a literal */
	struct id id;     /* none: nobody in particular */
	struct addr addr;
	char name[NAME_MAX_LEN + 1];
	char detail[CHRONICLE_DETAIL_MAX];
};

struct chronicle {
	struct chronicle_entry *entry; /* a ring once `room` is CHRONICLE_MAX */
	uint32_t room;
	uint64_t count; /* ever written: the last one's number */
	struct table here;
};

void chronicle_init(struct chronicle *c);
void chronicle_fini(struct chronicle *c);
/* A TELL_MEMBER of the view `all`. */
void chronicle_member(struct chronicle *c, const struct event *e);
/* Anything else, at the time of `e`; `who` may be NULL. */
void chronicle_note(struct chronicle *c, const struct event *e, const char *what,
		    const struct facts *who, const char *format, ...)
	__attribute__((format(printf, 5, 6)));
/* Entries above the number `after`, oldest first. The sheet is initialised here and the caller's to end. */
void chronicle_sheet(const struct chronicle *c, uint64_t after, struct sheet *s);

#endif
