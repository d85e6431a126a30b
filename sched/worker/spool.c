/* The spool's attempt table, file formats and recovery at startup. */
#include "sched/worker/spool.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/bytes_ops.h"
#include "core/base/codec.h"
#include "core/base/grow.h"
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/base/state_table.h"
#include "sched/shared/proto/released_texts.h"

#define SPOOL_VERSION 1u
/* command, environment and options */
#define ASSIGNMENT_SIZE_MAX JOB_RECORD_MAX
#define FILE_MAX            (ASSIGNMENT_SIZE_MAX + JOB_TEXT_MAX)

/* The state stored in a status file. */
enum { STATUS_UNACKED, STATUS_ACKED, STATUS_LOST };

static const unsigned allowed_next[] = {
	/* ENDED, ACKED and LOST are loaded from the disk */
	[SPOOL_NEW] = STATE(SPOOL_WRITING) | STATE(SPOOL_ACCEPTED) | STATE(SPOOL_REFUSED) |
		      STATE(SPOOL_ENDED) | STATE(SPOOL_ACKED) | STATE(SPOOL_LOST),
	[SPOOL_WRITING] = STATE(SPOOL_ACCEPTED) | STATE(SPOOL_REFUSED),
	/* RUNNING and LOST follow from the keeper's inventory after a restart */
	[SPOOL_ACCEPTED] = STATE(SPOOL_STARTING) | STATE(SPOOL_RUNNING) | STATE(SPOOL_CLOSING) |
			   STATE(SPOOL_LOST) | STATE(SPOOL_REFUSED),
	/* ACCEPTED again if the keeper has not started it */
	[SPOOL_STARTING] = STATE(SPOOL_ACCEPTED) | STATE(SPOOL_RUNNING) | STATE(SPOOL_CLOSING) |
			   STATE(SPOOL_LOST) | STATE(SPOOL_REFUSED),
	[SPOOL_RUNNING] = STATE(SPOOL_SAVING) | STATE(SPOOL_CLOSING) | STATE(SPOOL_LOST),
	[SPOOL_SAVING] = STATE(SPOOL_CLOSING) | STATE(SPOOL_LOST),
	[SPOOL_CLOSING] = STATE(SPOOL_ENDED) | STATE(SPOOL_LOST),
	[SPOOL_ENDED] = STATE(SPOOL_ACKED),
	[SPOOL_ACKED] = 0,
	[SPOOL_LOST] = 0,
	[SPOOL_REFUSED] = 0,
};

static const unsigned allowed_next_custody[] = {
	/* A new entry starts here, and so does every running attempt when an inventory is requested. */
	[CUSTODY_UNKNOWN] = STATE(CUSTODY_AGENT) | STATE(CUSTODY_KEEPER) | STATE(CUSTODY_RELEASED),
	[CUSTODY_AGENT] = STATE(CUSTODY_KEEPER),
	/* AGENT again if the keeper refuses it */
	[CUSTODY_KEEPER] = STATE(CUSTODY_UNKNOWN) | STATE(CUSTODY_AGENT) | STATE(CUSTODY_RELEASED),
	[CUSTODY_RELEASED] = STATE(CUSTODY_KEEPER), /* it has missed the ACK */
};

static const unsigned allowed_next_kill[] = {
	[KILL_NONE] = STATE(KILL_WANTED),
	[KILL_WANTED] = STATE(KILL_SENT),
	[KILL_SENT] = STATE(KILL_WANTED), /* after a reconnection, or for a more urgent request */
};

void spool_entry_move(struct spool_entry *entry, enum spool_state next)
{
	must_allow_move(allowed_next, entry->state, next);
	entry->state = next;
}

void spool_entry_move_custody(struct spool_entry *entry, enum custody next)
{
	if (next != entry->custody) /* the keeper repeats itself */
		must_allow_move(allowed_next_custody, entry->custody, next);
	entry->custody = next;
}

void spool_entry_move_kill(struct spool_entry *entry, enum kill_state next)
{
	must_allow_move(allowed_next_kill, entry->kill, next);
	entry->kill = next;
}

