/* `witan join`: add this machine to a cluster.
 *
 * Nothing is written until a member, the contact, has completed a handshake with the invite's key.
 * The command then installs keys and configuration, starts the unit, and verifies membership and
 * ports from this machine. In secure mode the contact is a scheduler, and the keys come from it. */
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "cli/base/files.h"
#include "cli/base/prompt.h"
#include "cli/base/retry.h"
#include "cli/client/remote.h"
#include "cli/cmd/commands.h"
#include "cli/cmd/common.h"
#include "cli/doctor/hints.h"
#include "cli/doctor/port_check.h"
#include "cli/format/listing_reader.h"
#include "cli/setup/address.h"
#include "cli/setup/cluster_store.h"
#include "cli/setup/database_setup.h"
#include "cli/setup/enrol.h"
#include "cli/setup/install.h"
#include "cli/setup/invite_text.h"
#include "cli/setup/key_files.h"
#include "cli/setup/lan_discovery.h"
#include "cli/setup/launcher_trust.h"
#include "cli/setup/member_check.h"
#include "core/base/limits.h"
#include "core/base/must.h"
#include "core/proto/invite.h"
#include "core/proto/node_columns.h"
#include "core/proto/node_info.h"
#include "core/proto/status_values.h"
#include "net/uv/discovery_check.h"

#define CONNECT_TIMEOUT_MS 5000  /* connection and handshake, per address */
#define BEACON_TIMEOUT_MS  20000 /* a joined node sends beacons up to 15 s apart */
#define JOIN_TIMEOUT_MS    20000 /* until both sides count the new member */
#define RETRY_PAUSE_MS     250
#define ADDRESSES_MAX      8u
/* New machines become schedulers until there are this many, enough to survive the loss of one. */
#define SCHEDULERS_WANTED 3u

struct join {
	struct config *config;
	struct invite invite; /* after enrolment, its ring is the cluster's */
	struct enrol enrol;   /* secure mode only */
	struct install install;
	struct addr contact;       /* with its RPC port */
	bool contact_is_scheduler; /* it also gossips on the schedulers' port */
	uint64_t schedulers;
	uint32_t failover_schedulers; /* how many a failover needs */
	const char *role;
	bool has_keyring; /* this machine has joined before */
};

/* --- the invite --- */

static char *writable_argument(const struct command_context *ctx)
{
	for (int i = 0; i < ctx->argc; i++)
		if (ctx->argv[i] == ctx->line->arguments[0])
			return ctx->argv[i];
	never("arguments borrow from argv");
}

/* An invite in `argument` is erased, so that the process list no longer shows it. */
static int read_invite(char *argument, struct invite *invite)
{
	char line[2 * INVITE_TEXT_MAX] = "", error[CONFIG_ERROR_MAX];
	char *text = strcmp(argument, "-") == 0 ? line : argument;

	key_files_forbid_core_dumps();
	int code = text == line ? prompt_secret("Invite", line, sizeof(line)) : EXIT_OK;

	if (code == EXIT_OK &&
	    (code = invite_text_parse(bytes_str(text), invite, error)) != EXIT_OK)
		fail(code, "%s", error);
	sodium_memzero(text, strlen(text));
	return code;
}

static int check_same_cluster(const struct join *join, const struct credentials *existing,
			      const char *data_dir)
{
	const struct invite *invite = &join->invite;
	const char *cluster = existing->keyring.cluster;
	const bool is_secure = trust_has_ca(&existing->trust);

	if (strcmp(cluster, invite->ring.cluster) != 0)
		return fail(
			EXIT_CONFIG,
			"this machine belongs to cluster \"%s\", but the invite is for \"%s\"; to "
			"move it, stop the node and remove %s%s%s first",
			cluster, invite->ring.cluster, is_secure ? "" : join->install.keyring_path,
			is_secure ? "" : " and ", data_dir);
	if (is_secure &&
	    memcmp(existing->trust.ca_key, invite->ca_key, sizeof(invite->ca_key)) != 0)
		return fail(EXIT_CONFIG,
			    "this machine belongs to a secure cluster \"%s\", which did not issue "
			    "the invite; to move it, stop the node and remove %s first",
			    cluster, data_dir);
	if (!invite->is_secure && !keyring_find(&existing->keyring, invite->ring.keys[0].id))
		return fail(EXIT_CONFIG,
			    "this machine belongs to a cluster \"%s\", but the invite has a "
			    "different key: it is for another cluster of that name, or predates "
			    "the last key change. If the cluster was recreated, stop the node and "
			    "remove %s and %s first",
			    cluster, join->install.keyring_path, data_dir);
	return EXIT_OK;
}

