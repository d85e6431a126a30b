/* Runs the nodes of a world on one CPU, which a fair scheduler divides among them.
 *
 * A node works in turns, like the agent's event loop. A turn takes the waiting events, needs CPU
 * time for each, and only then has its effects. The costs are those of real nodes on two cores. */
#pragma once

#include "core/base/minmax.h"
#include "test/unit/gossip/world.h"

#define SLICE_US             UINT64_C(1500)
#define WAKE_COST_US         50u
#define DATAGRAM_COST_US     100u /* to send and receive */
#define FRAME_COST_US        400u /* with its share of a handshake */
#define VERIFY_COST_US       150u /* to verify, add and log a member */
#define SOCKET_DATAGRAMS_MAX 512u
#define BYTES_PER_US         40u

enum source { SOURCE_DATAGRAMS, SOURCE_STREAMS, SOURCE_VERIFIER, SOURCE_COUNT };

static const uint32_t events_per_turn[SOURCE_COUNT] = {PACKETS_PER_TURN, ACCEPTS_PER_TURN,
						       VERIFY_BATCH_MAX};

struct event_queue {
	struct parcel *parcels;
	uint32_t first, end, capacity;
	uint32_t in_turn; /* how many the current turn has taken */
};

struct process {
	struct event_queue queues[SOURCE_COUNT];
	uint64_t turn_left_us; /* 0: no turn has begun */
	uint64_t used_us;      /* the scheduler's virtual runtime */
	bool is_runnable;
};

struct shared_cpu {
	struct world *world;
	struct process *processes;
	struct heap runnable; /* by used_us */
	uint64_t min_used_us;
	uint32_t cost_factor; /* a slower CPU lets few nodes stand for many */
	/* A process that wakes runs before the busy ones, as under Linux before 6.6. Else after them. */
	bool prefers_sleepers;
};

static inline void queue_push(struct event_queue *queue, struct parcel parcel)
{
	if (queue->first == queue->end)
		queue->first = queue->end = 0;
	if (queue->end == queue->capacity) {
		queue->capacity = 2 * queue->capacity + 16;
		void *grown = realloc(queue->parcels, queue->capacity * sizeof(parcel));

		assert_non_null(grown);
		queue->parcels = grown;
	}
	queue->parcels[queue->end++] = parcel;
}

static inline void queue_fini(struct event_queue *queue)
{
	while (queue->first < queue->end)
		free(queue->parcels[queue->first++].body);
	free(queue->parcels);
}

static inline struct shared_cpu cpu_open(struct world *w, bool prefers_sleepers)
{
	struct shared_cpu cpu = {
		.world = w, .cost_factor = 1, .prefers_sleepers = prefers_sleepers};

	cpu.processes = calloc(w->count, sizeof(*cpu.processes));
	assert_non_null(cpu.processes);
	heap_init(&cpu.runnable, w->count);
	return cpu;
}

static inline void cpu_close(struct shared_cpu *cpu)
{
	for (uint32_t i = 0; i < cpu->world->count; i++)
		for (uint32_t source = 0; source < SOURCE_COUNT; source++)
			queue_fini(&cpu->processes[i].queues[source]);
	free(cpu->processes);
	heap_fini(&cpu->runnable);
}

static inline void cpu_wake(struct shared_cpu *cpu, uint32_t i)
{
	struct process *process = &cpu->processes[i];
	const uint64_t slice_us = SLICE_US * cpu->cost_factor;
	const uint64_t start_us = cpu->min_used_us + (cpu->prefers_sleepers ? 0 : 2 * slice_us);

	if (process->is_runnable)
		return;
	process->is_runnable = true;
	process->used_us = max_u64(process->used_us + slice_us, start_us) - slice_us;
	assert_int_equal(heap_set(&cpu->runnable, i, process->used_us), OK);
}

static inline uint64_t event_cost_us(const struct event *event)
{
	if (event->kind == EVENT_DATAGRAM)
		return DATAGRAM_COST_US + event->datagram.body.len / BYTES_PER_US;
	if (event->kind == EVENT_FRAME)
		return FRAME_COST_US + event->frame.body.len / BYTES_PER_US;
	return event->kind == EVENT_VERIFIED ? VERIFY_COST_US : WAKE_COST_US;
}

static inline enum source event_source(const struct event *event)
{
	if (event->kind == EVENT_DATAGRAM)
		return SOURCE_DATAGRAMS;
	return event->kind == EVENT_VERIFIED ? SOURCE_VERIFIER : SOURCE_STREAMS;
}

