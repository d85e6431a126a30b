/* The write-ahead log: record encoding, group commit and crash recovery. */
#include "sched/store/raft/wal.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/bytes_ops.h"
#include "core/base/crc.h"
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "sched/store/raft/voters.h"

static const uint8_t magic[8] = {'w', 'i', 't', 'a', 'n', 'w', 'a', 'l'};

struct wal_name wal_name(uint32_t file)
{
	struct wal_name name;

	snprintf(name.s, sizeof(name.s), "store/wal-%08" PRIx32, file);
	return name;
}

void wal_init(struct wal *w)
{
	*w = (struct wal){
		.pending_first_index = UINT64_MAX, .next_index = 1, .file_max = WAL_FILE_MAX};
	buffer_init(&w->pending, LOG_MEMORY_MAX + FRAME_MAX);
	buffer_init(&w->inflight, LOG_MEMORY_MAX + FRAME_MAX);
}

void wal_fini(struct wal *w)
{
	buffer_fini(&w->pending);
	buffer_fini(&w->inflight);
}

bool wal_exists(const struct wal *w)
{
	return w->first_file != 0;
}

void wal_create(struct wal *w, struct id store, struct id voter)
{
	must(!wal_exists(w));
	must(!id_is_none(voter));
	w->store = store;
	w->voter = voter;
	w->state = (struct wal_state){.generation = 1, .boot = 1};
	w->generation = generation_first(store);
	w->first_file = w->file = 1;
	w->file_first_index = 1;
	w->end_offset = 0;
	wal_append_state(w);
}

void wal_delete(struct wal *w, struct outbox *outbox)
{
	uint32_t file_max = w->file_max;

	wal_delete_before(w, w->file + 1, outbox);
	wal_fini(w);
	wal_init(w);
	w->file_max = file_max;
}

/* ---- writing ---- */

/* finish_records fills in the group offset and the CRC later. */
static void encode_record_header(struct buffer *to, enum wal_type type, size_t body)
{
	uint8_t header[WAL_RECORD_HEADER_LEN] = {0};

	put_u32(header, (uint32_t)(5 + body));
	header[8] = (uint8_t)type;
	buffer_must_append(to, bytes_of(header, sizeof(header)));
}

static void encode_state(struct buffer *to, const struct wal_state *state)
{
	uint8_t body[40];

	put_u64(body, state->generation);
	put_u64(body + 8, state->term);
	memcpy(body + 16, state->vote.b, 16);
	put_u64(body + 32, state->boot);
	encode_record_header(to, WAL_STATE, sizeof(body));
	buffer_must_append(to, bytes_of(body, sizeof(body)));
}

static void encode_proposal(struct buffer *to, const struct wal *w)
{
	encode_record_header(to, WAL_PROPOSAL, (size_t)w->proposal_count * sizeof(struct id));
	buffer_must_append(to,
			   bytes_of(w->proposal, (size_t)w->proposal_count * sizeof(struct id)));
}

static void encode_generation(struct buffer *to, enum wal_type type, const struct generation *gen)
{
	AUTO_BUFFER body = BUFFER_INIT(FRAME_MAX);

	if (gen->number > 0) {
		must_ok(generation_encode(gen, &body));
	}
	encode_record_header(to, type, body.len);
	buffer_must_append(to, buffer_bytes(&body));
}

void wal_append_generation(struct wal *w)
{
	must(wal_exists(w));
	encode_generation(&w->pending, WAL_GENERATION, &w->generation);
}

void wal_append_rival(struct wal *w)
{
	must(wal_exists(w));
	encode_generation(&w->pending, WAL_RIVAL, &w->rival);
}

void wal_append_state(struct wal *w)
{
	must(wal_exists(w));
	encode_state(&w->pending, &w->state);
}

void wal_append_proposal(struct wal *w)
{
	must(wal_exists(w));
	encode_proposal(&w->pending, w);
}

#define ENTRY_HEADER_LEN 17u

