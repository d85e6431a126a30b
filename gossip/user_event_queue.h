/* Notices that are under way, or were: so that each is heard once, and told until all have heard it.
 *
 * Each who hears one tells it as a rumor is told: quickly as often as a rumor, and as often again at leisure, which finds
 * those whose line loses much. When its life is over nobody takes it any more; until then it is remembered.
 *
 * Invariants:
 *   1. notices_hear() is true once for each (origin, boot, time).
 *   2. What was said before we were here is not heard. Who is started again knows the last events it heard in its life before,
 *      by what notices_save() left: a packet may have lain long in a machine that slept, or be sent again by somebody bad.
 *   3. At most NOTICES_MAX are within their life, NOTICES_SENDER_MAX of one node; of its own a node begins half of that, so
 *      that the others have room for all that was begun. */
#ifndef GOSSIP_USER_EVENT_QUEUE_H
#define GOSSIP_USER_EVENT_QUEUE_H

#include <stdbool.h>
#include <stdint.h>

#include "core/proto/user_event.h"

struct noticed {
	struct id origin;
	uint64_t boot, time;
	uint64_t born_us; /* by our clock; 0: heard in an earlier life */
	uint32_t uid, wait_ms;
	uint32_t packet; /* the last one it was considered for */
	uint16_t name, on, text;
	uint8_t sends;
	uint8_t *words; /* name, on and text, one behind the other; NULL: told often enough */
};

struct notices {
	struct noticed *at;
	uint32_t count, room;
	uint32_t packet;   /* running number */
	uint64_t time;     /* the latest heard of */
	uint64_t began_us; /* since when we are here */
};

void notices_init(struct notices *n, uint64_t now_us);
void notices_fini(struct notices *n);

/* `saved` is what notices_save() appended, of an earlier life; ERR_MALFORMED: it is damaged, and left out. */
MUST_USE enum err notices_load(struct notices *n, struct bytes saved);
MUST_USE enum err notices_save(const struct notices *n, struct buffer *out);

/* Sets the time of what is said here. ERR_FULL: too much is under way. */
MUST_USE enum err notices_begin(struct notices *n, struct notice *notice, uint64_t now_us);
/* True: it is new. */
bool notices_hear(struct notices *n, const struct notice *notice, uint64_t now_us);

/* How often that one was told which was told least; UINT32_MAX: there is nothing to tell. */
uint32_t notices_least(const struct notices *n);
/* A datagram is filled: appends, as messages, those told less than `most` times, the least first; each counts as told. */
void notices_fill(struct notices *n, uint32_t most, struct buffer *packet, uint64_t now_us);
/* Those told `most` times, or whose life is over, are told no more. */
void notices_rest(struct notices *n, uint32_t most, uint64_t now_us);

#endif
