/* bench-queued WITAN NEW-DIRECTORY [COUNT]: what waiting jobs cost.
 *
 * A scheduler as it is installed, alone and with nobody to run jobs; COUNT jobs of 200 bytes of a user's text are handed in
 * over its local socket, hundreds under way at a time. Then the memory of its process, as the kernel counts it. A second
 * time each job has a key. */
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "core/base/must.h"
#include "sched/shared/job/records/codec.h"
#include "sched/shared/job/spec/idempotency.h"
#include "test/bench/agent.h"

#define COUNT       100000u
#define UNDER_WAY   512u
#define TEXT_LEN    200u
#define PATIENCE_MS 30000
#define SETTLE_S    15

static bool
	keys; /* each under one of its own, as `witan submit` makes it: a repeat is then known */

static void pack_submit(uint32_t number, struct buffer *out)
{
	struct timespec t;
	uint8_t random[16];
	char text[TEXT_LEN - 4], key[JOB_KEY_MAX + 1] = "";
	const char *words[] = {"echo", text};

	memset(text, 'x', sizeof(text) - 1);
	text[sizeof(text) - 1] = '\0';
	text[snprintf(text, sizeof(text), "job %u of a user's ", number)] = 't';
	randombytes_buf(random, sizeof(random));
	clock_gettime(CLOCK_REALTIME, &t);
	if (keys)
		idempotency_key_generate((uint64_t)t.tv_sec * 1000000 + (uint64_t)t.tv_nsec / 1000,
					 random, key);
	submit_pack(words, 2, key, false, out);
}

static void ask(struct client *c, uint32_t number, struct buffer *arguments)
{
	pack_submit(number, arguments);
	if (client_send(c, RPC_SUBMIT, id_none, buffer_bytes(arguments)) == 0)
		give_up("%s", c->error);
}

static void submit_all(struct client *c, uint32_t count)
{
	struct buffer arguments;
	struct rpc_response answer;
	uint64_t request;
	uint32_t asked = 1, answered = 1;

	buffer_init(&arguments, FRAME_MAX);
	pack_submit(0, &arguments);
	await_director(c, buffer_bytes(&arguments));
	while (answered < count) {
		while (asked < count && asked < answered + UNDER_WAY)
			ask(c, asked++, &arguments);
		if (!client_receive(c, PATIENCE_MS, &request, &answer))
			give_up("no answer: %s", c->error);
		if (answer.code != 0)
			give_up("a job was refused: %.*s", (int)answer.error.len,
				(const char *)answer.error.data);
		answered++;
	}
	buffer_fini(&arguments);
}

/* Once the node has given back what it needed for a moment only: the least of some seconds. */
static double settled_memory(const struct agent *a)
{
	double until = now_s() + SETTLE_S, least = agent_memory(a, "Pss:");

	while (now_s() < until) {
		double now = agent_memory(a, "Pss:");

		least = now < least ? now : least;
		usleep(250000);
	}
	return least;
}

static void measure(const char *witan, const char *directory, uint32_t count)
{
	static const char *const args[] = {"--discovery=none", "--in_process_worker=no", NULL};
	const char *name = keys ? "keyed" : "queued";
	char root[PATH_MAX];
	struct agent a;
	struct client c;
	double began, empty;

	snprintf(root, sizeof(root), "%s/%s", directory, name);
	agent_start(&a, witan, root, true, args);
	agent_connect(&a, &c);
	empty = agent_memory(&a, "Pss:");
	began = now_s();
	submit_all(&c, count);
	printf("figure jobs.%s.submit.rate %.0f 1/s\n", name, count / (now_s() - began));
	printf("figure jobs.%s_0.mib %.1f MiB\n", name, empty);
	printf("figure jobs.%s_%uk.at_once.mib %.1f MiB\n", name, count / 1000,
	       agent_memory(&a, "Pss:"));
	fflush(stdout);
	printf("figure jobs.%s_%uk.mib %.1f MiB\n", name, count / 1000, settled_memory(&a));
	fflush(stdout);
	client_close(&c);
	agent_end(&a);
}

int main(int argc, char **argv)
{
	if (argc < 3 || sodium_init() < 0 || mkdir(argv[2], 0700) != 0) {
		fputs("usage: bench-queued WITAN NEW-DIRECTORY [COUNT]\n", stderr);
		return 64;
	}
	for (int i = 0; i < 2; i++) {
		keys = i == 1;
		measure(argv[1], argv[2], argc > 3 ? (uint32_t)atoi(argv[3]) : COUNT);
	}
	return 0;
}
