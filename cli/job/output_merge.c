#include "cli/job/output_merge.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/must.h"

void weave_init(struct weave *w, struct attempt a, const struct weave_from *from, bool out,
		bool err)
{
	*w = (struct weave){.attempt = a,
			    .from = *from,
			    .seeks = from->since_us > 0 || from->last < UINT64_MAX,
			    .wants = {out, err},
			    .window = WEAVE_WINDOW,
			    .index_at = INDEX_HEAD};
}

void weave_fini(struct weave *w)
{
	free(w->entry);
	*w = (struct weave){0};
}

/* --- questions --- */

/* As much of what the index knows as one answer holds, in its order. */
static void ask_known(struct weave *w, struct output_ask *ask)
{
	uint64_t room = PIECE_MAX;

	for (uint32_t i = 0; i < w->entries && room > 0; i++)
		for (uint32_t s = 0; s < STREAMS && room > 0; s++) {
			uint64_t size = w->entry[i].size[s];
			uint64_t more = w->wants[s] && size > w->asked[s] ? size - w->asked[s] : 0;

			more = more < room ? more : room;
			ask->len[s] += (uint32_t)more;
			w->asked[s] += more;
			room -= more;
		}
}

static bool knows_more(const struct weave *w)
{
	for (uint32_t s = 0; s < STREAMS; s++)
		if (w->wants[s] && w->known[s] > w->asked[s])
			return true;
	return false;
}

bool weave_ask(struct weave *w, uint64_t wait_ms, struct output_ask *out)
{
	struct output_ask ask = {.attempt = w->attempt};

	if (w->eof || (w->astray && w->under_way > w->waits))
		return false;
	if (w->astray)
		memcpy(w->asked, w->at, sizeof(w->asked));
	w->astray = false;
	memcpy(ask.from, w->asked, sizeof(ask.from));
	if (w->seeks) {
		if (w->waits)
			return false;
		w->waits = true;
		ask.index_at = w->index_at;
	} else if (knows_more(w)) {
		if (w->under_way - w->waits >= (w->alone ? 1 : w->window))
			return false;
		ask_known(w, &ask);
	} else {
		if (w->waits || (w->alone && w->under_way > 0))
			return false;
		w->waits = true;
		ask.index_at = w->index_at;
		ask.wait_ms = wait_ms;
		for (uint32_t s = 0; s < STREAMS; s++)
			ask.len[s] = w->wants[s] ? PIECE_MAX / 2 : 0;
	}
	w->under_way++;
	*out = ask;
	return true;
}

/* --- answers --- */

static void add_entry(struct weave *w, const struct index_entry *e)
{
	if (w->entries == w->room) {
		w->room = w->room == 0 ? 64 : w->room * 2;
		w->entry = realloc(w->entry, w->room * sizeof(*w->entry));
		must(w->entry != NULL);
	}
	w->entry[w->entries++] = *e;
}

/* The last entry known comes again, and may have grown. */
static void take_index(struct weave *w, uint64_t at, struct bytes index)
{
	if (at != w->index_at || index.len == 0)
		return;
	if (w->entries > 0)
		w->entries--;
	for (size_t i = 0; i < index.len; i += INDEX_ENTRY) {
		struct index_entry e = index_entry_get(index.at + i);

		for (uint32_t s = 0; s < STREAMS; s++) { /* one that was torn tells nothing */
			e.size[s] = e.size[s] > w->known[s] ? e.size[s] : w->known[s];
			w->known[s] = e.size[s];
		}
		add_entry(w, &e);
	}
	w->index_at = at + index.len - INDEX_ENTRY;
}

/* One stream up to `end`, as far as the piece has it; false when more of it is to come first. */
static bool print_to(struct weave *w, uint32_t s, uint64_t end, uint64_t wall_us,
		     const struct output_piece *piece, const struct weave_print *print)
{
	uint64_t have = piece->at[s] + piece->body[s].len;

	if (!w->wants[s] || w->at[s] >= end)
		return true;
	if (w->at[s] < piece->at[s]) {
		print->cut(print->with, s, piece->at[s] - w->at[s]);
		w->at[s] = piece->at[s];
	}
	if (have > end)
		have = end;
	if (have > w->at[s]) {
		print->bytes(print->with, s, wall_us,
			     bytes_of(piece->body[s].at + (w->at[s] - piece->at[s]),
				      (size_t)(have - w->at[s])));
		w->at[s] = have;
	}
	return w->at[s] >= end;
}

static void print_piece(struct weave *w, const struct output_piece *piece,
			const struct weave_print *print)
{
	uint32_t done = 0;
	bool goes_on = true;

	for (; done < w->entries; done++) {
		const struct index_entry *e = &w->entry[done];

		for (uint32_t s = 0; s < STREAMS && goes_on; s++)
			goes_on = print_to(w, s, e->size[s], e->wall_us, piece, print);
		if (!goes_on)
			break;
	}
	/* The last stays: it may grow. */
	if (done > 0 && done == w->entries)
		done--;
	w->entries -= done;
	if (done > 0)
		memmove(w->entry, w->entry + done, w->entries * sizeof(*w->entry));
	for (uint32_t s = 0; s < STREAMS && goes_on; s++) /* what no index tells of */
		(void)print_to(w, s, piece->at[s] + piece->body[s].len, 0, piece, print);
}