void spool_entry_request_kill(struct spool_entry *entry, enum kill_urgency urgency,
			      enum end_reason reason, const char *text)
{
	if (entry->kill != KILL_NONE && urgency <= entry->kill_urgency)
		return;
	if (entry->kill != KILL_WANTED)
		spool_entry_move_kill(entry, KILL_WANTED);
	entry->kill_urgency = urgency;
	entry->kill_end_reason = reason;
	snprintf(entry->kill_reason, sizeof(entry->kill_reason), "%s", text);
}

void spool_entry_set_label(struct spool_entry *entry, const struct assignment *assignment)
{
	memcpy(entry->label.owner, assignment->owner, sizeof(entry->label.owner));
	memcpy(entry->label.name, assignment->name, sizeof(entry->label.name));
}

void spool_entry_set_unpacked(struct spool_entry *entry, const char *worker, struct bytes path)
{
	char text[UNPACKED_PATH_MAX + 1];

	if (path.len == 0)
		return;
	snprintf(text, sizeof(text), "%s:%.*s", worker, BYTES_ARG(path));
	buffer_clear(&entry->unpacked_directory);
	buffer_must_append(&entry->unpacked_directory, bytes_str(text));
}

void spool_entry_set_reason(struct spool_entry *entry, enum end_reason reason, const char *text)
{
	entry->end_reason = reason;
	snprintf(entry->reason, sizeof(entry->reason), "%.*s", (int)sizeof(entry->reason) - 1,
		 text ? text : end_reason_wire_text(reason));
}

void spool_init(struct spool *s)
{
	*s = (struct spool){0};
	buffer_init(&s->scratch, FILE_MAX);
}

static void free_entry(struct spool_entry *entry)
{
	buffer_fini(&entry->assignment);
	buffer_fini(&entry->secrets);
	buffer_fini(&entry->out_tail);
	buffer_fini(&entry->err_tail);
	buffer_fini(&entry->unpacked_directory);
	owned_gaps_fini(&entry->gaps);
	free(entry);
}

void spool_fini(struct spool *s)
{
	for (uint32_t i = 0; i < s->count; i++)
		free_entry(s->entries[i]);
	free(s->entries);
	evictable_outputs_fini(&s->evictable);
	retained_outputs_fini(&s->needed);
	buffer_fini(&s->scratch);
	*s = (struct spool){0};
}

static uint32_t count_active(const struct spool *s, bool (*matches)(const struct spool_entry *))
{
	uint32_t count = 0;

	for (uint32_t i = s->idle_count; i < s->count; i++)
		count += matches(s->entries[i]);
	return count;
}

uint32_t spool_used_slots(const struct spool *s)
{
	return count_active(s, spool_entry_uses_slot);
}

bool spool_has_running(const struct spool *s)
{
	for (uint32_t i = s->idle_count; i < s->count; i++)
		if (spool_entry_is_running(s->entries[i]))
			return true;
	return false;
}

uint32_t spool_stuck_count(const struct spool *s)
{
	uint32_t count = 0;

	for (uint32_t i = s->idle_count; i < s->count; i++)
		count += spool_entry_is_stuck(s->entries[i]);
	return count;
}

uint32_t spool_held_count(const struct spool *s)
{
	return count_active(s, spool_entry_is_held);
}

static struct spool_bucket *bucket_of(struct spool *s, struct attempt attempt)
{
	return &s->buckets[(id_hash(attempt.job) + attempt.number) % SPOOL_BUCKETS];
}

struct spool_entry *spool_find(struct spool *s, struct attempt attempt)
{
	struct spool_entry *entry;

	SLIST_FOREACH (entry, bucket_of(s, attempt), bucket_link) {
		if (attempt_equal(entry->attempt, attempt))
			return entry;
	}
	return NULL;
}