void wal_append_entry(struct wal *w, const struct raft_entry *entry)
{
	uint8_t header[ENTRY_HEADER_LEN];

	must(wal_exists(w));
	must(entry->index > 0);
	put_u64(header, entry->index);
	put_u64(header + 8, entry->term);
	header[16] = (uint8_t)entry->kind;
	encode_record_header(&w->pending, WAL_ENTRY, sizeof(header) + entry->body.len);
	buffer_must_append(&w->pending, bytes_of(header, sizeof(header)));
	buffer_must_append(&w->pending, entry->body);
	w->pending_first_index = min_u64(w->pending_first_index, entry->index);
	w->next_index = entry->index + 1;
}

void wal_append_base(struct wal *w, uint64_t index, uint64_t term)
{
	uint8_t body[16];

	must(wal_exists(w));
	put_u64(body, index);
	put_u64(body + 8, term);
	encode_record_header(&w->pending, WAL_BASE, sizeof(body));
	buffer_must_append(&w->pending, bytes_of(body, sizeof(body)));
	w->pending_first_index = min_u64(w->pending_first_index, index + 1);
	w->next_index = index + 1;
}

bool wal_needs_flush(const struct wal *w)
{
	return w->pending.len > 0 || w->truncate_due || w->resync_due || w->torn_file != 0;
}

size_t wal_pending_size(const struct wal *w)
{
	return w->pending.len;
}

/* Build the first group of a new file: its header, the current state and the queued records. */
static void begin_file(struct wal *w)
{
	const uint32_t previous_end = (uint32_t)w->end_offset;
	uint8_t header[WAL_HEADER_LEN];

	if (w->end_offset > 0)
		w->file++;
	w->end_offset = 0;
	w->file_first_index = min_u64(w->pending_first_index, w->next_index);
	memcpy(header, magic, 8);
	put_u32(header + 8, WAL_VERSION);
	put_u32(header + 12, w->file);
	memcpy(header + 16, w->store.b, 16);
	memcpy(header + 32, w->voter.b, 16);
	put_u64(header + 48, w->file_first_index);
	put_u32(header + 56, previous_end);
	put_u32(header + 60, crc32c(0, bytes_of(header, 60)));
	buffer_clear(&w->inflight);
	buffer_must_append(&w->inflight, bytes_of(header, sizeof(header)));
	encode_state(&w->inflight, &w->state);
	if (w->proposal_count > 0)
		encode_proposal(&w->inflight, w);
	if (w->generation.number > 1)
		encode_generation(&w->inflight, WAL_GENERATION, &w->generation);
	if (w->rival.number > 0)
		encode_generation(&w->inflight, WAL_RIVAL, &w->rival);
	buffer_must_append(&w->inflight, buffer_bytes(&w->pending));
	buffer_clear(&w->pending);
}

/* Set the group offset and the CRC of each record, starting at byte `from`. */
static void finish_records(struct buffer *group, size_t from, uint64_t group_offset)
{
	must(group_offset <= UINT32_MAX);
	for (size_t offset = from; offset < group->len;) {
		uint8_t *record = group->data + offset;
		size_t len = get_u32(record);

		put_u32(record + 9, (uint32_t)group_offset);
		uint32_t crc = crc32c(0, bytes_of(record, 4));
		put_u32(record + 4, crc32c(crc, bytes_of(record + 8, len)));
		offset += 8 + len;
		must(offset <= group->len);
	}
}

static void write_and_sync(struct wal *w, uint64_t token, struct outbox *outbox)
{
	struct wal_name name = wal_name(w->file);

	outbox_append(outbox, name.s, w->inflight_offset, buffer_bytes(&w->inflight),
		      w->inflight_offset == 0 ? w->file_max : 0);
	outbox_sync(outbox, name.s, token);
}

