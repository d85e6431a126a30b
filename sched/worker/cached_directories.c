/* The table of cached workdirs, its file and its evictions. */
#include "sched/worker/cached_directories.h"

#include <string.h>

#include "core/base/bytes_ops.h"
#include "core/base/grow.h"
#include "core/base/minmax.h"
#include "core/base/text.h"
#include "sched/shared/proto/exec/spool_path.h"
#include "sched/shared/proto/files/job_files.h"

#define TABLE_FILE "spool/directories"

/* The offsets in a record of the file, which begins with the job's id. */
enum {
	STEP_AT = sizeof(struct id),
	NUMBER_AT = STEP_AT + 4,
	OWNER_AT = NUMBER_AT + 4,
	BYTES_AT = OWNER_AT + 4,
	ENDED_AT = BYTES_AT + 8,
	RECORD_SIZE = ENDED_AT + 8,
};

enum measure { BY_COUNT, BY_BYTES };

static void append(struct cached_directories *table, const struct cached_directory *directory)
{
	table->items[table->count++] = *directory;
	table->bytes += directory->bytes;
}

static void forget(struct cached_directories *table, uint32_t index)
{
	table->bytes -= table->items[index].bytes;
	REMOVE_AT(table->items, table->count, index);
}

/* Returns the table's count if it has none. */
static uint32_t find(const struct cached_directories *table, struct attempt attempt)
{
	uint32_t i = 0;

	while (i < table->count && !attempt_equal(table->items[i].attempt, attempt))
		i++;
	return i;
}

bool cached_directories_include(const struct cached_directories *table, struct attempt attempt)
{
	return find(table, attempt) < table->count;
}

/* --- The file --- */

static void save(const struct cached_directories *table, struct outbox *outbox)
{
	AUTO_BUFFER file = BUFFER_INIT(CACHED_DIRECTORIES_MAX * RECORD_SIZE);

	for (uint32_t i = 0; i < table->count; i++) {
		const struct cached_directory *item = &table->items[i];
		uint8_t record[RECORD_SIZE];

		memcpy(record, &item->attempt.job, sizeof(struct id));
		put_u32(record + STEP_AT, item->attempt.step);
		put_u32(record + NUMBER_AT, item->attempt.number);
		put_u32(record + OWNER_AT, item->owner);
		put_u64(record + BYTES_AT, item->bytes);
		put_u64(record + ENDED_AT, item->ended_wall_us);
		buffer_must_append(&file, bytes_of(record, sizeof(record)));
	}
	outbox_put_lazy(outbox, TABLE_FILE, buffer_bytes(&file), 0);
}

void cached_directories_decode(struct cached_directories *table, struct bytes file)
{
	for (size_t at = 0; at + RECORD_SIZE <= file.len && table->count < CACHED_DIRECTORIES_MAX;
	     at += RECORD_SIZE) {
		const uint8_t *record = file.data + at;
		struct cached_directory item = {
			.attempt = {.step = get_u32(record + STEP_AT),
				    .number = get_u32(record + NUMBER_AT)},
			.owner = get_u32(record + OWNER_AT),
			.bytes = min_u64(get_u64(record + BYTES_AT), BLOB_SIZE_MAX),
			.ended_wall_us = get_u64(record + ENDED_AT)};

		memcpy(&item.attempt.job, record, sizeof(struct id));
		append(table, &item);
	}
}

void cached_directories_load(struct cached_directories *table, const struct disk_reader *disk)
{
	AUTO_BUFFER file = BUFFER_INIT(CACHED_DIRECTORIES_MAX * RECORD_SIZE);

	if (disk->read(disk->self, TABLE_FILE, &file) == OK)
		cached_directories_decode(table, buffer_bytes(&file));
}

/* --- Evictions --- */

static void evict_at(struct cached_directories *table, uint32_t index, struct outbox *outbox)
{
	outbox_remove_lazy(outbox, spool_path(table->items[index].attempt, UNPACKED_DIRECTORY).s);
	forget(table, index);
}

/* The oldest entry of the owner who has the most. The table must not be empty. */
static uint32_t choose_victim(const struct cached_directories *table, enum measure measure)
{
	uint64_t highest = 0;
	uint32_t victim = 0;

	for (uint32_t i = 0; i < table->count; i++) {
		uint64_t weight = 0;

		for (uint32_t k = i; k < table->count; k++)
			if (table->items[k].owner == table->items[i].owner)
				weight += measure == BY_BYTES ? table->items[k].bytes : 1;
		if (weight > highest) {
			highest = weight;
			victim = i;
		}
	}
	return victim;
}

void cached_directories_add(struct cached_directories *table,
			    const struct cached_directory *directory, struct outbox *outbox)
{
	if (cached_directories_include(table, directory->attempt))
		return; /* the keeper repeats an exit to a restarted agent */
	if (table->count == CACHED_DIRECTORIES_MAX)
		evict_at(table, choose_victim(table, BY_COUNT), outbox);
	append(table, directory);
	save(table, outbox);
}

void cached_directories_evict(struct cached_directories *table, struct attempt attempt,
			      struct outbox *outbox)
{
	const uint32_t index = find(table, attempt);

	if (index == table->count)
		return;
	evict_at(table, index, outbox);
	save(table, outbox);
}

void cached_directories_expire(struct cached_directories *table, uint64_t cutoff_wall_us,
			       struct outbox *outbox)
{
	const uint32_t count = table->count;

	for (uint32_t i = count; i-- > 0;)
		if (table->items[i].ended_wall_us < cutoff_wall_us)
			evict_at(table, i, outbox);
	if (table->count < count)
		save(table, outbox);
}

bool cached_directories_free(struct cached_directories *table, uint64_t bytes,
			     struct outbox *outbox)
{
	const uint64_t target = table->bytes - min_u64(table->bytes, bytes);

	if (table->count == 0)
		return false;
	do {
		const uint32_t victim = choose_victim(table, BY_BYTES);

		outbox_log(outbox, LOG_LEVEL_INFO,
			   "evicted the directory of an ended job: job=%s size=%s",
			   id_text(table->items[victim].attempt.job).s,
			   text_size(table->items[victim].bytes).s);
		evict_at(table, victim, outbox);
	} while (table->bytes > target);
	save(table, outbox);
	return true;
}
