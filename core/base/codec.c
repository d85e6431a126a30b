/* The interpreter of field tables. See codec.h. */
#include "core/base/codec.h"

#include "core/base/must.h"

static bool is_field(const struct codec_field *row)
{
	return row->kind < CODEC_OPTIONAL;
}

static bool is_end(const struct codec_field *row)
{
	return row->kind >= CODEC_END;
}

/* The number of fields from `row` to the end of its group. */
static uint32_t group_length(const struct codec_field *row)
{
	const struct codec_field *end = row;

	while (is_field(end))
		end++;
	return (uint32_t)(end - row);
}

static bool field_is_set(const struct codec_field *field, const uint8_t *message)
{
	const uint8_t *member = message + field->offset;

	if (field->kind == CODEC_IGNORED)
		return false;
	must(field->kind <= CODEC_FIXED);
	if (field->kind == CODEC_TEXT || field->kind == CODEC_BIN)
		return ((const struct bytes *)(const void *)member)->len > 0;
	if (field->kind == CODEC_ADDR)
		return ((const struct addr *)(const void *)member)->family != ADDR_NONE;
	if (field->kind == CODEC_STR)
		return member[0] != '\0';
	for (uint32_t i = 0; i < field->size; i++)
		if (member[i] != 0)
			return true;
	return false;
}

static bool group_is_needed(const struct codec_field *group, const void *message)
{
	if (group->kind == CODEC_OPTIONAL)
		return true;
	if (group->kind == CODEC_IF)
		return group->is_needed(message);
	for (const struct codec_field *field = group + 1; is_field(field); field++)
		if (field_is_set(field, message))
			return true;
	return false;
}

/* The number of fields up to the end of the last group that is needed. */
static uint32_t count_to_write(const struct codec_field *table, const void *message)
{
	uint32_t total = group_length(table), needed = total;

	for (const struct codec_field *group = table + total; !is_end(group);) {
		const uint32_t length = group_length(group + 1);

		total += length;
		if (group_is_needed(group, message))
			needed = total;
		group += 1 + length;
	}
	return needed;
}

static void pack_list(struct pack *p, const struct codec_field *field, const uint8_t *message)
{
	const uint32_t count = *(const uint32_t *)(const void *)(message + field->count_offset);

	must(count <= field->size / field->item_size);
	pack_array(p, count);
	for (size_t i = 0; i < count; i++)
		codec_pack(p, field->table(), message + field->offset + i * field->item_size);
}

static void pack_field(struct pack *p, const struct codec_field *field, const uint8_t *message)
{
	const void *member = message + field->offset;

	switch (field->kind) {
	case CODEC_U8:
		pack_u64(p, *(const uint8_t *)member);
		break;
	case CODEC_U16:
		pack_u64(p, *(const uint16_t *)member);
		break;
	case CODEC_U32:
	case CODEC_ENUM:
		pack_u64(p, *(const uint32_t *)member);
		break;
	case CODEC_U64:
		pack_u64(p, *(const uint64_t *)member);
		break;
	case CODEC_I32:
		pack_i64(p, *(const int32_t *)member);
		break;
	case CODEC_BOOL:
		pack_bool(p, *(const bool *)member);
		break;
	case CODEC_ID:
	case CODEC_FIXED:
		pack_bin(p, (struct bytes){member, field->size});
		break;
	case CODEC_ADDR:
		pack_addr(p, *(const struct addr *)member);
		break;
	case CODEC_STR:
		pack_str(p, member);
		break;
	case CODEC_STR_POINTER:
		pack_str(p, *(const char *const *)member);
		break;
	case CODEC_TEXT:
		pack_text(p, *(const struct bytes *)member);
		break;
	case CODEC_BIN:
		pack_bin(p, *(const struct bytes *)member);
		break;
	case CODEC_VERSION:
	case CODEC_IGNORED:
		pack_u64(p, field->max);
		break;
	case CODEC_RECORD:
		codec_pack(p, field->table(), member);
		break;
	case CODEC_LIST:
		pack_list(p, field, message);
		break;
	case CODEC_CUSTOM:
		field->pack(p, member);
		break;
	case CODEC_OPTIONAL:
	case CODEC_IF_SET:
	case CODEC_IF:
	case CODEC_END:
	case CODEC_END_UNCHECKED:
		break;
	}
}

void codec_pack(struct pack *p, const struct codec_field *table, const void *record)
{
	uint32_t count = count_to_write(table, record);

	pack_array(p, count);
	for (const struct codec_field *row = table; count > 0; row++) {
		count -= is_field(row);
		pack_field(p, row, record);
	}
}

enum err codec_encode(const struct codec_field *table, const void *message, struct buffer *out)
{
	struct pack p = pack_to(out);

	codec_pack(&p, table, message);
	return pack_end(&p);
}

/* Returns 0 on error. */
static inline uint64_t unpack_bounded(struct unpack *u, const struct codec_field *field)
{
	uint64_t value;

	/* Most numbers are below 128, and are their own encoding. */
	if (u->err == OK && u->remaining.len > 0 && u->remaining.data[0] < 0x80) {
		value = *u->remaining.data++;
		u->remaining.len--;
	} else {
		value = unpack_u64(u);
	}
	if (value >= field->min && value <= field->max)
		return value;
	unpack_fail(u,
		    value < field->min || field->kind == CODEC_ENUM ? ERR_MALFORMED : ERR_TOO_BIG);
	return 0;
}

