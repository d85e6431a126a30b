/* Verifies membership and ports from a machine that has just joined. */
#include "cli/doctor/join_check.h"

#include <stdio.h>
#include <string.h>

#include "cli/base/fail.h"
#include "cli/doctor/port_check.h"
#include "cli/format/listing_reader.h"
#include "cli/setup/address.h"
#include "cli/setup/install.h"
#include "core/proto/node_columns.h"
#include "core/proto/node_info.h"
#include "core/proto/status_values.h"

#define CONNECT_TIMEOUT_MS 5000
#define JOIN_TIMEOUT_MS    20000 /* until both sides count the new member */

struct join_progress {
	const struct join_check *join;
	struct id id; /* of this node */
	uint64_t members;
	uint64_t schedulers;
	char tolerance[128]; /* the SURVIVES cell of the director status */
};

static void read_tolerance(struct join_progress *progress)
{
	struct client client;
	struct bytes status = {0};
	int code = client_open(&client, progress->join->config);

	progress->tolerance[0] = '\0';
	if (code == EXIT_OK)
		code = client_call(&client, RPC_DIRECTOR_STATUS, id_none, RPC_NO_ARGUMENTS,
				   CONNECT_TIMEOUT_MS, &status);
	if (code == EXIT_OK)
		(void)row_text(status, 0, director_columns[DIRECTOR_FAULT_TOLERANCE].name,
			       progress->tolerance, sizeof(progress->tolerance));
	client_close(&client);
}

/* Returns 0 on failure. When both nodes report the same count, the contact has seen this one. */
static uint64_t contact_member_count(const struct join_check *join)
{
	AUTO_BUFFER body = BUFFER_INIT(FRAME_MAX);

	if (remote_call_once(join->ring, join->contact, RPC_STATUS, RPC_NO_ARGUMENTS,
			     CONNECT_TIMEOUT_MS, &body))
		return row_number(buffer_bytes(&body), 0, status_columns[STATUS_MEMBERS].name);
	return 0;
}

static bool is_joined(void *context, struct bytes status)
{
	struct join_progress *progress = context;
	const struct join_check *join = progress->join;

	progress->id = row_id(status, 0, status_columns[STATUS_ID].name);
	progress->members = row_number(status, 0, status_columns[STATUS_MEMBERS].name);
	progress->schedulers = row_number(status, 0, status_columns[STATUS_SCHEDULERS].name);
	if (progress->members < 2 || progress->members != contact_member_count(join))
		return false;
	read_tolerance(progress);
	/* The third scheduler becomes a voter shortly after it has joined. */
	return join->config->role == ROLE_MEMBER ||
	       progress->schedulers < join->failover_schedulers ||
	       fault_tolerance_parse(progress->tolerance) == FAULT_TOLERANCE_REDUNDANT;
}

/* The results for the contact's ports, in the form `8081 tcp ok, 9081 udp tcp ok`. */
struct port_results {
	char text[96];
};

static void add_result(struct port_results *results, uint16_t port, const char *result)
{
	const size_t len = strlen(results->text);

	snprintf(results->text + len, sizeof(results->text) - len, "%s%u %s", len ? ", " : "", port,
		 result);
}

/* Check one gossip port. Prints an error with a hint if it is blocked. */
static int check_view(const struct join_check *join, const struct port_check_local *local,
		      struct remote *remote, struct id contact, enum view view,
		      struct port_results *results)
{
	struct port_check check = port_check_run(local, remote, contact, join->contact, view);
	struct connect_hint hint;

	if (port_check_failure(&check, 0, &hint)) {
		add_result(results, check.peer_addr.port, "blocked");
		printf("checked: %s\n", results->text);
		fflush(stdout);
		return fail(EXIT_UNAVAILABLE, "%s %s. %s", addr_text(check.peer_addr).s,
			    hint.problem, hint.fix);
	}
	add_result(results, check.peer_addr.port, check.udp_checked ? "udp tcp ok" : "tcp ok");
	return EXIT_OK;
}

/* Only a warning: the node works through the connections that it opens itself. */
static bool check_inbound(const struct join_check *join, const struct port_check_local *local,
			  struct remote *remote)
{
	struct connect_hint hint;

	if (port_check_inbound_tcp(remote, local->id, config_advertised(join->config, local->addr),
				   join->is_secure, &hint))
		return true;
	fprintf(stderr, "witan: %s. %s\n", hint.problem, hint.fix);
	return false;
}

