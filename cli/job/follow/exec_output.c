/* Text output of `witan exec`. */
#include "cli/job/follow/exec_output.h"

#include <inttypes.h>
#include <string.h>

#include "core/base/bytes_ops.h"

static void write_bytes(struct bytes data, FILE *out)
{
	if (data.len)
		fwrite(data.data, 1, data.len, out);
}

static void print_line(const char *name, struct buffer *partial, struct bytes end, FILE *out)
{
	fprintf(out, "%s: ", name);
	write_bytes(buffer_bytes(partial), out);
	write_bytes(end, out);
	putc('\n', out);
	buffer_clear(partial);
}

void exec_output_lines(const char *name, struct buffer *partial, struct bytes data, FILE *out)
{
	while (data.len) {
		const uint8_t *end = memchr(data.data, '\n', data.len);

		if (!end)
			break;
		size_t len = (size_t)(end - data.data);
		print_line(name, partial, bytes_of(data.data, len), out);
		data = bytes_of(end + 1, data.len - len - 1);
	}
	if (data.len && buffer_append(partial, data) != OK) {
		print_line(name, partial, (struct bytes){0}, out);
		buffer_must_append(partial, data);
	}
}

void exec_output_flush(const char *name, struct buffer *partial, FILE *out)
{
	if (partial->len)
		print_line(name, partial, (struct bytes){0}, out);
}

void exec_output_summary(const struct exec_result *results, uint32_t count, FILE *out)
{
	uint32_t failed = 0;

	for (uint32_t i = 0; i < count; i++)
		failed += results[i].code != 0;
	fprintf(out, "%" PRIu32 " node%s: %" PRIu32 " ok", count, count == 1 ? "" : "s",
		count - failed);
	if (failed)
		fprintf(out, ", %" PRIu32 " failed", failed);
	for (uint32_t i = 0, listed = 0; i < count; i++) {
		if (results[i].code == 0)
			continue;
		fprintf(out, "%s%s (", listed++ ? ", " : ": ", results[i].name);
		if (results[i].reason[0])
			fprintf(out, "%s)", results[i].reason);
		else
			fprintf(out, "exit %" PRId32 ")", results[i].code);
	}
	putc('\n', out);
}
