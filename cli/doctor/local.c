/* What can be told without anybody else: files, keys, address, disk, the node that runs here, its ports. */
#include <errno.h>
#include <glob.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "cli/base/command.h"
#include "cli/doctor/doctor.h"
#include "cli/format/row.h"
#include "cli/setup/address.h"
#include "cli/setup/key_files.h"
#include "cli/setup/ports.h"
#include "core/base/pack.h"
#include "core/proto/node_info.h"
#include "net/os/interfaces.h"

#define DISK_LEAST (128u << 20) /* room for the log, its snapshots, and some output of jobs */

int doctor_ask(struct doctor *d, enum call_verb verb, struct bytes *body)
{
	static const uint8_t none[] = {0x90}; /* an empty array */

	return client_call(&d->client, verb, id_none, bytes_of(none, 1), DOCTOR_ASK_MS, body);
}

static void look_at_ring(struct doctor *d)
{
	char why[CONFIG_WHY_MAX];

	d->has_ring = keys_look(d->config, d->place.data, &d->ring, why) == EXIT_GOOD;
	if (d->has_ring) {
		finding_good(&d->findings, "cluster key", "cluster %s", d->ring.cluster);
	} else {
		finding_bad(&d->findings, "cluster key", finding_cut(why), "%s", why);
	}
}

static void look_at_address(struct doctor *d)
{
	char text[SELECT_TEXT_MAX];

	if (address_look(d->config, &d->ours, text) == OK) {
		finding_good(&d->findings, "private address", "%s%s%s", addr_text(d->ours).s,
			     text[0] ? "; " : "", text);
		return;
	}
	d->ours = (struct addr){0};
	if (d->config->private_ip_selector[0]) {
		finding_bad(&d->findings, "private address",
			    "private_ip_selector: a range that one of them is in", "%s", text);
	} else {
		finding_bad(&d->findings, "private address", finding_cut(text), "%s", text);
	}
}

/* Find a file of the node's state that `owner` does not own. Job directories may belong to anyone and are left out. */
static bool find_foreign_file(const char *data, uid_t owner, char path[PATH_MAX])
{
	char pattern[PATH_MAX + 64];
	bool found = false;
	struct stat st;
	glob_t files;

	snprintf(pattern, sizeof(pattern), "%s/{lock,node.key,node,node/*,store,store/*,spool}",
		 data);
	if (glob(pattern, GLOB_BRACE, NULL, &files) != 0)
		return false;
	for (size_t i = 0; i < files.gl_pathc && !found; i++) {
		snprintf(path, PATH_MAX, "%s", files.gl_pathv[i]);
		found = lstat(path, &st) == 0 && st.st_uid != owner;
	}
	globfree(&files);
	return found;
}

/* False, and said so, when a node could not write there. */
static bool may_write(struct doctor *d, const char *data, const struct stat *is)
{
	char fix[PATH_MAX + 64], file[PATH_MAX];

	if (access(data, R_OK | W_OK | X_OK) != 0) {
		if (errno == EACCES && is->st_uid != geteuid())
			finding_unknown(&d->findings, "data directory",
					"%s is for its user and root alone", data);
		else
			finding_bad(&d->findings, "data directory", "mount it to be written",
				    "%s: %s", data, strerror(errno));
		return false;
	}
	if (d->place.systemd &&
	    (is->st_uid != d->place.user || find_foreign_file(data, d->place.user, file)) &&
	    place_unit_runs_as_witan(d->scheduler)) {
		snprintf(fix, sizeof(fix), "sudo chown -R witan: %s", data);
		finding_bad(&d->findings, "data directory", fix, "%s does not belong to user witan",
			    is->st_uid != d->place.user ? data : file);
		return false;
	}
	return true;
}

static void look_at_disk(struct doctor *d)
{
	const char *data = d->place.data;
	char fix[PATH_MAX + 64];
	struct statvfs room;
	struct stat is;

	if (stat(data, &is) != 0 || statvfs(data, &room) != 0) {
		if (errno == ENOENT)
			finding_good(&d->findings, "data directory", "%s, made at the first start",
				     data);
		else
			finding_unknown(&d->findings, "data directory", "%s: %s", data,
					strerror(errno));
		return;
	}
	uint64_t left = (uint64_t)room.f_bavail * room.f_frsize;
	if (!may_write(d, data, &is))
		return;
	snprintf(fix, sizeof(fix), "make room: df -h %s", data);
	if (left < DISK_LEAST)
		finding_bad(&d->findings, "data directory", fix, "%s: %llu MiB are left", data,
			    (unsigned long long)left >> 20);
	else
		finding_good(&d->findings, "data directory", "%s", data);
}

/* --- the node --- */

