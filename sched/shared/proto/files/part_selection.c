/* Encodes selections, and builds roots from them. */
#include "sched/shared/proto/files/part_selection.h"

#include <sodium.h>
#include <stdlib.h>

#include "core/base/codec.h"
#include "core/base/must.h"
#include "sched/shared/proto/files/part_order.h"

#define NUMBER_SIZE 2u

static enum err append_number(struct buffer *out, uint32_t number)
{
	const uint8_t encoded[NUMBER_SIZE] = {(uint8_t)number, (uint8_t)(number >> 8)};

	return buffer_append(out, bytes_of(encoded, sizeof(encoded)));
}

static bool take_number(struct bytes *rest, uint32_t *number)
{
	if (rest->len < NUMBER_SIZE)
		return false;
	*number = rest->data[0] | (uint32_t)rest->data[1] << 8;
	*rest = bytes_of(rest->data + NUMBER_SIZE, rest->len - NUMBER_SIZE);
	return true;
}

enum err part_selection_encode(const bool *is_used, uint32_t part_count, struct bytes extents,
			       struct buffer *out)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < part_count; i++)
		count += is_used[i];
	enum err err = append_number(out, count);

	for (uint32_t i = 0; i < part_count && err == OK; i++)
		if (is_used[i])
			err = append_number(out, i);
	return err == OK ? buffer_append(out, extents) : err;
}

/* Leaves the extents in `selection`. */
static bool mark_parts(struct bytes *selection, uint32_t part_count, bool *is_used)
{
	uint32_t count, position;

	if (!take_number(selection, &count))
		return false;
	for (uint32_t i = 0; i < count; i++) {
		if (!take_number(selection, &position) || position >= part_count)
			return false;
		is_used[position] = true;
	}
	return selection->len % TRAILER_RECORD_SIZE == 0;
}

enum err part_selection_build_root(const struct blob_parts *whole, struct bytes shared,
				   struct bytes own, struct buffer *out)
{
	bool is_used[BLOB_PARTS_MAX] = {false};

	if (!mark_parts(&shared, whole->count, is_used) || !mark_parts(&own, whole->count, is_used))
		return ERR_MALFORMED;
	struct blob_id *ids = must_malloc((whole->count + 1) * sizeof(*ids));
	uint32_t count = 0;

	for (uint32_t i = 0; i < whole->count; i++)
		if (is_used[i])
			ids[count++] = blob_parts_at(whole, i, 0);
	buffer_clear(out);
	enum err err = blob_parts_encode(ids, count, whole->has_heads, out);

	free(ids);
	if (err == OK)
		err = buffer_append(out, shared);
	return err == OK ? buffer_append(out, own) : err;
}

struct blob_id part_selection_root_id(struct bytes root, uint32_t uid)
{
	struct blob_id id = {.size = root.len, .uid = uid};
	struct blob_parts parts;

	must_ok(blob_parts_decode(root, &parts));
	id.parts_size = parts.size;
	crypto_generichash(id.hash, sizeof(id.hash), root.data, root.len, NULL, 0);
	return id;
}

CODEC_ADAPTERS(blob_id, struct blob_id, blob_id_encode(p, value), *value = blob_id_decode(u));

static enum err check_row_selection(const struct row_selection *selection)
{
	return selection->root.parts_size > 0 ? OK : ERR_MALFORMED;
}

CODEC_CHECKED(row_selection, check_row_selection, FIELD_CUSTOM(root, blob_id),
	      FIELD_BIN(own, BLOB_ROOT_SIZE_MAX));
