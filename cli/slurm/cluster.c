/* The connection and its retries. */
#include "cli/slurm/cluster.h"

#include <errno.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "cli/base/clock.h"
#include "cli/base/fail.h"
#include "cli/base/retry.h"
#include "cli/base/settings.h"
#include "cli/client/failover.h"
#include "cli/client/item_list.h"
#include "cli/client/known_schedulers.h"
#include "cli/client/target.h"
#include "cli/slurm/runtime/protocol.h"
#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "core/os/fd.h"
#include "sched/shared/api/column_reader.h"
#include "sched/shared/job/spec/spec.h"
#include "sched/shared/proto/exec/job_token.h"

#define USER_CACHE_SIZE 251u
/* A new time limit may wait twice for a worker's confirmation, and holds up the others in its list. */
#define SET_RESPONSE_MS 10000

static struct config config;

/* In a job on a worker with a job key, unless variables name a login or a local node. */
static void use_job_login(struct target *target)
{
	const char *path = getenv(SLURM_LOGIN_FILE_VARIABLE);
	struct remote_config *remote = &target->remote;
	char line[2 * JOB_KEY_FILE_MAX];

	if (target_overriding_variable() && (!target->origin || remote->token[0]))
		return;
	if (!path || !read_file_string(path, line, sizeof(line)))
		return;
	const struct words words = words_split(line, " \t\r\n");
	const char *problem = line;

	*target = (struct target){.origin = JOB_KEY_FILE};
	if (is_job_token(bytes_str(line)))
		problem = remote_addresses_parse(words.count > 1 ? words.items[1] : "",
						 &remote->addresses);
	if (!problem && words.count > 2 &&
	    !remote_fingerprint_parse(words.items[2], remote->fingerprint))
		problem = "its third word is not a fingerprint";
	if (is_job_token(bytes_str(line)) && words.count > 3)
		problem = "it has more than one key, or spaces among its addresses";
	if (problem)
		exit(slurm_fail("cannot use " JOB_KEY_FILE " on this worker: %s", problem));
	snprintf(remote->token, sizeof(remote->token), "%s", words.items[0]);
	known_schedulers_load(remote);
}

static void suggest_job_key(void)
{
	if (getenv(SLURM_ALLOCATION_VARIABLE))
		print_notice("in a job, this works without a login if the worker can "
			     "read " JOB_KEY_FILE);
}

struct client *slurm_client(void)
{
	static const struct command command = {.name = "slurm", .settings = SETTINGS_CLIENT};
	static bool is_ready;
	static struct target target;
	static struct client client;
	char error[CONFIG_ERROR_MAX];
	struct word_list rest = {0};

	if (is_ready)
		return &client;
	is_ready = true;
	if (target_resolve(&command, &(struct target_flags){0}, &target) != EXIT_OK)
		exit(1);
	use_job_login(&target);
	config_init(&config);
	const int code =
		target.origin ? EXIT_OK : settings_load(&config, &command, 0, NULL, &rest, error);

	free(rest.words);
	if (code != EXIT_OK) {
		slurm_fail("%s", error);
		suggest_job_key();
		exit(1);
	}
	client = (struct client){
		.fd = -1, .lazy_config = &config, .remote = target.origin ? &target.remote : NULL};
	return &client;
}

static struct bytes keep(struct bytes data)
{
	return bytes_of(slurm_copy(data), data.len);
}

static struct rpc_response local_failure(int code, const char *message)
{
	return (struct rpc_response){.code = (uint8_t)code, .error = keep(bytes_str(message))};
}

/* Connect again if the node has restarted. */
static int ensure_connected(struct client *c)
{
	if (c->fd >= 0)
		return EXIT_OK;
	client_close(c);
	return client_connect(c, &config);
}

static struct rpc_response try_once(enum rpc_method method, struct bytes arguments, int timeout_ms)
{
	struct client *c = slurm_client();
	const int code = ensure_connected(c);
	struct rpc_response response;
	uint64_t id = 0;

	if (code != EXIT_OK)
		return local_failure(code, c->error);
	const uint64_t sent = client_send(c, method, id_none, arguments);