static inline void begin_turn(const struct shared_cpu *cpu, struct process *process)
{
	uint64_t cost_us = WAKE_COST_US;

	for (uint32_t source = 0; source < SOURCE_COUNT; source++) {
		struct event_queue *queue = &process->queues[source];

		queue->in_turn =
			(uint32_t)min_u64(queue->end - queue->first, events_per_turn[source]);
		for (uint32_t k = 0; k < queue->in_turn; k++)
			cost_us += event_cost_us(&queue->parcels[queue->first + k].event);
	}
	process->turn_left_us = cost_us * cpu->cost_factor;
}

/* Like world_tell(), but every signature is valid: checking them would dominate the test. */
static inline void step_node(struct world *w, uint32_t i, struct event event)
{
	event.now_us = event.wall_us = w->now_us;
	swim_step(w->node[i].swim, &event, w->out);
	for (size_t k = 0; k < outbox_count(w->out); k++) {
		const struct effect *effect = outbox_at(w->out, k);
		struct event verified = {.kind = EVENT_VERIFIED, .verified.valid = true};

		if (effect->kind == EFFECT_VERIFY) {
			verified.verified.token = effect->verify.token;
			send_to(w, i, 0, verified, BYTES(""));
		} else {
			carry(w, i, effect);
		}
	}
	outbox_clear(w->out);
}

static inline void step_queue(struct world *w, struct event_queue *queue)
{
	for (uint32_t k = 0; k < queue->in_turn; k++) {
		const struct parcel parcel = queue->parcels[queue->first++];

		if (parcel.life == w->node[parcel.to].life)
			step_node(w, parcel.to, parcel.event);
		free(parcel.body);
	}
}

static inline void end_turn(struct shared_cpu *cpu, uint32_t i)
{
	struct world *w = cpu->world;
	struct process *process = &cpu->processes[i];

	process->is_runnable = false;
	for (uint32_t source = 0; source < SOURCE_COUNT; source++) {
		struct event_queue *queue = &process->queues[source];

		step_queue(w, queue);
		process->is_runnable |= queue->first < queue->end;
	}
	if (w->node[i].swim != NULL && swim_deadline_us(w->node[i].swim) <= w->now_us)
		step_node(w, i, (struct event){.kind = EVENT_WAKE});
	world_wake(w, i);
}

static inline void run_slice(struct shared_cpu *cpu, uint32_t i)
{
	struct process *process = &cpu->processes[i];

	cpu->min_used_us = max_u64(cpu->min_used_us, process->used_us);
	if (process->turn_left_us == 0)
		begin_turn(cpu, process);
	const uint64_t slice_us = min_u64(process->turn_left_us, SLICE_US * cpu->cost_factor);

	cpu->world->now_us += slice_us;
	process->used_us += slice_us;
	process->turn_left_us -= slice_us;
	if (process->turn_left_us == 0)
		end_turn(cpu, i);
	if (process->is_runnable)
		assert_int_equal(heap_set(&cpu->runnable, i, process->used_us), OK);
}

static inline void wake_due_processes(struct shared_cpu *cpu)
{
	struct world *w = cpu->world;
	uint32_t i;

	while (w->parcels > 0 && w->heap[0].at_us <= w->now_us) {
		const struct parcel parcel = parcel_take(w);
		struct process *process = &cpu->processes[parcel.to];
		struct event_queue *queue = &process->queues[event_source(&parcel.event)];

		if (parcel.event.kind == EVENT_DATAGRAM &&
		    queue->end - queue->first == SOCKET_DATAGRAMS_MAX) {
			free(parcel.body);
			continue;
		}
		queue_push(queue, parcel);
		cpu_wake(cpu, parcel.to);
	}
	while (heap_pop_due(&w->due, w->now_us, &i))
		cpu_wake(cpu, i);
}

static inline void cpu_run(struct shared_cpu *cpu, uint64_t for_us)
{
	struct world *w = cpu->world;
	const uint64_t end_us = w->now_us + for_us;
	uint32_t i;

	while (w->now_us < end_us) {
		wake_due_processes(cpu);
		if (heap_pop_due(&cpu->runnable, UINT64_MAX - 1, &i)) {
			run_slice(cpu, i);
			continue;
		}
		w->now_us = min_u64(end_us, heap_deadline_us(&w->due));
		if (w->parcels > 0)
			w->now_us = min_u64(w->now_us, w->heap[0].at_us);
	}
}
