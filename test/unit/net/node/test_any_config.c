/* Property: any settings and environment are either refused with a message, or give a node that
 * starts, polls its providers, reloads and stops without failing an assertion.
 *
 * Values are drawn from the settings table, so new settings are covered. No effect is executed.
 * `test_any_config FIRST COUNT` runs other seeds, and prints each seed and value. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/rng.h"
#include "core/proto/fetch.h"
#include "core/proto/rpc.h"
#include "net/node/node.h"
#include "net/transport/frame.h"

#define TEXT_MAX      (128u << 10) /* Linux's limit on one environment variable */
#define VARIABLES_MAX 64u
#define TURNS         30u
#define CLIENT_CONN   1u
#define PICK(array)   ((array)[rng_below(&rng, sizeof(array) / sizeof((array)[0]))])

static uint64_t first_seed = 1, seed_count = 500;
static bool verbose;
static struct rng rng;
static char *variables[VARIABLES_MAX];
static uint32_t variable_count;
static struct node *node;
static struct outbox *outbox;
static uint64_t now_us, api_requests;

/* ---- values ---- */

/* A plausible or malformed word, often padded to about `limit` bytes or repeated as a list. */
static void random_text(char out[TEXT_MAX], uint64_t limit)
{
	static const char *const words[] = {
		"",        " ",         ",",          "=",
		"a",       "a=b",       "a=",         "a=b,",
		"a=b,,c",  "/",         "/a",         "/a/",
		"//a",     "/../a",     "../a",       "%s%n",
		"\"",      "\n",        "\xff",       "true",
		"no",      "own",       "file:/a",    "us-east-1",
		"http://", "https://a", "http://[",   "http://localhost",
		"0.0.0.0", "::",        "127.0.0.1",  "127.0.0.2:65535",
		"[::1]:1", "fe80::1%1", "::ffff:0:0", "224.0.0.1",
		"ff02::1", "::/0",      "a:65535",    "_a._tcp.b"};
	const uint64_t lengths[] = {limit - 1, limit, limit + 1, rng_below(&rng, limit + 1)};
	const char *word = PICK(words);
	size_t len = strlen(word), target = PICK(lengths) % TEXT_MAX;
	uint64_t shape = rng_below(&rng, 4);

	memcpy(out, word, len + 1);
	if (shape == 0 && len < target) {
		memset(out + len, PICK("aaa1/ .\"\xff"), target - len);
		out[target] = '\0';
	}
	while (shape == 1 && len + 1 + strlen(word) <= target)
		len += (size_t)sprintf(out + len, ",%s", word);
}

static void random_value(const struct setting *setting, char out[TEXT_MAX])
{
	if (setting->choices) {
		size_t count = 0;

		while (setting->choices[count])
			count++;
		snprintf(out, TEXT_MAX, "%s", setting->choices[rng_below(&rng, count)]);
	} else if (setting->type == TYPE_NUMBER || setting->type == TYPE_SIZE) {
		const uint64_t min = setting->min, max = setting->max;
		const uint64_t numbers[] = {min - 1, min,     min + 1,
					    max,     max + 1, rng_between(&rng, min, max)};

		snprintf(out, TEXT_MAX, "%" PRIu64, PICK(numbers));
	} else {
		random_text(out, setting->size - 1);
	}
}

/* Invents a value for whichever variable the node reads. */
static const char *random_variable(const char *name)
{
	static const uint64_t limits[] = {128, CONFIG_PATH_MAX, FETCH_VALUE_MAX, FETCH_REQUEST_MAX,
					  TEXT_MAX - 2};
	static char text[TEXT_MAX];

	if (rng_below(&rng, 2))
		return NULL;
	random_text(text, PICK(limits));
	if (verbose)
		print_message("  %s=%.60s (%zu bytes)\n", name, text, strlen(text));
	assert_true(variable_count < VARIABLES_MAX);
	variables[variable_count] = strdup(text);
	return variables[variable_count++];
}