bool wal_flush(struct wal *w, uint64_t token, struct outbox *outbox)
{
	must(wal_exists(w));
	if (w->torn_file != 0) {
		outbox_remove(outbox, wal_name(w->torn_file).s, token);
		w->torn_file = 0;
		return false;
	}
	if (w->truncate_due) {
		outbox_truncate(outbox, wal_name(w->file).s, w->end_offset, token);
		w->truncate_due = false;
		w->resync_due = false;
		return false;
	}
	if (w->resync_due) {
		outbox_sync(outbox, wal_name(w->file).s, token);
		w->resync_due = false;
		return false;
	}
	must(w->pending.len > 0);
	if (w->end_offset == 0 || w->pending_first_index < w->file_first_index ||
	    w->end_offset + w->pending.len > w->file_max) {
		begin_file(w);
		finish_records(&w->inflight, WAL_HEADER_LEN, 0);
	} else {
		struct buffer old = w->inflight;

		w->inflight = w->pending;
		w->pending = old;
		buffer_clear(&w->pending);
		finish_records(&w->inflight, 0, w->end_offset);
	}
	w->inflight_offset = w->end_offset;
	w->end_offset += w->inflight.len;
	w->pending_first_index = UINT64_MAX;
	w->flush_count++;
	write_and_sync(w, token, outbox);
	return true;
}

void wal_retry_flush(struct wal *w, uint64_t token, struct outbox *outbox)
{
	/* Before the first group, the only operation that can have failed is the resync. */
	if (w->inflight.len == 0)
		outbox_sync(outbox, wal_name(w->file).s, token);
	else
		write_and_sync(w, token, outbox);
}

bool wal_next_flushed_entry(const struct wal *w, size_t *cursor, uint64_t *index,
			    uint32_t *file_offset)
{
	if (*cursor == 0 && w->inflight_offset == 0)
		*cursor = WAL_HEADER_LEN;
	while (*cursor < w->inflight.len) {
		const uint8_t *record = w->inflight.data + *cursor;
		size_t start = *cursor;

		*cursor += 8 + get_u32(record);
		if (record[8] != WAL_ENTRY)
			continue;
		*index = get_u64(record + WAL_RECORD_HEADER_LEN);
		*file_offset = (uint32_t)(w->inflight_offset + start);
		return true;
	}
	return false;
}

size_t wal_entry_len(size_t len)
{
	return WAL_RECORD_HEADER_LEN + ENTRY_HEADER_LEN + len;
}

void wal_delete_before(struct wal *w, uint32_t file, struct outbox *outbox)
{
	for (; w->first_file < file; w->first_file++)
		outbox_remove(outbox, wal_name(w->first_file).s, 0);
}

/* ---- reading ---- */

#define SYNCED_DATA_MISSING "synced records are missing"

static bool is_known_type(uint8_t type)
{
	return (type >= WAL_STATE && type <= WAL_PROPOSAL) || type == WAL_GENERATION ||
	       type == WAL_RIVAL;
}

enum err wal_record_decode(struct bytes file, size_t offset, struct wal_record *out)
{
	const uint8_t *record = file.data + offset;
	size_t len;

	if (offset > file.len || file.len - offset < WAL_RECORD_HEADER_LEN)
		return ERR_TRUNCATED;
	len = get_u32(record);
	if (len == 0)
		return ERR_TRUNCATED;
	if (len < 5 || len > file.len - offset - 8 || !is_known_type(record[8]) ||
	    get_u32(record + 9) > offset)
		return ERR_CORRUPT;
	uint32_t crc = crc32c(0, bytes_of(record, 4));
	if (crc32c(crc, bytes_of(record + 8, len)) != get_u32(record + 4))
		return ERR_CORRUPT;
	out->type = (enum wal_type)record[8];
	out->group_offset = get_u32(record + 9);
	out->body = bytes_of(record + WAL_RECORD_HEADER_LEN, len - 5);
	out->len = 8 + len;
	return OK;
}

enum err wal_decode_entry(struct bytes *records, struct raft_entry *out)
{
	const uint8_t *record = records->data;
	size_t len;

