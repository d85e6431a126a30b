/* The list of parts, the manifest, packs, and the client's cache. */
#include <sodium.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#include "core/base/must.h"
#include "sched/files/archive/tree.h"
#include "sched/files/archive/upload_index.h"
#include "sched/shared/api/files.h"
#include "sched/shared/proto/files/pack_head.h"
#include "sched/worker/report/report.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

bool report_damage(const char *what, const uint8_t *hash)
{
	(void)what, (void)hash;
	return false;
}

void report_hold(void (*await)(void))
{
	(void)await;
}

bool report(const char *format, ...)
{
	(void)format;
	return false;
}

static void check_list(struct bytes input)
{
	struct upload_query query;
	struct blob_parts parts;

	if (upload_query_decode(input, &query) == OK)
		input = query.parts;
	if (blob_parts_decode(input, &parts) != OK)
		return;
	for (uint32_t i = 0; i < parts.count; i++) {
		const struct blob_id id = blob_parts_at(&parts, i, 0);

		must(blob_parts_find(&parts, bytes_of(id.hash, sizeof(id.hash))) == i);
	}
}

static void check_entries(struct bytes manifest)
{
	struct manifest_entry entry;
	struct unpack u;

	for (unpack_init(&u, manifest); manifest_entry_decode(&u, &entry);)
		must(entry.name.data[0] != '/' &&
		     !memmem(entry.name.data, entry.name.len, "/../", 4) &&
		     !(entry.name.len >= 3 && memcmp(entry.name.data, "../", 3) == 0));
}

/* The input is a count of extents, the extents of the manifest, and the only pack. The hashes are
 * made to match, as a hostile user's would. */
static void check_tree(struct bytes input)
{
	const size_t extents_len = input.len > 0 ? input.data[0] % 4u * (size_t)EXTENT_SIZE : 0;

	if (input.len <= 1 + extents_len)
		return;
	const struct bytes pack =
		bytes_of(input.data + 1 + extents_len, input.len - 1 - extents_len);
	const int fd = memfd_create("pack", 0);
	struct blob_id id = {.size = pack.len};
	struct tree tree = {.packs.fds = &fd};
	struct buffer root;

	must(write(fd, pack.data, pack.len) == (ssize_t)pack.len);
	if (pack_head_size(pack) > 0 && pack_head_size(pack) < pack.len)
		id = pack_head_id(pack);
	else
		crypto_generichash(id.hash, sizeof(id.hash), pack.data, pack.len, NULL, 0);
	buffer_init(&root, BLOB_ROOT_SIZE_MAX);
	must(blob_parts_encode(&id, 1, true, &root) == OK &&
	     buffer_append(&root, bytes_of(input.data + 1, extents_len)) == OK);
	for (size_t offset = root.len - extents_len; offset < root.len; offset += EXTENT_SIZE)
		memcpy(root.data + offset, id.hash, PACK_KEY_SIZE);
	must(blob_parts_decode(buffer_bytes(&root), &tree.packs.parts) == OK);
	if (tree_load_manifest(&tree))
		check_entries(tree.manifest);
	free((void *)tree.manifest.data);
	buffer_fini(&root);
	close(fd);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct bytes input = bytes_of(data, size);
	struct upload_index index;

	check_list(input);
	check_entries(input);
	check_tree(input);
	upload_index_decode(&index, input);
	for (uint32_t i = 0; i < index.file_count; i++)
		for (uint32_t k = 0; k < index.files[i].chunk_count; k++)
			must(index.chunks[index.files[i].first_chunk + k].pack < index.pack_count);
	upload_index_fini(&index);
	return 0;
}
