/* The external store's decoders: the head, the hello and the contents of the log. */
#include "core/base/must.h"
#include "sched/store/external/peers.h"
#include "sched/store/external/reader.h"
#include "sched/store/external/writer.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const struct keyring keyring = {.cluster = "fuzz", .store_key = {1}};

static void read_as_log(struct bytes input)
{
	const struct store_head empty = {.store = {{1}}};
	struct store_reader reader;
	struct store_write write;

	store_write_init(&write, &keyring);
	store_write_begin(&write, &empty);
	store_write_add_log(&write, input, 1);
	const struct database_request request = store_write_request(&write, BYTES(""));
	const struct database_result page = {.records = request.changes,
					     .record_count = request.change_count};
	store_reader_init(&reader, &keyring);
	store_reader_follow(&reader, &write.head, NULL);
	if (store_reader_feed(&reader, &page, NULL) == OK)
		must(store_reader_is_current(&reader));
	store_reader_fini(&reader);
	store_write_fini(&write);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct bytes input = bytes_of(data, size);
	struct peer_hello hello;
	struct store_head head;
	struct buffer encoded;

	buffer_init(&encoded, DATABASE_VALUE_MAX);
	must(layout_open_head(&keyring, input, &head) != OK);
	if (peer_hello_decode(input, &hello) == OK)
		must(peer_hello_encode(&hello, &encoded) == OK);
	if (layout_decode_head(input, &head) == OK) {
		layout_seal_head(&keyring, &head, &encoded);
		must(layout_open_head(&keyring, buffer_bytes(&encoded), &head) == OK);
	}
	buffer_fini(&encoded);
	if (size <= LAYOUT_FRAME_MAX)
		read_as_log(input);
	return 0;
}
