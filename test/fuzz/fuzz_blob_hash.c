/* The head of a pack, and the checks of its body. The first byte of the input is the size of the
 * pieces in which the rest passes. */
#include "core/base/crc.h"
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "sched/shared/proto/files/blob_hash.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static bool matches(const struct blob_id *id, struct bytes blob, enum blob_check check,
		    size_t piece)
{
	struct blob_hash h;

	blob_hash_init(&h, id, check);
	for (size_t offset = 0; offset < blob.len; offset += piece)
		blob_hash_update(&h,
				 bytes_of(blob.data + offset, min_u64(piece, blob.len - offset)));
	const bool is_intact = blob_hash_matches(&h);

	blob_hash_fini(&h);
	return is_intact;
}

/* The rule of pack_head.h, for a pack that is in memory. */
static bool segments_match(struct bytes pack)
{
	const struct bytes head = bytes_of(pack.data, pack_head_size(pack));
	size_t offset = head.len;

	for (uint32_t i = 0;; i++) {
		const struct pack_segment listed = pack_head_segment(head, i);

		if (listed.len == 0 || listed.len > pack.len - offset)
			return listed.len == 0 && offset == pack.len;
		const struct pack_segment actual =
			pack_segment_of(bytes_of(pack.data + offset, listed.len));

		if (memcmp(listed.hash, actual.hash, BLOB_HASH_SIZE) != 0)
			return false;
		offset += listed.len;
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	if (size < 2)
		return 0;
	const size_t piece = data[0] + 1u;
	const struct bytes blob = bytes_of(data + 1, size - 1);
	const uint32_t head_size = pack_head_size(blob);
	struct blob_id id = {.size = blob.len};

	crypto_generichash(id.hash, sizeof(id.hash), blob.data, blob.len, NULL, 0);
	must(matches(&id, blob, BLOB_CHECK_HASHES, piece));
	if (head_size == 0 || head_size >= blob.len)
		return 0;
	id = pack_head_id(blob);
	const bool crc_matches = crc32c(0, bytes_of(blob.data + head_size, blob.len - head_size)) ==
				 pack_head_body_crc(blob);

	must(matches(&id, blob, BLOB_CHECK_CRC, piece) == crc_matches);
	must(matches(&id, blob, BLOB_CHECK_HASHES, piece) == (crc_matches && segments_match(blob)));
	return 0;
}