/* A machine belongs to one cluster. Joining the same one again is allowed. */
static int check_existing_keyring(struct join *join)
{
	struct credentials existing;
	int code = install_locate(&join->install, join->config, NULL);
	const char *data_dir =
		code == EXIT_OK ? install_find_membership(&join->install, join->config) : NULL;

	join->has_keyring = data_dir != NULL;
	if (!data_dir)
		return code;
	code = key_files_load_credentials_or_report(join->config, data_dir, &existing);
	if (code == EXIT_OK)
		code = check_same_cluster(join, &existing, data_dir);
	credentials_wipe(&existing);
	return code;
}

/* --- finding a contact --- */

static int fail_unreachable(const struct join *join, const char *host, struct addr addr,
			    enum connect_result result)
{
	must(result != CONNECT_OK);
	if (result == CONNECT_UNKNOWN_HOST)
		return fail(EXIT_UNAVAILABLE, "%s: no such host", host);
	if (result == CONNECT_HANDSHAKE_REJECTED)
		return fail(
			EXIT_UNAVAILABLE,
			"%s does not know the invite's key: it is not a member of cluster \"%s\", "
			"or the key has changed; get a new invite",
			addr_text(addr).s, join->invite.ring.cluster);
	struct connect_hint hint = hint_for_connect_error(result, addr);
	return fail(EXIT_UNAVAILABLE, "%s %s. %s", addr_text(addr).s, hint.problem, hint.fix);
}

/* Get the contact's RPC port and role, and the number of schedulers. */
static int read_contact_status(struct join *join, struct remote *remote)
{
	char text[ADDR_TEXT_LEN];
	AUTO_BUFFER body = BUFFER_INIT(FRAME_MAX);
	int code = remote_call(remote, RPC_STATUS, id_none, RPC_NO_ARGUMENTS, CONNECT_TIMEOUT_MS,
			       &body);

	if (code != EXIT_OK) {
		fail(code, "cannot get the status of %s: %s", addr_text(remote->addr).s,
		     remote->error);
	} else {
		struct bytes listing = buffer_bytes(&body);
		/* The connection may be to a gossip port; RPCs need the private_port. */
		join->contact = remote->addr;
		if (row_text(listing, 0, status_columns[STATUS_ADDRESS].name, text, sizeof(text)) &&
		    addr_parse(text, remote->addr.port, &remote->addr) == OK)
			join->contact.port = remote->addr.port;
		join->contact_is_scheduler = row_text(listing, 0, status_columns[STATUS_ROLE].name,
						      text, sizeof(text)) &&
					     !strcmp(text, ROLE_TEXT_SCHEDULER);
		join->schedulers = row_number(listing, 0, status_columns[STATUS_SCHEDULERS].name);
	}
	return code;
}

static int try_addresses(struct join *join, const char *host, const struct addr *addrs,
			 uint32_t count)
{
	enum connect_result result = CONNECT_UNKNOWN_HOST;
	struct remote remote;

	for (uint32_t i = 0; i < count; i++) {
		result = remote_open(&remote, &join->invite.ring, (struct addr){0}, addrs[i],
				     CONNECT_TIMEOUT_MS);
		if (result != CONNECT_OK)
			continue;
		int code = read_contact_status(join, &remote);
		remote_close(&remote);
		return code;
	}
	return fail_unreachable(join, host, count ? addrs[count - 1] : (struct addr){0}, result);
}

/* The database has the current addresses; the invite's may be that of a replaced scheduler. */
static int find_contact_in_store(struct join *join)
{
	struct discovery_check_options options = {
		.config = join->config, .keyring = &join->invite.ring, .wait_ms = JOIN_TIMEOUT_MS};
	struct discovery_check_result result;
	const int code = address_select_or_report(join->config, &options.addr);

	if (code != EXIT_OK)
		return code;
	options.addr.port = (uint16_t)join->config->private_port;
	const enum err err = discovery_check_run(&options, &result);

	buffer_fini(&result.listing);
	if (err != OK || result.candidate_count == 0)
		return fail(EXIT_UNAVAILABLE, "cannot find the cluster through the database: %s",
			    result.warning[0] ? result.warning
					      : "no other node is registered; the schedulers need "
						"discovery = store too");
	join->invite.address[0] = '\0'; /* not needed as a seed */
	return try_addresses(join, "the registered node", result.candidates,
			     result.candidate_count);
}

