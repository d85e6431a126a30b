/* Doctor's checks of this machine: address, data directory, local node and ports. */
#include <errno.h>
#include <glob.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/base/fail.h"
#include "cli/doctor/data_lock.h"
#include "cli/doctor/internal.h"
#include "cli/format/listing_reader.h"
#include "cli/setup/address.h"
#include "cli/setup/ports.h"
#include "core/os/disk_capacity.h"
#include "core/proto/node_columns.h"
#include "core/proto/release.h"
#include "core/proto/status_values.h"
#include "net/os/interfaces.h"

#define DISK_FREE_MIN        (128u << 20) /* enough for the Raft log, snapshots and some job output */
#define DISK_FREE_INODES_MIN 64u

static void check_address(struct doctor *d)
{
	char text[PRIVATE_ADDRESS_TEXT_MAX];

	if (address_select(d->config, &d->local_addr, text) == OK) {
		finding_ok(&d->findings, "private address", "%s%s%s", addr_text(d->local_addr).s,
			   text[0] ? "; " : "", text);
		return;
	}
	d->local_addr = (struct addr){0};
	if (d->config->private_ip_selector[0]) {
		finding_failed(
			&d->findings, "private address",
			"set private_ip_selector to a range that contains one of these addresses",
			"%s", text);
	} else {
		finding_failed(&d->findings, "private address",
			       finding_split_fix(text, PRIVATE_ADDRESS_FIX), "%s", text);
	}
}

/* Find a file of the node's state that `owner` does not own. Job directories may belong to anyone
 * and are left out. */
static bool find_foreign_file(const char *data_dir, uid_t owner, char path[PATH_MAX],
			      struct stat *st)
{
	char pattern[PATH_MAX + 64];
	bool found = false;
	glob_t files;

	snprintf(pattern, sizeof(pattern),
		 "%s/{lock,credentials,node.key,node,node/*,store,store/*,spool}", data_dir);
	if (glob(pattern, GLOB_BRACE, NULL, &files) != 0)
		return false;
	for (size_t i = 0; i < files.gl_pathc && !found; i++) {
		snprintf(path, PATH_MAX, "%s", files.gl_pathv[i]);
		found = lstat(path, st) == 0 && st->st_uid != owner;
	}
	globfree(&files);
	return found;
}

/* Returns false, after reporting a finding, unless the node can write to the directory. */
static bool check_writable(struct doctor *d, const char *data_dir, const struct stat *st)
{
	char fix[PATH_MAX + 64], file[PATH_MAX];
	struct stat foreign = *st;

	if (access(data_dir, R_OK | W_OK | X_OK) != 0) {
		if (errno == EACCES && st->st_uid != geteuid())
			finding_skipped(&d->findings, "data directory",
					"%s is accessible only to its owner and root", data_dir);
		else
			finding_failed(&d->findings, "data directory",
				       "check its permissions and that it is mounted read-write",
				       "%s: %s", data_dir, strerror(errno));
		return false;
	}
	if (d->install.has_systemd &&
	    (st->st_uid != d->install.user ||
	     find_foreign_file(data_dir, d->install.user, file, &foreign)) &&
	    install_unit_runs_as_witan(d->unit)) {
		/* Running jobs must keep the directories that belong to their own uids. */
		snprintf(fix, sizeof(fix), "sudo chown -R --from=%u witan: %s",
			 (unsigned)foreign.st_uid, data_dir);
		finding_failed(&d->findings, "data directory", fix,
			       "%s does not belong to user witan",
			       st->st_uid != d->install.user ? data_dir : file);
		return false;
	}
	return true;
}

static void check_disk(struct doctor *d)
{
	const char *data_dir = d->install.data_dir;
	char fix[PATH_MAX + 64];
	struct disk_capacity disk;
	struct stat st;

	if (stat(data_dir, &st) != 0 || !disk_capacity_read_path(data_dir, &disk)) {
		if (errno == ENOENT)
			finding_ok(&d->findings, "data directory",
				   "%s, will be created at the first start", data_dir);
		else
			finding_skipped(&d->findings, "data directory", "%s: %s", data_dir,
					strerror(errno));
		return;
	}
	if (!check_writable(d, data_dir, &st))
		return;
	if (disk.bytes.is_quota)
		snprintf(fix, sizeof(fix),
			 "delete files that count towards the quota, or have it raised");
	else
		snprintf(fix, sizeof(fix), "free some disk space: df -h %s", data_dir);
	if (disk.bytes.free < DISK_FREE_MIN)
		finding_failed(&d->findings, "data directory", fix, "%s: %llu MiB are left%s",
			       data_dir, (unsigned long long)disk.bytes.free >> 20,
			       disk.bytes.is_quota ? " of its quota" : "");
	else if (disk.inodes.total > 0 && disk.inodes.free < DISK_FREE_INODES_MIN)
		finding_failed(&d->findings, "data directory",
			       problem_describe(PROBLEM_INODES_FULL)->fix,
			       "%s: %llu inodes are left%s", data_dir,
			       (unsigned long long)disk.inodes.free,
			       disk.inodes.is_quota ? " of its quota" : "");
	else
		finding_ok(&d->findings, "data directory", "%s", data_dir);
}