struct spool_entry *spool_add(struct spool *s, struct attempt attempt)
{
	must(spool_find(s, attempt) == NULL);
	if (s->count == SPOOL_ENTRIES_MAX)
		return NULL;
	GROW(s->entries, s->capacity, s->count + 1, 16);
	struct spool_entry *entry = must_calloc(1, sizeof(*entry));
	entry->attempt = attempt;
	entry->next_report_us = UINT64_MAX;
	entry->status_due_us = UINT64_MAX;
	buffer_init(&entry->assignment, ASSIGNMENT_SIZE_MAX);
	buffer_init(&entry->secrets, JOB_TEXT_MAX);
	buffer_init(&entry->unpacked_directory, UNPACKED_PATH_MAX);
	buffer_init(&entry->out_tail, OUTPUT_TAIL_MAX);
	buffer_init(&entry->err_tail, OUTPUT_TAIL_MAX);
	s->entries[s->count++] = entry;
	SLIST_INSERT_HEAD(bucket_of(s, attempt), entry, bucket_link);
	return entry;
}

static uint32_t index_of(const struct spool *s, const struct spool_entry *entry)
{
	uint32_t i = 0;

	while (i < s->count && s->entries[i] != entry)
		i++;
	must(i < s->count);
	return i;
}

void spool_remove(struct spool *s, struct spool_entry *entry)
{
	uint32_t i = index_of(s, entry);

	if (i < s->idle_count) {
		s->idle_count--;
		s->idle_bytes -= entry->disk_bytes;
	}
	REMOVE_AT(s->entries, s->count, i);
	SLIST_REMOVE(bucket_of(s, entry->attempt), entry, spool_entry, bucket_link);
	free_entry(entry);
}

static bool is_finished(const struct spool_entry *entry)
{
	return entry->state == SPOOL_ACKED || entry->state == SPOOL_LOST;
}

/* Whether the entry can be dropped safely: its status is written, its end time is known, and no
 * director will resend its assignment, which would then be taken for a new one. */
static bool may_forget(const struct spool_entry *entry)
{
	const bool settled = entry->state == SPOOL_ACKED || !entry->may_be_resent;

	return settled && entry->write_token == 0 && !spool_entry_is_being_measured(entry) &&
	       entry->status_due_us == UINT64_MAX && entry->ended_wall_us > 0;
}

void spool_park_idle(struct spool *s)
{
	for (uint32_t i = s->idle_count; i < s->count; i++) {
		struct spool_entry *entry = s->entries[i];

		if (!is_finished(entry) || !may_forget(entry) ||
		    entry->next_report_us != UINT64_MAX)
			continue;
		memmove(&s->entries[s->idle_count + 1], &s->entries[s->idle_count],
			(i - s->idle_count) * sizeof(struct spool_entry *));
		s->entries[s->idle_count++] = entry;
		s->idle_bytes += entry->disk_bytes;
	}
}

void spool_unpark(struct spool *s, struct spool_entry *entry)
{
	uint32_t i = index_of(s, entry);

	if (i >= s->idle_count)
		return;
	s->idle_count--;
	s->idle_bytes -= entry->disk_bytes;
	memmove(&s->entries[i], &s->entries[i + 1],
		(s->idle_count - i) * sizeof(struct spool_entry *));
	s->entries[s->idle_count] = entry;
}

static struct spool_entry *oldest_idle(const struct spool *s)
{
	return s->idle_count == 0 ? NULL : s->entries[0];
}

static bool has_too_many_finished(const struct spool *s)
{
	return s->idle_count + count_active(s, is_finished) > SPOOL_FINISHED_MAX;
}

static enum output_class class_of_success(const struct spool_entry *entry)
{
	return entry->out_size > OUTPUT_TAIL_MAX || entry->err_size > OUTPUT_TAIL_MAX
		       ? OUTPUT_LARGE
		       : OUTPUT_PLAIN;
}

