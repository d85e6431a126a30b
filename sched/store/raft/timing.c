/* Adaptive election timeouts and disk stall detection. */
#include "sched/store/raft/timing.h"

#include <sys/param.h>

#include "sched/store/raft/raft.h"

/* Bounds the minimum election timeout at 10 s, whatever is measured or received. */
#define DELAY_MAX_US UINT64_C(5000000)
/* Lower, because one long pause says little about the next. */
#define LAG_DELAY_MAX_US UINT64_C(1000000)
/* Syncs and late turns are sporadic, so a newer sample may never replace an old one. */
#define SAMPLE_TTL_US UINT64_C(30000000)
#define DISK_STALL_US UINT64_C(10000000)
#define DISK_CHECK_US UINT64_C(500000)

/* ---- timeouts ---- */

static uint64_t own_sync_us(const struct raft *r)
{
	const struct raft_timing *t = &r->timing;

	return MAX(t->write_wait_us, r->now_us < t->sync_expires_us ? t->sync_us : 0);
}

static uint64_t lag_delay_us(const struct raft *r)
{
	return r->now_us < r->timing.lag_expires_us ? r->timing.lag_delay_us : 0;
}

static uint64_t current_delay_us(const struct raft *r)
{
	uint64_t delay_us = MAX(r->timing.quorum_delay_us, lag_delay_us(r));

	/* An election waits for the local disk. Heartbeats do not. */
	if (id_is_none(r->leader))
		delay_us = MAX(delay_us, own_sync_us(r));
	return MIN(delay_us, DELAY_MAX_US);
}

uint64_t raft_election_min_us(const struct raft *r)
{
	uint64_t needed_us = 2 * current_delay_us(r);

	return MAX(r->cfg.election_min_us, needed_us);
}

uint64_t raft_timing_extension_us(const struct raft *r)
{
	return raft_election_min_us(r) - r->cfg.election_min_us;
}

uint64_t raft_election_max_us(const struct raft *r)
{
	return r->cfg.election_max_us + raft_timing_extension_us(r);
}

void raft_timing_sample_lag(struct raft *r)
{
	struct raft_timing *t = &r->timing;

	if (t->due_us == 0 || r->now_us <= t->due_us)
		return;
	/* Doubled, because starvation varies much more than a disk or a network does. */
	uint64_t delay_us = MIN(2 * (r->now_us - t->due_us), LAG_DELAY_MAX_US);
	if (delay_us >= lag_delay_us(r)) {
		t->lag_delay_us = delay_us;
		t->lag_expires_us = r->now_us + SAMPLE_TTL_US;
	}
}

/* ---- messages ---- */

static bool is_request(enum raft_message_kind kind)
{
	return kind == RAFT_PRE_VOTE || kind == RAFT_REQUEST_VOTE || kind == RAFT_APPEND_ENTRIES;
}

static void list_unhealthy(const struct raft *r, struct raft_message_timing *out)
{
	uint64_t timeout_us = raft_election_max_us(r);

	if (raft_disk_is_stalled(r))
		out->unhealthy[out->unhealthy_count++] = r->wal->voter;
	if (r->role != RAFT_LEADER)
		return;
	for (uint32_t i = 0; i < r->follower_count && out->unhealthy_count < STORE_REPLICAS_MAX;
	     i++) {
		const struct raft_progress *follower = &r->followers[i];

		if (follower->timing.unhealthy ||
		    follower->last_contact_us + timeout_us <= r->now_us)
			out->unhealthy[out->unhealthy_count++] = follower->voter;
	}
}

void raft_timing_stamp(const struct raft *r, const struct raft_progress *peer,
		       struct raft_message *msg)
{
	if (!raft_message_has_timing(msg->kind))
		return;
	msg->timing = (struct raft_message_timing){.present = true};
	if (is_request(msg->kind)) {
		msg->timing.clock_us = r->now_us;
		msg->timing.delay_us = current_delay_us(r);
	} else {
		if (id_equal(msg->to, r->timing.requester))
			msg->timing.clock_us = r->now_us + r->timing.requester_offset_us;
		else if (peer != NULL && peer->timing.clock_offset_us != 0)
			msg->timing.clock_us = r->now_us + peer->timing.clock_offset_us;
		msg->timing.delay_us = own_sync_us(r);
	}
	list_unhealthy(r, &msg->timing);
}

static bool is_listed_unhealthy(const struct raft_message *msg, struct id voter)
{
	return ids_contain(msg->timing.unhealthy, msg->timing.unhealthy_count, voter);
}