static int fail_enrolment(const struct join *join, int code)
{
	const struct enrol *e = &join->enrol;

	return e->failed_result == CONNECT_OK
		       ? fail(code, "%s", e->error)
		       : fail_unreachable(join, "", e->failed_addr, e->failed_result);
}

static int find_secure_contact(struct join *join)
{
	struct enrol *e = &join->enrol;

	*e = (struct enrol){.config = join->config, .invite = &join->invite};
	int code = address_select_or_report(join->config, &e->local_addr);

	if (code != EXIT_OK)
		return code;
	code = enrol_find_scheduler(e);
	if (code != EXIT_OK)
		return fail_enrolment(join, code);
	join->contact = e->scheduler;
	join->contact_is_scheduler = true;
	join->schedulers = e->info.scheduler_count;
	if (e->used_discovery || config_discovery(join->config) == DISCOVER_STORE)
		join->invite.address[0] = '\0'; /* not needed as a seed */
	return EXIT_OK;
}

static int find_contact(struct join *join)
{
	struct addr addrs[ADDRESSES_MAX], own_addr;

	if (join->invite.is_secure)
		return find_secure_contact(join);
	if (config_discovery(join->config) == DISCOVER_STORE)
		return find_contact_in_store(join);
	if (join->invite.address[0]) {
		uint32_t count = remote_resolve(join->invite.address, INVITE_DEFAULT_PORT, addrs,
						ADDRESSES_MAX);
		return try_addresses(join, join->invite.address, addrs, count);
	}
	int code = address_select_or_report(join->config, &own_addr);
	if (code != EXIT_OK)
		return code;
	fprintf(stderr, "listening for the cluster…\n");
	code = lan_discovery_find_node(join->config, &join->invite.ring, own_addr,
				       BEACON_TIMEOUT_MS, &addrs[0]);
	return code == EXIT_OK ? try_addresses(join, "the discovered node", addrs, 1) : code;
}

/* --- installation --- */

static struct cluster_store query_store(const struct join *join)
{
	struct cluster_store store;

	if (!join->invite.is_secure)
		return cluster_store_query(&join->invite.ring, join->contact);
	snprintf(store.name, sizeof(store.name), "%s", join->enrol.info.store);
	return store;
}

/* The role that the user, an earlier join or the invite has chosen, or 0. */
static uint8_t chosen_role(const struct join *join)
{
	const uint8_t origin = join->config->origin[SETTING_role];

	if (origin == ORIGIN_FLAG || (join->has_keyring && origin == ORIGIN_FILE))
		return (uint8_t)join->config->role;
	return join->invite.roles == INVITE_ANY_ROLE ? 0 : join->invite.roles;
}

/* A scheduler needs the settings of the cluster's store, which an invite does not carry. */
static int choose_role(struct join *join)
{
	const uint8_t chosen = chosen_role(join);
	const char *wrong_role =
		join->invite.is_secure ? invite_check_role(join->invite.roles, chosen) : NULL;

	if (wrong_role)
		return fail(EXIT_DENIED, "%s", wrong_role);
	join->role = chosen == ROLE_MEMBER ? "member" : "worker";
	join->failover_schedulers = SCHEDULERS_WANTED;
	if (chosen ? !(chosen & ROLE_SCHEDULER) : join->schedulers >= SCHEDULERS_WANTED)
		return EXIT_OK;
	const struct cluster_store store = query_store(join);

	if (store.name[0] && strcmp(store.name, "embedded") != 0)
		join->failover_schedulers = 2;
	if (!cluster_store_differs(&store, join->config))
		join->role = "scheduler";
	else if (chosen || join->config->store != CONFIG_STORE_EMBEDDED)
		return fail(EXIT_CONFIG,
			    "the cluster has store = %s; a scheduler needs the same [store] "
			    "settings as the others",
			    store.name);
	else
		printf("joining as a worker; a scheduler needs --store=%s and its settings\n",
		       store.name);
	return EXIT_OK;
}

