/* Gossip bodies, as they come out of an opened datagram: read whole, then message by message. */
#include <stddef.h>
#include <stdint.h>

#include "gossip/message.h"
#include "gossip/persist_codec.h"
#include "gossip/user_event_queue.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* What was read must be writable again, in the same bytes' worth or less. */
static void write_again(const struct swim_message *m)
{
	struct buffer b;
	enum err err = OK;

	buffer_init(&b, DATAGRAM_BODY_MAX);
	if (m->type >= MESSAGE_PING && m->type <= MESSAGE_NACK)
		err = message_encode_probe(&b, m->type, &m->probe);
	else if (m->type == MESSAGE_UPDATE)
		err = message_encode_update(&b, &m->update);
	else if (m->type == MESSAGE_NODE_INFO)
		err = message_encode_node_info(&b, m->node_info);
	else if (m->type == MESSAGE_LEAVE)
		err = message_encode_leave(&b, &m->leave);
	else if (m->type == MESSAGE_SUMMARY_REQUEST)
		err = message_encode_summary_request(&b, m->summary.bits, m->summary.part);
	else if (m->type == MESSAGE_DIRECTOR)
		err = message_encode_director(&b, &m->director);
	else if (m->type == MESSAGE_OVERLOAD)
		err = message_encode_overload(&b, &m->overload);
	else if (m->type == MESSAGE_USER_EVENT)
		err = message_encode_user_event(&b, &m->user_event);
	else if (m->type == MESSAGE_QUERY_RESPONSE)
		err = message_encode_response(&b, &m->response);
	else if (m->type == MESSAGE_QUERY_RECEIPT)
		err = message_encode_receipt(&b, &m->receipt);
	if (err != OK)
		__builtin_trap();
	buffer_fini(&b);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct bytes body = bytes_of(data, size);
	struct swim_message m;
	struct member_update u;
	struct user_event_queue heard;
	struct saved_view past;
	struct vivaldi_coordinate coordinate;

	if (coordinate_response_decode(body, &coordinate) == OK && coordinate.height_us < 0)
		__builtin_trap();
	user_event_queue_init(&heard, 0);
	if (user_event_queue_load(&heard, body) == OK && heard.count > USER_EVENTS_MAX)
		__builtin_trap();
	user_event_queue_fini(&heard);
	if (saved_view_decode(body, &past) == OK)
		saved_view_fini(&past);
	if (message_validate(body) != OK)
		return 0;
	while (message_next(&body, &m)) {
		write_again(&m);
		while (m.type == MESSAGE_SUMMARY && summary_next(&m.summary, &u))
			;
	}
	return 0;
}
