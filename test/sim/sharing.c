/* The upload has 48 packs, which are a tenth of the real size, on links of a tenth of 50 Mbit/s. Disks take no
 * time, and share one copy of the content. The checks:
 *
 * 1. Each healthy worker gets the upload without a failure, and no later than from the scheduler alone.
 * 2. No worker stores wrong bytes.
 * 3. A request, with its ticket, is of no use to a node without the job. */
#include "test/sim/sharing.h"

#include <stdio.h>
#include <stdlib.h>

#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "core/base/rng.h"
#include "sched/files/transfer/limits.h"
#include "sched/files/transfer/transfer.h"
#include "sched/shared/job/records/codec.h"
#include "sched/shared/job/records/state_key.h"
#include "sched/shared/proto/files/pack_head.h"
#include "sched/shared/proto/files/part_selection.h"
#include "test/sim/limited_links.h"

#define PACK_COUNT     48u
#define PACK_SIZE      400000u
#define TINY_PACK_SIZE 200u /* as that of a manifest */
#define TICK_US        10000u
#define BYTES_PER_TICK 6250.0
#define SLOWNESS       20
#define GOSSIP_US      (5 * SECOND_US) /* until a death is known */
#define DIRECTOR       0u
#define PARTIALS_MAX   16u

enum fault {
	FAULT_NONE,
	FAULT_OLD, /* it does not share */
	FAULT_FIREWALL,
	FAULT_NAT,
	FAULT_LIAR,
	/* Such a worker need not get the upload. */
	FAULT_SLOW,
	FAULT_FULL,
	FAULT_KILLED,
	FAULT_FROZEN,
	FAULT_COUNT,
};

struct node {
	struct transfer *t;
	enum fault fault;
	uint64_t starts_us, fails_us, due_us;
	bool is_ready, is_down;
	struct partial {
		uint64_t token, sum;
	} partials[PARTIALS_MAX];
	uint32_t partial_count;
};

struct world {
	struct rng rng;
	uint64_t now_us;
	struct limited_links links;
	struct node *nodes;
	uint32_t count; /* the last host has no job and no core */
	struct kv *map;
	struct outbox *outbox;
	struct buffer contents[PACK_COUNT + 1]; /* the root is the last */
	struct blob_id ids[PACK_COUNT + 1];
	uint64_t sums[PACK_COUNT + 1];
	uint64_t scheduler_bytes;
	const char *violation;
};

static struct id id_of(uint32_t host)
{
	struct id id = {{0}};

	put_u32(id.b, host + 1);
	return id;
}

static struct peer peer_of(uint32_t host)
{
	return (struct peer){.id = id_of(host), .addr.port = (uint16_t)(host + 1)};
}

static uint64_t sum_of(struct bytes data)
{
	uint64_t sum = 0;

	for (size_t i = 0; i < data.len; i++)
		sum += data.data[i];
	return sum;
}

/* --- Disks --- */

static uint32_t find_blob(const struct world *w, const char *file)
{
	uint32_t i = 0;

	while (i <= PACK_COUNT && strcmp(blob_id_path(&w->ids[i]).s, file) != 0)
		i++;
	must(i <= PACK_COUNT);
	return i;
}

/* Of the latest files. */
static uint64_t *sum_for(struct node *node, uint64_t token)
{
	for (uint32_t i = 0; i < PARTIALS_MAX; i++)
		if (node->partials[i].token == token)
			return &node->partials[i].sum;
	struct partial *partial = &node->partials[node->partial_count++ % PARTIALS_MAX];

	*partial = (struct partial){.token = token};
	return &partial->sum;
}

static void execute_on_disk(struct world *w, struct node *node, const struct effect *effect)
{
	struct event event = {
		.kind = EVENT_DISK, .now_us = w->now_us, .disk.token = effect->disk.token};

	if (effect->kind == EFFECT_READ) {
		const struct buffer *content = &w->contents[find_blob(w, effect->disk.file)];

		event = (struct event){
			.kind = EVENT_READ,
			.now_us = w->now_us,
			.read = {.token = effect->disk.token,
				 .body = bytes_of(content->data + effect->disk.offset,
						  effect->disk.len)}};
	} else if (effect->kind == EFFECT_APPEND) {
		*sum_for(node, effect->disk.token) += sum_of(effect->disk.body);
		if (node->fault == FAULT_FULL && w->now_us >= node->fails_us)
			event.disk.err = ERR_FULL;
	} else if (effect->kind == EFFECT_RENAME &&
		   *sum_for(node, effect->disk.token) != w->sums[find_blob(w, effect->disk.to)]) {
		w->violation = "a worker has stored wrong bytes";
	}
	transfer_step(node->t, &event, w->outbox);
}