static void retain_output_only(struct spool *s, struct spool_entry *entry)
{
	const bool failed = entry->state == SPOOL_LOST || entry->code != 0 || entry->signal != 0;
	const bool has_results =
		entry->results.state != RESULT_NONE ||
		entry->disk_bytes > entry->out_size + entry->err_size + SPOOL_DIRECTORY_OVERHEAD;
	const struct retained_output output = {.attempt = entry->attempt,
					       .ended_wall_us = entry->ended_wall_us,
					       .size = {entry->out_size, entry->err_size},
					       .bytes = entry->disk_bytes,
					       .results = entry->results,
					       .owner = entry->owner,
					       .is_needed = entry->is_output_needed,
					       .is_lost = entry->state == SPOOL_LOST,
					       .output_move = entry->output_move};

	if (stored_result_is_needed(&entry->results) && s->is_loading)
		retained_outputs_append(&s->needed, &output);
	else if (stored_result_is_needed(&entry->results))
		retained_outputs_add(&s->needed, &output);
	else
		evictable_outputs_add(&s->evictable,
				      failed || has_results ? OUTPUT_PREFERRED
							    : class_of_success(entry),
				      &output);
	spool_remove(s, entry);
}

static bool has_no_output(const struct spool_entry *entry)
{
	return entry->state == SPOOL_ACKED && entry->out_size + entry->err_size == 0 &&
	       entry->disk_bytes <= SPOOL_DIRECTORY_OVERHEAD; /* no result files either */
}

/* Move entries beyond SPOOL_FINISHED_MAX out of the table. Without `include_empty`, stop at one that
 * has no output, so that the caller can delete it instead. */
static void trim_finished(struct spool *s, bool include_empty)
{
	for (struct spool_entry *entry; (entry = oldest_idle(s)) != NULL;) {
		if (!has_too_many_finished(s) || (!include_empty && has_no_output(entry)))
			return;
		retain_output_only(s, entry);
	}
}

static bool awaits_reader(const struct spool *s, const struct spool_entry *entry)
{
	return entry->is_output_needed || output_holds_cover(&s->evictable.holds, entry->attempt);
}

uint64_t spool_retained_bytes(const struct spool *s)
{
	uint64_t bytes = s->idle_bytes + s->directories.bytes;

	for (uint32_t i = s->idle_count; i < s->count; i++)
		if (is_finished(s->entries[i]) && !awaits_reader(s, s->entries[i]))
			bytes += s->entries[i]->disk_bytes;
	return bytes + s->evictable.bytes + s->needed.bytes;
}

const struct retained_output *spool_find_retained(const struct spool *s, struct attempt attempt)
{
	const struct retained_output *found = evictable_outputs_find(&s->evictable, attempt);

	return found ? found : retained_outputs_find(&s->needed, attempt);
}

static const struct retained_output *next_by_age(struct spool *s, uint64_t cutoff_wall_us)
{
	while (s->idle_count > 0 && oldest_idle(s)->ended_wall_us < cutoff_wall_us)
		retain_output_only(s, oldest_idle(s));
	const struct retained_output *oldest = evictable_outputs_oldest(&s->evictable);

	return oldest && oldest->ended_wall_us < cutoff_wall_us ? oldest : NULL;
}

/* An owner's latest attempts stay in the table until nothing older of theirs is left, because clients
 * may still be reading their output. */
static const struct retained_output *next_of_owner(struct spool *s,
						   const struct owner_output *owner,
						   uint64_t fresh_wall_us)
{
	uint32_t i = 0;

	while (i < s->idle_count) {
		const struct retained_output *next =
			evictable_outputs_next(&s->evictable, owner, OUTPUT_BY_BYTES);
		struct spool_entry *entry = s->entries[i];

		if (next && next->ended_wall_us <= entry->ended_wall_us)
			break;
		const bool may_be_theirs =
			entry->owner == owner->owner || entry->owner == OUTPUT_OWNER_UNKNOWN;

		if (may_be_theirs && entry->ended_wall_us < fresh_wall_us)
			retain_output_only(s, entry);
		else
			i++;
	}
	return evictable_outputs_next(&s->evictable, owner, OUTPUT_BY_BYTES);
}

