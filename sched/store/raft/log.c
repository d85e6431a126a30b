/* The in-memory Raft log, as a ring buffer of slots. */
#include "sched/store/raft/log.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/minmax.h"
#include "core/base/must.h"

void log_init(struct raft_log *log)
{
	*log = (struct raft_log){0};
}

static struct log_slot *slot_at(const struct raft_log *log, uint64_t index)
{
	must(index > log->base_index);
	must(index - log->base_index <= log->count);
	return &log->slots[(log->head + (size_t)(index - log->base_index - 1)) &
			   (log->capacity - 1)];
}

void log_fini(struct raft_log *log)
{
	log_reset(log, log->base_index, log->base_term);
	free(log->slots);
	*log = (struct raft_log){0};
}

uint64_t log_last_index(const struct raft_log *log)
{
	return log->base_index + log->count;
}

uint64_t log_last_term(const struct raft_log *log)
{
	return log_term(log, log_last_index(log));
}

bool log_has(const struct raft_log *log, uint64_t index)
{
	return index > log->base_index && index <= log_last_index(log);
}

uint64_t log_term(const struct raft_log *log, uint64_t index)
{
	if (index == log->base_index)
		return log->base_term;
	return log_has(log, index) ? slot_at(log, index)->term : 0;
}

struct raft_entry log_entry_at(const struct raft_log *log, uint64_t index)
{
	const struct log_slot *slot = slot_at(log, index);

	return (struct raft_entry){
		index, slot->term, slot->kind, {slot->bytes, slot->bytes == NULL ? 0 : slot->len}};
}

bool log_is_resident(const struct raft_log *log, uint64_t index)
{
	return slot_at(log, index)->bytes != NULL;
}

size_t log_body_len(const struct raft_log *log, uint64_t index)
{
	return slot_at(log, index)->len;
}

uint32_t log_file(const struct raft_log *log, uint64_t index)
{
	return slot_at(log, index)->file;
}

uint32_t log_file_offset(const struct raft_log *log, uint64_t index)
{
	return slot_at(log, index)->offset;
}

void log_set_location(struct raft_log *log, uint64_t index, uint32_t file, uint32_t offset)
{
	slot_at(log, index)->file = file;
	slot_at(log, index)->offset = offset;
}

static void free_body(struct raft_log *log, struct log_slot *slot)
{
	if (slot->bytes == NULL)
		return;
	must(log->resident_size >= slot->len);
	log->resident_size -= slot->len;
	free(slot->bytes);
	slot->bytes = NULL;
}

static void copy_body(struct raft_log *log, struct log_slot *slot, struct bytes body)
{
	must(slot->bytes == NULL && body.len == slot->len);
	slot->bytes = must_malloc(body.len + 1);
	if (body.len > 0)
		memcpy(slot->bytes, body.data, body.len);
	log->resident_size += slot->len;
}

void log_evict(struct raft_log *log, size_t headroom)
{
	if (log->resident_max == 0)
		return;
	must(headroom < log->resident_max);
	if (log->evict_next <= log->base_index)
		log->evict_next = log->base_index + 1;
	for (; log->resident_size > log->resident_max - headroom &&
	       log->evict_next <= log_last_index(log);
	     log->evict_next++)
		if (slot_at(log, log->evict_next)->kind == ENTRY_BATCH)
			free_body(log, slot_at(log, log->evict_next));
}

void log_restore_body(struct raft_log *log, uint64_t index, struct bytes body)
{
	copy_body(log, slot_at(log, index), body);
	log->evict_next = min_u64(log->evict_next, index);
}

static void grow(struct raft_log *log)
{
	size_t capacity = log->capacity == 0 ? 64 : log->capacity * 2;
	struct log_slot *slots = must_malloc(capacity * sizeof(*slots));

	for (size_t i = 0; i < log->count; i++)
		slots[i] = log->slots[(log->head + i) & (log->capacity - 1)];
	free(log->slots);
	log->slots = slots;
	log->capacity = capacity;
	log->head = 0;
}

void log_append(struct raft_log *log, const struct raft_entry *entry, uint32_t file)
{
	must(entry->index == log_last_index(log) + 1);
	must(entry->term >= log_last_term(log));
	must(entry->body.len <= UINT32_MAX);
	if (log->count == log->capacity)
		grow(log);
	log->count++;
	struct log_slot *slot = slot_at(log, entry->index);
	*slot = (struct log_slot){.term = entry->term,
				  .len = (uint32_t)entry->body.len,
				  .file = file,
				  .kind = entry->kind};
	copy_body(log, slot, entry->body);
	log->size += entry->body.len;
	log_evict(log, log->resident_max / 4);
}

void log_truncate(struct raft_log *log, uint64_t from)
{
	must(from > log->base_index);
	while (log_last_index(log) >= from) {
		struct log_slot *slot = slot_at(log, log_last_index(log));

		log->size -= slot->len;
		free_body(log, slot);
		log->count--;
	}
	log->evict_next = min_u64(log->evict_next, from);
}

void log_compact(struct raft_log *log, uint64_t base)
{
	must(base >= log->base_index);
	must(base <= log_last_index(log));
	while (log->base_index < base) {
		struct log_slot *slot = slot_at(log, log->base_index + 1);

		log->base_term = slot->term;
		log->size -= slot->len;
		free_body(log, slot);
		log->head = (log->head + 1) & (log->capacity - 1);
		log->base_index++;
		log->count--;
	}
}

void log_reset(struct raft_log *log, uint64_t base, uint64_t term)
{
	log_truncate(log, log->base_index + 1);
	must(log->size == 0);
	log->base_index = base;
	log->base_term = term;
	log->evict_next = base + 1;
}
