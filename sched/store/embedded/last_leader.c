/* Writes and verifies the record of a leader that stopped after the other schedulers. */
#include "sched/store/embedded/last_leader.h"

#include <string.h>

#include "core/base/must.h"
#include "core/base/pack.h"
#include "sched/store/embedded/internal.h"

#define RECORD_FILE "store/last-leader"

enum { RECORD_FIELDS = 5, RECORD_MAX = 2048 };

/* True if no other scheduler of `set` runs, and those not known to have stopped are no quorum. */
static bool others_have_stopped(const struct embedded_store *s, const struct voters *set)
{
	bool may_run[STORE_REPLICAS_MAX] = {0};

	for (uint32_t i = 0; i < set->count; i++) {
		const struct raft_member *member = &set->members[i];
		const struct known_node *known =
			known_nodes_find_const(&s->known_nodes, member->node);

		may_run[i] = !id_equal(member->voter, s->wal.voter) && !(known && known->stopping);
		if (may_run[i] && member->scheduler && known && known_node_is_alive(known))
			return false;
	}
	return !voters_have_quorum(set, may_run);
}

bool last_leader_is_self(const struct embedded_store *s)
{
	const struct raft *r = &s->raft;
	uint64_t index;

	if (s->leave.led_term == 0 || s->leave.led_term != raft_term(r) ||
	    s->leave.announced_term > s->leave.led_term || !embedded_is_scheduler(s))
		return false;
	/* The others may lack an uncommitted configuration. */
	const struct voters committed = raft_voters_at(r, r->commit_index, &index);
	return others_have_stopped(s, &r->voters) && others_have_stopped(s, &committed);
}

void last_leader_record(const struct embedded_store *s, struct outbox *outbox)
{
	const struct raft *r = &s->raft;
	struct addr peers[STORE_REPLICAS_MAX];
	uint32_t count = 0;
	AUTO_BUFFER body = BUFFER_INIT(RECORD_MAX);

	if (!last_leader_is_self(s) || voters_is_sole_voter(&r->voters, s->wal.voter))
		return;
	for (uint32_t i = 0; i < r->voters.count; i++) {
		const struct raft_member *member = &r->voters.members[i];
		const struct addr addr = raft_peer(r, member->node).addr;

		if (member->scheduler && !id_equal(member->node, s->cfg.self) &&
		    !addr_is_none(addr))
			peers[count++] = addr;
	}
	struct pack p = pack_message(&body, RECORD_FIELDS);
	pack_id(&p, s->wal.voter);
	pack_u64(&p, s->wal.state.boot);
	pack_u64(&p, raft_term(r));
	pack_u64(&p, r->commit_index);
	pack_array(&p, count);
	for (uint32_t i = 0; i < count; i++)
		pack_str(&p, addr_text(peers[i]).s);
	must(pack_err(&p) == OK);
	outbox_put(outbox, RECORD_FILE, buffer_bytes(&body), 0);
}

enum err last_leader_decode(struct bytes bytes, struct last_leader *out)
{
	struct unpack u;

	const uint32_t fields = unpack_begin(&u, bytes, RECORD_FIELDS);

	out->voter = unpack_id(&u);
	out->boot = unpack_u64(&u);
	out->term = unpack_u64(&u);
	out->commit_index = unpack_u64(&u);
	out->peer_count = unpack_array(&u, 0);
	if (out->peer_count > STORE_REPLICAS_MAX)
		return ERR_MALFORMED;
	for (uint32_t i = 0; i < out->peer_count; i++) {
		struct addr_text text = {{0}};

		unpack_str(&u, text.s, sizeof(text.s));
		if (addr_parse(text.s, 0, &out->peers[i]) != OK)
			return ERR_MALFORMED;
	}
	return unpack_end(&u, fields - RECORD_FIELDS);
}

bool last_leader_verify(const struct embedded_store *s, const struct disk_reader *disk,
			struct embedded_export *out)
{
	struct last_leader record;
	AUTO_BUFFER file = BUFFER_INIT(RECORD_MAX);

	const bool is_valid = disk->read(disk->self, RECORD_FILE, &file) == OK &&
			      last_leader_decode(buffer_bytes(&file), &record) == OK;
	/* Opening the replica has counted one more boot. */
	if (!is_valid || !id_equal(record.voter, s->wal.voter) ||
	    record.boot + 1 != s->wal.state.boot || record.term != raft_term(&s->raft) ||
	    record.commit_index > log_last_index(&s->raft.log))
		return false;
	out->peer_count = record.peer_count;
	memcpy(out->peers, record.peers, record.peer_count * sizeof(record.peers[0]));
	return true;
}
