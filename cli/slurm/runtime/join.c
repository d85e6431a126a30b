/* Both sides of a join. join.h has the safety argument. */
#include "cli/slurm/runtime/join.h"

#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/base/clock.h"
#include "cli/base/retry.h"
#include "cli/slurm/options/request.h"
#include "cli/slurm/runtime/account_key.h"
#include "core/os/fd.h"

#define JOIN_TIMEOUT_MS      300000
#define OTHER_PORTS_AFTER_MS 2000 /* until then, the first node is probably still starting */
#define REPLY_TIMEOUT_S      60
#define REPORT_WAIT_MS       10000
#define HEX_SIZE             (2 * crypto_hash_sha256_BYTES + 1)

struct joiner {
	struct slurm_join *join;
	uint8_t key[SLURM_KEY_SIZE];
	struct slurm_account_key account;
	bool is_strict;
	bool lacks_key; /* which the job needs. The node joins only so that the first can report that */
	const char *keyless_peer;  /* the name of such a node, or NULL */
	bool is_proven[STEPS_MAX]; /* by rank */
};

struct addr slurm_join_address(struct addr first, uint32_t choice)
{
	const uint32_t step = 614; /* far from the next jobs' ports, and below the ephemeral ones */

	first.port = (uint16_t)(first.port + choice * step);
	return first;
}

/* --- Proofs --- */

/* Returns false if this node lacks the account's key. */
static bool make_proof(const struct joiner *j, const uint8_t *direction_key,
		       uint8_t out[SLURM_KEY_SIZE])
{
	memset(out, 0, SLURM_KEY_SIZE);
	if (!j->account.path)
		return false;
	crypto_generichash(out, SLURM_KEY_SIZE, direction_key, SLURM_KEY_SIZE, j->account.bytes,
			   SLURM_KEY_SIZE);
	return true;
}

static bool has_proof(const struct joiner *j, const struct slurm_connection *c,
		      const struct slurm_allocation *received)
{
	uint8_t expected[SLURM_KEY_SIZE];

	return make_proof(j, c->receive_key, expected) &&
	       sodium_memcmp(expected, received->proof, sizeof(expected)) == 0;
}

static bool send_allocation(const struct joiner *j, struct slurm_connection *c,
			    enum slurm_message_type type)
{
	struct slurm_allocation *allocation = j->join->allocation;

	(void)make_proof(j, c->send_key, allocation->proof);
	return slurm_send(c, type, j->join->rank, slurm_allocation_encode(allocation));
}

/* Run a step of one task, and return whether its output begins with `expected`. */
static bool step_prints(struct addr address, const uint8_t *key, const struct slurm_step *step,
			const char *expected)
{
	struct slurm_connection c;
	struct slurm_message message;

	if (!slurm_connect(&c, address, key))
		return false;
	slurm_set_timeout(&c, REPLY_TIMEOUT_S);
	if (!slurm_send(&c, SLURM_START, 0, slurm_step_encode(step)))
		return false;
	if (!slurm_receive(&c, &message))
		return false;
	const size_t len = strlen(expected);
	const bool matches = message.type == SLURM_STDOUT && message.body.len >= len &&
			     sodium_memcmp(message.body.data, expected, len) == 0;

	slurm_close(&c);
	return matches;
}

