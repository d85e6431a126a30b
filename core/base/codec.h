/* Codecs for flat messages and records, driven by a table of fields.
 *
 * A message is a plain struct, and travels as a msgpack array (see pack.h). This table defines
 * lease_request_encode() and lease_request_decode():
 *
 *     CODEC(lease_request,
 *           FIELD_ID(node),
 *           FIELD_U64(sent_us),
 *           FIELDS_OPTIONAL(FIELD_U32(load)),
 *           FIELDS_OPTIONAL(FIELD_BOOL(restarting)));
 *
 * The rows are in wire order, and a member of another C type does not compile. A released table
 * only grows at its end, by optional groups. Decoders skip trailing fields that they do not know.
 *
 * Bounds apply to decoding. A value above its bound is ERR_TOO_BIG; a value below it, an unknown
 * enum value or a missing field is ERR_MALFORMED. */
#pragma once

#include "core/base/pack.h"

enum codec_kind {
	CODEC_U8,
	CODEC_U16,
	CODEC_U32,
	CODEC_U64,
	CODEC_ENUM,
	CODEC_I32,
	CODEC_BOOL,
	CODEC_ID,
	CODEC_ADDR,
	CODEC_STR,
	CODEC_TEXT,
	CODEC_BIN,
	CODEC_FIXED,
	CODEC_STR_POINTER,
	CODEC_VERSION,
	CODEC_IGNORED,
	CODEC_RECORD,
	CODEC_LIST,
	CODEC_CUSTOM,
	/* The remaining kinds are not fields. Each ends the group of fields before it. */
	CODEC_OPTIONAL,
	CODEC_IF_SET,
	CODEC_IF,
	CODEC_END,
	CODEC_END_UNCHECKED,
};

struct codec_field {
	enum codec_kind kind;
	uint32_t offset, size; /* of the member */
	uint32_t min;
	union {
		struct {
			uint64_t max; /* a value or a length */
			uint64_t if_absent;
		};
		struct {
			const struct codec_field *(*table)(
				void); /* of a record or a list's items */
			uint32_t item_size, count_offset;
		};
		struct {
			void (*pack)(struct pack *p, const void *member);
			void (*unpack)(struct unpack *u, void *member);
		};
		uint32_t storage_offset;
		bool (*is_needed)(const void *message);
	};
};

/* Append a message to `out`, which is unchanged on error. */
MUST_USE enum err codec_encode(const struct codec_field *table, const void *message,
			       struct buffer *out);
/* Set the members that the table names, and no others. On error their values are unspecified. */
MUST_USE enum err codec_decode(const struct codec_field *table, struct bytes body, void *out);
/* The same, but first zero all `size` bytes of `out`. */
MUST_USE enum err codec_decode_new(const struct codec_field *table, struct bytes body, void *out,
				   size_t size);
/* Encode or decode a record inside another message. */
void codec_pack(struct pack *p, const struct codec_field *table, const void *record);
void codec_unpack(struct unpack *u, const struct codec_field *table, void *out);

/* clang-format off */

/* Define name_table(), which returns the rows for `struct tag`. */
#define CODEC_TABLE(name, tag, ...)                                                                \
	static const struct codec_field *name##_table(void)                                        \
	{                                                                                          \
		typedef struct tag codec_struct;                                                   \
		static const struct codec_field rows[] = {__VA_ARGS__, {.kind = CODEC_END}};       \
		return rows;                                                                       \
	}                                                                                          \
	struct tag