/* Waits out an election. */
static int request_credentials(struct join *join, struct credentials *out)
{
	const struct retry retry = retry_begin(JOIN_TIMEOUT_MS, RETRY_PAUSE_MS);
	struct identity identity;
	int code = install_create_identity(&join->install, &identity);

	if (code != EXIT_OK)
		return code;
	do
		code = enrol_request(&join->enrol, &identity, (uint8_t)join->config->role, out);
	while (client_is_retryable(code) && retry_wait(&retry));
	identity_wipe(&identity);
	return code == EXIT_OK ? code : fail_enrolment(join, code);
}

/* True if this machine has credentials for its role, and the cluster still uses their key. */
static bool load_current_credentials(const struct join *join, struct credentials *out)
{
	char error[CONFIG_ERROR_MAX];
	struct remote remote;
	const char *fix;

	if (key_files_load_credentials(join->config, join->install.data_dir, out, error, &fix) !=
		    EXIT_OK ||
	    !trust_grants_roles(&out->trust.certificate, join->config->role) ||
	    remote_open(&remote, &out->keyring, join->enrol.local_addr, join->contact,
			CONNECT_TIMEOUT_MS) != CONNECT_OK)
		return false;
	remote_close(&remote);
	return true;
}

static int install_keys(struct join *join, bool start, bool *enrolled)
{
	struct credentials credentials = {0};

	*enrolled = join->invite.is_secure && !load_current_credentials(join, &credentials);
	int code =
		key_files_refuse_demotion(&credentials, join->config->role, join->install.data_dir);

	if (code == EXIT_OK && *enrolled)
		code = request_credentials(join, &credentials);
	if (join->invite.is_secure)
		join->invite.ring = credentials.keyring;
	if (code == EXIT_OK && join->config->role == ROLE_MEMBER)
		code = member_check_schedulers(&join->invite.ring, join->contact);
	if (code == EXIT_OK && start && !strcmp(join->role, "scheduler"))
		code = database_setup_prepare(join->config, &join->invite.ring,
					      DATABASE_SETUP_JOIN);
	if (code == EXIT_OK && *enrolled)
		code = install_save_credentials(&join->install, &credentials, false);
	else if (code == EXIT_OK && !join->invite.is_secure)
		code = install_create_files(&join->install, &join->invite.ring, false);
	credentials_wipe(&credentials);
	return code;
}

static int install_node(struct join *join, bool start)
{
	const char *seeds = join->invite.address[0] ? join->invite.address : NULL;
	char error[CONFIG_ERROR_MAX];
	bool changed = false, enrolled = false;

	if (config_set(join->config, "role", join->role, ORIGIN_FLAG, error) != OK)
		return fail(EXIT_CONFIG, "%s", error);
	int code = install_locate(&join->install, join->config, join->role);
	if (code == EXIT_OK)
		code = launcher_trust_check_mode(join->config, join->invite.is_secure);
	if (code == EXIT_OK)
		code = install_keys(join, start, &enrolled);
	if (code == EXIT_OK)
		code = launcher_trust_install(&join->install, join->config, join->invite.ca_key,
					      &enrolled);
	/* The founder would get itself as its seed. */
	if (code == EXIT_OK && file_exists(join->install.founder_path))
		seeds = NULL;
	if (code == EXIT_OK)
		code = install_configure(&join->install, join->config, join->role, seeds, &changed);
	if (code == EXIT_OK && start)
		code = install_start(&join->install, join->config, join->role, changed || enrolled);
	return code;
}

/* --- verification --- */