	if (!sent)
		return local_failure(c->error_code, c->error);
	while (id != sent)
		if (!client_receive(c, timeout_ms, &id, &response))
			return local_failure(EXIT_UNAVAILABLE,
					     c->fd < 0 ? c->error
						       : "the director does not respond");
	response.body = keep(response.body);
	response.error = keep(response.error);
	return response;
}

/* Every submission has an idempotency key among its arguments. The job actions need none: they are stop
 * and resume, which are idempotent, and abort, after which a job of one step cannot run again. */
static bool may_repeat(enum rpc_method method)
{
	return method == RPC_SUBMIT || method == RPC_JOB_ACTION || failover_may_repeat(method);
}

static struct rpc_response repeat(enum rpc_method method, struct bytes arguments, int timeout_ms)
{
	struct retry retry = retry_within(RETRY_REQUEST, timeout_ms);

	for (;;) {
		const int64_t left_ms = retry.deadline_ms - monotonic_ms();
		const int wait_ms = method == RPC_JOB_SET
					    ? SET_RESPONSE_MS
					    : (int)MAX(MIN(left_ms, timeout_ms / 2), 1000);
		const struct rpc_response response = try_once(method, arguments, wait_ms);
		const bool is_refused = response.code == EXIT_NO_DIRECTOR &&
					response.kind != RPC_ERROR_OUTCOME_UNKNOWN;

		if (!client_is_retryable(response.code) || (!may_repeat(method) && !is_refused))
			return response;
		if (!retry_wait(&retry))
			return response;
	}
}

struct rpc_response slurm_try(enum rpc_method method, struct bytes arguments, int timeout_ms)
{
	if (!slurm_client()->key[0])
		failover_use_key(slurm_client(), method);
	const struct rpc_response response = repeat(method, arguments, timeout_ms);

	slurm_client()->key[0] = '\0';
	return response;
}

static struct rpc_response try_list(struct client *c, enum rpc_method method,
				    struct bytes arguments)
{
	(void)c;
	return slurm_try(method, arguments, SLURM_RETRY_MS);
}

void slurm_try_each(const struct pipeline *requests)
{
	item_list_call_with(requests, slurm_client(), try_list);
}

void slurm_exit_after(const struct rpc_response *response)
{
	/* After any other first line, batchspawner takes its running job for ended. */
	if (client_is_retryable(response->code) && !strcmp(program_invocation_short_name, "squeue"))
		fputs("slurm_load_jobs error: Unable to contact slurm controller\n", stderr);
	slurm_fail("%s", slurm_copy(response->error));
	if (response->code == EXIT_DENIED && !slurm_client()->remote)
		suggest_job_key();
	if (strstr(slurm_copy(response->error), "job's token"))
		print_notice("to use a saved login instead, unset " SLURM_LOGIN_FILE_VARIABLE);
	exit(1);
}

static void decode_table(struct bytes listing, struct table *out)
{
	if (table_decode(listing, out) != OK)
		exit(slurm_fail(BAD_RESPONSE_MESSAGE));
}

bool slurm_read_table(enum rpc_method method, struct bytes arguments, struct table *out)
{
	return slurm_response_table(slurm_try(method, arguments, SLURM_RETRY_MS), out);
}

bool slurm_response_table(struct rpc_response response, struct table *out)
{
	if (response.kind == RPC_ERROR_NOT_FOUND)
		return false;
	if (response.code != EXIT_OK)
		slurm_exit_after(&response);
	decode_table(response.body, out);
	return true;
}

[[noreturn]] static void exit_after_error(const struct client *c, int code)
{
	slurm_exit_after(
		&(struct rpc_response){.code = (uint8_t)code, .error = bytes_str(c->error)});
}

void slurm_read_pages(const struct pages *request, struct table *out)
{
	struct retry retry = retry_within(RETRY_REQUEST, SLURM_RETRY_MS);
	struct client *c = slurm_client();
	struct bytes listing = {0};
	int code;

	do {
		struct pages pages = *request;

		pages.timeout_ms = SLURM_RETRY_MS / 2;
		code = ensure_connected(c);
		if (code == EXIT_OK)
			code = pages_read_all(&pages, c, &listing);
	} while (client_is_retryable(code) && retry_wait(&retry));
	if (code != EXIT_OK)
		exit_after_error(c, code);
	decode_table(keep(listing), out);
}