	if (records->len < WAL_RECORD_HEADER_LEN)
		return ERR_TRUNCATED;
	len = get_u32(record);
	if (len < 5 + ENTRY_HEADER_LEN || len > records->len - 8 || record[8] != WAL_ENTRY)
		return ERR_CORRUPT;
	uint32_t crc = crc32c(0, bytes_of(record, 4));
	if (crc32c(crc, bytes_of(record + 8, len)) != get_u32(record + 4))
		return ERR_CORRUPT;
	record += WAL_RECORD_HEADER_LEN;
	*out = (struct raft_entry){get_u64(record), get_u64(record + 8),
				   (enum raft_entry_kind)record[16],
				   bytes_of(record + ENTRY_HEADER_LEN, len - 5 - ENTRY_HEADER_LEN)};
	*records = bytes_of(records->data + 8 + len, records->len - 8 - len);
	return OK;
}

/* The offset of the first valid record after `offset`, or the length of the file. */
static size_t find_next_record(struct bytes file, size_t offset, struct wal_record *record)
{
	while (++offset < file.len)
		if (wal_record_decode(file, offset, record) == OK)
			return offset;
	return file.len;
}

/* True if a valid record belongs to a group that starts after `bad_offset`. That proves that the
 * bad bytes had been synced, so they are corruption and not a torn write. */
static bool has_later_group(struct bytes file, size_t bad_offset)
{
	struct wal_record record;
	size_t offset = find_next_record(file, bad_offset, &record);

	while (offset < file.len && record.group_offset <= bad_offset)
		offset = find_next_record(file, offset, &record);
	return offset < file.len;
}

struct wal_files {
	uint32_t numbers[WAL_FILES_MAX];
	uint32_t count;
	bool too_many;
};

static void collect_file(void *context, const char *name)
{
	struct wal_files *files = context;
	uint32_t number;
	int used = 0;

	if (sscanf(name, "wal-%8" SCNx32 "%n", &number, &used) != 1 || name[used] != '\0')
		return;
	if (files->count == WAL_FILES_MAX) {
		files->too_many = true;
		return;
	}
	files->numbers[files->count++] = number;
}

struct wal_reader {
	struct wal *wal;
	struct raft_log *log;
	uint64_t base;
	uint64_t base_term;
	bool discard_tail; /* the WAL conflicts with the snapshot at `base`; skip what follows */
	bool detached;     /* see detach_tail */
	bool damaged;      /* `error` names the first damage; reading goes on after it */
	bool after_gap;    /* records were lost since the last entry in `log` */
	uint32_t file;
	char *error;
};

static void describe_damage(const struct wal_reader *r, uint32_t file, const char *what,
			    size_t offset)
{
	if (!r->damaged)
		snprintf(r->error, 200, "%s is damaged: %s at byte %zu", wal_name(file).s, what,
			 offset);
}

static enum err report_damage(struct wal_reader *r, uint32_t file, const char *what, size_t offset)
{
	describe_damage(r, file, what, offset);
	r->damaged = r->after_gap = true;
	return ERR_CORRUPT;
}

static enum err report_corruption(struct wal_reader *r, const char *what, size_t offset)
{
	return report_damage(r, r->file, what, offset);
}

/* Skip an entry that does not continue the log, and its successors. They may be the end of an
 * overwritten suffix whose start was in a deleted file. The error stands unless a later record
 * replaces them. */
static enum err detach_tail(struct wal_reader *r, const char *what, size_t offset)
{
	if (!r->detached)
		describe_damage(r, r->file, what, offset);
	r->detached = true;
	return OK;
}

/* The lost records may have replaced entries in the log. They are irrelevant if the snapshot covers
 * the predecessor of `entry`, or if the same leader wrote both (log matching). */
static bool bridges_gap(const struct wal_reader *r, const struct raft_entry *entry)
{
	return entry->index <= r->base + 1 || log_term(r->log, entry->index - 1) == entry->term;
}

static enum err replay_entry(struct wal_reader *r, const struct wal_record *record, size_t offset)
{
	struct raft_log *log = r->log;
	struct raft_entry entry;