/* Take the delay of the fastest quorum. Keeps the old value unless a quorum has recent samples. */
static void update_quorum_delay(struct raft *r)
{
	uint64_t speed[STORE_REPLICAS_MAX], timeout_us = raft_election_max_us(r), quorum_speed;

	for (uint32_t i = 0; i < STORE_REPLICAS_MAX; i++)
		speed[i] = UINT64_MAX;
	for (uint32_t i = 0; i < r->follower_count; i++) {
		const struct raft_peer_timing *peer = &r->followers[i].timing;
		bool recent = peer->sampled_us != 0 && peer->sampled_us + timeout_us > r->now_us;

		speed[voters_find(&r->voters, r->followers[i].voter)] =
			recent ? UINT64_MAX - peer->delay_us : 0;
	}
	quorum_speed = voters_quorum_value(&r->voters, speed);
	if (quorum_speed != 0)
		r->timing.quorum_delay_us = UINT64_MAX - quorum_speed;
}

static void handle_response(struct raft *r, struct raft_peer_timing *peer,
			    const struct raft_message_timing *timing)
{
	/* Clock drift can put the echo slightly in the future. */
	uint64_t round_trip_us =
		timing->clock_us == 0 ? 0 : r->now_us - MIN(timing->clock_us, r->now_us);

	peer->delay_us = MIN(round_trip_us, DELAY_MAX_US) + MIN(timing->delay_us, DELAY_MAX_US);
	peer->sampled_us = r->now_us;
	if (r->role != RAFT_FOLLOWER || id_is_none(r->leader))
		update_quorum_delay(r);
}

static void adopt_leader_view(struct raft *r, const struct raft_message *msg)
{
	r->timing.quorum_delay_us = msg->timing.delay_us;
	r->timing.lag_expires_us = 0;
	for (uint32_t i = 0; i < r->follower_count; i++)
		r->followers[i].timing.unhealthy = is_listed_unhealthy(msg, r->followers[i].voter);
}

void raft_timing_handle_message(struct raft *r, struct raft_progress *peer,
				const struct raft_message *msg)
{
	if (!raft_message_has_timing(msg->kind))
		return;
	if (msg->kind == RAFT_APPEND_ENTRIES && msg->term >= r->wal->state.term)
		adopt_leader_view(r, msg);
	if (is_request(msg->kind)) {
		r->timing.requester = msg->from;
		r->timing.requester_offset_us = msg->timing.clock_us - r->now_us;
	}
	if (peer == NULL)
		return;
	peer->timing.heard_us = r->now_us;
	peer->timing.unhealthy = is_listed_unhealthy(msg, msg->from);
	if (is_request(msg->kind))
		peer->timing.clock_offset_us = r->timing.requester_offset_us;
	else
		handle_response(r, &peer->timing, &msg->timing);
}

void raft_timing_follow_candidate(struct raft *r, const struct raft_message *msg)
{
	r->timing.quorum_delay_us = MAX(r->timing.quorum_delay_us, msg->timing.delay_us);
}

/* ---- the local disk ---- */

bool raft_disk_is_stalled(const struct raft *r)
{
	return r->timing.write_wait_us >= DISK_STALL_US;
}

/* Time in which this process did not run, or the disk was full, is not the disk's latency. */
static void age_write(struct raft *r)
{
	struct raft_timing *t = &r->timing;

	if (!r->writing || r->disk_full)
		t->write_wait_us = 0;
	else
		t->write_wait_us += MIN(r->now_us - t->turn_us, DISK_CHECK_US);
	t->turn_us = r->now_us;
}

void raft_timing_handle_sync(struct raft *r)
{
	struct raft_timing *t = &r->timing;

	age_write(r);
	/* A stall is an outage, which does not predict the next sync. */
	t->sync_us = raft_disk_is_stalled(r) ? 0 : t->write_wait_us;
	t->sync_expires_us = r->now_us + SAMPLE_TTL_US;
	t->write_wait_us = 0;
}

void raft_timing_watch_disk(struct raft *r, struct outbox *outbox)
{
	age_write(r);
	if (r->timing.stall_logged == raft_disk_is_stalled(r))
		return;
	r->timing.stall_logged = raft_disk_is_stalled(r);
	if (r->timing.stall_logged)
		outbox_log(outbox, LOG_LEVEL_WARN,
			   "disk stalled: a write to the store's log has not finished in %u s; "
			   "check the disk that holds the data directory",
			   (unsigned)(DISK_STALL_US / 1000000));
	else
		outbox_log(outbox, LOG_LEVEL_INFO, "disk responds again: the store has resumed");
}

uint64_t raft_timing_deadline_us(const struct raft *r)
{
	return r->writing ? r->timing.turn_us + DISK_CHECK_US : UINT64_MAX;
}
