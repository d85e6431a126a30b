/* Redaction of job files. */
#include "sched/shared/auth/redact.h"

#include "core/base/bytes_ops.h"
#include "core/base/text_value.h"
#include "core/config/ini.h"

struct redaction {
	const uint8_t *copied; /* the end of the input that has been handled */
	struct buffer *out;
};

/* A comment may be a disabled `env` line, so it ends at its second `=`. */
static void copy_line(struct redaction *r, struct bytes line)
{
	struct bytes value = {0};

	if (text_strip_comment(line, ";#").len == 0) {
		(void)bytes_split(line, '=', &value);
		(void)bytes_split(value, '=', &value);
	}
	buffer_must_append(r->out, bytes_of(line.data, line.len - value.len));
	if (value.len > 0)
		buffer_must_append(r->out, BYTES("*"));
}

static void copy_until(struct redaction *r, const uint8_t *end)
{
	struct bytes rest = bytes_of(r->copied, (size_t)(end - r->copied));

	while (rest.len > 0) {
		const struct bytes line = bytes_split(rest, '\n', &rest);

		copy_line(r, line);
		if (line.data + line.len < end)
			buffer_must_append(r->out, BYTES("\n"));
	}
}

static enum err visit(void *context, const struct ini_entry *entry)
{
	struct redaction *r = context;
	struct bytes value;

	if (entry->kind == INI_INVALID)
		return ERR_MALFORMED;
	if (entry->kind != INI_VALUE || !bytes_equal(entry->name, BYTES("env")))
		return OK;
	(void)bytes_split(entry->value, '=', &value);
	if (value.len > 0) {
		copy_until(r, value.data);
		buffer_must_append(r->out, BYTES("*"));
		r->copied = value.data + value.len;
	}
	return OK;
}

void redact_job_file(struct bytes text, struct buffer *out)
{
	struct redaction r = {.copied = text.data, .out = out};

	/* After a syntax error, the rest has not been examined and is dropped. */
	if (text.len > 0 && ini_read(text, visit, &r) == OK)
		copy_until(&r, text.data + text.len);
}
