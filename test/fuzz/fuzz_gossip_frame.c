/* A FRAME_GOSSIP body, from its view byte on: a stream message or a tunnelled datagram. */
#include <sodium.h>
#include <string.h>

#include "core/base/must.h"
#include "gossip/swim.h"

#define START_US UINT64_C(1000000)

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static struct identity identity;
static struct node_info info = {.name = "fuzz", .roles = ROLE_SCHEDULER, .boot = 1};

static void create_identity(void)
{
	static const uint8_t seed[32] = {1};

	must(sodium_init() >= 0);
	identity_from_seed(&identity, seed);
	info.id = identity.id;
	info.addr = addr_v4(10, 0, 0, 1, 8081);
	memcpy(info.public_key, identity.public_key, sizeof(info.public_key));
	must(node_info_sign(&info, identity.secret_key, BYTES("fuzz")) == OK);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const enum view view = swim_frame_view(bytes_of(data, size));

	if (view == VIEW_COUNT)
		return 0;
	if (id_is_none(info.id))
		create_identity();
	const struct swim_config config = {
		.view = view, .identity = &identity, .info = &info, .cluster = BYTES("fuzz")};
	struct swim *swim = swim_open(&config, BYTES(""), START_US);
	struct outbox *outbox = outbox_open();
	struct event event = {.kind = EVENT_FRAME, .now_us = START_US};

	event.frame.peer =
		(struct peer){.id = {{2}}, .addr = addr_v4(10, 0, 0, 2, 8081), .link = 1};
	event.frame.purpose = PURPOSE_GOSSIP;
	event.frame.type = FRAME_GOSSIP;
	event.frame.boot = 1;
	event.frame.body = bytes_of(data, size);
	swim_step(swim, &event, outbox);
	swim_step(swim, &(struct event){.kind = EVENT_WAKE, .now_us = 2 * START_US}, outbox);
	outbox_close(outbox);
	swim_close(swim);
	return 0;
}
