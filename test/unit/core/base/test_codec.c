/* Tests of the table-driven codec. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "core/base/codec.h"

enum colour { RED, GREEN, COLOUR_COUNT };

struct point {
	uint32_t x, y;
};

struct scalars {
	uint8_t u8;
	uint16_t u16;
	uint32_t u32;
	uint64_t u64;
	int32_t i32;
	int64_t i64;
	bool flag;
	enum colour colour;
};

struct strings {
	char name[4];
	struct bytes text, data;
	uint8_t key[2];
	struct id id;
	struct addr addr;
};

struct shape {
	struct point origin, points[2];
	uint32_t point_count;
	char letter;
};

struct versioned {
	uint32_t first, second, low, high;
	char note[4];
	struct bytes data;
	uint32_t last;
};

struct label {
	const char *text, *note;
	char storage[2][4];
	uint32_t width, height;
};

static void pack_letter(struct pack *p, char letter)
{
	pack_u64(p, (uint64_t)(letter - 'a'));
}

static char unpack_letter(struct unpack *u)
{
	return (char)('a' + unpack_u8(u));
}

static bool last_is_odd(const void *message)
{
	return ((const struct versioned *)message)->last % 2 == 1;
}

static enum err check_order(const struct versioned *message)
{
	return message->low <= message->high ? OK : ERR_TOO_BIG;
}

static enum err scalars_encode(const struct scalars *message, struct buffer *out);
static enum err scalars_decode(struct bytes body, struct scalars *out);
static enum err strings_encode(const struct strings *message, struct buffer *out);
static enum err strings_decode(struct bytes body, struct strings *out);
static enum err shape_encode(const struct shape *message, struct buffer *out);
static enum err shape_decode(struct bytes body, struct shape *out);
static enum err versioned_encode(const struct versioned *message, struct buffer *out);
static enum err versioned_decode(struct bytes body, struct versioned *out);

CODEC_VALUE_TYPE(i64, int64_t, pack_i64, unpack_i64);

CODEC(scalars,
      FIELD_U8(u8),
      FIELD_U16(u16),
      FIELD_U32_IN(u32, 1, 9),
      FIELD_U64(u64),
      FIELD_I32(i32),
      FIELD_CUSTOM(i64, i64),
      FIELD_BOOL(flag),
      FIELD_ENUM(colour, COLOUR_COUNT));

CODEC(strings,
      FIELD_STR(name),
      FIELD_TEXT(text, 2),
      FIELD_BIN(data, 2),
      FIELD_FIXED(key),
      FIELDS_IF_SET(FIELD_ID(id), FIELD_ADDR(addr)));

CODEC_TABLE(point, point, FIELD_U32(x), FIELD_U32(y));
CODEC_VALUE_TYPE(letter, char, pack_letter, unpack_letter);

CODEC(shape,
      FIELD_VERSION(3),
      FIELD_RECORD(origin, point),
      FIELD_LIST(points, point_count, point),
      FIELD_CUSTOM(letter, letter),
      ALLOW_TRAILING_BYTES);

CODEC_CHECKED(versioned, check_order,
	      FIELD_U32(first),
	      FIELDS_OPTIONAL(FIELD_U32_DEFAULT(second, 7)),
	      FIELDS_OPTIONAL(FIELD_U32(low), FIELD_U32(high)),
	      FIELDS_IF_SET(FIELD_STR(note), FIELD_BIN(data, 2)),
	      FIELDS_IF(last_is_odd, FIELD_U32(last)));

/* A square is sent as the length of its side. */
CODEC_ADAPTERS(side, struct label, pack_u64(p, value->width),
	       value->width = value->height = unpack_u32(u));

CODEC_TABLE(label, label,
	    FIELD_IGNORED(2),
	    FIELD_STR_POINTER(text, storage[0]),
	    FIELD_OF_MESSAGE(side),
	    FIELDS_OPTIONAL(FIELD_STR_POINTER(note, storage[1])));

