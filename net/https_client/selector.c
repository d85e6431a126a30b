/* The given addresses are tried and then the learned ones, with overlap as in Happy Eyeballs (RFC 8305). The first that is
 * ready wins. If none is, one that responds will do: `status` and `confirm-loss` need no director. */
#include "net/https_client/selector.h"

#include <stdio.h>

#include "core/base/text.h"
#include "core/os/clock.h"

/* The head start of an address over the next one. */
#define STAGGER_US 500000u
/* How long requests may go without a response before the scheduler is checked. */
#define CHECK_INTERVAL_US 2000000u
/* One check may just fall into an election. */
#define NOT_READY_CHECKS_MAX 2u

static void add_address(struct selector *s, const char **order, const char *address,
			const char *preferred)
{
	uint32_t at = s->count++;

	for (; at > 0 && !strcmp(address, preferred); at--)
		order[at] = order[at - 1];
	order[at] = address;
}

void selector_init(struct selector *s, CURLM *multi, const struct remote_config *config)
{
	const char *order[SELECTOR_PROBES_MAX];

	*s = (struct selector){0};
	for (uint32_t i = 0; i < config->addresses.count; i++)
		add_address(s, order, config->addresses.items[i], config->preferred);
	for (uint32_t i = 0; i < config->learned.count && !config->inspect; i++)
		if (!remote_addresses_contain(&config->addresses, config->learned.items[i]))
			add_address(s, order, config->learned.items[i], config->preferred);
	for (uint32_t i = 0; i < s->count; i++)
		probe_init(&s->probes[i], multi, config, order[i]);
}

void selector_fini(struct selector *s)
{
	for (uint32_t i = 0; i < s->count; i++)
		probe_fini(&s->probes[i]);
}

static struct probe *find_probe(struct selector *s, enum probe_state state)
{
	for (uint32_t i = 0; i < s->count; i++)
		if (s->probes[i].state == state)
			return &s->probes[i];
	return NULL;
}

static void reset_probes(struct selector *s)
{
	for (uint32_t i = 0; i < s->count; i++)
		probe_reset(&s->probes[i]);
}

/* An untrusted certificate is reported alone: it is what keeps the user from a running server. A
 * learned address, though, may just have passed to another machine. */
static int describe_failures(const struct selector *s, char error[RPC_ERROR_MAX])
{
	error[0] = '\0';
	for (uint32_t i = 0; i < s->count; i++) {
		const struct probe *p = &s->probes[i];

		if (p->code == EXIT_CONFIG &&
		    remote_addresses_contain(&p->config->addresses, p->endpoint.address)) {
			memcpy(error, p->error, RPC_ERROR_MAX);
			return EXIT_CONFIG;
		}
		text_append(error, RPC_ERROR_MAX, "%s%s", i > 0 ? "; " : "", p->error);
	}
	return EXIT_UNAVAILABLE;
}

static int choose(struct selector *s, uint64_t now_us, char error[RPC_ERROR_MAX])
{
	const bool running = find_probe(s, PROBE_RUNNING) != NULL;

	s->chosen = find_probe(s, PROBE_READY);
	if (!s->chosen && running && now_us < s->next_us)
		return EXIT_OK;
	if (!s->chosen && s->started < s->count) {
		probe_start(&s->probes[s->started++]);
		s->next_us = now_us + (s->started < s->count ? STAGGER_US : CHECK_INTERVAL_US);
		return EXIT_OK;
	}
	if (!s->chosen)
		s->chosen = find_probe(s, PROBE_NOT_READY);
	if (!s->chosen)
		return running ? EXIT_OK : describe_failures(s, error);
	reset_probes(s);
	s->next_us = now_us + CHECK_INTERVAL_US;
	return EXIT_OK;
}

/* A long poll cannot tell a quiet job from a scheduler that has hung or is cut off. */
static int monitor(struct selector *s, bool waiting, uint64_t now_us, char error[RPC_ERROR_MAX])
{
	struct probe *chosen = s->chosen;

	if (chosen->state == PROBE_FAILED) {
		memcpy(error, chosen->error, RPC_ERROR_MAX);
		return EXIT_UNAVAILABLE;
	}
	if (chosen->state == PROBE_READY) {
		reset_probes(s);
		s->not_ready_checks = 0;
		s->suspect = false;
	}
	if (find_probe(s, PROBE_READY)) {
		snprintf(error, RPC_ERROR_MAX, "%s has lost contact with the director",
			 chosen->endpoint.address);
		return EXIT_UNAVAILABLE;
	}
	if (chosen->state == PROBE_NOT_READY) {
		probe_reset(chosen);
		s->not_ready_checks++;
		for (uint32_t i = 0; i < s->count; i++)
			if (&s->probes[i] != chosen && s->not_ready_checks >= NOT_READY_CHECKS_MAX)
				probe_start(&s->probes[i]);
	}
	if ((waiting || s->suspect) && now_us >= s->next_us) {
		probe_start(chosen);
		s->next_us = now_us + CHECK_INTERVAL_US;
	}
	return EXIT_OK;
}

int selector_update(struct selector *s, bool waiting, char error[RPC_ERROR_MAX])
{
	for (uint32_t i = 0; i < s->count; i++)
		probe_update(&s->probes[i]);
	return s->chosen ? monitor(s, waiting, clock_now_us(), error)
			 : choose(s, clock_now_us(), error);
}

void selector_note_response(struct selector *s, int code)
{
	s->suspect = s->suspect || code == EXIT_NO_DIRECTOR || code == EXIT_TIMEOUT;
	if (!s->suspect)
		s->next_us = clock_now_us() + CHECK_INTERVAL_US;
}