/* Check each of the contact's ports that this node needs. */
static int check_ports(const struct join_check *join, struct port_check_local *local)
{
	bool both_schedulers = join->contact_is_scheduler && (join->config->role & ROLE_SCHEDULER);
	AUTO_BUFFER status = BUFFER_INIT(FRAME_MAX);
	struct port_results results = {""};
	struct remote remote;

	enum connect_result result =
		remote_open(&remote, local->ring, local->addr, join->contact, CONNECT_TIMEOUT_MS);
	if (result != CONNECT_OK)
		return fail(EXIT_UNAVAILABLE, "%s", hint_describe_failure(result, join->contact).s);
	add_result(&results, join->contact.port, "tcp ok");
	int code = remote_call(&remote, RPC_STATUS, id_none, RPC_NO_ARGUMENTS, CONNECT_TIMEOUT_MS,
			       &status);
	struct id contact = row_id(buffer_bytes(&status), 0, status_columns[STATUS_ID].name);
	if (code != EXIT_OK)
		fail(code, "cannot get the status of %s: %s", addr_text(join->contact).s,
		     remote.error);
	if (code == EXIT_OK && both_schedulers)
		code = check_view(join, local, &remote, contact, VIEW_SCHEDULERS, &results);
	if (code == EXIT_OK)
		code = check_view(join, local, &remote, contact, VIEW_ALL, &results);
	if (code == EXIT_OK)
		printf("checked %s: %s",
		       check_inbound(join, local, &remote) ? "both ways" : "outbound only",
		       results.text);
	remote_close(&remote);
	return code;
}

static void print_tolerance(const struct join_progress *progress)
{
	printf(" %llu of %llu; ", (unsigned long long)progress->members,
	       (unsigned long long)progress->members);
	if (fault_tolerance_parse(progress->tolerance) == FAULT_TOLERANCE_REDUNDANT)
		printf("survives %s\n", progress->tolerance + strlen(SURVIVES_PREFIX_TOLERATES));
	else if (progress->schedulers < progress->join->failover_schedulers)
		printf("no fail-over yet (needs %u)\n", progress->join->failover_schedulers);
	else
		printf("%s\n", progress->tolerance[0] ? progress->tolerance : "no director yet");
}

int join_check_running_node(const struct join_check *join)
{
	struct join_progress progress = {.join = join};
	struct port_check_local local = {.ring = join->ring};
	struct client client;
	int code = install_wait_for_status(join->config, is_joined, &progress, JOIN_TIMEOUT_MS);

	if (code != EXIT_OK && code != EXIT_TIMEOUT)
		return code;
	code = address_select_or_report(join->config, &local.addr);
	if (code == EXIT_OK && (code = client_open(&client, join->config)) != EXIT_OK)
		fail(code, "%s", client.error);
	if (code != EXIT_OK)
		return code;
	local.node = &client;
	local.id = progress.id;
	code = check_ports(join, &local);
	client_close(&client);
	if (code != EXIT_OK)
		return code;
	printf(".");
	if (progress.members < 2) {
		printf("\n");
		return fail(EXIT_UNAVAILABLE,
			    "the node has not joined after %d s and keeps trying; see `witan "
			    "doctor` and `journalctl -u %s`",
			    JOIN_TIMEOUT_MS / 1000, node_role_name(join->config->role));
	}
	print_tolerance(&progress);
	return EXIT_OK;
}

void join_check_before_start(const struct join_check *join)
{
	struct port_check_local local = {.ring = join->ring};
	char text[PRIVATE_ADDRESS_TEXT_MAX];
	struct connect_hint hint;
	struct remote remote;

	if (address_select(join->config, &local.addr, text) != OK ||
	    remote_open(&remote, join->ring, local.addr, join->contact, CONNECT_TIMEOUT_MS) !=
		    CONNECT_OK)
		return;
	const struct port_check check = port_check_run(
		&local, &remote, remote.channel.peer_hello.id, join->contact, VIEW_ALL);

	for (uint32_t i = 0; port_check_failure(&check, i, &hint); i++)
		fprintf(stderr, "witan: %s %s. %s\n", addr_text(check.peer_addr).s, hint.problem,
			hint.fix);
	remote_close(&remote);
}