static enum err list_upload(void *self, const char *directory,
			    void (*visit)(void *context, const char *name), void *context)
{
	const struct world *w = self;

	for (uint32_t i = 0; w && i <= PACK_COUNT; i++)
		visit(context, blob_id_path(&w->ids[i]).s + strlen(directory) + 1);
	return OK;
}

static enum err read_nothing(void *self, const char *file, struct buffer *out)
{
	(void)self;
	(void)file;
	(void)out;
	return ERR_NOT_FOUND;
}

/* --- The network --- */

/* Adding the polynomial of CRC-32C leaves the CRC as it was. */
static void forge(struct buffer *response)
{
	static const uint8_t polynomial[] = {0xf1, 0x76, 0xec, 0x05, 0x01};

	for (size_t i = 0; i < sizeof(polynomial); i++)
		response->data[response->len / 2 + i] ^= polynomial[i];
}

static bool is_dropped(const struct world *w, uint32_t from, uint32_t to, uint8_t type)
{
	if (from == DIRECTOR || to == DIRECTOR)
		return false;
	return w->nodes[from].fault == FAULT_FIREWALL || w->nodes[to].fault == FAULT_FIREWALL ||
	       (w->nodes[to].fault == FAULT_NAT && type == FRAME_REQUEST);
}

static void send_frame(struct world *w, uint32_t from, const struct effect *effect)
{
	const uint32_t to = get_u32(effect->frame.peer.id.b) - 1;
	const bool is_chunk = effect->frame.body.len > BLOB_PARTS_MAX;
	struct rpc_response response;

	if (to == w->count) {
		must_ok(rpc_response_decode(effect->frame.body, &response));
		if (response.code != EXIT_DENIED)
			w->violation = "a node without the job was not refused";
		return;
	}
	if (is_dropped(w, from, to, effect->frame.type))
		return;
	limited_links_send(&w->links,
			   (struct queued_frame){
				   from, to, effect->frame.type, effect->frame.request_id, {0}, 0},
			   effect->frame.body);
	if (from == DIRECTOR)
		w->scheduler_bytes += effect->frame.body.len;
	if (is_chunk && w->nodes[from].fault == FAULT_LIAR)
		forge(&w->links.frames[w->links.count - 1].body);
}

static void execute_effects(struct world *w, uint32_t host)
{
	for (size_t i = 0; i < outbox_count(w->outbox); i++) {
		const struct effect effect = *outbox_at(w->outbox, i);

		if (effect.kind == EFFECT_FRAME)
			send_frame(w, host, &effect);
		else if (effect.kind != EFFECT_LOG)
			execute_on_disk(w, &w->nodes[host], &effect);
	}
	if (outbox_count(w->outbox) > 0)
		w->nodes[host].due_us = w->now_us;
	outbox_clear(w->outbox);
}

static void step(struct world *w, uint32_t host, struct event event)
{
	event.now_us = w->now_us;
	transfer_step(w->nodes[host].t, &event, w->outbox);
	w->nodes[host].due_us = w->now_us;
	execute_effects(w, host);
}

/* The node without a job repeats each request. */
static void serve(struct world *w, uint32_t host, struct event event)
{
	struct rpc_request request;

	must_ok(rpc_request_decode(event.frame.body, &request));
	(void)transfer_take_request(w->nodes[host].t, &event, &request, w->outbox);
	event.frame.peer = peer_of(w->count);
	(void)transfer_take_request(w->nodes[host].t, &event, &request, w->outbox);
	w->nodes[host].due_us = w->now_us;
	execute_effects(w, host);
}

static void deliver(void *context, const struct queued_frame *frame)
{
	struct world *w = context;
	const struct event event = {.kind = EVENT_FRAME,
				    .now_us = w->now_us,
				    .frame = {.peer = peer_of(frame->from),
					      .purpose = PURPOSE_BULK,
					      .type = frame->type,
					      .request_id = frame->request_id,
					      .body = buffer_bytes(&frame->body),
					      .worker_only = frame->from != DIRECTOR}};
	const struct node *from = &w->nodes[frame->from], *to = &w->nodes[frame->to];

	if (to->is_down && to->fault == FAULT_KILLED && !from->is_down)
		step(w, frame->from,
		     (struct event){.kind = EVENT_LINK,
				    .link = {.peer = peer_of(frame->to), .purpose = PURPOSE_BULK}});
	if (to->is_down || from->is_down)
		return;
	if (frame->type == FRAME_REQUEST)
		serve(w, frame->to, event);
	else
		step(w, frame->to, event);
}