/* --- Local node --- */

/* If two nodes share an identity, peers talk to the one that started last. */
static void check_duplicate_identity(struct doctor *d, struct bytes status)
{
	char fix[PATH_MAX + 160], other[ADDR_TEXT_LEN];

	if (!row_text(status, 0, status_columns[STATUS_CLONE].name, other, sizeof(other)) ||
	    !other[0])
		return;
	d->node_isolated = true;
	snprintf(fix, sizeof(fix),
		 "stop the cloned node, empty its data directory (here %s) and run %s on it",
		 d->install.data_dir,
		 d->starter == STARTER_AGENT ? "witan agent --key-file FILE"
					     : "`sudo witan join -`");
	finding_failed(&d->findings, "identity", fix,
		       "the node at %s has the same identity and has displaced this one: a data "
		       "directory was copied",
		       other);
}

/* The node reports its advertised address, and may have been started with other flags than doctor.
 * Behind NAT that address is not local, and the node listens on the private one. */
static void check_node_address(struct doctor *d, struct bytes status)
{
	char text[160];

	if (!row_text(status, 0, status_columns[STATUS_ADDRESS].name, text, sizeof(text)) ||
	    addr_parse(text, d->local_addr.port, &d->advertised_addr) != OK)
		return;
	if (interfaces_have_addr(d->advertised_addr)) {
		d->local_addr = d->advertised_addr;
		return;
	}
	d->local_addr.port = d->advertised_addr.port;
	if (!addr_is_none(d->local_addr) && !port_is_free(SOCK_STREAM, d->local_addr)) {
		finding_ok(&d->findings, "node's address", "advertised as %s", text);
		return;
	}
	d->local_addr = d->advertised_addr;
	d->node_isolated = true;
	snprintf(text, sizeof(text), "restore the address, or %s to select another",
		 doctor_restart_command(d).s);
	finding_failed(&d->findings, "node's address", text,
		       "%s is no longer an address of this machine: the node is unreachable",
		       addr_ip_text(d->local_addr).s);
}

static void describe_node(struct doctor *d, struct bytes status)
{
	char name[NAME_MAX_LEN + 1], role[32], version[VERSION_MAX_LEN + 1], text[128];

	(void)row_text(status, 0, status_columns[STATUS_NAME].name, name, sizeof(name));
	(void)row_text(status, 0, status_columns[STATUS_ROLE].name, role, sizeof(role));
	(void)row_text(status, 0, status_columns[STATUS_VERSION].name, version, sizeof(version));
	d->id = row_id(status, 0, status_columns[STATUS_ID].name);
	d->is_scheduler = !strcmp(role, ROLE_TEXT_SCHEDULER);
	d->unit = d->is_scheduler && !install_is_spare(&d->install) ? "scheduler" : "worker";
	if (!strcmp(role, ROLE_TEXT_MEMBER))
		d->unit = ROLE_TEXT_MEMBER;
	d->member_count = row_number(status, 0, status_columns[STATUS_MEMBERS].name);
	d->has_director =
		row_text(status, 0, status_columns[STATUS_DIRECTOR].name, text, sizeof(text)) &&
		text[0];
	finding_ok(&d->findings, "node", "%s, %s, version %s, members=%llu", name, role, version,
		   (unsigned long long)d->member_count);
}

static void report_old_node(struct doctor *d, const char *version)
{
	finding_failed(&d->findings, "node's version",
		       "stop all nodes of the cluster with `systemctl stop` or SIGTERM, which "
		       "leaves their jobs running, and start them again",
		       "%s is running, which cannot work with the installed %s", version,
		       WITAN_VERSION);
}

static void check_node_status(struct doctor *d, struct bytes status)
{
	char version[VERSION_MAX_LEN + 1];

	describe_node(d, status);
	(void)row_text(status, 0, status_columns[STATUS_VERSION].name, version, sizeof(version));
	check_duplicate_identity(d, status);
	doctor_check_self_test(d, status);
	doctor_check_gpus(d);
	doctor_check_running_replica(d, status);
	check_node_address(d, status);
	if (release_is_too_old(version))
		report_old_node(d, version);
	else if (strcmp(version, WITAN_VERSION) != 0)
		finding_failed(&d->findings, "node's version", doctor_restart_command(d).s,
			       "%s is running, but %s is installed", version, WITAN_VERSION);
}

