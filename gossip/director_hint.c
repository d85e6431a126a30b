/* Tells member-only nodes who the director is, since they have no connection to it.
 *
 * Pings and acks to such a node carry the sender's director. Schedulers and workers know it
 * directly. Member-only nodes pass on the newest report with its age, so a report that nobody
 * renews expires everywhere. They also forward a change at once to a few random peers. */
#include "gossip/internal.h"

/* In probe intervals. When all members probe along the ring, a renewal can take about the square
 * root of their number to reach everyone. */
#define LIFETIME_MIN         30u
#define MEMBERS_PER_INTERVAL 25u

static bool is_member_only(const struct member *member)
{
	return member != NULL && member->info->roles == ROLE_MEMBER;
}

static uint64_t age_ms(const struct swim *s)
{
	return s->director.age_ms + (s->now_us - s->director_received_us) / 1000;
}

void swim_set_director(struct swim *s, struct id director, struct epoch epoch)
{
	s->director = (struct director_hint){.id = director, .epoch = epoch};
}

struct id swim_director(const struct swim *s)
{
	const struct member *member = swim_find(s, s->director.id);
	const uint64_t lifetime = LIFETIME_MIN + swim_size(s) / MEMBERS_PER_INTERVAL;

	return member != NULL && member_is_live(member) && (member->info->roles & ROLE_SCHEDULER) &&
			       age_ms(s) < lifetime * s->probe_interval_ms
		       ? s->director.id
		       : id_none;
}

struct epoch swim_director_epoch(const struct swim *s)
{
	return s->director.epoch;
}

void director_hint_append(const struct swim *s, const struct member *to, struct buffer *out)
{
	struct director_hint hint = s->director;

	if (!is_member_only(to))
		return;
	if (is_member_only(swim_self(s))) {
		hint.id = swim_director(s);
		hint.age_ms = (uint32_t)age_ms(s);
	}
	if (!id_is_none(hint.id))
		(void)!message_encode_director(out, &hint); /* the next probe repeats it */
}

static void forward(struct swim *s)
{
	uint32_t targets[GOSSIP_FANOUT];
	const uint32_t count = swim_pick_peers(s, targets, GOSSIP_FANOUT);

	for (uint32_t i = 0; i < count; i++) {
		const struct member *member = member_table_at(&s->members, targets[i]);

		packet_begin(s);
		director_hint_append(s, member, &s->packet);
		if (s->packet.len > 0)
			packet_send(s, targets[i]);
	}
}

void director_hint_receive(struct swim *s, const struct director_hint *hint)
{
	const int order = epoch_cmp(hint->epoch, s->director.epoch);

	if (!is_member_only(swim_self(s)))
		return;
	const bool is_change = id_is_none(swim_director(s)) || order > 0;

	if (is_change || (order == 0 && hint->age_ms < age_ms(s))) {
		s->director = *hint;
		s->director_received_us = s->now_us;
	}
	if (is_change)
		forward(s);
}