	if (record->body.len < 17)
		return report_corruption(r, "truncated entry", offset);
	entry.index = get_u64(record->body.data);
	entry.term = get_u64(record->body.data + 8);
	entry.kind = (enum raft_entry_kind)record->body.data[16];
	entry.body = bytes_of(record->body.data + 17, record->body.len - 17);
	if (!raft_entry_is_valid(record->body.data[16], entry.body) || entry.index == 0 ||
	    entry.term == 0)
		return report_corruption(r, "invalid entry", offset);
	r->wal->last_read_index = entry.index;
	if (r->after_gap && !bridges_gap(r, &entry))
		return OK;
	r->after_gap = false;
	if (entry.index > log_last_index(log) + 1)
		return r->discard_tail ? OK : detach_tail(r, "entries are missing", offset);
	r->detached = false;
	if (entry.index <= r->base) {
		log_reset(log, r->base, r->base_term);
		r->discard_tail = entry.index == r->base && entry.term != r->base_term;
		return OK;
	}
	log_truncate(log, entry.index);
	if (r->discard_tail)
		return OK;
	if (entry.term < log_last_term(log))
		return detach_tail(r, "decreasing term", offset);
	log_append(log, &entry, r->file);
	log_set_location(log, entry.index, r->file, (uint32_t)offset);
	return OK;
}

static enum err replay_generation(struct wal_reader *r, const struct wal_record *record,
				  size_t offset)
{
	struct wal *w = r->wal;
	struct generation gen = {.number = 0};
	bool rival = record->type == WAL_RIVAL;

	if ((record->body.len > 0 || !rival) && generation_decode(record->body, &gen) != OK)
		return report_corruption(r, "invalid generation record", offset);
	if (rival) {
		w->rival = gen;
		return OK;
	}
	if (!id_is_none(w->store) && !id_equal(gen.store, w->store))
		return report_corruption(r, "generation record from another store", offset);
	w->generation = gen;
	return OK;
}

static enum err replay_record(struct wal_reader *r, const struct wal_record *record, size_t offset)
{
	struct wal *w = r->wal;
	const uint8_t *body = record->body.data;

	switch (record->type) {
	case WAL_STATE:
		if (record->body.len < 40)
			return report_corruption(r, "truncated state record", offset);
		w->state.generation = get_u64(body);
		w->state.term = get_u64(body + 8);
		memcpy(w->state.vote.b, body + 16, 16);
		w->state.boot = get_u64(body + 32);
		return OK;
	case WAL_ENTRY:
		return replay_entry(r, record, offset);
	case WAL_BASE:
		if (record->body.len < 16)
			return report_corruption(r, "truncated base record", offset);
		if (get_u64(body) > r->base) {
			w->needs_snapshot = true;
			return report_corruption(r, "reference to a missing snapshot", offset);
		}
		log_reset(r->log, r->base, r->base_term);
		r->detached = r->after_gap = false;
		r->discard_tail = get_u64(body) == r->base && get_u64(body + 8) != r->base_term;
		return OK;
	case WAL_PROPOSAL:
		if (record->body.len > sizeof(w->proposal) || record->body.len % 16 != 0)
			return report_corruption(r, "invalid bootstrap proposal", offset);
		w->proposal_count = (uint32_t)(record->body.len / 16);
		if (record->body.len > 0)
			memcpy(w->proposal, body, record->body.len);
		return OK;
	case WAL_GENERATION:
	case WAL_RIVAL:
		return replay_generation(r, record, offset);
	}
	return report_corruption(r, "unknown record type", offset);
}

static bool all_zero(struct bytes bytes, size_t from)
{
	for (size_t i = from; i < bytes.len; i++)
		if (bytes.data[i] != 0)
			return false;
	return true;
}

/* Returns ERR_TRUNCATED for a torn header, and ERR_NOT_FOUND for a leftover file that depends on
 * deleted ones and is not the last. */
static enum err read_header(struct wal_reader *r, struct bytes file, bool first, bool last)
{
	struct wal *w = r->wal;
	const uint8_t *header = file.data;

