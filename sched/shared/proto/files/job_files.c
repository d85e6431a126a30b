/* Encoding of blob ids and download patterns. */
#include "sched/shared/proto/files/job_files.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#define HASH_TEXT_LEN ((size_t)2 * BLOB_HASH_SIZE)
/* Braces in a longer pattern are literal, because finding them takes quadratic time. */
#define BRACES_TEXT_MAX 1024u

bool blob_id_equal(const struct blob_id *a, const struct blob_id *b)
{
	return a->size == b->size && a->uid == b->uid && a->parts_size == b->parts_size &&
	       !memcmp(a->hash, b->hash, sizeof(a->hash));
}

static bool has_valid_sizes(const struct blob_id *id)
{
	return id->size > 0 && id->parts_size <= BLOB_SIZE_MAX &&
	       id->size <= (id->parts_size > 0 ? BLOB_ROOT_SIZE_MAX : BLOB_SIZE_MAX);
}

static struct blob_text format_id(const char *prefix, const struct blob_id *id)
{
	char hex[HASH_TEXT_LEN + 1];
	struct blob_text out;

	sodium_bin2hex(hex, sizeof(hex), id->hash, sizeof(id->hash));
	snprintf(out.s, sizeof(out.s), "%s%s-%" PRIu64 "-%" PRIu32, prefix, hex, id->size, id->uid);
	const size_t len = strlen(out.s);

	if (id->parts_size > 0)
		snprintf(out.s + len, sizeof(out.s) - len, "-%" PRIu64, id->parts_size);
	return out;
}

struct blob_text blob_id_text(const struct blob_id *id)
{
	return format_id("", id);
}

struct blob_text blob_id_path(const struct blob_id *id)
{
	return format_id(BLOB_DIRECTORY "/", id);
}

enum err blob_id_parse(struct bytes text, struct blob_id *out)
{
	struct blob_text copy = {""};
	struct blob_id id = {0};
	char *end;

	if (text.len <= HASH_TEXT_LEN || text.len >= sizeof(copy.s))
		return ERR_MALFORMED;
	memcpy(copy.s, text.data, text.len);
	id.size = strtoull(copy.s + HASH_TEXT_LEN + 1, &end, 10);
	if (*end != '-' ||
	    sodium_hex2bin(id.hash, sizeof(id.hash), copy.s, HASH_TEXT_LEN, NULL, NULL, NULL) != 0)
		return ERR_MALFORMED;
	id.uid = (uint32_t)strtoull(end + 1, &end, 10);
	id.parts_size = *end == '-' ? strtoull(end + 1, NULL, 10) : 0;
	if (!has_valid_sizes(&id) || !bytes_equal(text, bytes_str(blob_id_text(&id).s)))
		return ERR_MALFORMED;
	*out = id;
	return OK;
}

void blob_id_encode(struct pack *p, const struct blob_id *id)
{
	if (id->size == 0) {
		pack_nil(p);
		return;
	}
	pack_array(p, id->parts_size > 0 ? 4 : 3);
	pack_bin(p, bytes_of(id->hash, sizeof(id->hash)));
	pack_u64(p, id->size);
	pack_u64(p, id->uid);
	if (id->parts_size > 0)
		pack_u64(p, id->parts_size);
}

struct blob_id blob_id_decode(struct unpack *u)
{
	struct blob_id id = {0};

	if (unpack_nil(u))
		return id;
	const uint32_t fields = unpack_array(u, 3);

	if (fields > 4)
		unpack_fail(u, ERR_VERSION);
	struct bytes hash = unpack_bin(u, sizeof(id.hash));

	id.size = unpack_u64(u);
	id.uid = unpack_u32(u);
	id.parts_size = fields == 4 ? unpack_u64(u) : 0;
	if (hash.len != sizeof(id.hash) || !has_valid_sizes(&id) ||
	    (fields == 4 && id.parts_size == 0))
		unpack_fail(u, ERR_MALFORMED);
	else
		memcpy(id.hash, hash.data, hash.len);
	return id;
}

bool job_files_any(const struct job_files *files)
{
	return files->upload.size > 0 || files->input.size > 0 || files->download.len > 0 ||
	       files->inputs.text.len > 0 || files->inputs.bundle.size > 0 ||
	       files->checkpoint.path.len > 0 || files->checkpoint.blob.size > 0;
}

void job_files_encode(struct pack *p, const struct job_files *files)
{
	const uint32_t count = files->checkpoint.path.len > 0 ? 8
			       : files->inputs.text.len > 0   ? 6
							      : 3;

	pack_array(p, count);
	blob_id_encode(p, &files->upload);
	blob_id_encode(p, &files->input);
	pack_text(p, files->download);
	if (count == 3)
		return;
	pack_text(p, files->inputs.text);
	blob_id_encode(p, &files->inputs.bundle);
	pack_id(p, files->inputs.holder);
	if (count == 6)
		return;
	pack_text(p, files->checkpoint.path);
	blob_id_encode(p, &files->checkpoint.blob);
}

