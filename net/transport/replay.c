/* Sliding-window replay protection for datagrams. */
#include "net/transport/replay.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/must.h"

#define INITIAL_SLOTS 16u

static_assert(REPLAY_WINDOW % 64 == 0, "the window must be a multiple of 64 bits");
static_assert(sizeof(struct replay_entry) == 64, "one sender is one cache line");

void replay_init(struct replay *r, uint32_t max)
{
	must(max > 0);
	must(max <= REPLAY_SENDERS_MAX);

	*r = (struct replay){.max = max};
}

void replay_fini(struct replay *r)
{
	free(r->current.slots);
	free(r->previous.slots);
	*r = (struct replay){.max = r->max};
}

/* The sender's slot, or the free slot where it belongs. NULL if the table is not allocated. */
static struct replay_entry *find_slot(const struct replay_table *table, struct id sender)
{
	if (table->capacity == 0)
		return NULL;
	must(table->count < table->capacity); /* guarantees that probing ends */

	for (uint64_t i = id_hash(sender);; i++) {
		struct replay_entry *entry = &table->slots[i & (table->capacity - 1)];
		if (id_is_none(entry->sender) || id_equal(entry->sender, sender))
			return entry;
	}
}

static void reserve_slot(struct replay_table *table)
{
	struct replay_table grown = {.capacity =
					     table->capacity ? table->capacity * 2 : INITIAL_SLOTS};

	if (table->count < table->capacity / 4 * 3)
		return;
	grown.slots = must_calloc(grown.capacity, sizeof(*grown.slots));
	for (uint32_t i = 0; i < table->capacity; i++) {
		if (id_is_none(table->slots[i].sender))
			continue;
		*find_slot(&grown, table->slots[i].sender) = table->slots[i];
		grown.count++;
	}
	must(grown.count == table->count);
	free(table->slots);
	*table = grown;
}

/* The sender's entry in the current table, copied from the previous table or created if necessary. */
static struct replay_entry *find_or_add_sender(struct replay *r, struct id sender)
{
	struct replay_entry *entry = find_slot(&r->current, sender);

	if (entry != NULL && !id_is_none(entry->sender))
		return entry;

	if (r->current.count == r->max) {
		free(r->previous.slots);
		r->previous = r->current;
		r->current = (struct replay_table){0};
	}
	reserve_slot(&r->current);

	const struct replay_entry *old_entry = find_slot(&r->previous, sender);
	entry = find_slot(&r->current, sender);
	must(id_is_none(entry->sender));
	if (old_entry != NULL && !id_is_none(old_entry->sender))
		/* The old entry stays: removing it would break probe sequences. */
		*entry = *old_entry;
	entry->sender = sender;
	r->current.count++;
	return entry;
}

static uint64_t *window_word(struct replay_entry *entry, uint64_t counter)
{
	return &entry->seen[counter % REPLAY_WINDOW / 64];
}

/* Slide the window up to `counter`, clearing the bits of the counters that enter it. */
static void advance_window(struct replay_entry *entry, uint64_t counter)
{
	must(counter > entry->max_counter);

	if (counter - entry->max_counter >= REPLAY_WINDOW)
		memset(entry->seen, 0, sizeof(entry->seen));
	else
		for (uint64_t c = entry->max_counter + 1; c <= counter; c++)
			*window_word(entry, c) &= ~(UINT64_C(1) << (c % 64));
	entry->max_counter = counter;
}

enum err replay_admit(struct replay *r, struct id sender, uint64_t boot, uint64_t counter)
{
	if (id_is_none(sender) || counter == 0 || counter == UINT64_MAX)
		return ERR_REPLAYED; /* no valid sender uses these values */

	struct replay_entry *entry = find_or_add_sender(r, sender);
	if (boot < entry->boot)
		return ERR_REPLAYED;
	if (boot > entry->boot) {
		entry->boot = boot;
		entry->max_counter = 0;
		memset(entry->seen, 0, sizeof(entry->seen));
	}

	if (counter > entry->max_counter)
		advance_window(entry, counter);
	else if (entry->max_counter - counter >= REPLAY_WINDOW)
		return ERR_REPLAYED;

	uint64_t bit = UINT64_C(1) << (counter % 64);
	if (*window_word(entry, counter) & bit)
		return ERR_REPLAYED;
	*window_word(entry, counter) |= bit;
	return OK;
}
