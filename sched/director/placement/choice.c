/* Selection of the best workers, and the groups' rotations. */
#include "sched/director/placement/choice.h"

#include <sys/param.h>

#include "sched/director/placement/score.h"

bool choice_make(const struct placement_requirements *req, uint32_t next_member,
		 struct room_reader reader, uint32_t members[STEPS_MAX])
{
	const struct worker_group *group = req->group;
	const uint32_t nodes = MAX(req->need.size.nodes, 1);
	struct score scores[STEPS_MAX];
	uint32_t count = 0;
	bool skips_idle = false;
	struct room left;

	for (uint32_t i = 0; i < group->member_count; i++) {
		const uint32_t member = (next_member + i) % group->member_count;
		const struct worker_entry *worker = group->members[member].worker;

		if (skips_idle && worker->used_slots == 0)
			continue;
		if (!reader.read(reader.context, worker, &left))
			continue;
		const struct score score = score_worker(req, &group->members[member], &left);

		if (count == nodes && !score_is_better(score, scores[count - 1]))
			continue;
		count += count < nodes;
		uint32_t at = count - 1;

		for (; at > 0 && score_is_better(score, scores[at - 1]); at--) {
			scores[at] = scores[at - 1];
			members[at] = members[at - 1];
		}
		scores[at] = score;
		members[at] = member;
		if (count < nodes)
			continue;
		if (scores[count - 1].is_perfect)
			break;
		skips_idle = reader.has_no_planned_starts && scores[count - 1].rules_out_idle;
	}
	return count == nodes;
}

/* If the last selected worker has left a group that is ordered by id, its successor is next. */
uint32_t choice_next_member(struct worker_group *group)
{
	bool listed = group->record.members.len > 1;

	if (group->last_selected_index < group->member_count &&
	    id_equal(group->members[group->last_selected_index].worker->id, group->last_selected))
		return group->last_selected_index + 1;
	for (group->last_selected_index = 0; group->last_selected_index < group->member_count;
	     group->last_selected_index++) {
		int order = id_cmp(group->members[group->last_selected_index].worker->id,
				   group->last_selected);

		if (order == 0)
			return group->last_selected_index + 1;
		if (order > 0 && !listed)
			return group->last_selected_index;
	}
	return 0;
}

void choice_record(struct worker_group *group, const struct worker_entry *worker)
{
	group->last_selected = worker->id;
	group->last_selected_dirty = true;
}