	if (file.len < WAL_HEADER_LEN || memcmp(header, magic, 8) != 0 ||
	    get_u32(header + 60) != crc32c(0, bytes_of(header, 60)))
		return ERR_TRUNCATED;
	if (get_u32(header + 8) != WAL_VERSION) {
		snprintf(r->error, 200,
			 "%s has format version %" PRIu32
			 ", but this version of witan supports only %u",
			 wal_name(r->file).s, get_u32(header + 8), WAL_VERSION);
		return ERR_VERSION;
	}
	if (get_u32(header + 12) != r->file)
		return report_corruption(r, "wrong file number", 12);
	if (!first && !id_is_none(w->voter) &&
	    (memcmp(w->store.b, header + 16, 16) != 0 || memcmp(w->voter.b, header + 32, 16) != 0))
		return report_corruption(r, "wrong store or voter id", 16);
	memcpy(w->store.b, header + 16, 16);
	memcpy(w->voter.b, header + 32, 16);
	if (first)
		w->generation = generation_first(w->store);
	else if (w->end_offset < get_u32(header + 56))
		(void)report_damage(r, w->file, SYNCED_DATA_MISSING, w->end_offset);
	w->file_first_index = get_u64(header + 48);
	if (!first || w->file_first_index <= r->base + 1)
		return OK;
	if (!last)
		return ERR_NOT_FOUND;
	w->needs_snapshot = true;
	(void)report_corruption(r, "reference to a missing snapshot or older file", 48);
	return OK;
}

/* A mark with another voter id is left over from a discarded WAL. Without any valid header, only a
 * mark that counts entries shows a loss: a WAL without entries may have been discarded. */
static bool mark_applies(const struct wal *w)
{
	return id_is_none(w->voter) ? w->mark.last_index > 0 : id_equal(w->mark.voter, w->voter);
}

static bool is_before_mark(const struct wal *w, uint32_t file, size_t offset)
{
	return mark_applies(w) && file == w->mark.file && offset < w->mark.offset;
}

/* Replay the records of a file, skipping damaged ranges. Returns the offset at which they end. */
static size_t read_records(struct wal_reader *r, struct bytes file, bool last)
{
	size_t offset = WAL_HEADER_LEN;
	struct wal_record record;

	for (;;) {
		if (wal_record_decode(file, offset, &record) == OK) {
			(void)replay_record(r, &record, offset); /* sets r->damaged */
			offset += record.len;
			continue;
		}
		/* Preallocated space reads as zeros. */
		if (all_zero(file, offset))
			return offset;
		if (last && !r->damaged && !is_before_mark(r->wal, r->file, offset) &&
		    !has_later_group(file, offset))
			return offset;
		(void)report_corruption(r, "invalid record", offset);
		offset = find_next_record(file, offset, &record);
	}
}

/* Replay one file. Returns ERR_TRUNCATED if it is the last and has no intact record. */
static enum err read_file(struct wal_reader *r, struct bytes file, bool first, bool last)
{
	struct wal *w = r->wal;
	enum err err = read_header(r, file, first, last);

	if (err == ERR_TRUNCATED) {
		if (last && !is_before_mark(w, r->file, 0) && !has_later_group(file, 0))
			return ERR_TRUNCATED;
		(void)report_corruption(r, "invalid header", 0);
	} else if (err != OK) {
		return err;
	}
	const size_t offset = read_records(r, file, last);
	const bool torn = !all_zero(file, offset);

	if (is_before_mark(w, r->file, offset))
		(void)report_corruption(r, SYNCED_DATA_MISSING, offset);
	/* The first write to this file never completed, so nothing depends on it. */
	if (offset == WAL_HEADER_LEN && last)
		return ERR_TRUNCATED;
	w->file = r->file;
	w->end_offset = offset;
	w->truncate_due = torn;
	return OK;
}