static enum err label_encode(const struct label *message, struct buffer *out)
{
	return codec_encode(label_table(), message, out);
}

#define assert_encodes(name, message, expected)                                                    \
	do {                                                                                       \
		struct buffer out;                                                                 \
		buffer_init(&out, 64);                                                             \
		assert_int_equal(name##_encode(message, &out), OK);                                \
		assert_int_equal(out.len, sizeof(expected) - 1);                                   \
		assert_memory_equal(out.data, expected, out.len);                                  \
		buffer_fini(&out);                                                                 \
	} while (0)

#define assert_round_trip(name, message, encoded)                                                  \
	do {                                                                                       \
		assert_int_equal(name##_decode(BYTES(encoded), message), OK);                      \
		assert_encodes(name, message, encoded);                                            \
	} while (0)

static void scalars_round_trip(void **state)
{
	struct scalars s;

	(void)state;
	assert_round_trip(scalars, &s, "\x98\xcc\xff\xcd\xff\xff\x09\x04\xff\xfe\xc3\x01");
	assert_true(s.u8 == 255 && s.u16 == 65535 && s.u32 == 9 && s.u64 == 4);
	assert_true(s.i32 == -1 && s.i64 == -2 && s.flag && s.colour == GREEN);
}

static void scalars_out_of_bounds_are_refused(void **state)
{
	const struct {
		struct bytes body;
		enum err err;
	} cases[] = {
		{BYTES("\x98\xcd\x01\x00\x00\x01\x00\x00\x00\xc2\x00"), ERR_TOO_BIG},
		{BYTES("\x98\x00\xce\x00\x01\x00\x00\x01\x00\x00\x00\xc2\x00"), ERR_TOO_BIG},
		{BYTES("\x98\x00\x00\x00\x00\x00\x00\xc2\x00"), ERR_MALFORMED},
		{BYTES("\x98\x00\x00\x0a\x00\x00\x00\xc2\x00"), ERR_TOO_BIG},
		{BYTES("\x98\x00\x00\x01\xff\x00\x00\xc2\x00"), ERR_MALFORMED},
		{BYTES("\x98\x00\x00\x01\x00\xce\x80\x00\x00\x00\x00\xc2\x00"), ERR_TOO_BIG},
		{BYTES("\x98\x00\x00\x01\x00\x00\x00\xc2\x02"), ERR_MALFORMED},
		{BYTES("\x97\x00\x00\x01\x00\x00\x00\xc2"), ERR_MALFORMED},
		{BYTES("\x98\x00\x00\x01\x00\x00\x00\xc2\x00\x00"), ERR_MALFORMED},
	};
	struct scalars s = {.u32 = 5};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		assert_int_equal(scalars_decode(cases[i].body, &s), cases[i].err);
		assert_int_equal(s.u32, 5);
	}
}

static void strings_are_bounded(void **state)
{
	struct strings s;

	(void)state;
	assert_round_trip(strings, &s, "\x94\xa3xyz\xa2hi\xc4\x02no\xc4\x02ky");
	assert_string_equal(s.name, "xyz");
	assert_round_trip(
		strings, &s,
		"\x96\xa0\xa0\xc4\x00\xc4\x02ky\xc4\x10ghijklmnopqrstuv\xc4\x06wxyz\x01\x00");
	assert_int_equal(s.addr.port, 1);
	assert_int_equal(strings_decode(BYTES("\x94\xa4wxyz\xa0\xc4\x00\xc4\x02ky"), &s),
			 ERR_TOO_BIG);
	assert_int_equal(strings_decode(BYTES("\x94\xa0\xa3xyz\xc4\x00\xc4\x02ky"), &s),
			 ERR_TOO_BIG);
	assert_int_equal(strings_decode(BYTES("\x94\xa0\xa0\xc4\x03xyz\xc4\x02ky"), &s),
			 ERR_TOO_BIG);
	assert_int_equal(strings_decode(BYTES("\x94\xa0\xa0\xc4\x00\xc4\x01k"), &s), ERR_MALFORMED);
}

static void records_and_lists_nest(void **state)
{
	struct shape s;

	(void)state;
	assert_round_trip(shape, &s, "\x94\x03\x92\x01\x02\x92\x92\x03\x04\x92\x05\x06\x02");
	assert_true(s.origin.y == 2 && s.point_count == 2 && s.points[1].x == 5 && s.letter == 'c');
	/* An unknown field in a nested record, and a byte after the message. */
	assert_int_equal(shape_decode(BYTES("\x94\x03\x93\x01\x02\xc0\x90\x01\xff"), &s), OK);
	assert_true(s.point_count == 0 && s.letter == 'b');
	assert_int_equal(shape_decode(BYTES("\x94\x04\x92\x01\x02\x90\x01"), &s), ERR_VERSION);
	assert_int_equal(shape_decode(BYTES("\x94\x03\x92\x01\x02\x93\x90\x90\x90\x01"), &s),
			 ERR_TOO_BIG);
}

static void absent_groups_get_defaults(void **state)
{
	struct versioned v = {.low = 1, .note = "old", .last = 1};

	(void)state;
	assert_int_equal(codec_decode(versioned_table(), BYTES("\x91\x01"), &v), OK);
	assert_true(v.first == 1 && v.second == 7 && v.low == 0 && !v.note[0] && v.last == 0);
	/* Half a group is skipped like an unknown field. */
	assert_int_equal(versioned_decode(BYTES("\x93\x01\x02\xa1x"), &v), OK);
	assert_true(v.second == 2 && v.low == 0);
	assert_int_equal(
		versioned_decode(BYTES("\x98\x01\x02\x03\x04\xa0\xc4\x00\x05\x91\xc0"), &v), OK);
	assert_true(v.high == 4 && v.last == 5);
	assert_int_equal(versioned_decode(BYTES("\x94\x01\x02\x04\x03"), &v), ERR_TOO_BIG);
}

static void unset_groups_are_omitted(void **state)
{
	struct versioned v = {.note = "\0x", .data = BYTES(""), .last = 2};

	(void)state;
	assert_encodes(versioned, &v, "\x94\x00\x00\x00\x00");
	v.last = 3;
	assert_encodes(versioned, &v, "\x97\x00\x00\x00\x00\xa0\xc4\x00\x03");
	v = (struct versioned){.data = BYTES("x")};
	assert_encodes(versioned, &v, "\x96\x00\x00\x00\x00\xa0\xc4\x01x");
}

static void string_pointers_use_their_storage(void **state)
{
	struct label l;

	(void)state;
	assert_int_equal(codec_decode(label_table(), BYTES("\x93\x09\xa3xyz\x05"), &l), OK);
	assert_ptr_equal(l.text, l.storage[0]);
	assert_int_equal(l.height, 5);
	assert_encodes(label, &l, "\x94\x02\xa3xyz\x05\xa0");
	assert_int_equal(codec_decode(label_table(), BYTES("\x93\x02\xa4wxyz\x05"), &l),
			 ERR_TOO_BIG);
}

static void full_buffer_is_left_unchanged(void **state)
{
	struct buffer out;

	(void)state;
	buffer_init(&out, 4);
	assert_int_equal(buffer_append(&out, BYTES("x")), OK);
	assert_int_equal(versioned_encode(&(struct versioned){0}, &out), ERR_FULL);
	assert_int_equal(out.len, 1);
	buffer_fini(&out);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(scalars_round_trip),
		cmocka_unit_test(scalars_out_of_bounds_are_refused),
		cmocka_unit_test(strings_are_bounded),
		cmocka_unit_test(records_and_lists_nest),
		cmocka_unit_test(absent_groups_get_defaults),
		cmocka_unit_test(unset_groups_are_omitted),
		cmocka_unit_test(string_pointers_use_their_storage),
		cmocka_unit_test(full_buffer_is_left_unchanged),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