static void notify_member(struct world *w, uint32_t host, uint32_t member, enum member_state state)
{
	const struct node_info info = {.id = id_of(member),
				       .addr = peer_of(member).addr,
				       .roles = member == DIRECTOR ? ROLE_SCHEDULER : ROLE_WORKER};

	step(w, host,
	     (struct event){.kind = EVENT_NOTIFICATION,
			    .notification = {
				    .kind = NOTIFY_MEMBER,
				    .member = {.view = VIEW_ALL, .state = state, .info = &info}}});
}

static bool locate(const void *context, struct id node, struct peer *out)
{
	(void)context;
	*out = peer_of(get_u32(node.b) - 1);
	return true;
}

static struct id find_director(const void *context)
{
	(void)context;
	return id_of(DIRECTOR);
}

/* --- Setting up --- */

static void make_upload(struct world *w)
{
	struct blob_id sorted[PACK_COUNT];

	for (uint32_t i = 0; i < PACK_COUNT; i++) {
		AUTO_BUFFER segments = BUFFER_INIT(PACK_SEGMENT_SIZE);
		const size_t size = i == 0 ? TINY_PACK_SIZE
					   : rng_between(&w->rng, PACK_SIZE / 2, PACK_SIZE * 3 / 2);
		uint8_t *body = must_calloc(size, 1);

		rng_fill(&w->rng, body, size);
		const struct pack_segment segment = pack_segment_of(bytes_of(body, size));

		pack_segment_append(&segments, &segment);
		buffer_init(&w->contents[i], SIZE_MAX);
		pack_head_encode(buffer_bytes(&segments), bytes_of(body, size), PACK_HEAD_ALIGNMENT,
				 &w->contents[i]);
		buffer_must_append(&w->contents[i], bytes_of(body, size));
		sorted[i] = w->ids[i] = pack_head_id(buffer_bytes(&w->contents[i]));
		free(body);
	}
	buffer_init(&w->contents[PACK_COUNT], BLOB_ROOT_SIZE_MAX);
	must_ok(blob_parts_encode(sorted, PACK_COUNT, true, &w->contents[PACK_COUNT]));
	w->ids[PACK_COUNT] = part_selection_root_id(buffer_bytes(&w->contents[PACK_COUNT]), 0);
	for (uint32_t i = 0; i <= PACK_COUNT; i++)
		w->sums[i] = sum_of(buffer_bytes(&w->contents[i]));
}

/* A job has the id of its worker. */
static void assign_job(struct world *w, uint32_t host)
{
	AUTO_BUFFER record = BUFFER_INIT(JOB_RECORD_MAX);
	struct job job = {.id = id_of(host),
			  .spec = {.command = BYTES("\x91\xa4true"),
				   .exec_options.files.upload = w->ids[PACK_COUNT]}};
	const struct state_key key = state_key_job(job.id);

	job_submit(&job);
	job_assign(&job, id_of(host), 1, 1);
	must_ok(job_encode(&job, &record));
	must_ok(kv_put(w->map, state_key_bytes(&key), buffer_bytes(&record)));
}

static void start_node(struct world *w, uint32_t host)
{
	struct node *node = &w->nodes[host];
	struct transfer_config config = {.self = id_of(host),
					 .seed = rng_next(&w->rng),
					 .shares_parts = node->fault != FAULT_OLD,
					 .locate = locate,
					 .director = find_director,
					 .map = host == DIRECTOR ? w->map : NULL};

	rng_fill(&w->rng, config.ticket_key, sizeof(config.ticket_key));
	node->t = transfer_open(
		&config,
		&(struct disk_reader){host == DIRECTOR ? w : NULL, read_nothing, list_upload},
		w->now_us);
	w->links.rates[host] = BYTES_PER_TICK / (node->fault == FAULT_SLOW ? SLOWNESS : 1);
	notify_member(w, host, DIRECTOR, MEMBER_ALIVE);
}

/* Some seeds give all faulty workers the same fault, and some have hardly any healthy one. */
static void draw_faults(struct world *w, uint64_t span_us)
{
	const uint64_t percent = rng_between(&w->rng, 10, 100);
	const enum fault common = (enum fault)rng_below(&w->rng, FAULT_COUNT);

	for (struct node *node = w->nodes + 1; node < w->nodes + w->count; node++) {
		if (rng_below(&w->rng, 100) < percent)
			node->fault = common ? common : (enum fault)rng_below(&w->rng, FAULT_COUNT);
		node->fails_us = w->now_us + rng_below(&w->rng, span_us);
		node->starts_us =
			w->now_us + (rng_below(&w->rng, 4) ? 0 : rng_below(&w->rng, span_us));
	}
}

