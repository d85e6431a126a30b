/* Encoding of the sync mark. */
#include "sched/store/raft/wal_mark.h"

#include <string.h>

#include "core/base/crc.h"

#define CRC_OFFSET (WAL_MARK_LEN - 4)

static const uint8_t magic[8] = {'w', 'i', 't', 'a', 'n', 's', 'y', 'n'};

void wal_mark_write(const struct wal_mark *mark, struct outbox *outbox)
{
	uint8_t record[WAL_MARK_LEN];

	memcpy(record, magic, sizeof(magic));
	memcpy(record + 8, mark->store.b, 16);
	memcpy(record + 24, mark->voter.b, 16);
	memcpy(record + 40, mark->generation_id.b, 16);
	put_u64(record + 56, mark->generation);
	put_u32(record + 64, mark->file);
	put_u32(record + 68, mark->offset);
	put_u64(record + 72, mark->last_index);
	put_u64(record + 80, mark->wall_us);
	put_u32(record + 88, mark->is_only_member);
	put_u32(record + CRC_OFFSET, crc32c(0, bytes_of(record, CRC_OFFSET)));
	outbox_append(outbox, WAL_MARK_FILE, 0, bytes_of(record, sizeof(record)), 0);
}

static struct wal_mark decode(struct bytes file)
{
	const uint8_t *record = file.data;
	struct wal_mark mark = {0};

	if (file.len < WAL_MARK_LEN || memcmp(record, magic, sizeof(magic)) != 0 ||
	    get_u32(record + CRC_OFFSET) != crc32c(0, bytes_of(record, CRC_OFFSET)))
		return mark;
	memcpy(mark.store.b, record + 8, 16);
	memcpy(mark.voter.b, record + 24, 16);
	memcpy(mark.generation_id.b, record + 40, 16);
	mark.generation = get_u64(record + 56);
	mark.file = get_u32(record + 64);
	mark.offset = get_u32(record + 68);
	mark.last_index = get_u64(record + 72);
	mark.wall_us = get_u64(record + 80);
	mark.is_only_member = get_u32(record + 88) != 0;
	return mark;
}

struct wal_mark wal_mark_read(const struct disk_reader *disk)
{
	AUTO_BUFFER file = BUFFER_INIT(4096);

	if (disk->read(disk->self, WAL_MARK_FILE, &file) == OK)
		return decode(buffer_bytes(&file));
	return (struct wal_mark){0};
}