/* Two with one identity: whoever was started last is heard. */
static void look_at_copy(struct doctor *d, struct bytes status)
{
	char fix[PATH_MAX + 160], other[ADDR_TEXT_LEN];

	if (!row_text(status, 0, "copy", other, sizeof(other)) || !other[0])
		return;
	d->unheard = true;
	snprintf(fix, sizeof(fix),
		 "on the one that is the copy: stop it, empty its data directory (here %s), sudo "
		 "witan join INVITE",
		 d->place.data);
	finding_bad(&d->findings, "identity", fix,
		    "the node at %s has the same, and is heard in place of this one: a data "
		    "directory was copied",
		    other);
}

static void describe(struct doctor *d, struct bytes status)
{
	char name[NAME_MAX_LEN + 1], role[32], version[VERSION_MAX_LEN + 1], text[128];

	(void)row_text(status, 0, "name", name, sizeof(name));
	(void)row_text(status, 0, "role", role, sizeof(role));
	(void)row_text(status, 0, "version", version, sizeof(version));
	d->id = row_id(status, 0, "id");
	d->scheduler = !strcmp(role, "scheduler");
	d->unit = d->scheduler ? "scheduler" : "worker";
	/* It may have been started with flags that we were not. */
	if (row_text(status, 0, "address", text, sizeof(text)))
		(void)!addr_parse(text, d->ours.port, &d->ours);
	d->members = row_number(status, 0, "members");
	d->directed = row_text(status, 0, "director", text, sizeof(text)) && text[0];
	finding_good(&d->findings, "node", "%s, %s, version %s, members=%llu", name, role, version,
		     (unsigned long long)d->members);
	look_at_copy(d, status);
	doctor_self_test(d, status);
	if (!interfaces_have(d->ours)) {
		d->unheard = true;
		snprintf(text, sizeof(text), "sudo systemctl restart %s", d->unit);
		finding_bad(
			&d->findings, "node's address", text,
			"%s is gone from this machine: nobody reaches the node until it takes the "
			"new one",
			addr_ip_text(d->ours).s);
	}
	if (strcmp(version, WITAN_VERSION) != 0) {
		snprintf(text, sizeof(text), "sudo systemctl restart %s", d->unit);
		finding_bad(&d->findings, "node's version", text, "%s runs, but %s is installed",
			    version, WITAN_VERSION);
	}
}

static void look_at_node(struct doctor *d)
{
	struct findings *f = &d->findings;
	char fix[PATH_MAX + 64];
	struct bytes status;
	int code = client_open(&d->client, d->config);

	d->runs = code != EXIT_NOBODY;
	if (code == EXIT_GOOD) {
		code = doctor_ask(d, CALL_STATUS, &status);
		d->answers = code == EXIT_GOOD;
		snprintf(fix, sizeof(fix), "journalctl -u %s; sudo systemctl restart %s", d->unit,
			 d->unit);
		if (d->answers)
			describe(d, status);
		else
			finding_bad(f, "node", fix, "it runs, but does not answer: %s",
				    d->client.why);
	} else if (code == EXIT_DENIED) {
		finding_bad(f, "node", finding_cut(d->client.why), "local socket: %s",
			    d->client.why);
	} else {
		if (d->place.systemd)
			snprintf(fix, sizeof(fix), "sudo systemctl start %s; journalctl -u %s",
				 d->unit, d->unit);
		else
			snprintf(fix, sizeof(fix), "witan %s --config=%s", d->unit,
				 d->place.config);
		finding_bad(f, "node", fix, "it does not run");
	}
	if (!d->answers)
		client_close(&d->client);
}

/* --- ports --- */

static bool look_at_port(struct doctor *d, int type, uint16_t port)
{
	const char *kind = type == SOCK_STREAM ? "tcp" : "udp";
	char check[32], fix[96];

	if (port_free(type, addr_with_port(d->ours, port)))
		return true;
	snprintf(check, sizeof(check), "port %u %s", port, kind);
	snprintf(fix, sizeof(fix),
		 "who has it: sudo ss -lnp%c 'sport = :%u'; or another private_port", kind[0],
		 port);
	finding_bad(&d->findings, check, fix,
		    "in use by another program, or by a node without its local socket");
	return false;
}

static void look_at_ports(struct doctor *d)
{
	bool free = true;

	if (d->runs) {
		finding_good(&d->findings, "ports", "held by the node");
		return;
	}
	if (addr_is_none(d->ours)) {
		finding_unknown(&d->findings, "ports", "no private address");
		return;
	}
	free = look_at_port(d, SOCK_STREAM, d->ours.port);
	for (enum view view = 0; view < VIEWS; view++) {
		uint16_t port = config_gossip_port(d->config, view);
		if (view == VIEW_SCHEDULERS && !d->scheduler)
			continue;
		free = look_at_port(d, SOCK_STREAM, port) && free;
		free = look_at_port(d, SOCK_DGRAM, port) && free;
	}
	if (free)
		finding_good(&d->findings, "ports", "free");
}

void doctor_here(struct doctor *d)
{
	look_at_ring(d);
	look_at_address(d);
	look_at_disk(d);
	look_at_node(d);
	look_at_ports(d);
}
