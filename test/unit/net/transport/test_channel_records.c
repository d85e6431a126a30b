/* Frames arrive whole and in order, wherever records end and however the input is divided. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <sodium.h>

#include "core/base/minmax.h"
#include "core/base/rng.h"
#include "net/transport/channel.h"

#define SEEDS       40u
#define FRAME_COUNT 12u
#define RECORD_LEN  (NOISE_MESSAGE_MAX - NOISE_TAG_LEN)
#define CHUNK_LEN   (256u << 10)

static uint8_t content[FRAME_MAX];

/* Without a handshake, both sides have the same key of zeros. */
static void open_channel(struct channel *c)
{
	channel_init_local(c);
	c->unencrypted = false;
}

/* Most lengths are near those at which a frame or its body fills its last record. */
static size_t random_len(struct rng *rng)
{
	if (rng_below(rng, 4) == 0)
		return rng_below(rng, 40);
	return (1 + rng_below(rng, 3)) * RECORD_LEN - 2 * FRAME_HEADER_LEN + rng_below(rng, 40);
}

/* Ends records at arbitrary places, as any peer may, and one within two bytes of each frame's end. */
static void send_in_pieces(struct channel *c, struct bytes frames, struct rng *rng,
			   struct buffer *wire)
{
	size_t done = 0, frame_end = 0;

	while (frame_end < frames.len) {
		frame_end += FRAME_HEADER_LEN + get_u32(frames.data + frame_end);
		const size_t end =
			frame_end < frames.len ? frame_end - 2 + rng_below(rng, 5) : frame_end;

		while (done < end) {
			const struct bytes piece =
				bytes_of(frames.data + done, min_u64(random_len(rng), end - done));

			assert_int_equal(channel_send_encoded(c, piece, wire), OK);
			done += piece.len;
		}
	}
}

static void send_frames(const struct frame *frames, struct rng *rng, struct buffer *wire)
{
	AUTO_BUFFER encoded = BUFFER_INIT(wire->limit);
	const bool is_in_pieces = rng_below(rng, 2);
	struct channel sender;

	open_channel(&sender);
	for (uint32_t i = 0; i < FRAME_COUNT; i++)
		assert_int_equal(is_in_pieces ? frame_encode(&frames[i], &encoded)
					      : channel_send(&sender, &frames[i], wire),
				 OK);
	send_in_pieces(&sender, buffer_bytes(&encoded), rng, wire);
	channel_fini(&sender);
}

/* Returns how many frames arrive before the end or an error. Each must be the one that was sent. */
static uint32_t receive_frames(const struct frame *frames, struct bytes wire, struct rng *rng)
{
	struct channel receiver;
	struct frame frame;
	uint32_t count = 0;

	open_channel(&receiver);
	for (size_t done = 0; done < wire.len;) {
		struct bytes in =
			bytes_of(wire.data + done, min_u64(random_len(rng), wire.len - done));

		done += in.len;
		while (channel_receive(&receiver, &in, NULL, &frame) == CHANNEL_GOT_FRAME) {
			assert_true(count < FRAME_COUNT);
			assert_int_equal(frame.request_id, count);
			assert_true(bytes_equal(frame.body, frames[count++].body));
		}
	}
	channel_fini(&receiver);
	return count;
}

static void intact_frames_arrive_and_damaged_ones_do_not(void **state)
{
	(void)state;
	for (uint64_t seed = 0; seed < SEEDS; seed++) {
		AUTO_BUFFER wire = BUFFER_INIT(FRAME_COUNT * FRAME_MAX);
		struct frame frames[FRAME_COUNT];
		struct rng rng;

		rng_init(&rng, seed);
		for (uint32_t i = 0; i < FRAME_COUNT; i++)
			frames[i] = (struct frame){.request_id = i,
						   .body = bytes_of(content + i, random_len(&rng))};
		send_frames(frames, &rng, &wire);
		assert_int_equal(receive_frames(frames, buffer_bytes(&wire), &rng), FRAME_COUNT);
		wire.data[rng_below(&rng, wire.len)] ^= 1;
		assert_true(receive_frames(frames, buffer_bytes(&wire), &rng) < FRAME_COUNT);
	}
}

static void a_large_body_is_decrypted_into_its_frame(void **state)
{
	AUTO_BUFFER wire = BUFFER_INIT(FRAME_MAX);
	struct frame frame = {.body = bytes_of(content, CHUNK_LEN)};
	struct channel sender, receiver;

	(void)state;
	open_channel(&sender);
	open_channel(&receiver);
	receiver.record.limit = FRAME_HEADER_LEN; /* so the body cannot pass through there */
	assert_int_equal(channel_send(&sender, &frame, &wire), OK);
	for (size_t done = 0; done < wire.len;) {
		struct bytes record = bytes_of(wire.data + done, 2 + get_u16(wire.data + done));

		done += record.len;
		assert_int_equal(channel_receive(&receiver, &record, NULL, &frame),
				 done < wire.len ? CHANNEL_NEED_MORE : CHANNEL_GOT_FRAME);
	}
	assert_true(bytes_equal(frame.body, bytes_of(content, CHUNK_LEN)));
	channel_fini(&sender);
	channel_fini(&receiver);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(intact_frames_arrive_and_damaged_ones_do_not),
		cmocka_unit_test(a_large_body_is_decrypted_into_its_frame),
	};
	const uint8_t seed[randombytes_SEEDBYTES] = {0};

	if (sodium_init() < 0)
		return 1;
	randombytes_buf_deterministic(content, sizeof(content), seed);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
