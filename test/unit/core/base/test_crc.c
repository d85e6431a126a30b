#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "core/base/crc.h"

/* The definition in RFC 3720, one bit at a time. */
static uint32_t add_byte(uint32_t checksum, uint8_t byte)
{
	uint32_t crc = ~checksum ^ byte;

	for (int bit = 0; bit < 8; bit++)
		crc = crc & 1 ? (crc >> 1) ^ 0x82f63b78u : crc >> 1;
	return ~crc;
}

static void long_input_matches_the_definition_wherever_it_is_split(void **state)
{
	static uint8_t data[40000];
	static uint32_t of_prefix[sizeof(data) + 1];

	(void)state;
	for (uint32_t i = 0; i < sizeof(data); i++) {
		data[i] = (uint8_t)((i * i * 2654435761u) >> 24);
		of_prefix[i + 1] = add_byte(of_prefix[i], data[i]);
	}
	for (size_t len = 0; len <= sizeof(data); len += 7) {
		const struct bytes rest = bytes_of(data + len, sizeof(data) - len);

		assert_int_equal(crc32c(0, bytes_of(data, len)), of_prefix[len]);
		assert_int_equal(crc32c(of_prefix[len], rest), of_prefix[sizeof(data)]);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(long_input_matches_the_definition_wherever_it_is_split),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