/* Whether a step on that node can read a file. The answer does not reveal its content. */
static bool step_reads(const struct joiner *j, uint32_t rank, const char *path,
		       const uint8_t content[SLURM_KEY_SIZE])
{
	const struct slurm_allocation *allocation = j->join->allocation;
	struct slurm_step step = {.task_count = 1, .directory = "/"};
	char nonce[HEX_SIZE], expected[HEX_SIZE];
	uint8_t bytes[crypto_hash_sha256_BYTES];
	crypto_hash_sha256_state hash;

	randombytes_buf(bytes, sizeof(bytes));
	sodium_bin2hex(nonce, sizeof(nonce), bytes, sizeof(bytes));
	crypto_hash_sha256_init(&hash);
	crypto_hash_sha256_update(&hash, (const uint8_t *)nonce, strlen(nonce));
	crypto_hash_sha256_update(&hash, content, SLURM_KEY_SIZE);
	crypto_hash_sha256_final(&hash, bytes);
	sodium_bin2hex(expected, sizeof(expected), bytes, sizeof(bytes));
	words_add(&step.environment, "PATH=/usr/bin:/bin");
	words_add(&step.command, "/bin/sh");
	words_add(&step.command, "-c");
	words_add(&step.command, "{ printf %s \"$0\"; cat \"$1\"; } 2>/dev/null | sha256sum");
	words_add(&step.command, nonce);
	words_add(&step.command, path);
	return step_prints(allocation->nodes[rank].address, allocation->key, &step, expected);
}

/* A node that lacks the key file may still share the directory in which the job was submitted. */
static bool step_reads_new_file(const struct joiner *j, uint32_t rank)
{
	char *path = slurm_printf("%s/.witan-slurm-XXXXXX", j->join->directory);
	const int fd = mkostemp(path, O_CLOEXEC);
	uint8_t content[SLURM_KEY_SIZE];
	struct stat info;

	if (fd < 0)
		return false;
	randombytes_buf(content, sizeof(content));
	/* Some file systems ignore owners and modes. */
	const bool is_private = fstat(fd, &info) == 0 && slurm_file_is_private(&info);
	const bool is_written = is_private && fd_write_all(fd, bytes_of(content, sizeof(content)));

	close(fd);
	const bool is_read = is_written && step_reads(j, rank, path, content);

	(void)unlink(path);
	return is_read;
}

static bool runs_steps_as_account(const struct joiner *j, uint32_t rank)
{
	return step_reads(j, rank, j->account.path, j->account.bytes) ||
	       step_reads_new_file(j, rank);
}

static int refuse(struct slurm_join *join, uint32_t rank)
{
	join->refusal = slurm_printf(
		"%s has not shown that it can read %s, so it may not take part in the job; "
		"use workers that share that file and run jobs as their submitters, or "
		"set " SLURM_KEY_VARIABLE " to a shared path or to `none`",
		join->allocation->nodes[rank].name, join->payload->key_file.path);
	return slurm_fail("%s", join->refusal);
}

static const char *describe_missing_key(const struct joiner *j)
{
	const struct slurm_key_file *file = &j->join->payload->key_file;

	if (file->problem[0])
		return slurm_printf("it was submitted without a usable key file (%s)",
				    file->problem);
	if (!file->path[0])
		return "it was submitted without a key file";
	return slurm_printf("%s %s %s", getenv("SLURMD_NODENAME"), j->account.lack, file->path);
}

static int refuse_without_key(struct slurm_join *join, const char *cause)
{
	join->refusal = slurm_printf("the job's nodes cannot authenticate each other, because %s; "
				     "set " SLURM_KEY_VARIABLE
				     " to a path that you share with all workers, or to `none` if "
				     "you trust their agents",
				     cause);
	return slurm_fail("%s", join->refusal);
}

/* --- The first node --- */

static void admit(struct joiner *j, struct slurm_connection *peer)
{
	static struct slurm_allocation joining;
	struct slurm_join *join = j->join;
	struct slurm_message message;

	slurm_set_timeout(peer, REPLY_TIMEOUT_S);
	if (!slurm_receive(peer, &message))
		return;
	const uint32_t rank = message.number;
	const bool is_join = message.type == SLURM_JOIN || message.type == SLURM_JOIN_WITHOUT_KEY;

	if (!is_join || rank == 0 || rank >= join->node_count || join->peers[rank].fd >= 0 ||
	    !slurm_allocation_decode(message.body, &joining)) {
		slurm_close(peer);
		return;
	}
	slurm_set_timeout(peer, 0);
	join->peers[rank] = *peer;
	join->allocation->nodes[rank] = joining.nodes[0];
	join->allocation->node_count++;
	j->is_proven[rank] = has_proof(j, peer, &joining);
	join->owes_verdict[rank] = !j->is_proven[rank];
	if (message.type == SLURM_JOIN_WITHOUT_KEY)
		j->keyless_peer = joining.nodes[0].name;
}

