#include "test/swim/alone.h"

#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/ptrace.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/base/must.h"
#include "gossip/internal.h"
#include "test/swim/world.h"

#define LIFE_S    30u
#define TRIP_US   500u
#define PINGS_MAX 8u /* of one step */

struct alone {
	struct swim *swim;
	struct outbox *out;
	const struct identity *identity;
	uint32_t members;
	uint64_t now_us;
	struct rng rng;
	atomic_bool *counts; /* the swim is at work, and not we */
};

static void step(struct alone *a, struct event *e)
{
	e->now_us = e->wall_us = a->now_us;
	outbox_clear(a->out);
	atomic_store(a->counts, true);
	swim_step(a->swim, e, a->out);
	atomic_store(a->counts, false);
}

static void say(struct alone *a, struct id from, enum swim_message_type type,
		const struct swim_probe_message *p)
{
	const struct swim *s = a->swim;
	struct view_digest d = {s->members.digest, s->log.version, swim_size(s), true};
	struct event e = {.kind = EVENT_DATAGRAM};
	struct buffer body;

	buffer_init(&body, DATAGRAM_BODY_MAX);
	enum err err = message_encode_probe(&body, type, p);
	must(err == OK);
	if (type == MESSAGE_PING)
		err = message_encode_digest(&body, &d);
	must(err == OK);
	e.datagram.view = s->view;
	e.datagram.sender = from;
	e.datagram.boot = 1;
	e.datagram.from = world_addr(1);
	e.datagram.body = buffer_bytes(&body);
	step(a, &e);
	buffer_fini(&body);
}

/* Whomever the last step asked answers, the disk too. */
static void answer(struct alone *a)
{
	struct event saved = {.kind = EVENT_DISK};
	struct swim_probe_message ping[PINGS_MAX];
	uint32_t pings = 0;
	struct swim_message m;

	for (size_t i = 0; i < outbox_count(a->out); i++) {
		const struct effect *e = outbox_at(a->out, i);
		struct bytes body = e->kind == EFFECT_DATAGRAM ? e->send.body : BYTES("");

		if (e->kind == EFFECT_PUT)
			saved.disk.token = e->disk.token;
		while (message_next(&body, &m))
			if (m.type == MESSAGE_PING && pings < PINGS_MAX)
				ping[pings++] = m.probe;
	}
	a->now_us += pings > 0 ? TRIP_US : 0;
	for (uint32_t i = 0; i < pings; i++)
		say(a, ping[i].target, MESSAGE_ACK, &ping[i]);
	if (saved.disk.token != 0)
		step(a, &saved);
}

static void live(struct alone *a, uint64_t until_us)
{
	uint64_t asked_us = a->now_us;
	struct swim_probe_message ping = {.seq = 1, .target = a->identity[0].id};

	while (a->now_us < until_us) {
		uint64_t due_us = swim_deadline_us(a->swim);

		if (due_us < asked_us) {
			a->now_us = due_us > a->now_us ? due_us : a->now_us;
			step(a, &(struct event){.kind = EVENT_WAKE});
			answer(a);
			continue;
		}
		a->now_us = asked_us > a->now_us ? asked_us : a->now_us;
		say(a, a->identity[rng_between(&a->rng, 1, a->members - 1)].id, MESSAGE_PING,
		    &ping);
		asked_us += SECOND; /* as many ask us as we ask */
	}
}

static struct node_info facts_of(const struct identity *who, uint32_t i)
{
	struct node_info f = {
		.id = who->id, .boot = 1, .addr = world_addr(i), .roles = ROLE_WORKER};

	memcpy(f.public_key, who->public_key, sizeof(f.public_key));
	return f;
}

static void begin(struct alone *a)
{
	struct node_info f = facts_of(&a->identity[0], 0);
	struct swim_config config = {.view = VIEW_ALL,
				     .identity = a->identity,
				     .info = &f,
				     .cluster = BYTES("test"),
				     .seed = 1};

	a->now_us = SECOND;
	rng_init(&a->rng, 1);
	a->out = outbox_open();
	a->swim = swim_open(&config, BYTES(""), a->now_us);
	for (uint32_t i = 1; i < a->members; i++) {
		f = facts_of(&a->identity[i], i);
		uint32_t slot = member_table_add(&a->swim->members,
						 node_info_cache_intern(a->swim->info_cache, &f), 0,
						 false, &a->swim->rng, a->now_us);
		must(slot == i);
	}
	arm_timer(a->swim, TIMER_PROBE, a->now_us);
}

/* For a process of its own, which is followed from its stop on. */
static void run(struct alone *a)
{
	begin(a);
	live(a, a->now_us + 2 * SECOND); /* the first block is logged, and saved */
	if (ptrace(PTRACE_TRACEME, 0, NULL, NULL) != 0)
		_exit(1);
	raise(SIGSTOP);
	live(a, a->now_us + LIFE_S * SECOND);
	_exit(0);
}

uint64_t alone_instructions(const struct identity *identity, uint32_t members)
{
	atomic_bool *counts = mmap(NULL, sizeof(*counts), PROT_READ | PROT_WRITE,
				   MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	struct alone a = {.identity = identity, .members = members, .counts = counts};
	uint64_t count = 0;
	int status;

	must(counts != MAP_FAILED);
	pid_t child = fork();
	must(child >= 0);
	if (child == 0)
		run(&a);
	while (waitpid(child, &status, 0) == child && WIFSTOPPED(status)) {
		count += atomic_load(counts);
		if (ptrace(PTRACE_SINGLESTEP, child, NULL, NULL) != 0)
			kill(child, SIGKILL);
	}
	munmap(counts, sizeof(*counts));
	return WIFEXITED(status) && WEXITSTATUS(status) == 0 ? count / LIFE_S : 0;
}
