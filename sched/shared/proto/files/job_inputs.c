/* The text of a job's inputs, and the entries of its bundle. */
#include "sched/shared/proto/files/job_inputs.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "core/base/bytes_ops.h"
#include "sched/shared/proto/files/path_pattern.h"

#define PATH_TEXT_MAX 1000u

static const char too_long[] = "the inputs exceed 32 KiB; use an array instead of many jobs";

static const char *check_line(struct bytes line)
{
	char path[PATH_TEXT_MAX + 1];
	AUTO_BUFFER patterns = BUFFER_INIT(DOWNLOAD_TEXT_MAX);
	struct bytes rest;
	const struct bytes job = bytes_split(line, ':', &rest);
	size_t valid = 0;

	while (valid < job.len && job.data[valid] &&
	       strchr("0123456789abcdefABCDEF-.n", job.data[valid]))
		valid++;
	if (valid == 0 || valid < job.len || job.len >= sizeof(((struct job_input *)0)->job))
		return "expected a job id, optionally followed by :PATH; names and `last` do not "
		       "work in inputs";
	if (job.len == line.len)
		return NULL;
	if (rest.len == 0 || rest.len > PATH_TEXT_MAX || memchr(rest.data, '\0', rest.len))
		return "expected a path of 1 to 1000 bytes after the colon";
	snprintf(path, sizeof(path), "%.*s", BYTES_ARG(rest));
	return job_files_add_download(&patterns, path);
}

const char *job_inputs_add(struct buffer *text, struct bytes value)
{
	const char *problem = check_line(value);

	if (problem)
		return problem;
	if (text->len + value.len >= INPUTS_TEXT_MAX || buffer_append(text, value) != OK ||
	    buffer_append(text, BYTES("\n")) != OK)
		return too_long;
	return NULL;
}

const char *job_inputs_validate(struct bytes text)
{
	const char *problem = text.len > INPUTS_TEXT_MAX ? too_long : NULL;

	while (!problem && text.len > 0)
		problem = check_line(bytes_split(text, '\n', &text));
	return problem;
}

bool job_inputs_next(struct bytes *text, struct job_input *out)
{
	if (text->len == 0)
		return false;
	const struct bytes job = bytes_split(bytes_split(*text, '\n', text), ':', &out->path);

	(void)bytes_to_string(job, out->job, sizeof(out->job));
	return true;
}

struct id job_input_id(const struct job_input *input)
{
	struct id id;

	return id_parse(input->job, &id) == OK ? id : id_none;
}

bool job_inputs_are_pending(const struct job_inputs *inputs)
{
	return inputs->text.len > 0 && inputs->bundle.size == 0;
}

bool job_inputs_named_by(struct bytes pattern)
{
	return bytes_equal(bytes_split(pattern, '/', &pattern), BYTES(INPUTS_DIRECTORY));
}

bool job_inputs_may_match(struct bytes patterns)
{
	while (patterns.len > 0) {
		struct bytes pattern = bytes_split(patterns, '\n', &patterns);
		char first[NAME_MAX + 1];

		if (job_inputs_named_by(pattern))
			continue;
		(void)bytes_to_string(bytes_split(pattern, '/', &pattern), first, sizeof(first));
		if (download_pattern_matches(first, INPUTS_DIRECTORY))
			return true;
	}
	return false;
}

void job_inputs_variable(const struct job_inputs *inputs, char out[INPUTS_VARIABLE_MAX])
{
	if (inputs->text.len == 0)
		snprintf(out, INPUTS_VARIABLE_MAX, INPUTS_VARIABLE "=");
	else
		snprintf(out, INPUTS_VARIABLE_MAX, INPUTS_VARIABLE "=%s\n%.*s",
			 blob_id_text(&inputs->bundle).s, BYTES_ARG(inputs->text));
}

enum {
	AT_INPUT = 0,
	AT_INDEX = 4,
	AT_JOB = 8,
	AT_STEP = 24,
	AT_NUMBER = 28,
	AT_WORKER = 32,
	AT_SIZE = 48,
	AT_HASH = 56,
};

static_assert(AT_HASH + BLOB_HASH_SIZE == INPUT_ENTRY_SIZE, "the fields fill an entry");

void input_entry_encode(const struct input_entry *entry, uint8_t out[INPUT_ENTRY_SIZE])
{
	put_u32(out + AT_INPUT, entry->input);
	put_u32(out + AT_INDEX, entry->index);
	memcpy(out + AT_JOB, entry->attempt.job.b, sizeof(struct id));
	put_u32(out + AT_STEP, entry->attempt.step);
	put_u32(out + AT_NUMBER, entry->attempt.number);
	memcpy(out + AT_WORKER, entry->worker.b, sizeof(struct id));
	put_u64(out + AT_SIZE, entry->archive.size);
	memcpy(out + AT_HASH, entry->archive.hash, BLOB_HASH_SIZE);
}

enum err input_entry_decode(const uint8_t in[INPUT_ENTRY_SIZE], struct input_entry *out)
{
	*out = (struct input_entry){
		.input = get_u32(in + AT_INPUT),
		.index = get_u32(in + AT_INDEX),
		.attempt = {.step = get_u32(in + AT_STEP), .number = get_u32(in + AT_NUMBER)},
		.archive.size = get_u64(in + AT_SIZE)};
	memcpy(out->attempt.job.b, in + AT_JOB, sizeof(struct id));
	memcpy(out->worker.b, in + AT_WORKER, sizeof(struct id));
	memcpy(out->archive.hash, in + AT_HASH, BLOB_HASH_SIZE);
	return out->archive.size > RESULTS_HEADER_SIZE && out->archive.size <= BLOB_SIZE_MAX
		       ? OK
		       : ERR_MALFORMED;
}
