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
#include "cli/doctor/join_check.h"
#include "cli/format/listing_reader.h"
#include "cli/setup/address.h"
#include "cli/setup/cluster_store.h"
#include "cli/setup/database_setup.h"
#include "cli/setup/enrol.h"
#include "cli/setup/install.h"
#include "cli/setup/invite_text.h"
#include "cli/setup/key_files.h"
#include "cli/setup/launcher_trust.h"
#include "cli/setup/upgrade_check.h"
#include "core/base/bytes_ops.h"
#include "core/base/limits.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "core/proto/invite.h"
#include "core/proto/node_columns.h"
#include "core/proto/node_info.h"
#include "core/proto/status_values.h"
#include "sched/shared/state/schema_version.h"

#define CONNECT_TIMEOUT_MS  5000
#define DISCOVERY_ONLY_MS   20000u /* a joined node sends beacons up to 15 s apart */
#define ELECTION_TIMEOUT_MS 20000

struct join {
	struct config *config;
	struct invite invite; /* after enrolment, its ring is the cluster's */
	int64_t wait_ms;      /* for the cluster, after the first search */
	struct contact_search search;
	struct enrol enrol; /* secure mode only */
	struct install install;
	struct addr contact;       /* with its RPC port */
	bool contact_is_scheduler; /* it also gossips on the schedulers' port */
	struct addr own_addr;      /* the node's private address, or none */
	struct addr source;        /* that address as the contact sees it, or none */
	uint64_t schedulers;
	uint32_t failover_schedulers; /* how many a failover needs */
	const char *role;
	bool is_spare;               /* a worker that may be called up as a scheduler */
	bool by_arrival;             /* nobody has chosen the role of this new machine */
	bool has_keyring;            /* this machine has joined before */
	char existing_dir[PATH_MAX]; /* its data directory from then */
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
	snprintf(join->existing_dir, sizeof(join->existing_dir), "%s", data_dir);
	return code;
}

/* --- finding a contact --- */

/* The role that the user, an earlier join or the invite has chosen, or 0. */
static uint8_t chosen_role(const struct join *join)
{
	const uint8_t origin = join->config->origin[SETTING_role];

	if (origin == ORIGIN_FLAG || (join->has_keyring && origin == ORIGIN_FILE))
		return (uint8_t)join->config->role;
	return join->invite.roles == INVITE_ANY_ROLE ? 0 : join->invite.roles;
}

/* Shared-key mode: any member will do. Gets its RPC port and role, and the number of schedulers.
 * If it stops meanwhile, the search goes on. */
static bool accept_member(void *context, struct addr addr)
{
	struct join *join = context;
	char role[32] = "";
	struct remote remote;
	AUTO_BUFFER body = BUFFER_INIT(FRAME_MAX);

	if (!contact_open(&join->search, NULL, addr, &remote))
		return false;
	const int code = remote_call(&remote, RPC_STATUS, id_none, RPC_NO_ARGUMENTS,
				     CONNECT_TIMEOUT_MS, &body);
	const struct bytes status = buffer_bytes(&body);

	/* A seed may name a gossip port. */
	join->contact = addr_with_port(addr, remote.channel.peer_hello.port);
	join->source = remote.channel.peer_hello.source;
	if (code != EXIT_OK)
		contact_set_error(&join->search, "cannot get the status of %s: %s",
				  addr_text(addr).s, remote.error);
	remote_close(&remote);
	if (code != EXIT_OK)
		return false;
	(void)row_text(status, 0, status_columns[STATUS_ROLE].name, role, sizeof(role));
	join->contact_is_scheduler = !strcmp(role, ROLE_TEXT_SCHEDULER);
	join->schedulers = row_number(status, 0, status_columns[STATUS_SCHEDULERS].name);
	/* Such a node would make us count no schedulers. */
	if (join->search.used_discovery && !join->contact_is_scheduler &&
	    row_number(status, 0, status_columns[STATUS_MEMBERS].name) < 2) {
		contact_set_error(&join->search, "the node at %s has not joined the cluster itself",
				  addr_text(addr).s);
		return false;
	}
	return true;
}