static int await_peers(struct joiner *j)
{
	const int64_t deadline_ms = monotonic_ms() + JOIN_TIMEOUT_MS;
	struct slurm_join *join = j->join;
	struct pollfd fds[SLURM_LISTENER_FDS];
	struct slurm_connection peer;

	while (join->allocation->node_count < join->node_count) {
		int timeout_ms = timeout_until(deadline_ms);

		if (timeout_ms <= 0)
			return slurm_fail(
				"only %u of %u nodes have connected to %s; check the firewall",
				join->allocation->node_count, join->node_count,
				addr_text(join->first_address).s);
		const nfds_t count = slurm_listener_prepare(join->listener, fds, &timeout_ms);

		poll(fds, count, timeout_ms);
		slurm_listener_handle(join->listener, fds, j->key);
		while (slurm_listener_take(join->listener, &peer))
			admit(j, &peer);
	}
	/* These began under the payload's key, and must not end as steps. */
	slurm_listener_drop_pending(join->listener);
	return 0;
}

static int answer_peers(const struct joiner *j, bool proven)
{
	const struct slurm_join *join = j->join;

	for (uint32_t rank = 1; rank < join->node_count; rank++)
		if (j->is_proven[rank] == proven &&
		    !send_allocation(j, &join->peers[rank], SLURM_ALLOCATION))
			return slurm_fail("lost %s: %s", join->allocation->nodes[rank].name,
					  strerror(errno));
	return 0;
}

/* Returns its rank, or 0. */
static uint32_t find_unproven_peer(const struct joiner *j)
{
	for (uint32_t rank = 1; rank < j->join->node_count; rank++)
		if (!j->is_proven[rank])
			return rank;
	return 0;
}

/* Unproven peers get the step key first, for the check. If that fails, no other node ever uses it. */
static int lead(struct joiner *j)
{
	if (await_peers(j) != 0)
		return 1;
	if (j->lacks_key)
		return refuse_without_key(j->join, describe_missing_key(j));
	if (j->keyless_peer)
		return refuse_without_key(j->join, slurm_printf("%s does not have the key file %s",
								j->keyless_peer,
								j->join->payload->key_file.path));
	const uint32_t unproven = find_unproven_peer(j);

	randombytes_buf(j->join->allocation->key, SLURM_KEY_SIZE);
	if (answer_peers(j, false) != 0)
		return 1;
	if (unproven && j->is_strict && !runs_steps_as_account(j, unproven))
		return refuse(j->join, unproven);
	return answer_peers(j, true);
}

int slurm_join_receive_verdict(struct slurm_join *join, uint32_t rank)
{
	struct slurm_message message;

	slurm_set_timeout(&join->peers[rank], REPLY_TIMEOUT_S);
	if (!slurm_receive(&join->peers[rank], &message) || message.type != SLURM_VERDICT)
		return slurm_fail("lost %s", join->allocation->nodes[rank].name);
	join->owes_verdict[rank] = false;
	return message.number ? 0 : refuse(join, 0);
}

/* --- The other nodes --- */

static int judge_unproven_first_node(const struct joiner *j)
{
	struct slurm_connection *first = &j->join->peers[0];
	const bool is_accepted = !j->is_strict || runs_steps_as_account(j, 0);

	(void)slurm_send(first, SLURM_VERDICT, is_accepted, BYTES(""));
	if (is_accepted)
		return 0;
	(void)refuse(j->join, 0);
	/* Our exit ends the job, so let the first node write the script's error file and exit. */
	if (first->fd >= 0)
		poll(&(struct pollfd){.fd = first->fd, .events = POLLIN}, 1, REPORT_WAIT_MS);
	return 1;
}