static enum err read_files(struct wal_reader *r, const struct disk_reader *disk,
			   const struct wal_files *files, uint32_t from)
{
	struct wal *w = r->wal;
	enum err err = OK;

	for (uint32_t i = from; i < files->count && err == OK; i++) {
		AUTO_BUFFER bytes = BUFFER_INIT(WAL_FILE_MAX + LOG_MEMORY_MAX);

		r->file = files->numbers[i];
		r->after_gap |= i > from && files->numbers[i - 1] + 1 != r->file;
		err = disk->read(disk->self, wal_name(r->file).s, &bytes);
		if (err != OK)
			snprintf(r->error, 200, "cannot read %s: %s", wal_name(r->file).s,
				 err_text(err));
		else
			err = read_file(r, buffer_bytes(&bytes), i == from, i == files->count - 1);
		if (err == ERR_NOT_FOUND && i == from && i < files->count - 1) {
			from++;
			err = OK;
		}
	}
	if (err == ERR_TRUNCATED) {
		w->torn_file = r->file;
		err = OK;
	}
	w->first_file = w->file == 0 ? 0 : files->numbers[0];
	w->resync_due = w->end_offset > 0;
	return err;
}

/* Deletions are not synced, so old files can reappear after a power failure. Use the last
 * contiguous sequence, from its first file that depends on no missing one. If there is no such
 * file, the valid prefix is in the older ones. */
static enum err read_log(struct wal_reader *r, const struct disk_reader *disk,
			 const struct wal_files *files)
{
	uint32_t from = files->count - 1;

	while (from > 0 && files->numbers[from - 1] + 1 == files->numbers[from])
		from--;
	const enum err err = read_files(r, disk, files, from);

	if (err != OK || !r->wal->needs_snapshot || from == 0)
		return err;
	log_reset(r->log, r->base, r->base_term);
	r->after_gap = r->discard_tail = false;
	return read_files(r, disk, files, 0);
}

static void check_last_file(struct wal_reader *r)
{
	struct wal *w = r->wal;

	if (!mark_applies(w)) {
		w->mark = (struct wal_mark){0};
		return;
	}
	if (id_is_none(w->store))
		w->store = w->mark.store;
	if (w->file < w->mark.file && !r->damaged) {
		snprintf(r->error, 200, "%s is missing", wal_name(w->mark.file).s);
		r->damaged = true;
	}
}

/* A generation record and its state record are written together, but a torn write can keep only the
 * first. */
static void align_state_with_generation(struct wal *w)
{
	uint64_t first = generation_first_term(w->generation.number);

	w->state.generation = w->generation.number;
	if (w->state.term >= first)
		return;
	w->state.term = first;
	w->state.vote = id_none;
}

enum err wal_load(struct wal *w, const struct disk_reader *disk, struct raft_log *log,
		  uint64_t base, uint64_t base_term, char error[200])
{
	struct wal_reader r = {
		.wal = w, .log = log, .base = base, .base_term = base_term, .error = error};
	struct wal_files *files = must_calloc(1, sizeof(*files));

	log_reset(log, base, base_term);
	w->mark = wal_mark_read(disk);
	enum err err = disk->list(disk->self, "store", collect_file, files);
	if (err == ERR_NOT_FOUND)
		err = OK;
	if (err != OK)
		snprintf(error, 200, "cannot list store/: %s", err_text(err));
	if (err == OK && files->too_many) {
		snprintf(error, 200, "store/ has more than %u log files", WAL_FILES_MAX);
		err = ERR_TOO_BIG;
	}
	if (err == OK && files->count > 0)
		err = read_log(&r, disk, files);
	free(files);
	if (err == OK)
		check_last_file(&r);
	if (wal_exists(w) && w->generation.number == 0) /* no header is valid */
		w->generation = generation_first(w->store);
	if (err == OK && (r.damaged || r.detached))
		err = ERR_CORRUPT;
	if (err != OK || !wal_exists(w))
		return err;
	align_state_with_generation(w);
	w->next_index = log_last_index(log) + 1;
	if (r.discard_tail)
		wal_append_base(w, base, base_term);
	return OK;
}