static const struct retained_output *next_by_size(struct spool *s, uint64_t bytes_max,
						  uint64_t fresh_wall_us)
{
	uint64_t bytes = spool_retained_bytes(s);
	uint64_t old_bytes = s->evictable.bytes;

	evictable_outputs_weigh(&s->evictable, OUTPUT_BY_BYTES);
	for (uint32_t i = 0; i < s->count; i++) {
		const struct spool_entry *entry = s->entries[i];

		if (!is_finished(entry) || stored_result_is_needed(&entry->results) ||
		    awaits_reader(s, entry))
			continue;
		evictable_outputs_of(&s->evictable, entry->owner)->weight += entry->disk_bytes;
		if (entry->ended_wall_us < fresh_wall_us)
			old_bytes += entry->disk_bytes;
	}
	if (bytes - old_bytes > bytes_max)
		fresh_wall_us = UINT64_MAX;
	while (bytes > bytes_max) {
		struct owner_output *owner = evictable_outputs_heaviest(&s->evictable);

		if (!owner)
			break;
		const struct retained_output *next = next_of_owner(s, owner, fresh_wall_us);

		if (next)
			return next;
		/* Their output is fresh, or not idle yet. Nobody pays for it meanwhile. */
		bytes -= owner->weight;
		owner->weight = 0;
	}
	return NULL;
}

static const struct retained_output *next_by_count(struct spool *s, enum output_measure measure)
{
	evictable_outputs_weigh(&s->evictable, measure);
	return evictable_outputs_next(&s->evictable, evictable_outputs_heaviest(&s->evictable),
				      measure);
}

/* Such output then no longer counts, and so displaces no other. */
static void set_aside_held_output(struct spool *s)
{
	for (uint32_t i = s->idle_count; i-- > 0;) {
		struct spool_entry *entry = s->entries[i];

		if (!has_no_output(entry) && awaits_reader(s, entry))
			retain_output_only(s, entry);
	}
}

bool spool_evict_next(struct spool *s, uint64_t cutoff_wall_us, uint64_t bytes_max,
		      uint64_t fresh_wall_us, struct attempt *out)
{
	spool_park_idle(s);
	if (bytes_max > 0 && spool_retained_bytes(s) > bytes_max)
		set_aside_held_output(s);
	struct spool_entry *entry = oldest_idle(s);
	bool over_limit = bytes_max > 0 && spool_retained_bytes(s) > bytes_max;
	while (entry != NULL && entry->clean && (over_limit || has_too_many_finished(s))) {
		spool_remove(s, entry);
		entry = oldest_idle(s);
	}
	if (entry != NULL && has_too_many_finished(s) && has_no_output(entry)) {
		*out = entry->attempt;
		spool_remove(s, entry);
		return true;
	}
	trim_finished(s, false);
	const struct retained_output *next = next_by_age(s, cutoff_wall_us);

	if (!next && over_limit)
		next = next_by_size(s, bytes_max, fresh_wall_us);
	if (!next && s->evictable.count > RETAINED_OUTPUTS_MAX)
		next = next_by_count(s, OUTPUT_BY_COUNT);
	if (!next && s->evictable.large_count > LARGE_OUTPUTS_MAX)
		next = next_by_count(s, OUTPUT_BY_LARGE_COUNT);
	if (!next)
		return false;
	*out = evictable_outputs_take(&s->evictable, next).attempt;
	return true;
}

uint64_t spool_oldest_end_us(const struct spool *s)
{
	const struct spool_entry *idle = oldest_idle(s);
	const struct retained_output *output = evictable_outputs_oldest(&s->evictable);

	return min_u64(idle ? idle->ended_wall_us : UINT64_MAX,
		       output ? output->ended_wall_us : UINT64_MAX);
}

/* --- Paths --- */

enum err spool_parse_name(const char *name, struct attempt *out)
{
	struct attempt attempt;

	if (id_parse_start(name, &attempt.job) != OK ||
	    sscanf(name + ID_TEXT_LEN, ".%u.%u", &attempt.step, &attempt.number) != 2 ||
	    attempt.number == 0)
		return ERR_MALFORMED;
	if (strcmp(spool_path(attempt, "").s + strlen("spool/"), name) != 0)
		return ERR_MALFORMED; /* accept only the canonical form */
	*out = attempt;
	return OK;
}

/* --- File formats --- */