static bool search_once(struct join *join)
{
	const uint32_t discovery_ms =
		join->invite.address[0] ? CONTACT_DISCOVERY_MS : DISCOVERY_ONLY_MS;

	if (!join->invite.is_secure)
		return contact_search_run(&join->search, discovery_ms, accept_member, join);
	if (!enrol_find_scheduler(&join->enrol, discovery_ms))
		return false;
	join->contact = join->enrol.scheduler;
	join->source = join->enrol.source;
	join->contact_is_scheduler = true;
	join->schedulers = join->enrol.info.scheduler_count;
	return true;
}

static int find_contact(struct join *join)
{
	struct retry retry = retry_within(RETRY_OUTSIDE, join->wait_ms);
	char reported[LOG_LINE_MAX] = "";

	join->search = (struct contact_search){.config = join->config, .invite = &join->invite};
	join->enrol.search = &join->search;
	contact_warn_unused_settings(join->config);
	if (join->wait_ms != 0)
		fprintf(stderr, "looking for a node of cluster \"%s\"\n",
			join->invite.ring.cluster);
	while (!search_once(join)) {
		if (!retry_wait(&retry))
			return fail(EXIT_UNAVAILABLE, "%s", join->search.error);
		if (strcmp(reported, join->search.error) != 0)
			fprintf(stderr, "waiting for the cluster: %s\n", join->search.error);
		memcpy(reported, join->search.error, sizeof(reported));
	}
	return EXIT_OK;
}

/* --- the settings with which the node reaches the contact --- */

/* Like a flag, so that install_configure() saves it. */
static int override_setting(struct config *config, enum setting_id id, const char *value)
{
	char error[CONFIG_ERROR_MAX];

	config->origin[id] = ORIGIN_DEFAULT; /* a repeated flag would append */
	if (config_set(config, config_setting(id)->name, value, ORIGIN_FLAG, error) != OK ||
	    config_check(config, error) != OK)
		return fail(EXIT_CONFIG, "%s", error);
	return EXIT_OK;
}

static bool list_has_item(const char *list, struct bytes wanted)
{
	for (struct bytes item; config_next_item(&list, &item);)
		if (bytes_equal(item, wanted))
			return true;
	return false;
}

/* The invite's addresses become seeds, after those that the user has set. A store has the current
 * addresses, and the founder would get itself. */
static int add_invite_seeds(struct join *join)
{
	char seeds[sizeof(join->config->seeds)];
	const char *hosts = join->invite.address;
	uint32_t count = config_item_count(join->config->seeds);

	if (join->search.used_discovery || config_discovery(join->config) == DISCOVER_STORE ||
	    file_exists(join->install.founder_path))
		return EXIT_OK;
	memcpy(seeds, join->config->seeds, sizeof(seeds));
	for (struct bytes item; count < SEEDS_MAX && config_next_item(&hosts, &item);) {
		if (list_has_item(seeds, item) || strlen(seeds) + item.len + 1 >= sizeof(seeds))
			continue;
		text_append(seeds, sizeof(seeds), "%s%.*s", seeds[0] ? "," : "", BYTES_ARG(item));
		count++;
	}
	if (strcmp(seeds, join->config->seeds) == 0)
		return EXIT_OK;
	return override_setting(join->config, SETTING_seeds, seeds);
}

static struct addr_text subnet_text(const struct interface *interface)
{
	const struct cidr subnet = interface_subnet(interface);
	struct addr_text text = addr_ip_text(subnet.base);

	text_append(text.s, sizeof(text.s), "/%u", subnet.prefix_len);
	return text;
}

/* If the contact is not on the default route's network, save a selector. The node then needs no seed
 * to choose its address, and waits for a VPN that comes up after it. */
static int choose_address(struct join *join, bool start)
{
	char text[PRIVATE_ADDRESS_TEXT_MAX];
	struct interface own, by_default;

	if (address_select_for_peer(join->config, join->contact, &own, text) != OK) {
		if (start)
			return fail(EXIT_CONFIG, "%s", text);
		fprintf(stderr, "witan: the node cannot start yet: %s\n", text);
		return EXIT_OK;
	}
	join->own_addr = own.addr;
	if (text[0])
		fprintf(stderr, "witan: %s\n", text);
	if (!join->config->advertise_ip[0] && hint_is_translated(own.addr, join->source))
		fprintf(stderr, "witan: %s\n",
			hint_describe_nat(join->contact, own.addr, join->source).s);
	if (join->config->private_ip_selector[0])
		return EXIT_OK;
	if (address_select_for_peer(join->config, (struct addr){0}, &by_default, text) == OK &&
	    addr_equal(by_default.addr, own.addr))
		return EXIT_OK;
	return override_setting(join->config, SETTING_private_ip_selector, subnet_text(&own).s);
}

