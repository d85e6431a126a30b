/* Others know a later life of ours than this one: our disk was put back, or copied.
 *
 * Put back: that life is over, or had our very address, where nobody but we can be. The node begins again above it, and is heard.
 * Copied: it stands somewhere else and lives. It is heard, and we are not: a person has to stop one of the two. */
#include <inttypes.h>

#include "core/base/must.h"
#include "gossip/internal.h"

#define ASK_US   1000000u
#define LIVES_US 60000000u /* as long it is taken to be there: we hear of it every few seconds */
#define SAY_US   (600u * UINT64_C(1000000)) /* somebody has to act: it is said until it is done */

static void outlived(struct swim *s, uint64_t boot)
{
	struct tell tell = {.kind = TELL_OUTLIVED, .outlived.boot = boot};

	outbox_tell(s->out, &tell);
}

void later_heard(struct swim *s, uint64_t boot, bool over)
{
	const struct member *me = swim_self(s);

	must(boot >= me->boot);
	if (boot - me->boot > BOOT_STEP_MAX) {
		s->refused++;
	} else if (over) {
		outlived(s, boot);
	} else if (s->later_us == 0 || s->now_us - s->later_us >= ASK_US) {
		s->later_us = s->now_us; /* who tells us knows where it is */
		reply_ask_now(s, me->card->id);
	}
}

void later_facts(struct swim *s, struct bytes packed)
{
	const struct card *me = swim_self(s)->card;
	struct facts f;

	if (facts_get(packed, &f) != OK || !id_same(f.id, me->id) || f.boot <= me->boot)
		return;
	if (addr_same(f.addr, me->addr)) {
		outlived(s, f.boot);
		return;
	}
	s->copy.addr = f.addr;
	s->copy.heard_us = s->now_us;
	if (s->copy.said_us != 0 && s->now_us - s->copy.said_us < SAY_US)
		return;
	s->copy.said_us = s->now_us;
	outbox_log(s->out, LOG_LEVEL_ERROR,
		   "another node runs with this identity: id=%s addr=%s boot=%" PRIu64
		   " ours=%" PRIu64 "; stop the one that is the copy, empty its data directory "
		   "and join it again",
		   id_text(me->id).s, addr_text(f.addr).s, f.boot, me->boot);
}

struct addr swim_copy(const struct swim *s)
{
	if (s->copy.heard_us == 0 || s->now_us - s->copy.heard_us >= LIVES_US)
		return (struct addr){0};
	return s->copy.addr;
}