/* Returns false if it should be tried again. A node without the key gets no answer. */
static bool ask_to_join(const struct joiner *j, struct slurm_message *answer)
{
	struct slurm_connection *first = &j->join->peers[0];

	if (j->lacks_key)
		return send_allocation(j, first, SLURM_JOIN_WITHOUT_KEY);
	return send_allocation(j, first, SLURM_JOIN) && slurm_receive(first, answer);
}

static int leave_without_key(const struct joiner *j)
{
	(void)refuse_without_key(j->join, describe_missing_key(j));
	/* Our exit ends the job, so let the first node write the script's error file and exit. */
	poll(&(struct pollfd){.fd = j->join->peers[0].fd, .events = POLLIN}, 1, JOIN_TIMEOUT_MS);
	return 1;
}

static int follow(struct joiner *j)
{
	struct retry retry = retry_within(RETRY_LOCAL, JOIN_TIMEOUT_MS);
	struct slurm_join *join = j->join;
	struct slurm_connection *first = &join->peers[0];
	struct slurm_message message = {0};
	const int64_t start_ms = monotonic_ms();
	uint32_t choice = 0;

	while (!slurm_try_connect(first, slurm_join_address(join->first_address, choice), j->key) ||
	       !ask_to_join(j, &message)) {
		if (!retry_wait(&retry))
			return slurm_fail(
				"cannot connect to the job's first node at %s: %s",
				addr_text(slurm_join_address(join->first_address, choice)).s,
				strerror(errno));
		if (monotonic_ms() - start_ms > OTHER_PORTS_AFTER_MS)
			choice = (choice + 1) % SLURM_PORT_CHOICES;
	}
	if (j->lacks_key)
		return leave_without_key(j);
	if (message.type != SLURM_ALLOCATION ||
	    !slurm_allocation_decode(message.body, join->allocation) ||
	    join->allocation->node_count != join->node_count)
		return slurm_fail("the job's first node runs an incompatible version");
	j->is_proven[0] = has_proof(j, first, join->allocation);
	return j->is_proven[0] ? 0 : judge_unproven_first_node(j);
}

/* Why an agent could have joined instead of a node, or NULL. A first node without a proof may be an
 * agent, and cannot be relied on to warn for the others. */
static const char *find_exposure(const struct joiner *j)
{
	const struct slurm_join *join = j->join;
	const uint32_t peer = join->rank == 0 ? find_unproven_peer(j) : 0;

	if (peer == join->rank || j->is_proven[peer])
		return NULL;
	if (!j->account.path)
		return describe_missing_key(j);
	return slurm_printf(
		"%s does not have the key file %s, has a different one, or does not run jobs as "
		"their submitters",
		join->allocation->nodes[peer].name, join->payload->key_file.path);
}

int slurm_join(struct slurm_join *join)
{
	/* Only the launcher sets this. Without the launcher, the agent controls the job anyway. */
	const bool is_launched = getenv("LOGNAME") != NULL;
	const struct slurm_key_file *file = &join->payload->key_file;
	const bool uses_key = is_launched || file->use == SLURM_KEY_REQUIRED;
	const bool is_protected = is_launched && file->use != SLURM_KEY_DECLINED;
	const bool needs_key =
		is_protected && join->payload->needs_key_file && join->node_count > 1;
	const char *job = getenv("WITAN_JOB");
	struct joiner j = {.join = join};
	const char *error = uses_key ? slurm_account_key_find(file, &j.account) : NULL;

	if (error)
		return slurm_fail("%s", error);
	j.lacks_key = needs_key && !j.account.path;
	j.is_strict = needs_key || j.account.is_shared;
	crypto_generichash(j.key, sizeof(j.key), (const uint8_t *)job, strlen(job),
			   join->payload->key, SLURM_KEY_SIZE);
	const int code = join->rank == 0 ? lead(&j) : follow(&j);

	if (code == 0 && is_protected)
		join->exposure = find_exposure(&j);
	sodium_memzero(&j, sizeof(j));
	return code;
}
