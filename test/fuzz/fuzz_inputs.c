/* The inputs of jobs: their text, the entries of their list, its messages, and the records of copies. */
#include <string.h>

#include "core/base/must.h"
#include "sched/shared/api/inputs.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_messages(struct bytes input, struct buffer *out)
{
	struct input_request request;
	struct input_page page;
	struct result_copy copy;

	if (input_request_decode(input, &request) == OK)
		must(input_request_encode(&request, out) == OK);
	if (input_page_decode(input, &page) == OK)
		must(page.entries.len % INPUT_ENTRY_SIZE == 0 &&
		     input_page_encode(&page, out) == OK);
	if (result_copy_decode(input, &copy) == OK)
		must(copy_state_reason(copy.state) && result_copy_encode(&copy, out) == OK);
}

static void check_entry(struct bytes input)
{
	uint8_t encoded[INPUT_ENTRY_SIZE];
	struct input_entry entry;

	if (input.len < sizeof(encoded) || input_entry_decode(input.data, &entry) != OK)
		return;
	input_entry_encode(&entry, encoded);
	must(memcmp(encoded, input.data, sizeof(encoded)) == 0);
	(void)input_list_covers(bytes_of(input.data + sizeof(encoded), input.len - sizeof(encoded)),
				&entry);
}

/* One value is always one line. */
static void check_text(struct bytes input, struct buffer *text)
{
	struct job_input parsed;

	if (job_inputs_add(text, input))
		return;
	struct bytes rest = buffer_bytes(text);

	must(job_inputs_validate(rest) == NULL);
	must(job_inputs_next(&rest, &parsed) && rest.len == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct bytes input = bytes_of(data, size);
	struct job_files files;
	struct buffer out;
	struct unpack u;

	buffer_init(&out, FRAME_MAX);
	check_text(input, &out);
	check_messages(input, &out);
	check_entry(input);
	unpack_init(&u, input);
	job_files_decode(&u, &files);
	if (unpack_err(&u) == OK)
		(void)job_inputs_validate(files.inputs.text);
	buffer_fini(&out);
	return 0;
}