/* --- installation --- */

static struct cluster_store query_store(const struct join *join)
{
	struct cluster_store store = {0};

	if (!join->invite.is_secure)
		return cluster_store_query(&join->invite.ring, join->contact);
	snprintf(store.name, sizeof(store.name), "%s", join->enrol.info.store);
	return store;
}

/* Whether this new machine is a spare if the cluster has enough schedulers. */
static bool decide_on_spare(const struct join *join)
{
	const struct config *config = join->config;

	/* A spare whose data directory was deleted still has this role in its file. */
	const bool was_spare = config->origin[SETTING_role] == ORIGIN_FILE &&
			       config->role == ROLE_WORKER && join->invite.roles == ROLE_SCHEDULER;

	if (join->has_keyring || (config->origin[SETTING_role] != ORIGIN_DEFAULT && !was_spare) ||
	    config->in_process_worker == IN_PROCESS_NO || config->store != CONFIG_STORE_EMBEDDED)
		return false;
	if (join->invite.is_secure)
		return (join->invite.roles & ROLE_SCHEDULER) && join->enrol.info.takes_spares;
	const struct cluster_store store = query_store(join);

	if (cluster_store_differs(&store, config))
		return false;
	/* Below that level, its own settings would become the policy once it is the director. */
	if (store.level >= SCHEMA_SPARES)
		return true;
	printf("joining as a plain worker, not as a spare: %s\n",
	       store.name[0] ? "the cluster's upgrade is not finished"
			     : "no scheduler has answered");
	return false;
}

static bool has_enough_schedulers(const struct join *join)
{
	if (join->invite.roles == ROLE_SCHEDULER && join->schedulers < join->config->voters)
		return false;
	return join->schedulers >= SCHEDULERS_WANTED;
}

static bool stays_spare(const struct join *join)
{
	if (join->invite.is_secure && !(join->invite.roles & ROLE_SCHEDULER))
		return false;
	return join->has_keyring && join->config->origin[SETTING_role] != ORIGIN_FLAG &&
	       join->config->role == ROLE_WORKER && install_is_spare(&join->install);
}

