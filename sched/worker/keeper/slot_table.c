/* The keeper's table of attempts. A slot's index names its cgroup. */
#include <stdio.h>
#include <string.h>

#include "core/base/grow.h"
#include "sched/worker/keeper/internal.h"

#define INITIAL_CAPACITY 16u

uint32_t keeper_attempt_count(const struct keeper *k)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < k->slot_capacity; i++)
		count += k->slots[i].state != SLOT_FREE;
	return count;
}

uint32_t keeper_running_count(const struct keeper *k)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < k->slot_capacity; i++)
		count += k->slots[i].state != SLOT_FREE && k->slots[i].state != SLOT_ENDED;
	return count;
}

struct slot *slot_find(struct keeper *k, struct attempt attempt)
{
	for (uint32_t i = 0; i < k->slot_capacity; i++)
		if (k->slots[i].state != SLOT_FREE && attempt_equal(k->slots[i].attempt, attempt))
			return &k->slots[i];
	return NULL;
}

struct slot *slot_find_process(struct keeper *k, int32_t pid)
{
	for (uint32_t i = 0; i < k->slot_capacity; i++)
		if (k->slots[i].pid == pid && k->slots[i].state >= SLOT_RUNNING &&
		    k->slots[i].state <= SLOT_KILLED)
			return &k->slots[i];
	return NULL;
}

struct slot *slot_allocate(struct keeper *k)
{
	uint32_t i = 0;

	while (i < k->slot_capacity && k->slots[i].state != SLOT_FREE)
		i++;
	if (i == KEEPER_ATTEMPTS_MAX)
		return NULL;
	if (i == k->slot_capacity) {
		k->slot_capacity = (uint32_t)grow_capacity(k->slot_capacity, i + 1,
							   INITIAL_CAPACITY, KEEPER_ATTEMPTS_MAX);
		k->slots = grow_resize(k->slots, k->slot_capacity, sizeof(*k->slots));
		memset(&k->slots[i], 0, (k->slot_capacity - i) * sizeof(*k->slots));
	}
	k->slots[i] = (struct slot){.run_deadline_us = UINT64_MAX};
	return &k->slots[i];
}

void slot_cgroup_path(const struct keeper *k, const struct slot *slot, char out[KEEPER_TEXT_MAX])
{
	out[0] = '\0';
	if (k->cgroup[0] != '\0')
		snprintf(out, KEEPER_TEXT_MAX, "%s/slot-%u", k->cgroup,
			 (unsigned)(slot - k->slots));
}