/* --- Running --- */

static void apply_fault(struct world *w, uint32_t host)
{
	struct node *node = &w->nodes[host];

	node->is_down = node->fault >= FAULT_KILLED && w->now_us >= node->fails_us;
	if (!node->is_down || (w->now_us - node->fails_us) / TICK_US != GOSSIP_US / TICK_US)
		return;
	for (uint32_t other = 0; other < w->count; other++)
		if (!w->nodes[other].is_down)
			notify_member(w, other, host, MEMBER_DEAD);
}

/* As in an agent, a node turns only after an event or at its deadline. */
static void turn(struct world *w, uint32_t host)
{
	const struct job_files files = {.upload = w->ids[PACK_COUNT]};
	struct node *node = &w->nodes[host];

	while (!node->is_down && w->now_us >= node->starts_us && w->now_us >= node->due_us) {
		if (host != DIRECTOR && !node->is_ready) {
			const enum blob_state state = transfer_want_input(
				node->t, id_of(host), &files, w->now_us, w->outbox);

			node->is_ready = state == BLOB_READY;
			if (state > BLOB_PENDING && node->fault < FAULT_SLOW)
				w->violation = blob_state_text(state);
		}
		transfer_turn(node->t, w->now_us, w->outbox);
		node->due_us = transfer_deadline_us(node->t);
		execute_effects(w, host);
	}
}

static bool has_ended(const struct world *w)
{
	for (uint32_t host = 1; host < w->count; host++)
		if (w->nodes[host].fault < FAULT_SLOW && !w->nodes[host].is_ready)
			return w->violation != NULL;
	return true;
}

static void report_violation(const struct world *w, uint64_t seed)
{
	printf("sharing: seed %llu, at %.1f s: %s; the workers' faults:", (unsigned long long)seed,
	       (double)w->now_us / SECOND_US, w->violation);
	for (uint32_t host = 1; host < w->count; host++)
		printf(" %d%s", (int)w->nodes[host].fault,
		       w->nodes[host].is_ready ? "" : " (waits)");
	putchar('\n');
}

struct outcome {
	double seconds, copies;
};

static bool simulate(uint64_t seed, uint32_t worker_count, bool has_faults, struct outcome *out)
{
	struct world w = {.now_us = SECOND_US,
			  .count = worker_count + 1,
			  .nodes = must_calloc(worker_count + 1, sizeof(struct node)),
			  .map = kv_open(SIZE_MAX),
			  .outbox = outbox_open()};

	rng_init(&w.rng, seed);
	limited_links_init(&w.links, w.count);
	make_upload(&w);
	const double size = (double)w.ids[PACK_COUNT].parts_size;
	const uint64_t copy_us = (uint64_t)(size / BYTES_PER_TICK) * TICK_US;

	if (has_faults)
		draw_faults(&w, copy_us);
	for (uint32_t host = 1; host < w.count; host++)
		assign_job(&w, host);
	for (uint32_t host = 0; host < w.count; host++)
		start_node(&w, host);
	for (; !has_ended(&w); w.now_us += TICK_US) {
		for (uint32_t host = 0; host < w.count; host++) {
			apply_fault(&w, host);
			turn(&w, host);
		}
		limited_links_tick(&w.links, deliver, &w);
		if (w.now_us > (worker_count + 2) * copy_us)
			w.violation = "the scheduler alone would have been faster";
	}
	*out = (struct outcome){(double)(w.now_us - SECOND_US) / SECOND_US,
				(double)w.scheduler_bytes / size};
	if (w.violation)
		report_violation(&w, seed);
	for (uint32_t host = 0; host < w.count; host++)
		transfer_close(w.nodes[host].t);
	for (uint32_t i = 0; i <= PACK_COUNT; i++)
		buffer_fini(&w.contents[i]);
	limited_links_fini(&w.links);
	outbox_close(w.outbox);
	kv_close(w.map);
	free(w.nodes);
	return !w.violation;
}

bool sharing_run(uint64_t seed, uint32_t worker_count, bool has_faults)
{
	struct outcome one, all;

	if (!simulate(seed, worker_count, has_faults, &all))
		return false;
	if (has_faults)
		return true;
	if (!simulate(seed, 1, false, &one))
		return false;
	printf("figure sharing.%u.ratio %.2f x\n", worker_count, all.seconds / one.seconds);
	printf("figure sharing.%u.copies %.2f x\n", worker_count, all.copies);
	return true;
}