struct assignment_file {
	struct bytes machine_boot;
	uint64_t accepted_us;
	struct bytes assignment;
};

CODEC_TABLE(assignment_file, assignment_file,
	    FIELD_VERSION(SPOOL_VERSION),
	    FIELD_BIN(machine_boot, 16),
	    FIELD_U64(accepted_us),
	    FIELD_BIN(assignment, ASSIGNMENT_SIZE_MAX));

enum err spool_assignment_encode(const struct spool_entry *entry, const uint8_t machine_boot[16],
				 struct buffer *out)
{
	const struct assignment_file record = {.machine_boot = bytes_of(machine_boot, 16),
					       .accepted_us = entry->accepted_us,
					       .assignment = buffer_bytes(&entry->assignment)};

	return codec_encode(assignment_file_table(), &record, out);
}

enum err spool_assignment_decode(struct bytes file, const uint8_t machine_boot[16],
				 struct spool_entry *entry, bool *same_boot)
{
	struct assignment_file record;
	struct assignment assignment;
	enum err err = codec_decode(assignment_file_table(), file, &record);

	if (err == OK)
		err = assignment_decode(record.assignment, &assignment);
	if (err != OK)
		return err;
	if (!attempt_equal(assignment.attempt, entry->attempt))
		return ERR_CORRUPT;
	entry->epoch = assignment.fence.epoch;
	entry->accepted_us = record.accepted_us;
	entry->owner = result_checks_hash_owner(assignment.owner);
	entry->noop = assignment.noop;
	entry->own_lease = assignment.own_lease;
	entry->owns_workdir = assignment.directory[0] == '\0' && assignment.run == 0;
	*same_boot = bytes_equal(record.machine_boot, bytes_of(machine_boot, 16));
	buffer_clear(&entry->assignment);
	return buffer_append(&entry->assignment, record.assignment);
}

struct status_file {
	uint8_t status;
	struct bytes out_tail, err_tail;
	struct bytes unpacked_directory;
	struct output_gaps gaps;
	struct spool_entry entry;
};

static bool status_needs_reason(const void *message)
{
	const struct status_file *m = message;

	return released_text_needs_reason(m->entry.end_reason, m->entry.reason);
}

CODEC_TABLE(status_file, status_file,
	    FIELD_VERSION(SPOOL_VERSION),
	    FIELD_U8(status),
	    FIELD_I32(entry.code),
	    FIELD_I32(entry.signal),
	    FIELD_U64(entry.started_wall_us),
	    FIELD_U64(entry.ended_wall_us),
	    FIELD_U64(entry.out_size),
	    FIELD_U64(entry.err_size),
	    FIELD_BIN(out_tail, OUTPUT_TAIL_MAX),
	    FIELD_BIN(err_tail, OUTPUT_TAIL_MAX),
	    FIELD_STR(entry.reason),
	    FIELDS_OPTIONAL(FIELD_U64(entry.disk_bytes)),
	    FIELDS_OPTIONAL(FIELD_U64(entry.usage.cpu_us), FIELD_U64(entry.usage.peak_memory)),
	    FIELDS_OPTIONAL(FIELD_U64(entry.results.end),
			    FIELD_BOOL(entry.results.shared),
			    FIELD_U32(entry.results.owner)),
	    FIELDS_IF_SET(FIELD_U32(entry.owner)),
	    FIELDS_IF_SET(FIELD_ENUM(entry.save_failure, SAVE_FAILURE_COUNT)),
	    FIELDS_IF(status_needs_reason, FIELD_ENUM(entry.end_reason, END_REASON_LIMIT)),
	    FIELDS_IF_SET(FIELD_TEXT(unpacked_directory, UNPACKED_PATH_MAX)),
	    FIELDS_IF_SET(FIELDS_OUTPUT_GAPS(gaps)),
	    FIELDS_IF_SET(FIELDS_OUTPUT_WRITES(gaps)),
	    FIELDS_IF_SET(FIELD_BOOL(entry.is_output_needed)));

