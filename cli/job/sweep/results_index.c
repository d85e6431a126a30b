/* Encodes and decodes the index of a results directory. */
#include "cli/job/sweep/results_index.h"

#include <limits.h>
#include <sodium.h>

#include "core/base/codec.h"

#define LENGTH_SIZE 4u

enum { VERSION_ONE_JOB = 1, VERSION_RESUMED };

static void pack_version(struct pack *p, const bool *is_resumed)
{
	pack_u64(p, *is_resumed ? VERSION_RESUMED : VERSION_ONE_JOB);
}

static void unpack_version(struct unpack *u, bool *is_resumed)
{
	const uint64_t version = unpack_u64(u);

	if (version != VERSION_ONE_JOB && version != VERSION_RESUMED)
		unpack_fail(u, ERR_VERSION);
	*is_resumed = version == VERSION_RESUMED;
}

CODEC_TYPE(index_version, bool, pack_version, unpack_version);

CODEC_TABLE(results_header, results_header, FIELD_CUSTOM(is_resumed, index_version), FIELD_ID(job),
	    FIELD_STR(named_by), FIELD_BIN(line, RESULTS_INDEX_MAX),
	    FIELDS_IF_SET(FIELD_BOOL(has_exact_table), FIELD_U64(origin.command),
			  FIELD_U64(origin.file_times), FIELD_U64(settings), FIELD_STR(pending_key)),
	    FIELDS_IF_SET(FIELD_U64(origin.shared)), FIELDS_IF_SET(FIELD_U64(origin.outputs)),
	    FIELDS_IF_SET(FIELD_U64(origin.secrets), FIELD_ID(secrets_key_id)),
 FIELDS_IF_SET(FIELD_U32(element_count)));
CODEC_TABLE(results_entry, results_entry, FIELD_U32(index), FIELD_STR(name),
	    FIELD_U32(stored_attempt), FIELD_BOOL(lacks_path), FIELD_BIN(line, RESULTS_INDEX_MAX),
	    FIELDS_OPTIONAL(FIELD_U32(stdout_name), FIELD_U32(stderr_name),
			    FIELD_BOOL(saved_nothing), FIELD_U64(receipt)),
	    FIELDS_IF_SET(FIELD_BOOL(may_lack_versions)),
	    FIELDS_IF_SET(FIELD_BIN(exact_line, RESULTS_INDEX_MAX), FIELD_ID(values),
			  FIELD_BOOL(has_succeeded), FIELD_BOOL(is_cut), FIELD_BOOL(is_forgotten),
			  FIELD_U64(origin.command), FIELD_U64(origin.file_times)),
	    FIELDS_IF_SET(FIELD_U64(origin.shared), FIELD_U64(origin.own), FIELD_U64(kept_for)),
	    FIELDS_IF_SET(FIELD_U64(origin.named)),
	    FIELDS_IF_SET(FIELD_U64(origin.secrets), FIELD_BIN(contents, RESULTS_INDEX_MAX)),
 FIELDS_IF_SET(FIELD_BOOL(has_metrics), FIELD_U64(metrics.offset), FIELD_U64(metrics.size), FIELD_ID(metrics.hash), FIELD_BIN(tree_files, RESULTS_INDEX_MAX)),
 FIELDS_IF_SET(FIELD_BIN(download_paths, RESULTS_INDEX_MAX)));

struct id results_values_hash(const struct bytes *values, uint32_t count)
{
	crypto_generichash_state state;
	struct id hash;

	crypto_generichash_init(&state, NULL, 0, sizeof(hash.b));
	for (uint32_t i = 0; i < count; i++) {
		uint8_t length[sizeof(uint64_t)];

		put_u64(length, values[i].len);
		crypto_generichash_update(&state, length, sizeof(length));
		if (values[i].len > 0)
			crypto_generichash_update(&state, values[i].data, values[i].len);
	}
	crypto_generichash_final(&state, hash.b, sizeof(hash.b));
	return hash;
}

/* A hash, and then the name with its NUL. */
enum err tree_files_add(struct buffer *list, const struct tree_file *file)
{
	const enum err err = buffer_append(list, bytes_of(file->hash.b, sizeof(file->hash.b)));

	return err == OK ? buffer_append(list, bytes_of(file->name, strlen(file->name) + 1)) : err;
}

bool tree_files_next(struct bytes *list, struct tree_file *out)
{
	const size_t hash_size = sizeof(out->hash.b);

	if (list->len <= hash_size || list->data[list->len - 1] != '\0')
		return false;
	memcpy(out->hash.b, list->data, hash_size);
	const struct bytes name =
		bytes_split(bytes_of(list->data + hash_size, list->len - hash_size), '\0', list);

	out->name = (const char *)name.data;
	for (struct bytes rest = name; rest.len > 0;) {
		const struct bytes component = bytes_split(rest, '/', &rest);

		if (component.len == 0 || bytes_equal(component, BYTES("..")))
			return false;
	}
	return name.len > 0 && name.len < PATH_MAX;
}

static enum err add_record(struct buffer *out, const struct codec_field *table, const void *record)
{
	const size_t start = out->len;

	if (!buffer_reserve(out, LENGTH_SIZE))
		return ERR_FULL;
	out->len += LENGTH_SIZE;
	const enum err err = codec_encode(table, record, out);

	if (err == OK)
		put_u32(out->data + start, (uint32_t)(out->len - start - LENGTH_SIZE));
	else
		out->len = start;
	return err;
}

static bool take_record(struct bytes *rest, const struct codec_field *table, void *out)
{
	struct bytes after = *rest, record;

	if (!bytes_take_record(&after, &record) || codec_decode(table, record, out) != OK)
		return false;
	*rest = after;
	return true;
}

enum err results_index_add_header(struct buffer *index, const struct results_header *header)
{
	return add_record(index, results_header_table(), header);
}

enum err results_index_add_entry(struct buffer *entries, const struct results_entry *entry)
{
	return add_record(entries, results_entry_table(), entry);
}

bool results_index_next(struct bytes *entries, struct results_entry *out)
{
	return take_record(entries, results_entry_table(), out);
}

bool results_index_read(struct bytes content, struct results_header *header, struct bytes *entries)
{
	struct results_entry entry;
	int64_t previous = -1;

	if (!take_record(&content, results_header_table(), header))
		return false;
	*entries = content;
	while (content.len > 0) {
		if (!results_index_next(&content, &entry) || entry.index <= previous ||
		    !element_name_is_safe(entry.name))
			return false;
		previous = entry.index;
	}
	return true;
}