bool slurm_read_page(struct pages *pages, struct table *out)
{
	struct retry retry = retry_within(RETRY_REQUEST, SLURM_RETRY_MS);
	struct client *c = slurm_client();
	int code;

	pages->timeout_ms = SLURM_RETRY_MS / 2;
	do {
		c->error_kind = RPC_ERROR_OTHER;
		code = ensure_connected(c);
		if (code == EXIT_OK)
			code = pages_next(pages, c, out);
	} while (client_is_retryable(code) && retry_wait(&retry));
	if (code != EXIT_OK && c->error_kind != RPC_ERROR_NOT_FOUND &&
	    c->error_kind != RPC_ERROR_UNSUPPORTED)
		exit_after_error(c, code);
	return code == EXIT_OK;
}

const char *slurm_cell_text(const struct table *table, uint32_t row, const struct column *column)
{
	const struct bytes text = column_read(table, row, column).text;

	return text.len > 0 ? slurm_copy(text) : "";
}

uint64_t slurm_cell_number(const struct table *table, uint32_t row, const struct column *column)
{
	return column_read(table, row, column).number;
}

uint32_t slurm_cell_gpus(const struct table *table, uint32_t row, const struct column *column)
{
	return slurm_gpus_of(column_read(table, row, column));
}

uint32_t slurm_gpus_of(struct listing_cell resources)
{
	struct listing_cell item;
	uint32_t gpus = 0;

	while (listing_list_next(&resources, &item))
		if (bytes_strip_prefix(&item.text, BYTES(RESOURCE_GPU "=")))
			(void)slurm_parse_number(slurm_copy(item.text), &gpus);
	return gpus;
}

/* A listing asks for the same few many times. */
const char *slurm_user_name(uint32_t uid)
{
	static struct cached_name {
		char *name;
		uint32_t uid;
	} cache[USER_CACHE_SIZE];
	struct cached_name *slot = &cache[uid % USER_CACHE_SIZE];

	if (!slot->name || slot->uid != uid) {
		const struct passwd *user = getpwuid(uid);

		free(slot->name);
		slot->name = must_strdup(user ? user->pw_name : slurm_decimal(uid));
		slot->uid = uid;
	}
	return slurm_copy(bytes_str(slot->name));
}

void slurm_read_caller(struct principal *out)
{
	const struct rpc_response response =
		slurm_try(RPC_WHOAMI, RPC_NO_ARGUMENTS, SLURM_RETRY_MS);
	struct whoami_response self;

	if (response.code != EXIT_OK)
		slurm_exit_after(&response);
	if (whoami_response_decode(response.body, &self) != OK)
		exit(slurm_fail(BAD_RESPONSE_MESSAGE));
	*out = self.principal;
}

bool slurm_user_name_fits(const char *name)
{
	return strlen(name) < sizeof(((struct listing_query *)NULL)->user);
}

/* Programs pass $USER to mean the caller, whose login may have another name. */
const struct principal *slurm_select_user(const char *name, struct listing_query *query)
{
	static struct principal caller;

	if (name && strcmp(name, slurm_user_name(getuid())) != 0) {
		const struct passwd *user = getpwnam(name);

		if (!slurm_user_name_fits(name))
			exit(slurm_fail("Invalid user %s: the name is too long", name));
		snprintf(query->user, sizeof(query->user), "%s", name);
		query->has_uid = user && !slurm_client()->remote;
		query->uid = query->has_uid ? user->pw_uid : 0;
		return NULL;
	}
	slurm_read_caller(&caller);
	const char *known_as = caller.account[0] ? caller.account : caller.name;

	snprintf(query->user, sizeof(query->user), "%s",
		 known_as[0] ? known_as : slurm_decimal(caller.uid));
	query->has_uid = !caller.name[0];
	query->uid = query->has_uid ? caller.uid : 0;
	return &caller;
}
