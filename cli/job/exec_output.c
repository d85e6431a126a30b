#include "cli/job/exec_output.h"

#include <inttypes.h>
#include <string.h>

#include "core/base/must.h"

static void print(struct bytes b, FILE *to)
{
	if (b.len)
		fwrite(b.at, 1, b.len, to);
}

static void print_line(const char *name, struct buffer *begun, struct bytes end, FILE *to)
{
	fprintf(to, "%s: ", name);
	print(buffer_bytes(begun), to);
	print(end, to);
	putc('\n', to);
	buffer_clear(begun);
}

void many_lines(const char *name, struct buffer *begun, struct bytes more, FILE *to)
{
	while (more.len) {
		const uint8_t *end = memchr(more.at, '\n', more.len);

		if (!end)
			break;
		size_t len = (size_t)(end - more.at);
		print_line(name, begun, bytes_of(more.at, len), to);
		more = bytes_of(end + 1, more.len - len - 1);
	}
	if (more.len && buffer_add(begun, more) != OK) {
		print_line(name, begun, (struct bytes){0}, to);
		enum err err = buffer_add(begun, more);
		must(err == OK);
	}
}

void many_last(const char *name, struct buffer *begun, FILE *to)
{
	if (begun->len)
		print_line(name, begun, (struct bytes){0}, to);
}

void many_sum(const struct many *node, uint32_t count, FILE *to)
{
	uint32_t failed = 0;

	for (uint32_t i = 0; i < count; i++)
		failed += node[i].code != 0;
	fprintf(to, "%" PRIu32 " node%s: %" PRIu32 " ok", count, count == 1 ? "" : "s",
		count - failed);
	if (failed)
		fprintf(to, ", %" PRIu32 " failed", failed);
	for (uint32_t i = 0, told = 0; i < count; i++) {
		if (node[i].code == 0)
			continue;
		fprintf(to, "%s%s (", told++ ? ", " : ": ", node[i].name);
		if (node[i].why[0])
			fprintf(to, "%s)", node[i].why);
		else
			fprintf(to, "exit %" PRId32 ")", node[i].code);
	}
	putc('\n', to);
}
