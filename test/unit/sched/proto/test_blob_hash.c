/* Random packs, passed in random pieces. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "core/base/bytes_ops.h"
#include "core/base/minmax.h"
#include "core/base/rng.h"
#include "sched/shared/proto/files/blob_hash.h"

#define ROUNDS   300u
#define BODY_MAX 3000u

enum verdict { INTACT, DAMAGED, WRONG };

static struct rng rng;
static uint8_t body[BODY_MAX + 1];

/* Fills `body`, and returns the part that the segments cover. */
static struct bytes draw_body(struct buffer *segments)
{
	const size_t size = rng_between(&rng, 2, BODY_MAX);

	rng_fill(&rng, body, sizeof(body));
	for (size_t offset = 0, len; offset < size; offset += len) {
		len = rng_between(&rng, 1, size - offset);
		const struct pack_segment segment = pack_segment_of(bytes_of(body + offset, len));

		pack_segment_append(segments, &segment);
	}
	return bytes_of(body, size);
}

static struct blob_id build_pack(struct bytes segments, struct bytes content, struct buffer *out)
{
	pack_head_encode(segments, content, PACK_HEAD_ALIGNMENT << rng_below(&rng, 10), out);
	buffer_must_append(out, content);
	return pack_head_id(buffer_bytes(out));
}

static struct blob_id draw_pack(struct buffer *out)
{
	AUTO_BUFFER segments = BUFFER_INIT(PACK_HEAD_SIZE_MAX);
	const struct bytes content = draw_body(&segments);

	return build_pack(buffer_bytes(&segments), content, out);
}

static void pass_in_pieces(struct blob_hash *h, struct bytes data)
{
	for (size_t offset = 0, len; offset < data.len; offset += len) {
		len = (size_t)min_u64(data.len - offset,
				      1 + rng_below(&rng, 1u << rng_below(&rng, 12)));
		blob_hash_update(h, bytes_of(data.data + offset, len));
	}
}

static enum verdict check(const struct blob_id *id, struct bytes data, enum blob_check how)
{
	struct blob_hash h;

	blob_hash_init(&h, id, how);
	pass_in_pieces(&h, data);
	const bool matches = blob_hash_matches(&h);

	blob_hash_fini(&h);
	if (matches)
		return INTACT;
	return h.is_wrong ? WRONG : DAMAGED;
}

/* As a scheduler does for a client. */
static bool name(struct bytes data, bool is_pack, struct blob_id *id)
{
	struct blob_hash h;

	blob_hash_init(&h, NULL, BLOB_CHECK_CRC);
	h.is_pack = is_pack;
	pass_in_pieces(&h, data);
	*id = (struct blob_id){.size = data.len};
	return blob_hash_final(&h, id->hash);
}

static void scheduler_and_client_give_a_pack_the_same_name(void **state)
{
	(void)state;
	for (uint32_t i = 0; i < ROUNDS; i++) {
		AUTO_BUFFER pack = BUFFER_INIT(PACK_HEAD_SIZE_MAX);
		const struct blob_id id = draw_pack(&pack);
		struct blob_id named;

		assert_true(name(buffer_bytes(&pack), true, &named));
		assert_true(blob_id_equal(&id, &named));
		assert_int_equal(check(&id, buffer_bytes(&pack), BLOB_CHECK_CRC), INTACT);
		assert_int_equal(check(&id, buffer_bytes(&pack), BLOB_CHECK_HASHES), INTACT);
	}
}

static void other_content_is_named_by_all_its_bytes_even_if_it_looks_like_a_pack(void **state)
{
	(void)state;
	for (uint32_t i = 0; i < ROUNDS; i++) {
		AUTO_BUFFER pack = BUFFER_INIT(PACK_HEAD_SIZE_MAX);
		uint8_t hash[BLOB_HASH_SIZE];
		struct blob_id id;

		(void)draw_pack(&pack);
		const size_t lens[] = {pack.len, pack_head_size(buffer_bytes(&pack)),
				       rng_between(&rng, 1, pack.len)};
		const struct bytes content = bytes_of(pack.data, lens[i % 3]);

		crypto_generichash(hash, sizeof(hash), content.data, content.len, NULL, 0);
		assert_true(name(content, false, &id));
		assert_memory_equal(id.hash, hash, sizeof(hash));
		assert_int_equal(check(&id, content, BLOB_CHECK_CRC), INTACT);
		assert_int_equal(check(&id, content, BLOB_CHECK_HASHES), INTACT);
	}
}

static void both_checks_find_a_changed_byte_and_a_truncation(void **state)
{
	(void)state;
	for (uint32_t i = 0; i < ROUNDS; i++) {
		AUTO_BUFFER pack = BUFFER_INIT(PACK_HEAD_SIZE_MAX);
		const struct blob_id id = draw_pack(&pack);
		struct blob_id named;

		if (i % 4 == 0)
			pack.len = rng_below(&rng, pack.len);
		else
			pack.data[rng_below(&rng, pack.len)] ^= (uint8_t)rng_between(&rng, 1, 255);
		assert_int_equal(check(&id, buffer_bytes(&pack), BLOB_CHECK_CRC), DAMAGED);
		assert_int_equal(check(&id, buffer_bytes(&pack), BLOB_CHECK_HASHES), DAMAGED);
		assert_false(name(buffer_bytes(&pack), true, &named) && blob_id_equal(&id, &named));
	}
}

static void only_the_hashes_find_a_body_that_was_wrong_before_its_crc(void **state)
{
	(void)state;
	for (uint32_t i = 0; i < ROUNDS; i++) {
		AUTO_BUFFER segments = BUFFER_INIT(PACK_HEAD_SIZE_MAX);
		AUTO_BUFFER pack = BUFFER_INIT(PACK_HEAD_SIZE_MAX);
		struct bytes content = draw_body(&segments);

		if (i % 3 == 0)
			content.len++;
		else if (i % 3 == 1)
			content.len = rng_between(&rng, 1, content.len - 1);
		else
			body[rng_below(&rng, content.len)] ^= 1;
		const struct blob_id id = build_pack(buffer_bytes(&segments), content, &pack);

		assert_int_equal(check(&id, buffer_bytes(&pack), BLOB_CHECK_CRC), INTACT);
		assert_int_equal(check(&id, buffer_bytes(&pack), BLOB_CHECK_HASHES), WRONG);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(scheduler_and_client_give_a_pack_the_same_name),
		cmocka_unit_test(
			other_content_is_named_by_all_its_bytes_even_if_it_looks_like_a_pack),
		cmocka_unit_test(both_checks_find_a_changed_byte_and_a_truncation),
		cmocka_unit_test(only_the_hashes_find_a_body_that_was_wrong_before_its_crc),
	};

	rng_init(&rng, 1);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