/* A scheduler needs the settings of the cluster's store, which an invite does not carry. */
static int choose_fixed_role(struct join *join, uint8_t chosen)
{
	const char *wrong_role =
		join->invite.is_secure ? invite_check_role(join->invite.roles, chosen) : NULL;

	if (wrong_role)
		return fail(EXIT_DENIED, "%s", wrong_role);
	if (chosen == ROLE_MEMBER)
		join->role = "member";
	if (chosen ? !(chosen & ROLE_SCHEDULER) : join->schedulers >= SCHEDULERS_WANTED)
		return EXIT_OK;
	const struct cluster_store store = query_store(join);

	if (!store.name[0] && !join->invite.is_secure)
		print_warning("no scheduler has said which store the cluster uses; this one needs "
			      "the same [store] settings as the others");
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

static int choose_role(struct join *join)
{
	const uint8_t chosen = chosen_role(join);

	join->role = "worker";
	join->failover_schedulers = SCHEDULERS_WANTED;
	join->by_arrival = !chosen && !join->has_keyring;
	if (has_enough_schedulers(join))
		join->is_spare = decide_on_spare(join);
	else if (join->invite.is_secure)
		join->enrol.or_spare = decide_on_spare(join);
	join->is_spare |= stays_spare(join);
	return join->is_spare ? EXIT_OK : choose_fixed_role(join, chosen);
}

static int locate_role(struct join *join)
{
	const int code = override_setting(join->config, SETTING_role, join->role);

	return code == EXIT_OK ? install_locate(&join->install, join->config, join->role) : code;
}

/* The role for which this machine needs keys. */
static uint8_t trusted_role(const struct join *join)
{
	return join->is_spare ? ROLE_SCHEDULER : (uint8_t)join->config->role;
}

/* From scheduler to spare, or else to worker. The data directory may depend on the role. */
static int take_next_role(struct join *join)
{
	const struct install refused = join->install;

	join->role = "worker";
	join->is_spare = join->enrol.or_spare;
	join->enrol.or_spare = false;
	const int code = locate_role(join);

	if (code == EXIT_OK && strcmp(refused.data_dir, join->install.data_dir) != 0)
		install_remove_identity(&refused);
	return code;
}

/* Waits out an election. Only the director knows which places the invite still has. */
static int request_credentials(struct join *join, struct credentials *out)
{
	struct retry retry = retry_within(RETRY_PROGRESS, ELECTION_TIMEOUT_MS);
	struct identity identity;
	int code = install_create_identity(&join->install, &identity);

	if (code != EXIT_OK)
		return code;
	do
		code = enrol_request(&join->enrol, &identity, trusted_role(join), out);
	while (client_is_retryable(code) && retry_wait(&retry));
	identity_wipe(&identity);
	join->contact = join->enrol.scheduler;
	/* A node that has only lost its credentials keeps its role and its key. */
	if (code == EXIT_DENIED && join->by_arrival && trusted_role(join) == ROLE_SCHEDULER &&
	    !install_has_replica(&join->install)) {
		code = take_next_role(join);
		return code == EXIT_OK ? request_credentials(join, out) : code;
	}
	return code == EXIT_OK ? code : fail(code, "%s", join->search.error);
}

/* True if this machine has credentials for its role, and the cluster still uses their key. */
static bool load_current_credentials(const struct join *join, struct credentials *out)
{
	char error[CONFIG_ERROR_MAX];
	struct remote remote;
	const char *fix;

	if (key_files_load_credentials(join->config, join->install.data_dir, out, error, &fix) !=
		    EXIT_OK ||
	    !trust_grants_roles(&out->trust.certificate, trusted_role(join)) ||
	    remote_open(&remote, &out->keyring, join->own_addr, join->contact,
			CONNECT_TIMEOUT_MS) != CONNECT_OK)
		return false;
	remote_close(&remote);
	return true;
}

static int check_releases(const struct join *join)
{
	char reason[UPGRADE_REASON_MAX];
	const struct upgrade_query query = {.keyring = &join->invite.ring, .from = join->own_addr};

	if (upgrade_check_peer(&query, join->contact, reason) == UPGRADE_REFUSED)
		return fail(EXIT_CONFIG, "cannot join: %s", reason);
	return EXIT_OK;
}

static int install_keys(struct join *join, bool start, bool *needs_restart)
{
	struct credentials credentials = {0};
	const bool enrols = join->invite.is_secure && !load_current_credentials(join, &credentials);
	int code = EXIT_OK;

	*needs_restart = enrols;
	if (enrols)
		code = request_credentials(join, &credentials);
	if (join->invite.is_secure)
		join->invite.ring = credentials.keyring;
	if (code == EXIT_OK)
		code = check_releases(join);
	if (code == EXIT_OK && start && !strcmp(join->role, "scheduler"))
		code = database_setup_prepare(join->config, &join->invite.ring,
					      DATABASE_SETUP_JOIN);
	if (code == EXIT_OK)
		code = install_set_spare(&join->install, join->is_spare, needs_restart);
	if (code == EXIT_OK && enrols)
		code = install_save_credentials(&join->install, &credentials, false);
	else if (code == EXIT_OK && !join->invite.is_secure)
		code = install_create_files(&join->install, &join->invite.ring, false);
	credentials_wipe(&credentials);
	return code;
}

static int refuse_demotion_in(const struct join *join, const char *data_dir)
{
	struct credentials credentials = {0};

	if (!key_files_has_credentials(data_dir))
		return EXIT_OK;
	int code = key_files_load_credentials_or_report(join->config, data_dir, &credentials);

	if (code == EXIT_OK)
		code = key_files_refuse_demotion(&credentials, trusted_role(join), data_dir);
	credentials_wipe(&credentials);
	return code;
}

/* A scheduler that was once a worker has a data directory for each role. */
static int refuse_demotion(const struct join *join)
{
	struct install scheduler;

	if (!join->has_keyring || (trusted_role(join) & ROLE_SCHEDULER))
		return EXIT_OK;
	int code = refuse_demotion_in(join, join->existing_dir);

	if (code == EXIT_OK)
		code = install_locate(&scheduler, join->config, "scheduler");
	return code == EXIT_OK ? refuse_demotion_in(join, scheduler.data_dir) : code;
}

static int install_node(struct join *join, bool start)
{
	bool changed = false, needs_restart = false;
	int code = locate_role(join);

	if (code == EXIT_OK)
		code = refuse_demotion(join);
	if (code == EXIT_OK && join->has_keyring)
		code = install_refuse_running_role(&join->install, join->role);
	if (code == EXIT_OK)
		code = add_invite_seeds(join);
	if (code == EXIT_OK)
		code = choose_address(join, start);
	if (code == EXIT_OK && !join->has_keyring)
		code = install_check_port(&join->install, join->own_addr, start);
	if (code == EXIT_OK)
		code = launcher_trust_check_mode(join->config, join->invite.is_secure);
	if (code == EXIT_OK)
		code = install_keys(join, start, &needs_restart);
	if (code == EXIT_OK)
		code = launcher_trust_install(&join->install, join->config, join->invite.ca_key,
					      &needs_restart);
	if (code == EXIT_OK)
		code = install_configure(&join->install, join->config, join->role, &changed);
	if (code == EXIT_OK)
		code = install_disable_former_role(&join->install, join->role);
	if (code == EXIT_OK && start)
		code = install_start(&join->install, join->config, join->role,
				     changed || needs_restart);
	return code;
}

/* --- the command --- */

static int verify_join(const struct join *join)
{
	const struct join_check check = {.config = join->config,
					 .ring = &join->invite.ring,
					 .is_secure = join->invite.is_secure,
					 .contact = join->contact,
					 .contact_is_scheduler = join->contact_is_scheduler,
					 .failover_schedulers = join->failover_schedulers};

	if (join->install.has_systemd)
		return join_check_running_node(&check);
	join_check_before_start(&check);
	return EXIT_OK;
}

static int parse_wait(const char *text, int64_t *wait_ms)
{
	uint64_t wait_us = 0;

	if (text && !strcmp(text, "unlimited"))
		wait_us = UINT64_MAX;
	else if (text && text_to_duration(text, &wait_us) != OK)
		return fail(EXIT_USAGE, "--wait: expected a duration such as 10m, or unlimited");
	*wait_ms = (int64_t)(wait_us / 1000);
	return EXIT_OK;
}

static void explain_worker_role(const struct join *join)
{
	fputs("This machine is a worker. Schedulers take no jobs while the cluster has one. To "
	      "keep them working, run on each:\n  " FIX_SCHEDULERS_RUN_JOBS "\n",
	      stderr);
	if (join->is_spare)
		fputs("It is also a spare: it has a scheduler's keys, and replaces one that is "
		      "gone.\n",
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
		code = parse_wait(option_value(ctx->line, "--wait"), &join.wait_ms);
	if (code == EXIT_OK)
		code = check_existing_keyring(&join);
	if (code == EXIT_OK)
		code = find_contact(&join);
	if (code == EXIT_OK)
		code = choose_role(&join);
	if (code == EXIT_OK)
		code = install_node(&join, start);
	if (code == EXIT_OK && start)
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
	{.name = "--wait",
	 .value = "DURATION",
	 .help = "Keep searching this long for a cluster that is not up yet, or `unlimited`"},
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
		"machines become schedulers, and later ones workers. A worker whose invite lets it "
		"schedule is a spare, and replaces a scheduler that is gone. --role fixes the "
		"role. With --role member, the machine runs no jobs and never votes. "
		"With an external "
		"store, only a machine that is given its settings can become a scheduler.",
	.arguments =
		{{.name = "INVITE",
		  .help = "Use - to paste the invite or read it from stdin, which keeps it out of "
			  "logs and the process list. With --seeds or on the same LAN, its "
			  "@ADDRESS part can be left out",
		  .kind = VALUE_FILE}},
	.options = {options},
	.examples = {"sudo witan join -", "sudo witan join - --join_drained=yes",
		     "sudo witan join - --role worker --labels=disk=ssd"},
	.settings = SETTINGS_SETUP,
	.run = run_join,
};