struct join_progress {
	const struct join *join;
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
static uint64_t contact_member_count(const struct join *join)
{
	AUTO_BUFFER body = BUFFER_INIT(FRAME_MAX);

	if (remote_call_once(&join->invite.ring, join->contact, RPC_STATUS, RPC_NO_ARGUMENTS,
			     CONNECT_TIMEOUT_MS, &body))
		return row_number(buffer_bytes(&body), 0, status_columns[STATUS_MEMBERS].name);
	return 0;
}

static bool is_joined(void *context, struct bytes status)
{
	struct join_progress *progress = context;
	const struct join *join = progress->join;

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

/* Check one gossip port. Prints `9081 udp tcp ok`, or an error with a hint. */
static int check_view(const struct join *join, const struct port_check_local *local,
		      struct remote *remote, struct id contact, enum view view)
{
	struct port_check check = port_check_run(local, remote, contact, join->contact, view);
	struct connect_hint hint;

	if (port_check_failure(&check, 0, &hint)) {
		printf(", %u blocked\n", check.peer_addr.port);
		fflush(stdout);
		return fail(EXIT_UNAVAILABLE, "%s %s. %s", addr_text(check.peer_addr).s,
			    hint.problem, hint.fix);
	}
	printf(", %u %stcp ok", check.peer_addr.port, check.udp_checked ? "udp " : "");
	return EXIT_OK;
}

/* Check each of the contact's ports that this node needs. */
static int check_ports(const struct join *join, struct port_check_local *local)
{
	bool both_schedulers = join->contact_is_scheduler && !strcmp(join->role, "scheduler");
	AUTO_BUFFER status = BUFFER_INIT(FRAME_MAX);
	struct remote remote;

	enum connect_result result =
		remote_open(&remote, local->ring, local->addr, join->contact, CONNECT_TIMEOUT_MS);
	if (result != CONNECT_OK)
		return fail_unreachable(join, "", join->contact, result);
	printf("checked both ways: %u tcp ok", join->contact.port);
	int code = remote_call(&remote, RPC_STATUS, id_none, RPC_NO_ARGUMENTS, CONNECT_TIMEOUT_MS,
			       &status);
	struct id contact = row_id(buffer_bytes(&status), 0, status_columns[STATUS_ID].name);
	if (code != EXIT_OK)
		fail(code, "cannot get the status of %s: %s", addr_text(join->contact).s,
		     remote.error);
	if (code == EXIT_OK && both_schedulers)
		code = check_view(join, local, &remote, contact, VIEW_SCHEDULERS);
	if (code == EXIT_OK)
		code = check_view(join, local, &remote, contact, VIEW_ALL);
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

static int verify_join(const struct join *join)
{
	struct join_progress progress = {.join = join};
	struct port_check_local local = {.ring = &join->invite.ring};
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
			    JOIN_TIMEOUT_MS / 1000, join->role);
	}
	print_tolerance(&progress);
	return EXIT_OK;
}

static void explain_worker_role(const struct join *join)
{
	fputs("This machine is a worker. Schedulers take no jobs while the cluster has one. To "
	      "keep them working, run on each:\n  " FIX_SCHEDULERS_RUN_JOBS "\n",
	      stderr);
	if (join->invite.roles == ROLE_WORKER && join->schedulers < join->failover_schedulers)
		fputs("A worker is no standby. To add one, use `sudo witan invite --role "
		      "scheduler`.\n",
		      stderr);
}

static int run_join(struct command_context *ctx)
{
	const bool start = !option_is_set(ctx->line, "--no-start");
	struct join join = {.config = ctx->config};
	int code = read_invite(writable_argument(ctx), &join.invite);

	if (code == EXIT_OK)
		code = check_existing_keyring(&join);
	if (code == EXIT_OK)
		code = find_contact(&join);
	if (code == EXIT_OK)
		code = choose_role(&join);
	if (code == EXIT_OK)
		code = install_node(&join, start);
	if (code == EXIT_OK && start && join.install.has_systemd)
		code = verify_join(&join);
	if (code == EXIT_OK && !strcmp(join.role, "worker"))
		explain_worker_role(&join);
	sodium_memzero(&join.invite, sizeof(join.invite));
	return code;
}

static const char *const role_names[] = {"scheduler", "worker", "member", NULL};

static const struct command_option options[] = {
	/* A setting, so its value arrives in the configuration. Listed here for the help. */
	{.name = "--role",
	 .value = "ROLE",
	 .help = "Override the automatic choice of role",
	 .choices = role_names},
	{.name = "--no-start",
	 .help = "Write the keys and configuration, but do not start the node"},
	{0},
};

const struct command join_command = {
	.name = "join",
	.summary = "Add this machine to a cluster",
	.description =
		"Contacts the cluster, saves its key and any settings given as flags, "
		"starts the node and checks the ports in both directions. The first three "
		"machines become schedulers, and later ones workers, unless the invite is "
		"for one role. With --role member, the machine runs no jobs and never votes. "
		"With an external "
		"store, only a machine that is given its settings can become a scheduler.",
	.arguments = {{.name = "INVITE",
		       .help = "As printed by `witan init` or `witan invite`, or - to read it from "
			       "stdin, which keeps it out of logs; on the same LAN, the "
			       "@ADDRESS part can be left out",
		       .kind = VALUE_FILE}},
	.options = {options},
	.examples = {"sudo witan join -",
		     "sudo witan join wi2-...@10.0.0.1 --role worker --labels=disk=ssd"},
	.settings = SETTINGS_SETUP,
	.run = run_join,
};
