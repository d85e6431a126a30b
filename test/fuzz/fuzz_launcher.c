/* The launcher's messages and checks. No input passes under a key that never signed it. The input
 * is also signed as a description, to reach the code behind the signature. */
#include <sodium.h>
#include <stdlib.h>

#include "core/base/must.h"
#include "core/proto/identity.h"
#include "sched/shared/proto/exec/exec_strings.h"
#include "sched/shared/proto/exec/owner_cache.h"
#include "sched/worker/hook_environment.h"
#include "sched/worker/hook_record.h"
#include "sched/worker/job_environment.h"
#include "sched/worker/launcher/check.h"
#include "sched/worker/launcher/name_services.h"
#include "sched/worker/launcher/shell_words.h"
#include "sched/worker/launcher/subordinate_ids.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const uint8_t ca_secret[32] = {7};
static struct launch_policy policy;

static void check_signed(struct bytes description)
{
	const struct job_host host = {.name = "w", .path = "/bin", .home = "/", .lang = "C"};
	struct launch_ticket ticket = {.expires_s = 2};
	struct buffer signature, order, env;
	struct checked_launch launch;

	buffer_init(&signature, LAUNCH_TICKET_MAX);
	buffer_init(&order, 2 * (size_t)KEEPER_FRAME_MAX);
	buffer_init(&env, 2 * (size_t)KEEPER_FRAME_MAX);
	launch_digest(description, ticket.digest);
	must(launch_ticket_sign(&ticket, ca_secret, policy.trust.ca_key, &signature) == OK);
	must(launch_order_encode(&(struct launch_order){.ticket = buffer_bytes(&signature),
							.description = description},
				 &order) == OK);
	if (launch_check_order(&policy, buffer_bytes(&order), 1, &launch) == NULL) {
		free(exec_command_decode(launch.assignment.command, &launch.assignment.options, 0));
		job_environment_build(&host, &launch.assignment, launch.order.epoch, "/", &env);
		free(exec_strings_decode(buffer_bytes(&env), 0));
	}
	buffer_fini(&signature);
	buffer_fini(&order);
	buffer_fini(&env);
}

static void check_subordinate_ids(struct bytes text)
{
	const struct subordinate_query query = {
		.account = "a", .ranges = text, .reserved.kind = RESERVED_IDS_AUTO};
	const struct name_services services = name_services_parse(text);
	struct subordinate_range range;

	if (subordinate_ids_find(&query, &range) == NULL && range.ids.count > 0)
		must(range.ids.first >= 1000 &&
		     range.ids.first + range.ids.count > range.ids.first);
	must(services.directory.len + services.subid.len <= text.len);
}

static void check_hooks(struct bytes input)
{
	AUTO_BUFFER environment = BUFFER_INIT(HOOK_ENVIRONMENT_MAX);
	struct launch_ticket ticket;
	struct hook_record record;
	struct hook_order order;
	struct hook_job job;

	if (hook_order_decode(input, &order) == OK)
		must(launch_check_hook(&policy, &order, 1, &ticket) != NULL);
	if (hook_record_decode(input, &record) == OK)
		must_ok(hook_job_decode(record.job, &job));
	if (hook_job_decode(input, &job) != OK)
		return;
	must(launch_description_decode(input, &(struct assignment){0}) != OK);
	hook_environment_build(&job, "prolog", "w", &environment);
	for (const char *line = (const char *)environment.data; *line;
	     line = strchr(line, '\n') + 1)
		must(strncmp(line, "WITAN_", 6) == 0);
}

static void check_shell_words(struct bytes input)
{
	char *command = strndup((const char *)input.data, input.len);
	struct shell_words words = {.rest = command};
	const char *before = command;

	for (struct shell_word word; shell_words_next(&words, &word); before = words.rest)
		must(strlen(word.text) <= (size_t)(words.rest - before) && words.rest > before);
	free(command);
}

/* Root makes a path of the name. */
static void check_cache_name(struct bytes input)
{
	struct owner_cache_name name = {""};

	if (input.len == 0 || input.len >= sizeof(name.s))
		return;
	memcpy(name.s, input.data, input.len);
	if (owner_cache_parse(name.s, NULL))
		must(strpbrk(name.s, "/.") == NULL);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct bytes input = bytes_of(data, size);
	struct launcher_request request;
	struct launcher_reply reply;
	struct launcher_trust trust;
	struct checked_launch launch;
	struct identity ca;

	if (sodium_is_zero(policy.trust.ca_key, sizeof(policy.trust.ca_key))) {
		must(sodium_init() >= 0);
		identity_from_seed(&ca, ca_secret);
		memcpy(policy.trust.ca_key, ca.public_key, sizeof(ca.public_key));
	}
	must(launch_check_order(&policy, input, 1, &launch) != NULL);
	if (launcher_request_decode(input, &request) == OK)
		must(launch_check_order(&policy, request.order, 1, &launch) != NULL);
	if (launcher_reply_decode(input, &reply) == OK)
		must(strlen(reply.reason) < sizeof(reply.reason));
	if (launcher_trust_parse(input, &trust) == OK)
		must(strlen(launcher_trust_text(&trust).s) == size);
	if (launch_description_decode(input, &launch.assignment) == OK)
		check_signed(input);
	check_subordinate_ids(input);
	check_hooks(input);
	check_shell_words(input);
	check_cache_name(input);
	return 0;
}