static void report_missing_socket(struct doctor *d)
{
	const uint32_t holder = data_lock_holder(d->install.data_dir);
	char fix[FINDING_MAX];

	d->node_running = holder != 0;
	if (holder) {
		snprintf(fix, sizeof(fix),
			 "try again in a moment; if this lasts, check the `socket` setting, and %s",
			 doctor_log_command(d).s);
		finding_failed(&d->findings, "node", fix,
			       "starting or stopping: process %u has the data directory, but the "
			       "local socket is closed",
			       holder);
		return;
	}
	doctor_start_advice(d, fix);
	finding_failed(&d->findings, "node", doctor_other_user_remedy(d, fix), "not running%s",
		       addr_is_none(d->local_addr) ? ", or waiting for an address" : "");
}

static void check_node(struct doctor *d)
{
	struct findings *f = &d->findings;
	char fix[PATH_MAX + 64];
	struct bytes status;
	int code = client_open(&d->client, d->config);

	d->node_running = code != EXIT_UNAVAILABLE;
	if (code == EXIT_OK) {
		code = doctor_request(d, RPC_STATUS, &status);
		d->node_responds = code == EXIT_OK;
		snprintf(fix, sizeof(fix), "%s; %s", doctor_log_command(d).s,
			 doctor_restart_command(d).s);
		if (d->node_responds)
			check_node_status(d, status);
		else
			finding_failed(f, "node", fix, "running, but not responding: %s",
				       d->client.error);
	} else if (code == EXIT_DENIED) {
		const char *usual =
			finding_split_fix(d->client.error, client_fix_denied(d->client.path));

		finding_failed(f, "node", doctor_other_user_remedy(d, usual), "local socket: %s",
			       d->client.error);
	} else {
		report_missing_socket(d);
	}
	if (!d->node_responds)
		client_close(&d->client);
}

bool doctor_check_named_node(struct doctor *d)
{
	const struct config *config = d->config;
	char version[VERSION_MAX_LEN + 1];
	struct bytes status;

	if (d->starter == STARTER_AGENT || config->origin[SETTING_socket] <= ORIGIN_FILE ||
	    config->path[0] != '\0' || config->origin[SETTING_data_dir] != ORIGIN_DEFAULT)
		return false;
	if (client_open(&d->client, config) != EXIT_OK ||
	    doctor_request(d, RPC_STATUS, &status) != EXIT_OK) {
		client_close(&d->client);
		return false;
	}
	d->node_running = true;
	d->node_responds = true;
	d->has_other_settings = true;
	describe_node(d, status);
	(void)row_text(status, 0, status_columns[STATUS_VERSION].name, version, sizeof(version));
	if (release_is_too_old(version))
		report_old_node(d, version);
	finding_skipped(
		&d->findings, "this machine",
		"only the node's socket is known; set WITAN_CONFIG to its configuration file");
	return true;
}

/* --- Ports --- */

/* A node locks its data directory before it binds a port, and unlocks it last. It may do either
 * while we look, so the lock is tested on both sides of the port. */
static bool is_taken_by_other_program(const struct doctor *d, int type, uint16_t port)
{
	return !data_lock_holder(d->install.data_dir) &&
	       !port_is_free(type, addr_with_port(d->local_addr, port)) &&
	       !data_lock_holder(d->install.data_dir);
}

static bool check_port(struct doctor *d, int type, uint16_t port)
{
	const char *protocol = type == SOCK_STREAM ? "tcp" : "udp";
	char check[32], fix[96];

	if (!is_taken_by_other_program(d, type, port))
		return true;
	snprintf(check, sizeof(check), "port %u %s", port, protocol);
	snprintf(fix, sizeof(fix),
		 "find the process: sudo ss -lnp%c 'sport = :%u'; or change private_port",
		 protocol[0], port);
	finding_failed(&d->findings, check, fix,
		       "in use by another program, or by a node without its local socket");
	return false;
}

static void check_ports(struct doctor *d)
{
	bool all_free = true;

	if (d->node_running) {
		finding_ok(&d->findings, "ports", "held by the node");
		return;
	}
	if (addr_is_none(d->local_addr)) {
		finding_skipped(&d->findings, "ports", "no private address");
		return;
	}
	all_free = check_port(d, SOCK_STREAM, d->local_addr.port);
	for (enum view view = 0; view < VIEW_COUNT; view++) {
		uint16_t port = config_gossip_port(d->config, view);
		if (view == VIEW_SCHEDULERS && !d->is_scheduler)
			continue;
		all_free = check_port(d, SOCK_STREAM, port) && all_free;
		all_free = check_port(d, SOCK_DGRAM, port) && all_free;
	}
	if (all_free)
		finding_ok(&d->findings, "ports", "%s",
			   data_lock_holder(d->install.data_dir) ? "held by the node" : "free");
}

void doctor_check_local(struct doctor *d)
{
	check_address(d);
	d->advertised_addr = d->local_addr;
	check_disk(d);
	check_node(d);
	check_ports(d);
}
