/* The events of an output stream, and their ids: STEP.ATTEMPT.STDOUT_OFFSET.STDERR_OFFSET. */
#include "net/http/api/output_writer.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "core/base/must.h"
#include "core/base/text.h"
#include "net/http/api/jobs.h"
#include "net/http/api/value.h"

#define ID_MAX   80u
#define ID_PARTS 4u

static const char *const stream_names[STREAM_COUNT + 1] = {"stdout", "stderr", NULL};

static API_SCHEMA(origin_schema, NULL, NULL,
		  FIELD("step", INTEGER, "The step's number, from 1", .required = true),
		  FIELD("attempt", INTEGER, "The attempt's number", .required = true));

static API_SCHEMA(attempt_schema, "OutputAttempt", &origin_schema,
		  FIELD("name", STRING, "The step's name"));

static API_SCHEMA(data_schema, "OutputData", &origin_schema,
		  FIELD("stream", STRING, "Where it was written", .required = true,
			.choices = stream_names),
		  FIELD("offset", INTEGER, "In that stream, in bytes", .required = true),
		  FIELD("time", TIME, "About when it was written"),
		  FIELD("text", STRING, "The data, with U+FFFD for invalid UTF-8",
			.required = true),
		  FIELD("base64", STRING, "The exact data; null if `text` is exact"));

static API_SCHEMA(gap_schema, "OutputGap", &origin_schema,
		  FIELD("stream", STRING, "Null for both", .choices = stream_names),
		  FIELD("bytes", INTEGER, "How much is missing, if known"),
		  FIELD("reason", STRING, "Why it is missing", .required = true),
		  FIELD("trimmed", BOOL,
			"It is the oldest output of a job with `always`, so this is no failure"));

const struct api_event output_events[] = {
	{"status", &job_status_schema},
	{"attempt", &attempt_schema},
	{"output", &data_schema},
	{"gap", &gap_schema},
	{"end", &job_status_schema},
	{"failure", &api_error_schema},
	{0},
};

bool output_position_parse(const char *id, struct output_position *out)
{
	char copy[ID_MAX], *rest = copy;
	uint64_t parts[ID_PARTS];

	if (snprintf(copy, sizeof(copy), "%s", id) >= (int)sizeof(copy))
		return false;
	for (uint32_t i = 0; i < ID_PARTS; i++)
		if (!rest || text_to_u64(strsep(&rest, "."), &parts[i]) != OK ||
		    parts[i] > API_INTEGER_MAX)
			return false;
	if (rest || parts[0] == 0 || parts[0] > STEPS_MAX || parts[1] == 0 || parts[1] > UINT32_MAX)
		return false;
	*out = (struct output_position){
		(uint32_t)parts[0] - 1, (uint32_t)parts[1], {parts[2], parts[3]}};
	return true;
}

static uint64_t sent_offset(const struct output_writer *writer, uint32_t stream)
{
	return writer->merge->printed[stream] - writer->partial_len[stream];
}

/* Send an event that covers the next `len` bytes of `stream`. */
static void send_event(const struct output_writer *writer, const char *name, uint32_t stream,
		       uint64_t len, json_t *source)
{
	const struct attempt *attempt = &writer->merge->attempt;
	char id[ID_MAX];

	snprintf(id, sizeof(id), "%u.%u.%" PRIu64 ".%" PRIu64, attempt->step + 1, attempt->number,
		 sent_offset(writer, STREAM_OUT) + (stream == STREAM_OUT ? len : 0),
		 sent_offset(writer, STREAM_ERR) + (stream == STREAM_ERR ? len : 0));
	json_object_set_new(source, "step", value_from_u64(attempt->step + 1));
	json_object_set_new(source, "attempt", value_from_u64(attempt->number));
	/* The offsets are unknown until a seek has finished. */
	api_stream_event(writer->call, name, writer->merge->seeking ? NULL : id, source);
}

static json_t *to_base64(struct bytes data)
{
	const size_t size = sodium_base64_encoded_len(data.len, sodium_base64_VARIANT_ORIGINAL);
	char *text = must_malloc(size);

	json_t *value = json_string(
		sodium_bin2base64(text, size, data.data, data.len, sodium_base64_VARIANT_ORIGINAL));

	free(text);
	return value;
}

static void send_data(const struct output_writer *writer, uint32_t stream, uint64_t wall_us,
		      struct bytes data)
{
	if (data.len == 0)
		return;
	json_t *text = json_from_bytes(data);
	const bool is_exact = json_string_length(text) == data.len; /* a replacement is longer */

	send_event(writer, "output", stream, data.len,
		   json_pack("{s:s,s:o,s:o*,s:o,s:o*}", "stream", stream_names[stream], "offset",
			     value_from_u64(sent_offset(writer, stream)), "time",
			     wall_us ? json_string(text_time(wall_us).s) : NULL, "text", text,
			     "base64", is_exact ? NULL : to_base64(data)));
}

/* The number of bytes at the end of `data` that start a character without completing it. */
static size_t partial_character_len(struct bytes data)
{
	for (size_t len = 1; len <= 3 && len <= data.len; len++) {
		const uint8_t byte = data.data[data.len - len];
		const size_t needed = 1u + (byte >= 0xc0) + (byte >= 0xe0) + (byte >= 0xf0);

		if ((byte & 0xc0) != 0x80)
			return len < needed ? len : 0;
	}
	return 0;
}

void output_writer_data(struct output_writer *writer, uint32_t stream, uint64_t wall_us,
			struct bytes data)
{
	if (!writer->call->operation->events) {
		exchange_stream_write(writer->call->x, data, NULL);
		return;
	}
	const size_t len = writer->partial_len[stream] + data.len;
	uint8_t *joined = must_malloc(len);

	memcpy(joined, writer->partial[stream], writer->partial_len[stream]);
	memcpy(joined + writer->partial_len[stream], data.data, data.len);
	const size_t held = partial_character_len(bytes_of(joined, len));

	send_data(writer, stream, wall_us, bytes_of(joined, len - held));
	memcpy(writer->partial[stream], joined + len - held, held);
	writer->partial_len[stream] = held;
	free(joined);
}

void output_writer_attempt(struct output_writer *writer, const char *step_name)
{
	if (writer->call->operation->events)
		send_event(writer, "attempt", STREAM_COUNT, 0,
			   json_pack("{s:o}", "name", json_from_string(step_name)));
}

static void send_gap(struct output_writer *writer, uint32_t stream, uint64_t bytes,
		     struct bytes reason, bool is_trimmed)
{
	if (!writer->call->operation->events)
		return;
	output_writer_flush(writer);
	send_event(writer, "gap", stream, bytes,
		   json_pack("{s:s*,s:o*,s:o,s:b}", "stream", stream_names[stream], "bytes",
			     bytes ? value_from_u64(bytes) : NULL, "reason",
			     json_from_bytes(reason), "trimmed", is_trimmed));
}

void output_writer_gap(struct output_writer *writer, uint32_t stream, uint64_t bytes,
		       struct bytes reason)
{
	send_gap(writer, stream, bytes, reason, false);
}

void output_writer_trim(struct output_writer *writer, uint32_t stream, uint64_t bytes)
{
	send_gap(writer, stream, bytes, BYTES("a job with `always` keeps only its latest output"),
		 true);
}

void output_writer_flush(struct output_writer *writer)
{
	for (uint32_t stream = 0; stream < STREAM_COUNT; stream++) {
		send_data(writer, stream, 0,
			  bytes_of(writer->partial[stream], writer->partial_len[stream]));
		writer->partial_len[stream] = 0;
	}
}