/* Try many changes, and keep those that pass validation. */
static void mutate_config(struct config *config)
{
	static struct config changed;
	static char value[TEXT_MAX];

	for (uint64_t n = rng_below(&rng, 300); n > 0; n--) {
		const struct setting *setting =
			config_setting((enum setting_id)rng_below(&rng, SETTING_COUNT));
		char error[CONFIG_ERROR_MAX] = "";

		changed = *config;
		if (rng_below(&rng, 2)) /* replace a list instead of appending to it */
			changed.origin[setting->id] = ORIGIN_DEFAULT;
		random_value(setting, value);
		if (config_set(&changed, setting->name, value, ORIGIN_ENVIRONMENT, error) != OK ||
		    config_check(&changed, error) != OK) {
			assert_string_not_equal(error, "");
			continue;
		}
		*config = changed;
		if (verbose)
			print_message("  %s=%.60s (%zu bytes)\n", setting->name, value,
				      strlen(value));
	}
}

static void random_config(struct config *config)
{
	static const char *const selectors[][2] = {
		{"WITAN_AWS_TAGS=a=b", "WITAN_AZURE_TAGS=a=b"},
		{"WITAN_AWS_SERVICE=a", "WITAN_AZURE_SCALE_SET=a"},
	};
	const char *const environment[] = {
		"WITAN_DISCOVERY=multicast,aws,gcp,azure,kubernetes,exec",
		"WITAN_DISCOVERY_EXEC=/a",
		"WITAN_GCP_LABELS=a=b",
		"WITAN_AWS_REGION=us-east-1",
		"WITAN_BOOTSTRAP_EXPECT=1",
		rng_below(&rng, 2) ? "WITAN_KUBERNETES_SERVICE=a" : "WITAN_KUBERNETES_PODS=a=b",
		NULL,
	};
	const char *const *pair = PICK(selectors);
	char error[CONFIG_ERROR_MAX];

	config_init(config);
	assert_int_equal(config_parse_env(config, environment, error), OK);
	assert_int_equal(
		config_parse_env(config, (const char *const[]){pair[0], pair[1], NULL}, error), OK);
	mutate_config(config);
}

/* ---- the node's surroundings ---- */

static enum err read_nothing(void *self, const char *file, struct buffer *out)
{
	(void)self;
	(void)file;
	(void)out;
	return ERR_NOT_FOUND;
}

static enum err list_nothing(void *self, const char *directory,
			     void (*visit)(void *context, const char *name), void *context)
{
	(void)self;
	(void)directory;
	(void)visit;
	(void)context;
	return OK;
}

static void step(struct event event)
{
	event.now_us = event.wall_us = now_us;
	node_step(node, &event, outbox);
}

/* witan-fetch must accept the request. The reply usually lets the provider continue. */
static void answer_fetch(const struct effect *effect)
{
	static const uint32_t statuses[] = {200, 200, 200, 200, 200, 200, 400, 403, 404};
	struct fetch_response response = {.status = PICK(statuses)};
	struct buffer strings, values, body;
	struct fetch_request request;
	struct pack p;

	buffer_init(&strings, FRAME_MAX);
	buffer_init(&values, FRAME_MAX);
	buffer_init(&body, FRAME_MAX);
	assert_int_equal(fetch_request_decode(effect->fetch.body, &strings, &request), OK);
	api_requests += !request.no_proxy;
	pack_init(&p, &values);
	for (uint32_t i = 0; i < request.path_count; i++)
		fetch_value_encode(&p, i,
				   bytes_str(request.paths[i][0] == '@' ? "Google" : "3600"));
	assert_int_equal(pack_end(&p), OK);
	assert_int_equal(
		fetch_response_encode(&response, request.path_count, buffer_bytes(&values), &body),
		OK);
	step((struct event){.kind = EVENT_FETCHED,
			    .fetched = {effect->fetch.token, buffer_bytes(&body)}});
	buffer_fini(&strings);
	buffer_fini(&values);
	buffer_fini(&body);
}

static void complete(const struct effect *effect)
{
	if (effect->kind == EFFECT_FETCH)
		answer_fetch(effect);
	else if (effect->kind == EFFECT_RESOLVE)
		step((struct event){
			.kind = EVENT_RESOLVED,
			.resolved = {.token = effect->resolve.token, .err = ERR_NOT_FOUND}});
	else if (effect->kind == EFFECT_READ)
		step((struct event){.kind = EVENT_READ,
				    .read = {.token = effect->disk.token, .err = ERR_NOT_FOUND}});
	else if (effect->kind >= EFFECT_APPEND && effect->kind <= EFFECT_RENAME &&
		 effect->disk.token)
		step((struct event){.kind = EVENT_DISK, .disk.token = effect->disk.token});
}

