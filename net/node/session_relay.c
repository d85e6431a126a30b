/* The agent's connections to the helpers of sessions. */
#include "net/node/session_relay.h"

#include <stdlib.h>

#include "core/base/must.h"
#include "core/machine/respond.h"
#include "net/node/internal.h"
#include "net/transport/frame.h"
#include "net/transport/link.h"
#include "sched/shared/proto/messages/session_protocol.h"
#include "sched/worker/sessions.h"

#define SESSIONS_MAX 4096u
/* Those of two generations. Together they stay below CHANNEL_QUEUE_MAX. */
#define CALLS_MAX (2 * SESSION_REQUESTS_MAX)
/* Set in the numbers of our connections, and in no link's. */
#define SESSION_CONN (LINK_DIALLED | LINK_DIALLED >> 1)
/* A response of this size is passed on even if the link is congested. */
#define SMALL_RESPONSE_MAX 4096u
#define MESSAGE_MAX        (SESSION_SEGMENT_MAX + 1024u)

struct relayed_call {
	bool in_use;
	struct peer peer;
	enum link_purpose purpose;
	uint64_t request_id;
};

struct relayed_session {
	LIST_ENTRY(relayed_session) link;
	uint64_t conn;
	struct id job, id;
	struct frame_reader frames;
	struct relayed_call calls[CALLS_MAX]; /* the helper sees the index as the request id */
};

static void remove_session(struct session_relay *relay, struct relayed_session *session)
{
	LIST_REMOVE(session, link);
	relay->count--;
	frame_reader_fini(&session->frames);
	free(session);
}

void session_relay_fini(struct session_relay *relay)
{
	for (struct relayed_session *s = LIST_FIRST(&relay->sessions), *next; s; s = next) {
		next = LIST_NEXT(s, link);
		remove_session(relay, s);
	}
}

/* Returns NULL at the limit. */
static struct relayed_session *find_or_dial(struct session_relay *relay, struct id job,
					    struct id id, struct outbox *outbox)
{
	struct relayed_session *session = LIST_FIRST(&relay->sessions);

	while (session && !(id_equal(session->id, id) && id_equal(session->job, job)))
		session = LIST_NEXT(session, link);
	if (session || relay->count == SESSIONS_MAX)
		return session;
	session = must_malloc(sizeof(*session));
	*session = (struct relayed_session){
		.conn = SESSION_CONN | ++relay->last_conn, .job = job, .id = id};
	frame_reader_init_limit(&session->frames, MESSAGE_MAX);
	LIST_INSERT_HEAD(&relay->sessions, session, link);
	relay->count++;

	const struct session_socket_name name = session_socket_name(job, id);

	outbox_add(outbox,
		   &(struct effect){.kind = EFFECT_DIAL,
				    .stream = {.conn = session->conn, .body = bytes_str(name.s)}});
	return session;
}

void session_relay_handle_request(struct node *n, const struct event *event,
				  const struct rpc_request *request)
{
	struct session_request args;
	uint8_t header[FRAME_HEADER_LEN];
	uint32_t index = 0;

	if (request->arguments.len > MESSAGE_MAX ||
	    session_request_decode(request->arguments, &args) != OK) {
		router_respond_unreadable(event, n->effects);
		return;
	}
	struct relayed_session *session =
		find_or_dial(&n->session_relay, args.job, session_id_of(args.key), n->effects);

	while (session && index < CALLS_MAX && session->calls[index].in_use)
		index++;
	if (!session || index == CALLS_MAX) {
		router_respond_error(event, EXIT_NO_DIRECTOR,
				     session ? "the session's process on the worker does not answer"
					     : "the worker is at its limit of 4096 sessions",
				     n->effects);
		return;
	}
	session->calls[index] = (struct relayed_call){true, event->frame.peer, event->frame.purpose,
						      event->frame.request_id};
	frame_encode_header(&(struct frame){FRAME_REQUEST, index, request->arguments}, header);
	outbox_output(n->effects, session->conn, bytes_of(header, sizeof(header)));
	outbox_output(n->effects, session->conn, request->arguments);
}

static void fail_call(struct relayed_call *call, uint8_t code, enum rpc_error_kind kind,
		      const char *error, struct outbox *outbox)
{
	if (call->in_use)
		outbox_respond(outbox, &call->peer, call->purpose, call->request_id,
			       (struct rpc_response){
				       .code = code, .kind = kind, .error = bytes_str(error)});
	call->in_use = false;
}

/* Returns false if the helper breaks the protocol. */
static bool relay_responses(const struct node *n, struct relayed_session *session,
			    struct bytes input)
{
	struct rpc_response response;
	struct frame frame;
	enum err err;

	while ((err = frame_reader_next(&session->frames, &input, &frame)) == OK) {
		if (frame.request_id >= CALLS_MAX || !session->calls[frame.request_id].in_use ||
		    rpc_response_decode(frame.body, &response) != OK)
			return false;
		struct relayed_call *call = &session->calls[frame.request_id];

		if (frame.body.len > SMALL_RESPONSE_MAX &&
		    worker_link_is_congested(n->worker, call->peer.link))
			fail_call(call, EXIT_NO_DIRECTOR, RPC_ERROR_OTHER,
				  "the connection from the worker is congested", n->effects);
		else
			outbox_frame(n->effects, &call->peer, call->purpose, FRAME_RESPONSE,
				     call->request_id, frame.body);
		call->in_use = false;
	}
	return err == ERR_TRUNCATED;
}

static void fail_session(struct node *n, struct relayed_session *session, bool is_absent)
{
	const char *refusal = worker_session_refusal(n->worker, session->id);

	for (struct relayed_call *call = session->calls; call < session->calls + CALLS_MAX; call++)
		if (!is_absent)
			fail_call(call, EXIT_NO_DIRECTOR, RPC_ERROR_OTHER,
				  "the worker lost its connection to the session", n->effects);
		else
			fail_call(call, EXIT_ERROR,
				  refusal ? RPC_ERROR_CONFLICT : RPC_ERROR_NOT_FOUND,
				  refusal ? refusal : "the session has not started on the worker",
				  n->effects);
	remove_session(&n->session_relay, session);
}

bool session_relay_handle_stream(struct node *n, const struct event *event)
{
	struct relayed_session *session = LIST_FIRST(&n->session_relay.sessions);

	if ((event->stream.conn & SESSION_CONN) != SESSION_CONN)
		return false;
	while (session && session->conn != event->stream.conn)
		session = LIST_NEXT(session, link);
	if (!session ||
	    (event->kind == EVENT_INPUT && relay_responses(n, session, event->stream.body)))
		return true;
	if (event->kind == EVENT_INPUT)
		outbox_hangup(n->effects, session->conn);
	fail_session(n, session, event->kind == EVENT_DIALED && event->stream.err == ERR_NOT_FOUND);
	return true;
}
