/* The inputs of arrays: index lists and lists of lines, as text and encoded. */
#include "core/base/must.h"
#include "sched/shared/job/arrays/array.h"
#include "sched/shared/job/arrays/lines.h"
#include "test/fuzz/accepted.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_iteration(const struct job_array *array)
{
	uint32_t count = 0;

	(void)job_array_text(array);
	if (job_array_count(array) > 10000)
		return;
	for (uint32_t i = array->first; i <= array->last; i = job_array_next(array, i), count++)
		must(job_array_contains(array, i));
	must(count == job_array_count(array));
}

static void check_indexes(struct bytes input)
{
	struct buffer storage = {0};
	struct job_array array = {0};
	struct unpack u;

	if (!job_array_parse_list(input, &storage, &array))
		check_iteration(&array);
	buffer_fini(&storage);
	unpack_init(&u, input);
	array = job_array_decode(&u);
	if (unpack_err(&u) == OK)
		check_iteration(&array);
}

/* The director must accept every part of a list that the client has accepted. */
static void check_lines(struct bytes input)
{
	char error[LINES_ERROR_MAX];
	struct buffer text, encoded;
	struct job_lines lines;

	buffer_init(&text, LINES_SIZE_MAX);
	buffer_init(&encoded, FRAME_MAX);
	if (buffer_append(&text, input) == OK && lines_prepare(&text, &lines, error)) {
		struct lines_part rest = {lines.hash, 1, buffer_bytes(&text)};

		while (rest.text.len > 0) {
			struct lines_part part = lines_take(&rest, 16);

			buffer_clear(&encoded);
			must(lines_part_encode(&part, &encoded) == OK);
			must(lines_part_decode(buffer_bytes(&encoded), &part) == OK);
		}
		must(rest.first == lines.count + 1);
	}
	buffer_fini(&encoded);
	buffer_fini(&text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct bytes input = bytes_of(data, size);
	struct lines_record record;
	struct lines_part part;

	check_indexes(input);
	check_lines(input);
	SOMETIMES(lines_record_decode(input, &record) == OK);
	if (lines_part_decode(input, &part) == OK)
		while (part.text.len > 0)
			must(lines_take(&part, 16).text.len > 0);
	return 0;
}