static void run_turns(void)
{
	for (uint32_t turn = 0; turn < TURNS; turn++) {
		struct outbox *pending = outbox;

		outbox = outbox_open();
		for (size_t i = 0; i < outbox_count(pending); i++)
			complete(outbox_at(pending, i));
		outbox_close(pending);
		now_us += rng_below(&rng, 800000);
		step((struct event){.kind = EVENT_WAKE});
		node_turn(node, now_us, now_us, outbox);
	}
}

static void send_request(uint8_t method)
{
	struct buffer body, wire;

	buffer_init(&body, FRAME_MAX);
	buffer_init(&wire, FRAME_MAX);
	assert_int_equal(rpc_request_encode(&(struct rpc_request){.method = method}, &body), OK);
	const struct frame frame = {.type = FRAME_REQUEST, .body = buffer_bytes(&body)};
	assert_int_equal(frame_encode(&frame, &wire), OK);
	step((struct event){.kind = EVENT_INPUT,
			    .stream = {.conn = CLIENT_CONN, .body = buffer_bytes(&wire)}});
	buffer_fini(&body);
	buffer_fini(&wire);
}

/* ---- the property ---- */

static void run_node(struct config *config)
{
	static struct config updated;
	struct config_changes changes;

	outbox = outbox_open();
	run_turns();
	step((struct event){.kind = EVENT_ACCEPTED,
			    .stream = {.conn = CLIENT_CONN, .listener = LISTENER_LOCAL}});
	send_request(RPC_STATUS);
	send_request(RPC_DISCOVERY);
	random_config(&updated);
	config_reload(config, &updated, &changes);
	step((struct event){.kind = EVENT_SIGNAL, .signal = SIGNAL_RELOAD});
	run_turns();
	step((struct event){.kind = EVENT_SIGNAL, .signal = SIGNAL_STOP});
	node_close(node);
	outbox_close(outbox);
}

static void no_value_reaches_an_assertion(void **state)
{
	static struct config config;
	const uint8_t key[32] = {1};
	const struct disk_reader disk = {.read = read_nothing, .list = list_nothing};
	struct identity identity;
	struct keyring keyring;
	uint64_t started = 0;

	(void)state;
	identity_from_seed(&identity, key);
	assert_int_equal(keyring_init(&keyring, "test", key), OK);
	for (uint64_t seed = first_seed; seed < first_seed + seed_count; seed++) {
		char error[200] = "", root[CONFIG_PATH_MAX + 1];

		if (verbose)
			print_message("seed %" PRIu64 "\n", seed);
		rng_init(&rng, seed);
		random_config(&config);
		if (!config.name[0]) /* the agent substitutes the host name */
			strcpy(config.name, "host");
		config_data_dir(&config, root);
		now_us = 1000000;
		const struct node_options options = {
			.config = &config,
			.identity = &identity,
			.keyring = &keyring,
			.disk = &disk,
			.environment = random_variable,
			.seed = seed,
			.now_us = now_us,
			.root = root,
			.addr = addr_v4(127, 0, 0, 1, (uint16_t)config.private_port),
		};
		if (node_open(&options, &node, error) == OK) {
			run_node(&config);
			started++;
		} else {
			assert_string_not_equal(error, "");
		}
		while (variable_count > 0)
			free(variables[--variable_count]);
	}
	/* The generator must get past validation. */
	assert_true(started >= seed_count / 2);
	assert_true(api_requests >= seed_count / 2);
}

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(no_value_reaches_an_assertion)};

	verbose = argc == 3;
	if (verbose) {
		first_seed = strtoull(argv[1], NULL, 10);
		seed_count = strtoull(argv[2], NULL, 10);
	}
	if (sodium_init() < 0)
		return 1;
	return cmocka_run_group_tests(tests, NULL, NULL);
}