/* --- where to begin --- */

static void begin_at(struct weave *w, const uint64_t at[STREAMS], uint32_t entry)
{
	memcpy(w->began, at, sizeof(w->began));
	memcpy(w->at, at, sizeof(w->at));
	memcpy(w->asked, at, sizeof(w->asked));
	w->entries -= entry;
	if (entry > 0)
		memmove(w->entry, w->entry + entry, w->entries * sizeof(*w->entry));
}

/* The first entry that was written late enough: what stands before it is passed over. */
static void begin_since(struct weave *w)
{
	uint64_t at[STREAMS] = {0};
	uint32_t i = 0;

	for (; i < w->entries && w->entry[i].wall_us < w->from.since_us; i++)
		memcpy(at, w->entry[i].size, sizeof(at));
	begin_at(w, at, i == w->entries && i > 0 ? i - 1 : i);
}

static uint64_t wanted(const struct weave *w, const uint64_t size[STREAMS])
{
	return (w->wants[STREAM_OUT] ? size[STREAM_OUT] : 0) +
	       (w->wants[STREAM_ERR] ? size[STREAM_ERR] : 0);
}

/* In the order of the index, which ends at the goal. */
static void begin_last(struct weave *w)
{
	uint64_t at[STREAMS] = {0}, all = wanted(w, w->goal);
	uint64_t skip = all > w->from.last ? all - w->from.last : 0;
	uint32_t i = 0;

	for (; i < w->entries && wanted(w, w->entry[i].size) <= skip; i++)
		memcpy(at, w->entry[i].size, sizeof(at));
	skip -= wanted(w, at) < skip ? wanted(w, at) : skip;
	for (uint32_t s = 0; s < STREAMS && i < w->entries; s++) {
		uint64_t more = w->wants[s] ? w->entry[i].size[s] - at[s] : 0;

		more = more < skip ? more : skip;
		at[s] += more;
		skip -= more;
	}
	begin_at(w, at, i == w->entries && i > 0 ? i - 1 : i);
}

bool weave_reached(const struct weave *w)
{
	for (uint32_t s = 0; s < STREAMS; s++)
		if (w->wants[s] && w->at[s] < w->goal[s])
			return false;
	return !w->seeks;
}

static void answered(struct weave *w, const struct output_ask *ask)
{
	must(w->under_way > 0);
	w->under_way--;
	if (ask->index_at > 0)
		w->waits = false;
}

/* There is less than the index knows: the job emptied the file. From here on news is waited for, as at an end. */
static void take_short(struct weave *w, const struct output_ask *ask,
		       const struct output_piece *piece)
{
	for (uint32_t s = 0; s < STREAMS && ask->index_at == 0; s++) {
		if (ask->len[s] == 0 || piece->body[s].len > 0 || piece->at[s] != w->at[s])
			continue;
		w->known[s] = w->at[s];
		w->goal[s] = w->goal[s] < w->at[s] ? w->goal[s] : w->at[s];
		w->astray = true;
	}
}

void weave_take(struct weave *w, const struct output_ask *ask, const struct output_piece *answer,
		const struct weave_print *print)
{
	struct output_piece piece = *answer;
	bool all = piece.eof && ask->index_at > 0;

	answered(w, ask);
	if (ask->index_at > 0)
		take_index(w, ask->index_at, piece.index);
	if (w->seeks) {
		w->seeks = piece.index.len == INDEX_PIECE;
		memcpy(w->goal, w->known, sizeof(w->goal));
		if (!w->seeks && w->from.since_us > 0)
			begin_since(w);
		else if (!w->seeks)
			begin_last(w);
		return;
	}
	for (uint32_t s = 0; s < STREAMS; s++) {
		if (ask->len[s] == 0)
			piece.at[s] = w->at[s]; /* nothing is said of it */
		else if (ask->from[s] > w->at[s])
			w->astray = true;
	}
	w->alone = w->astray; /* who lies in a cut is answered after those behind it, every time */
	if (w->astray)
		return;
	take_short(w, ask, &piece);
	print_piece(w, &piece, print);
	for (uint32_t s = 0; s < STREAMS; s++) {
		if (w->wants[s] && w->at[s] < piece.at[s] + piece.body[s].len)
			all = false;
		if (w->asked[s] < w->at[s])
			w->asked[s] = w->at[s];
	}
	w->eof = all;
}

void weave_failed(struct weave *w, const struct output_ask *ask)
{
	answered(w, ask);
	w->window = w->window > 1 ? w->window / 2 : 1;
	w->astray = true;
}

void weave_forget(struct weave *w)
{
	w->under_way = 0;
	w->waits = false;
	w->astray = true;
}
