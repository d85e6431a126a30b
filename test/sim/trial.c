/* The cluster of a trial, and the sending and observing of messages in it. */
#include "test/sim/trial.h"

#include "core/base/must.h"
#include "net/node/internal.h"
#include "net/transport/link_internal.h"
#include "test/sim/secure.h"

#define HOSTS             5u
#define SCHEDULERS        2u
#define MARKED_REQUEST_ID UINT64_C(0x7e577e57)
#define REPLY_MS          200u
#define LOCAL_REPLY_MS    10000u /* covers a failed dial and a second route */

static struct trial trial;
static uint64_t local_stream;
static struct frame_reader local_frames;

static void record_response(struct bytes body)
{
	struct rpc_response response;

	if (rpc_response_decode(body, &response) == OK)
		trial.response_code = response.code;
}

static void record_frame(const struct node *n, const struct event *event)
{
	struct rpc_request request;

	trial.worker_frames[event->frame.type] += n == trial.worker->node;
	if (event->frame.request_id == MARKED_REQUEST_ID) {
		trial.marked_frames++;
		trial.response_is_workers = event->frame.worker_only;
		if (event->frame.type == FRAME_RESPONSE)
			record_response(event->frame.body);
	}
	if (!n->director && event->frame.type == FRAME_REQUEST &&
	    rpc_request_decode(event->frame.body, &request) == OK && request.method == RPC_OUTPUT)
		trial.relayed_by_workers += !id_equal(request.node, n->identity->id);
}

static void observe(void *node, const struct event *event)
{
	if (event->kind == EVENT_FRAME)
		record_frame(node, event);
	node_deliver(node, event);
}

void trial_run(struct trial *t, uint32_t ms)
{
	(void)sim_run(t->s, t->s->now_us + ms * UINT64_C(1000));
}

static void start_job(struct trial *t)
{
	struct job job;

	t->s->local_uid = TRIAL_OWNER_UID;
	load_begin(t->s, (struct load_wish){0});
	load_one(t->s, t->director->index, 3600000, 0, ON_LOST_RESTART);
	trial_run(t, 5000);
	bool started = load_job(t->s, 0, &t->attempt.job) && truth_job(t->s, t->attempt.job, &job);
	must(started);
	t->attempt.number = job.attempt;
	t->runner = host_of_id(t->s, job.worker);
	must(t->runner && t->runner->index > SCHEDULERS);
}

static struct host *next_worker(struct trial *t, const struct host *h)
{
	return &t->s->host[h->index < HOSTS ? h->index : SCHEDULERS];
}

struct trial *trial_open(bool secure, bool loud)
{
	struct trial *t = &trial;

	*t = (struct trial){.s = sim_open(1, HOSTS, SCHEDULERS)};
	t->s->loud = loud;
	buffer_init(&t->body, FRAME_MAX);
	if (secure)
		secure_open(t->s);
	for (uint32_t i = 0; i < HOSTS; i++)
		host_start(t->s, &t->s->host[i]);
	trial_run(t, 60000);
	t->director = check_director(t->s);
	must(t->director && check_views_agree(t->s) == HOSTS);
	t->standby = &t->s->host[t->director->index % SCHEDULERS];
	start_job(t);
	t->worker = next_worker(t, t->runner);
	t->bystander = next_worker(t, t->worker);
	for (uint32_t i = 0; i < HOSTS; i++)
		t->s->host[i].node->links->config.deliver = observe;
	return t;
}

void trial_close(struct trial *t)
{
	buffer_fini(&t->body);
	sim_close(t->s);
}

void trial_send_datagram(struct trial *t, struct host *from, struct host *to, enum view view)
{
	struct event event = {.kind = EVENT_PACKET};
	struct buffer packet;

	buffer_init(&packet, PACKET_MAX);
	enum err err = seal_encrypt(&from->node->seal, view, buffer_bytes(&t->body), &packet);
	must(err == OK);
	event.packet.listener = view == VIEW_ALL ? LISTENER_ALL : LISTENER_SCHEDULERS;
	event.packet.from = addr_with_port(
		from->addr, (uint16_t)(from->addr.port + (view + 1) * VIEW_PORT_STEP));
	event.packet.body = buffer_bytes(&packet);
	host_tell(t->s, to, &event);
	buffer_fini(&packet);
	buffer_clear(&t->body);
}

void trial_send_frame(struct trial *t, struct host *from, struct host *to,
		      enum link_purpose purpose, uint8_t type)
{
	const struct effect effect = {.kind = EFFECT_FRAME,
				      .frame = {.peer = {.id = to->identity.id, .addr = to->addr},
						.purpose = purpose,
						.type = type,
						.request_id = MARKED_REQUEST_ID,
						.body = buffer_bytes(&t->body)}};

	links_send(from->node->links, host_now_us(t->s, from), &effect, t->s->outbox);
	host_turn(t->s, from);
	buffer_clear(&t->body);
	trial_run(t, REPLY_MS);
}

/* Replace the arguments in t->body with the whole request. */
static void encode_request(struct trial *t, struct rpc_request request)
{
	struct buffer arguments = t->body;

	request.arguments = buffer_bytes(&arguments);
	buffer_init(&t->body, FRAME_MAX);
	enum err err = rpc_request_encode(&request, &t->body);
	must(err == OK);
	buffer_fini(&arguments);
	t->response_code = TRIAL_NO_RESPONSE;
}

int trial_call(struct trial *t, struct host *from, struct host *to, enum link_purpose purpose,
	       struct rpc_request request)
{
	encode_request(t, request);
	trial_send_frame(t, from, to, purpose, FRAME_REQUEST);
	return t->response_code;
}

int trial_call_local(struct trial *t, struct host *at, uint32_t uid, struct rpc_request request)
{
	struct buffer encoded;

	encode_request(t, request);
	buffer_init(&encoded, FRAME_MAX);
	enum err err =
		frame_encode(&(struct frame){FRAME_REQUEST, 1, buffer_bytes(&t->body)}, &encoded);
	must(err == OK);
	t->s->local_uid = uid;
	frame_reader_init(&local_frames);
	local_stream = wire_local(t->s, at);
	wire_local_write(t->s, local_stream, buffer_bytes(&encoded));
	buffer_fini(&encoded);
	buffer_clear(&t->body);
	for (uint32_t ms = 0; ms < LOCAL_REPLY_MS && t->response_code == TRIAL_NO_RESPONSE; ms++)
		trial_run(t, 1);
	local_stream = 0;
	frame_reader_fini(&local_frames);
	return t->response_code;
}

bool trial_read(uint64_t stream, struct bytes bytes)
{
	struct frame frame;

	if (stream != local_stream)
		return false;
	if (frame_reader_next(&local_frames, &bytes, &frame) == OK)
		record_response(frame.body);
	return true;
}