static int32_t unpack_i32(struct unpack *u)
{
	const int64_t value = unpack_i64(u);

	if (value >= INT32_MIN && value <= INT32_MAX)
		return (int32_t)value;
	unpack_fail(u, ERR_TOO_BIG);
	return 0;
}

static void unpack_fixed(struct unpack *u, void *out, size_t size)
{
	const struct bytes data = unpack_bin(u, size);

	if (data.len == size)
		memcpy(out, data.data, size);
	else
		unpack_fail(u, ERR_MALFORMED);
}

static void unpack_list(struct unpack *u, const struct codec_field *field, uint8_t *message)
{
	const uint32_t count = unpack_array_in(u, 0, field->size / field->item_size);

	*(uint32_t *)(void *)(message + field->count_offset) = count;
	for (size_t i = 0; i < count; i++)
		codec_unpack(u, field->table(), message + field->offset + i * field->item_size);
}

static void unpack_field(struct unpack *u, const struct codec_field *field, uint8_t *message)
{
	void *member = message + field->offset;

	switch (field->kind) {
	case CODEC_U8:
		*(uint8_t *)member = (uint8_t)unpack_bounded(u, field);
		break;
	case CODEC_U16:
		*(uint16_t *)member = (uint16_t)unpack_bounded(u, field);
		break;
	case CODEC_U32:
	case CODEC_ENUM:
		*(uint32_t *)member = (uint32_t)unpack_bounded(u, field);
		break;
	case CODEC_U64:
		*(uint64_t *)member = unpack_bounded(u, field);
		break;
	case CODEC_I32:
		*(int32_t *)member = unpack_i32(u);
		break;
	case CODEC_BOOL:
		*(bool *)member = unpack_bool(u);
		break;
	case CODEC_ID:
		*(struct id *)member = unpack_id(u);
		break;
	case CODEC_ADDR:
		*(struct addr *)member = unpack_addr(u);
		break;
	case CODEC_STR:
		unpack_str(u, member, field->size);
		break;
	case CODEC_STR_POINTER:
		*(const char **)member = (const char *)message + field->storage_offset;
		unpack_str(u, (char *)message + field->storage_offset, field->size);
		break;
	case CODEC_TEXT:
		*(struct bytes *)member = unpack_text(u, field->max);
		break;
	case CODEC_BIN:
		*(struct bytes *)member = unpack_bin(u, field->max);
		break;
	case CODEC_FIXED:
		unpack_fixed(u, member, field->size);
		break;
	case CODEC_VERSION:
		if (unpack_u32(u) != field->max)
			unpack_fail(u, ERR_VERSION);
		break;
	case CODEC_IGNORED:
		(void)unpack_u32(u);
		break;
	case CODEC_RECORD:
		codec_unpack(u, field->table(), member);
		break;
	case CODEC_LIST:
		unpack_list(u, field, message);
		break;
	case CODEC_CUSTOM:
		field->unpack(u, member);
		break;
	case CODEC_OPTIONAL:
	case CODEC_IF_SET:
	case CODEC_IF:
	case CODEC_END:
	case CODEC_END_UNCHECKED:
		break;
	}
}

static void set_absent(const struct codec_field *field, uint8_t *message, bool is_zeroed)
{
	void *member = message + field->offset;

	if (field->kind == CODEC_U32)
		*(uint32_t *)member = (uint32_t)field->if_absent;
	else if (field->kind == CODEC_STR_POINTER)
		*(const char **)member = "";
	else if (is_zeroed)
		return;
	else if (field->kind == CODEC_LIST)
		*(uint32_t *)(void *)(message + field->count_offset) = 0;
	else if (is_field(field))
		memset(member, 0, field->size);
}

/* Returns the row that ends the table. */
static const struct codec_field *unpack_record(struct unpack *u, const struct codec_field *row,
					       void *out, bool is_zeroed)
{
	uint32_t length = group_length(row), remaining = unpack_array(u, length);

	while (length <= remaining) {
		for (remaining -= length; length > 0; length--)
			unpack_field(u, row++, out);
		if (is_end(row))
			break;
		length = group_length(++row);
	}
	for (; !is_end(row); row++)
		set_absent(row, out, is_zeroed);
	if (remaining > 0)
		unpack_skip(u, remaining);
	return row;
}

void codec_unpack(struct unpack *u, const struct codec_field *table, void *out)
{
	unpack_record(u, table, out, false);
}

static enum err decode(const struct codec_field *table, struct bytes body, void *out,
		       bool is_zeroed)
{
	struct unpack u = unpack_of(body);

	if (unpack_record(&u, table, out, is_zeroed)->kind == CODEC_END && u.remaining.len > 0)
		unpack_fail(&u, ERR_MALFORMED);
	return u.err;
}

enum err codec_decode(const struct codec_field *table, struct bytes body, void *out)
{
	return decode(table, body, out, false);
}

enum err codec_decode_new(const struct codec_field *table, struct bytes body, void *out,
			  size_t size)
{
	return decode(table, body, memset(out, 0, size), true);
}
