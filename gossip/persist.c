/* Saves a view's state to "gossip/<view>", one write at a time. */
#include <stdio.h>

#include "core/base/minmax.h"
#include "gossip/internal.h"

/* Choose the addresses to try after a restart. Live and missing members are each guaranteed half of
 * the space. */
static uint32_t collect_peers(const struct swim *s, struct addr peers[SAVED_PEERS_MAX])
{
	const struct slot_list *live = &s->members.live, *tombstones = &s->members.tombstones;
	uint32_t missing = tombstones->count + s->saved.peer_count;
	uint32_t live_max =
		SAVED_PEERS_MAX - (missing < SAVED_PEERS_MAX / 2 ? missing : SAVED_PEERS_MAX / 2);
	uint32_t count = 0;

	for (; count < live->count && count < live_max; count++)
		peers[count] = member_table_at(&s->members, live->slots[count])->info->addr;
	for (uint32_t i = tombstones->count; i > 0 && count < SAVED_PEERS_MAX; i--) {
		const struct member *member =
			member_table_at(&s->members, tombstones->slots[i - 1]);

		if (member->state == MEMBER_DEAD)
			peers[count++] = member->info->addr;
	}
	for (uint32_t i = s->saved.peer_count; i > 0 && count < SAVED_PEERS_MAX; i--)
		peers[count++] = s->saved.peers[i - 1];
	return count;
}

void swim_save(struct swim *s)
{
	struct addr peers[SAVED_PEERS_MAX];
	char file[FILE_NAME_MAX];

	if (s->save.token != 0) {
		s->save.dirty = true;
		return;
	}
	uint64_t used = max_u64(swim_self(s)->incarnation, s->pending_incarnation);
	s->save = (struct pending_save){
		.token = ++s->last_token,
		.incarnation_limit = max_u64(used + INCARNATION_BLOCK, s->incarnation_limit),
		.version = member_log_version_to_save(&s->log),
	};
	struct saved_view saved = {.incarnation_limit = s->save.incarnation_limit,
				   .version = s->save.version,
				   .peers = peers,
				   .peer_count = collect_peers(s, peers)};
	snprintf(file, sizeof(file), "gossip/%s", view_name(s->view));
	outbox_put(s->outbox, file, OUTBOX_ENCODE(s->outbox, saved_view_encode, &saved),
		   s->save.token);
}

/* A failed write does not stop gossip. The boot number, saved before the first packet, still orders
 * this run before the next. */
void swim_handle_saved(struct swim *s, enum err err)
{
	struct pending_save done = s->save;
	bool save_again = done.dirty;

	if (err != OK)
		outbox_log(s->outbox, LOG_LEVEL_WARN,
			   "cannot save membership state, continuing: view=%s reason=\"%s\"",
			   view_name(s->view), err_text(err));
	s->save = (struct pending_save){0};
	s->incarnation_limit = done.incarnation_limit;
	update_apply_pending_incarnation(s);
	if (s->log.saving && done.version >= s->log.saved_version)
		save_again |= !member_log_flush(&s->log, &s->members, s->identity->id, s->now_us,
						s->outbox);
	else
		save_again |= s->log.saving;
	if (save_again)
		swim_save(s);
}