enum err spool_status_encode(const struct spool_entry *entry, struct buffer *out)
{
	const struct status_file record = {.status = entry->state == SPOOL_LOST    ? STATUS_LOST
						     : entry->state == SPOOL_ACKED ? STATUS_ACKED
										   : STATUS_UNACKED,
					   .out_tail = buffer_bytes(&entry->out_tail),
					   .err_tail = buffer_bytes(&entry->err_tail),
					   .unpacked_directory =
						   buffer_bytes(&entry->unpacked_directory),
					   .gaps = entry->gaps.value,
					   .entry = *entry};

	return codec_encode(status_file_table(), &record, out);
}

enum err spool_status_decode(struct bytes file, struct spool_entry *entry)
{
	struct status_file record = {.entry = *entry};
	enum err err = codec_decode(status_file_table(), file, &record);

	if (err != OK)
		return err;
	if (record.status > STATUS_LOST || record.entry.signal < 0)
		return ERR_MALFORMED;
	*entry = record.entry;
	entry->end_reason = released_attempt_reason(entry->end_reason, entry->reason);
	spool_entry_move(entry, record.status == STATUS_UNACKED ? SPOOL_ENDED
				: record.status == STATUS_ACKED ? SPOOL_ACKED
								: SPOOL_LOST);
	buffer_clear(&entry->out_tail);
	buffer_clear(&entry->err_tail);
	if (record.status != STATUS_UNACKED)
		return OK;
	owned_gaps_assign(&entry->gaps, record.gaps);
	buffer_clear(&entry->unpacked_directory);
	err = buffer_append(&entry->unpacked_directory, record.unpacked_directory);
	if (err == OK)
		err = buffer_append(&entry->out_tail, record.out_tail);
	return err == OK ? buffer_append(&entry->err_tail, record.err_tail) : err;
}

/* Trailing bytes are allowed: the record may have overwritten a longer one in place. */
CODEC_TABLE(spool_epoch, fence,
	    FIELD_VERSION(SPOOL_VERSION),
	    FIELD_ID(store),
	    FIELD_U64(epoch.generation),
	    FIELD_U64(epoch.term),
	    ALLOW_TRAILING_BYTES);
CODEC_ENCODER(spool_epoch, fence);
CODEC_DECODER(spool_epoch, fence, CODEC_NO_CHECK);

/* --- Recovery --- */

/* Arrival order is not stored, so loaded entries are ordered by end time. */
static int compare_end_time(const void *a, const void *b)
{
	const struct spool_entry *const *x = a, *const *y = b;

	return ((*x)->ended_wall_us > (*y)->ended_wall_us) -
	       ((*x)->ended_wall_us < (*y)->ended_wall_us);
}

static void sort_and_trim(struct spool *s)
{
	s->idle_count = 0;
	s->idle_bytes = 0;
	if (s->count > 0)
		qsort(s->entries, s->count, sizeof(struct spool_entry *), compare_end_time);
	spool_park_idle(s);
	trim_finished(s, true);
}

struct spool_loader {
	struct spool *spool;
	const struct disk_reader *disk;
	const uint8_t *machine_boot;
	uint32_t finished_count;
	enum err err;
	char *error;
};

static enum err read_file(struct spool_loader *loader, const char *name)
{
	buffer_clear(&loader->spool->scratch);
	return loader->disk->read(loader->disk->self, name, &loader->spool->scratch);
}

static void fail_load(struct spool_loader *loader, const char *name, enum err err)
{
	if (loader->err != OK)
		return;
	loader->err = err;
	snprintf(loader->error, 200, "cannot read %s: %s", name, err_text(err));
}

/* Whether a power failure can explain the error: a missing or garbled file. Any other error needs
 * an operator. */
static bool is_torn(enum err err)
{
	return err == ERR_NOT_FOUND || err == ERR_TRUNCATED || err == ERR_MALFORMED ||
	       err == ERR_TOO_BIG || err == ERR_CORRUPT;
}

/* An empty file is not damage: pooled directories contain empty files. */
static void count_torn(struct spool_loader *loader, enum err err)
{
	loader->spool->torn_files +=
		is_torn(err) && (loader->spool->scratch.len > 0 || err == ERR_TOO_BIG);
}