void job_files_decode(struct unpack *u, struct job_files *out)
{
	const uint32_t count = unpack_array(u, 3);

	if (count != 3 && count != 6 && count != 8)
		unpack_fail(u, ERR_VERSION);
	out->upload = blob_id_decode(u);
	out->input = blob_id_decode(u);
	if (out->input.parts_size > 0)
		unpack_fail(u, ERR_MALFORMED);
	out->download = unpack_text(u, DOWNLOAD_TEXT_MAX);
	out->inputs = (struct job_inputs){0};
	out->checkpoint = (struct attempt_checkpoint){0};
	if (count < 6)
		return;
	out->inputs.text = unpack_text(u, INPUTS_TEXT_MAX);
	out->inputs.bundle = blob_id_decode(u);
	out->inputs.holder = unpack_id(u);
	if (count == 8) {
		out->checkpoint.path = unpack_text(u, CHECKPOINT_PATH_MAX);
		out->checkpoint.blob = blob_id_decode(u);
	}
	if ((count == 8 ? out->checkpoint.path : out->inputs.text).len == 0 ||
	    out->checkpoint.blob.parts_size > 0)
		unpack_fail(u, ERR_MALFORMED);
}

static const char too_long[] = "the paths exceed 16 KiB; name a directory or use a wildcard";

static const char *add_pattern(struct buffer *list, struct bytes pattern)
{
	static const char outside[] = "expected a path inside the job's directory, such as out/";
	const size_t start = list->len;

	if (pattern.len == 0 || pattern.data[0] == '/' || memchr(pattern.data, '\n', pattern.len))
		return outside;
	for (struct bytes rest = pattern; rest.len > 0;) {
		const struct bytes part = bytes_split(rest, '/', &rest);

		if (bytes_equal(part, BYTES("..")))
			return outside;
		if (part.len == 0 || bytes_equal(part, BYTES(".")))
			continue;
		if ((list->len > start && buffer_append(list, BYTES("/")) != OK) ||
		    buffer_append(list, part) != OK)
			return too_long;
	}
	if (buffer_append(list, list->len > start ? BYTES("\n") : BYTES(".\n")) != OK ||
	    list->len > DOWNLOAD_TEXT_MAX)
		return too_long;
	return NULL;
}

/* The position of the next comma or closing brace that is neither escaped nor nested, or `len`. */
static size_t alternative_end(const char *pattern, size_t len, size_t i)
{
	for (size_t depth = 0; i < len; i++) {
		if (pattern[i] == '\\')
			i++;
		else if (depth == 0 && (pattern[i] == ',' || pattern[i] == '}'))
			return i;
		else if (pattern[i] == '{')
			depth++;
		else if (pattern[i] == '}')
			depth--;
	}
	return len;
}

/* Finds the first pair of braces with a comma between them. */
static bool find_braces(const char *pattern, size_t len, size_t *open, size_t *close)
{
	for (size_t i = 0; i < len; i += pattern[i] == '\\' ? 2 : 1) {
		if (pattern[i] != '{')
			continue;
		const size_t first_end = alternative_end(pattern, len, i + 1);

		*open = i;
		for (*close = first_end; *close < len && pattern[*close] == ',';)
			*close = alternative_end(pattern, len, *close + 1);
		if (*close<len && * close> first_end)
			return true;
	}
	return false;
}

/* Append a NUL-terminated pattern to `queue` for each alternative. */
static bool expand_braces(const char *pattern, size_t open, size_t close, struct buffer *queue)
{
	for (size_t start = open + 1, end; start <= close; start = end + 1) {
		end = alternative_end(pattern, close, start);
		if (buffer_append(queue, bytes_of(pattern, open)) != OK ||
		    buffer_append(queue, bytes_of(pattern + start, end - start)) != OK ||
		    buffer_append(queue, bytes_of(pattern + close + 1, strlen(pattern + close))) !=
			    OK)
			return false;
	}
	return true;
}

const char *job_files_add_download(struct buffer *list, const char *pattern)
{
	char next[BRACES_TEXT_MAX];
	const char *error = NULL;
	AUTO_BUFFER queue = BUFFER_INIT(4 * (size_t)DOWNLOAD_TEXT_MAX);

	if (strlen(pattern) >= sizeof(next))
		return add_pattern(list, bytes_str(pattern));
	if (buffer_append(&queue, bytes_of(pattern, strlen(pattern) + 1)) != OK)
		error = too_long;
	for (size_t offset = 0, open, close; !error && offset < queue.len;
	     offset += strlen(next) + 1) {
		snprintf(next, sizeof(next), "%s", (const char *)queue.data + offset);
		if (!find_braces(next, strlen(next), &open, &close))
			error = add_pattern(list, bytes_str(next));
		else if (!expand_braces(next, open, close, &queue))
			error = too_long;
	}
	return error;
}

uint32_t job_files_count_patterns(struct bytes list)
{
	uint32_t count = 0;

	for (; list.len > 0; count++)
		(void)bytes_split(list, '\n', &list);
	return count;
}

struct bytes job_files_required(struct bytes download, uint32_t optional_count)
{
	struct bytes optional = download;

	for (uint32_t left = job_files_count_patterns(download); left > optional_count; left--)
		(void)bytes_split(optional, '\n', &optional);
	return bytes_of(download.data, download.len - optional.len);
}

uint64_t results_archive_size(struct bytes header)
{
	const uint64_t size = header.len >= RESULTS_HEADER_SIZE ? get_u64(header.data) : 0;

	return size <= BLOB_SIZE_MAX ? size : 0;
}
