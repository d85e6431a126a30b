/* A set of pids without a lock, since a forked child of the keeper reads it too. */
#include "sched/worker/os/adopters.h"

#include <stdatomic.h>

static _Atomic int32_t slots[ADOPTERS_MAX]; /* 0: free */
static _Atomic uint32_t slot_count;         /* the last of these is in use */

static uint32_t find(int32_t pid)
{
	const uint32_t count = slot_count;

	for (uint32_t i = 0; i < count; i++)
		if (slots[i] == pid)
			return i;
	return ADOPTERS_MAX;
}

bool adopters_add(int32_t pid)
{
	uint32_t slot = find(0);

	if (slot == ADOPTERS_MAX && slot_count < ADOPTERS_MAX)
		slot = slot_count++;
	if (slot < ADOPTERS_MAX)
		slots[slot] = pid;
	return slot < ADOPTERS_MAX;
}

void adopters_remove(int32_t pid)
{
	const uint32_t slot = find(pid);

	if (slot < ADOPTERS_MAX)
		slots[slot] = 0;
	while (slot_count > 0 && slots[slot_count - 1] == 0)
		slot_count--;
}

bool adopters_contain(int32_t pid)
{
	return pid != 0 && find(pid) < ADOPTERS_MAX;
}

uint32_t adopters_list(int32_t out[ADOPTERS_MAX])
{
	const uint32_t end = slot_count;
	uint32_t count = 0;

	for (uint32_t i = 0; i < end; i++) {
		out[count] = slots[i];
		count += out[count] != 0;
	}
	return count;
}

bool adopters_exist(void)
{
	return slot_count > 0;
}