static enum err read_status(struct spool_loader *loader, struct spool_entry *entry)
{
	enum err err = read_file(loader, spool_path(entry->attempt, "status").s);

	if (err == OK)
		err = spool_status_decode(buffer_bytes(&loader->spool->scratch), entry);
	count_torn(loader, err);
	if (entry->results.end == 0)
		return err;
	stored_result_move(&entry->results, RESULT_NEEDED);
	if (read_file(loader, spool_path(entry->attempt, SPOOL_CACHE_FILE).s) == OK)
		stored_result_move(&entry->results, RESULT_CACHE);
	else if (read_file(loader, spool_path(entry->attempt, SPOOL_RECEIVED_FILE).s) == OK)
		entry->results.receipt = RECEIPT_NEW;
	return err;
}

static enum err read_assignment(struct spool_loader *loader, struct spool_entry *entry,
				bool *same_boot)
{
	enum err err = read_file(loader, spool_path(entry->attempt, "order").s);

	if (err == OK)
		err = spool_assignment_decode(buffer_bytes(&loader->spool->scratch),
					      loader->machine_boot, entry, same_boot);
	count_torn(loader, err);
	return err;
}

/* Load one attempt directory. The status comes first, because the many finished attempts need no
 * other file. */
static void load_entry(void *context, const char *name)
{
	struct spool_loader *loader = context;
	struct attempt attempt;
	bool same_boot = true;

	if (loader->err != OK || spool_parse_name(name, &attempt) != OK)
		return;
	struct spool_entry *entry = spool_add(loader->spool, attempt);
	enum err err = entry == NULL ? ERR_FULL : read_status(loader, entry);
	bool ended = err == OK;
	if (ended && is_finished(entry)) {
		if (++loader->finished_count % SPOOL_FINISHED_MAX == 0)
			sort_and_trim(loader->spool); /* bounds memory while loading */
		return;
	}
	const char *file = "status";
	if (ended || is_torn(err)) {
		file = "order";
		err = read_assignment(loader, entry, &same_boot);
		entry->assignment_written = err == OK;
	}
	if (err != OK && !is_torn(err)) {
		fail_load(loader, spool_path(attempt, file).s, err);
	} else if (ended) {
		entry->next_report_us = 0; /* unacknowledged: report it once attached */
	} else {
		spool_entry_move(entry, same_boot ? SPOOL_ACCEPTED : SPOOL_LOST);
		/* unknown without the assignment, so clear it */
		entry->owns_workdir |= !entry->assignment_written;
		entry->is_unmeasured = !same_boot;
		loader->spool->has_unmeasured |= !same_boot;
		if (same_boot)
			spool_entry_set_reason(entry, END_REASON_NONE, NULL);
		else
			spool_entry_set_reason(entry, END_REASON_NO_RESULT,
					       END_TEXT_LOST "when the machine rebooted");
	}
}

enum err spool_load(struct spool *s, const struct disk_reader *disk, const uint8_t machine_boot[16],
		    char error[200])
{
	struct spool_loader loader = {
		.spool = s, .disk = disk, .machine_boot = machine_boot, .error = error};
	enum err err = read_file(&loader, SPOOL_EPOCH_FILE);

	if (err == OK)
		err = spool_epoch_decode(buffer_bytes(&s->scratch), &s->highest_fence);
	if (err != OK && !is_torn(err))
		fail_load(&loader, SPOOL_EPOCH_FILE, err);
	count_torn(&loader, err);
	if (read_file(&loader, OUTPUT_HOLDS_FILE) == OK)
		output_holds_load(&s->evictable.holds, buffer_bytes(&s->scratch));
	s->is_loading = true;
	if (loader.err == OK) {
		err = disk->list(disk->self, "spool", load_entry, &loader);
		if (err != OK && err != ERR_NOT_FOUND)
			fail_load(&loader, "spool", err);
	}
	sort_and_trim(s);
	retained_outputs_sort(&s->needed);
	s->is_loading = false;
	return loader.err;
}
