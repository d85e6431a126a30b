/* Reads and writes the `upload_id` key of a job file. */
#include "sched/shared/job/file/stored_upload.h"

#include "core/config/ini.h"

/* The values of the last such keys. They point into the text. */
struct upload_keys {
	struct bytes upload, id;
};

static enum err visit(void *context, const struct ini_entry *entry)
{
	struct upload_keys *keys = context;

	if (entry->kind == INI_VALUE && bytes_equal(entry->name, BYTES("upload")))
		keys->upload = entry->value;
	if (entry->kind == INI_VALUE && bytes_equal(entry->name, BYTES("upload_id")))
		keys->id = entry->value;
	return OK;
}

struct blob_id stored_upload_find(struct bytes text)
{
	struct upload_keys keys = {0};
	struct blob_id id;

	if (ini_read(text, visit, &keys) != OK || blob_id_parse(keys.id, &id) != OK)
		return (struct blob_id){0};
	return id;
}

enum err stored_upload_set(struct bytes text, const struct blob_id *id, struct buffer *out)
{
	struct upload_keys keys = {0};

	if (ini_read(text, visit, &keys) != OK || keys.upload.len == 0)
		return ERR_MALFORMED;
	const uint8_t *at = keys.id.len > 0 ? keys.id.data : keys.upload.data + keys.upload.len;
	const size_t head = (size_t)(at - text.data), tail = head + keys.id.len;

	if (buffer_append(out, bytes_of(text.data, head)) != OK ||
	    (keys.id.len == 0 && buffer_append(out, BYTES("\nupload_id = ")) != OK) ||
	    buffer_append(out, bytes_str(blob_id_text(id).s)) != OK)
		return ERR_FULL;
	return buffer_append(out, bytes_of(text.data + tail, text.len - tail));
}
