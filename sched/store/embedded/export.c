/* Opens a replica without running it, and applies its log. */
#include "sched/store/embedded/export.h"

#include <stdio.h>

#include "core/base/text.h"
#include "core/proto/node_info.h"
#include "sched/store/embedded/internal.h"
#include "sched/store/embedded/last_leader.h"

static void list_voters(const struct voters *voters, char *out, size_t size)
{
	for (uint32_t i = 0; i < voters->count; i++) {
		const struct raft_member *member = &voters->members[i];
		const struct id_text id = id_text(member->node);

		if (voters_has_vote(voters, member->voter))
			text_append_item(out, size, ", ", member->name[0] ? member->name : id.s);
	}
}

static void describe_replica(const struct embedded_store *s, struct embedded_export *out)
{
	const struct generation *own = &s->wal.generation;

	out->store = s->wal.store;
	out->epoch = embedded_epoch(s);
	out->generation_id = own->id;
	if (own->number > 1 && own->base_index == 0) {
		out->restored_us = own->wall_us;
		out->restored_by = own->uid;
	}
	out->is_disputed = s->wal.rival.number > 0 ||
			   generation_compare(own, &s->generations.latest) == GENERATION_OLDER;
	out->is_sole_voter = voters_is_sole_voter(&s->raft.voters, s->wal.voter);
	list_voters(&s->raft.voters, out->voter_names, sizeof(out->voter_names));
}

enum err embedded_export(const struct keyring *keyring, const struct disk_reader *disk,
			 struct embedded_export *out, char error[200])
{
	const struct embedded_config config = {.roles = ROLE_SCHEDULER, .keyring = keyring};
	struct embedded_store *s = embedded_open(&config, disk, 1, error);

	*out = (struct embedded_export){0};
	if (!s)
		return ERR_CORRUPT;
	out->known_generation = s->generations.latest.number;
	if (!embedded_is_empty(s) && !embedded_is_blank(s))
		describe_replica(s, out);
	out->is_last_leader = last_leader_verify(s, disk, out);
	const enum err err = commits_apply_whole_log(s);

	if (err == OK)
		out->map = kv_snapshot(s->kv);
	else
		snprintf(error, 200, "cannot apply the log: %s; check the keyring", err_text(err));
	store_close(embedded_as_store(s));
	return err;
}
