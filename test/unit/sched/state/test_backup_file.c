/* Tests for the backup file format. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "core/base/limits.h"
#include "sched/shared/state/backup_file.h"

static const uint8_t key[32] = {1}, other_key[32] = {2}, zeros[BATCH_MAX];

/* Write `count` rows of `size` bytes. Returns the offset of the first record of rows. */
static size_t write_file(uint32_t count, size_t size, uint64_t wall_us, struct buffer *file)
{
	struct backup_origin origin = {{{1}}, 2, {{3}}, wall_us, false};
	struct backup_cipher cipher = {.store_key = key};
	struct kv *map = kv_open(STATE_MAX);

	for (uint32_t i = 0; i < count; i++)
		assert_int_equal(kv_put(map, bytes_of(&i, sizeof(i)), bytes_of(zeros, size)), OK);
	buffer_init(file, STATE_MAX);
	backup_write_header(&cipher, &origin, map, file);
	size_t rows_at = file->len;
	while (kv_count(map) > 0)
		backup_write_rows(&cipher, map, file);
	kv_close(map);
	return rows_at;
}

static enum err read_file(const uint8_t *store_key, struct bytes file)
{
	struct backup_reader r;

	backup_reader_init(&r, store_key);
	enum err err = backup_read(&r, file);
	if (err == OK && !backup_reader_is_complete(&r))
		err = ERR_TRUNCATED;
	backup_reader_fini(&r);
	return err;
}

static void any_map_can_be_read_back_bytewise(void **state)
{
	static const uint32_t cases[][2] = {{0, 0}, {1, 0}, {3000, 100}, {2, BATCH_MAX - 4}};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		struct backup_reader r;
		struct buffer file;

		write_file(cases[i][0], cases[i][1], 7, &file);
		backup_reader_init(&r, key);
		for (size_t at = 0; at < file.len; at++) {
			assert_false(backup_reader_is_complete(&r));
			assert_int_equal(backup_read(&r, bytes_of(file.data + at, 1)), OK);
		}
		assert_true(backup_reader_is_complete(&r));
		assert_int_equal(r.origin.wall_us, 7);
		assert_int_equal(kv_size(r.map), cases[i][0] * (cases[i][1] + 4));
		assert_int_equal(backup_read(&r, BYTES("x")), ERR_CORRUPT);
		backup_reader_fini(&r);
		buffer_fini(&file);
	}
}

static void every_bit_flip_is_refused_and_told_from_a_wrong_key(void **state)
{
	struct buffer file;

	(void)state;
	write_file(3, 10, 7, &file);
	assert_int_equal(read_file(other_key, buffer_bytes(&file)), ERR_WRONG_KEY);
	for (size_t bit = 0; bit < 8 * file.len; bit++) {
		file.data[bit / 8] ^= (uint8_t)(1u << bit % 8);
		enum err err = read_file(key, buffer_bytes(&file));
		assert_true(err == ERR_MALFORMED || err == ERR_CORRUPT || err == ERR_TRUNCATED);
		file.data[bit / 8] ^= (uint8_t)(1u << bit % 8);
	}
	buffer_fini(&file);
}

static void records_of_another_backup_are_refused(void **state)
{
	struct buffer a, b;
	size_t rows_at = write_file(3, 10, 7, &a);

	(void)state;
	assert_int_equal(write_file(3, 10, 8, &b), rows_at);
	memcpy(a.data, b.data, rows_at);
	assert_int_equal(read_file(key, buffer_bytes(&a)), ERR_CORRUPT);
	buffer_fini(&a);
	buffer_fini(&b);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(any_map_can_be_read_back_bytewise),
		cmocka_unit_test(every_bit_flip_is_refused_and_told_from_a_wrong_key),
		cmocka_unit_test(records_of_another_backup_are_refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