#define CODEC_ENCODER(name, tag)                                                                   \
	enum err name##_encode(const struct tag *message, struct buffer *out)                      \
	{                                                                                          \
		return codec_encode(name##_table(), message, out);                                 \
	}                                                                                          \
	struct tag

/* The decoder leaves `out` unchanged on error, and zeroes the members that have no row. Once all
 * fields are read, `enum err check(struct tag *)` can refuse the message or derive members. */
#define CODEC_DECODER(name, tag, check)                                                            \
	enum err name##_decode(struct bytes body, struct tag *out)                                 \
	{                                                                                          \
		struct tag message;                                                                \
		enum err err = codec_decode_new(name##_table(), body, &message, sizeof(message));  \
		if (err == OK)                                                                     \
			err = check(&message);                                                     \
		if (err == OK)                                                                     \
			*out = message;                                                            \
		return err;                                                                        \
	}                                                                                          \
	struct tag
#define CODEC_NO_CHECK(message) OK

/* Define the table, name_encode() and name_decode() for `struct name`. */
#define CODEC(name, ...) CODEC_CHECKED(name, CODEC_NO_CHECK, __VA_ARGS__)
#define CODEC_CHECKED(name, check, ...)                                                            \
	CODEC_TABLE(name, name, __VA_ARGS__);                                                      \
	CODEC_ENCODER(name, name);                                                                 \
	CODEC_DECODER(name, name, check)

#define CODEC_MEMBER(member) (((codec_struct *)0)->member)
#define CODEC_OFFSET(member, pointer_type)                                                         \
	_Generic(&CODEC_MEMBER(member), pointer_type: offsetof(codec_struct, member))
#define CODEC_ROW(kind_, member, pointer_type)                                                     \
	.kind = (kind_), .offset = CODEC_OFFSET(member, pointer_type),                             \
	.size = sizeof(CODEC_MEMBER(member))

#define FIELD_U8(member)   {CODEC_ROW(CODEC_U8, member, uint8_t *), .max = UINT8_MAX}
#define FIELD_U16(member)  {CODEC_ROW(CODEC_U16, member, uint16_t *), .max = UINT16_MAX}
#define FIELD_U32(member)  FIELD_U32_IN(member, 0, UINT32_MAX)
#define FIELD_U64(member)  FIELD_U64_IN(member, 0, UINT64_MAX)
#define FIELD_I32(member)  {CODEC_ROW(CODEC_I32, member, int32_t *)}
#define FIELD_BOOL(member) {CODEC_ROW(CODEC_BOOL, member, bool *)}
#define FIELD_ID(member)   {CODEC_ROW(CODEC_ID, member, struct id *)}
#define FIELD_ADDR(member) {CODEC_ROW(CODEC_ADDR, member, struct addr *)}
/* Both bounds are inclusive. */
#define FIELD_U32_IN(member, low, high)                                                            \
	{CODEC_ROW(CODEC_U32, member, uint32_t *), .min = (low), .max = (high)}
#define FIELD_U64_IN(member, low, high)                                                            \
	{CODEC_ROW(CODEC_U64, member, uint64_t *), .min = (low), .max = (high)}
/* In an optional group: `value` instead of zero if the group is absent. */
#define FIELD_U32_DEFAULT(member, value)                                                           \
	{CODEC_ROW(CODEC_U32, member, uint32_t *), .max = UINT32_MAX, .if_absent = (value)}
/* An enum whose values are below `count`. */
#define FIELD_ENUM(member, count) {CODEC_ROW(CODEC_ENUM, member, unsigned *), .max = (count) - 1}
/* A NUL-terminated string in a char array. */
#define FIELD_STR(member) {CODEC_ROW(CODEC_STR, member, char (*)[])}
/* The same through a `const char *`, which the decoder points at the char array `storage`. */
#define FIELD_STR_POINTER(member, storage)                                                         \
	{.kind = CODEC_STR_POINTER, .offset = CODEC_OFFSET(member, const char **),                 \
	 .size = sizeof(CODEC_MEMBER(storage)), .storage_offset = CODEC_OFFSET(storage, char (*)[])}
/* Text or binary data of at most `max_len` bytes. The decoded member borrows from the input. */
#define FIELD_TEXT(member, max_len) {CODEC_ROW(CODEC_TEXT, member, struct bytes *), .max = (max_len)}
#define FIELD_BIN(member, max_len)  {CODEC_ROW(CODEC_BIN, member, struct bytes *), .max = (max_len)}
/* Binary data that exactly fills a uint8_t array, such as a key or a hash. */
#define FIELD_FIXED(member) {CODEC_ROW(CODEC_FIXED, member, uint8_t (*)[])}
/* A format version, which has no member. Any other number is ERR_VERSION. */
#define FIELD_VERSION(number) {.kind = CODEC_VERSION, .max = (number)}
/* A number that is written, and that the decoder does not use. */
#define FIELD_IGNORED(number) {.kind = CODEC_IGNORED, .max = (number)}
/* A `struct tag` as a nested array, described by tag_table(). */
#define FIELD_RECORD(member, tag) {CODEC_ROW(CODEC_RECORD, member, struct tag *), .table = tag##_table}
/* An array of such records, of which the first `count_member` are in use. */
#define FIELD_LIST(member, count_member, tag)                                                      \
	{CODEC_ROW(CODEC_LIST, member, struct tag (*)[]), .table = tag##_table,                    \
	 .item_size = sizeof(struct tag), .count_offset = CODEC_OFFSET(count_member, uint32_t *)}
/* One msgpack value with functions of its own, which CODEC_TYPE has named `type_name`. */
#define FIELD_CUSTOM(member, type_name)                                                            \
	{CODEC_ROW(CODEC_CUSTOM, member, type_name##_member *), .pack = type_name##_pack_member,   \
	 .unpack = type_name##_unpack_member}
/* The same for a value that involves several members: the type is the message itself. */
#define FIELD_OF_MESSAGE(type_name)                                                                \
	{.kind = _Generic((codec_struct *)0, type_name##_member *: CODEC_CUSTOM),                  \
	 .pack = type_name##_pack_member, .unpack = type_name##_unpack_member}

/* For pack_fn(p, const type *) and unpack_fn(u, type *). */
#define CODEC_TYPE(type_name, type, pack_fn, unpack_fn)                                            \
	CODEC_ADAPTERS(type_name, type, pack_fn(p, value), unpack_fn(u, value))
/* For pack_fn(p, type) and type unpack_fn(u). */
#define CODEC_VALUE_TYPE(type_name, type, pack_fn, unpack_fn)                                      \
	CODEC_ADAPTERS(type_name, type, pack_fn(p, *value), *value = unpack_fn(u))
/* For any two expressions in `p` or `u`, and `type *value`. */
#define CODEC_ADAPTERS(type_name, type, pack_call, unpack_call)                                    \
	static inline void type_name##_pack_member(struct pack *p, const void *member)             \
	{                                                                                          \
		type const *value = member;                                                        \
		pack_call;                                                                         \
	}                                                                                          \
	static inline void type_name##_unpack_member(struct unpack *u, void *member)               \
	{                                                                                          \
		type *value = member;                                                              \
		unpack_call;                                                                       \
	}                                                                                          \
	typedef type type_name##_member

/* Groups of trailing fields that an older sender omits. A group is read only if all its fields are
 * there. Otherwise its members and those of later groups are zero. */
#define FIELDS_OPTIONAL(...) {.kind = CODEC_OPTIONAL}, __VA_ARGS__
/* An optional group that is written only if a member is not zero or empty, or a later group is
 * written. For a record or a custom member, use FIELDS_IF. */
#define FIELDS_IF_SET(...) {.kind = CODEC_IF_SET}, __VA_ARGS__
/* Likewise, but `bool predicate(const void *message)` says whether the group is in use. */
#define FIELDS_IF(predicate, ...) {.kind = CODEC_IF, .is_needed = (predicate)}, __VA_ARGS__
/* As the last row: accept bytes after the array, as some released decoders do. */
#define ALLOW_TRAILING_BYTES {.kind = CODEC_END_UNCHECKED}

/* clang-format on */
