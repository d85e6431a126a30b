/* `witan agent`: a node that needs neither root nor a configuration file. This file prepares its data
 * directory and defaults. The store founds the cluster (majority.c) and chooses the role
 * (role_choice.c). */
#include "cli/cmd/agent.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "cli/base/agent_dir.h"
#include "cli/base/agent_machine.h"
#include "cli/base/agent_socket.h"
#include "cli/base/files.h"
#include "cli/base/shell_word.h"
#include "cli/client/last_start.h"
#include "cli/cmd/commands.h"
#include "cli/cmd/start.h"
#include "cli/setup/address.h"
#include "cli/setup/background_agent.h"
#include "cli/setup/invite_text.h"
#include "cli/setup/key_files.h"
#include "cli/setup/ports.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "core/base/text_file.h"
#include "sched/store/embedded/embedded.h"

#define KEY_FILE_MAX (8 * INVITE_TEXT_MAX)

struct setup {
	char data_dir[AGENT_DIR_MAX];
	char link[AGENT_DIR_MAX]; /* "" with an explicit data_dir */
	bool starts_agent;        /* otherwise it only selects the directory */
	bool has_key;
	struct invite key; /* only the address is kept while the node runs */
	struct agent_role role;
};

static bool has_file(const struct setup *setup, const char *name)
{
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s/%s", setup->data_dir, name);
	return file_exists(path);
}

/* --- options --- */

static int read_machines(const char *text, uint32_t *out)
{
	if (!text || (text_to_u32(text, out) == OK && *out >= 1 && *out <= EXPECTED_MACHINES_MAX))
		return EXIT_OK;
	return fail(EXIT_USAGE,
		    "--expect takes a number of machines from 1 to %u, not `%s`; for more, give "
		    "--expect 3 to three machines, and no --expect to the rest",
		    EXPECTED_MACHINES_MAX, text);
}

static int check_settings(const struct config *config)
{
	static const enum setting_id unusable[] = {SETTING_bootstrap_expect, SETTING_store,
						   SETTING_invite_file};

	if (config->origin[SETTING_role] != ORIGIN_DEFAULT && config->role != ROLE_WORKER)
		return fail(
			EXIT_USAGE,
			"`witan agent` does not take the setting `role`, except as --role worker; "
			"leave it out, or use `witan start`");
	for (size_t i = 0; i < sizeof(unusable) / sizeof(*unusable); i++)
		if (config->origin[unusable[i]] != ORIGIN_DEFAULT)
			return fail(
				EXIT_USAGE,
				"`witan agent` does not take the setting `%s`; leave it out, or "
				"use `witan start`",
				config_setting(unusable[i])->name);
	return EXIT_OK;
}

/* The message must not repeat the text, which may be most of a key. */
static int parse_key(const char *path, struct buffer *text, struct invite *out)
{
	char error[CONFIG_ERROR_MAX];

	if (text_file_normalize(text) ||
	    invite_text_parse(buffer_bytes(text), out, error) != EXIT_OK)
		return fail(
			EXIT_CONFIG,
			"--key-file %s: this is not a key, or it is incomplete or mistyped; copy "
			"the one from `witan keygen` again",
			path);
	if (out->is_secure)
		return fail(
			EXIT_CONFIG,
			"--key-file %s: this is an invite to a secure cluster; use `witan join`",
			path);
	return EXIT_OK;
}

static int read_key(const char *path, struct invite *out)
{
	struct buffer text = BUFFER_INIT(KEY_FILE_MAX);
	const bool is_stdin = strcmp(path, "-") == 0;

	if (text_has_prefix(path, "wi1-") && !file_exists(path))
		return fail(EXIT_USAGE,
			    "--key-file takes a file, or `-` for standard input, and not "
			    "the key itself, which `ps` would show to all users");
	if (is_stdin && isatty(STDIN_FILENO))
		fputs("Paste the key, then press Enter and Ctrl-D.\n", stderr);
	const enum err err = file_read(is_stdin ? "/dev/stdin" : path, &text);
	const int code = err ? fail(EXIT_CONFIG, "--key-file %s: %s", path, err_text(err))
			     : parse_key(path, &text, out);

	credentials_buffer_fini(&text);
	return code;
}

/* The mode says nothing of a pipe or of a file without a name. Nor does it on a read-only mount, which
 * is how containers and systemd hand over a secret. Another owner may share the key through a group. */
static int refuse_exposed_key(const char *path)
{
	char resolved[PATH_MAX]; /* for the advice, which cannot use /dev/fd */
	struct statvfs fs;
	struct stat info;

	if (strcmp(path, "-") == 0 || !realpath(path, resolved) || stat(resolved, &info) != 0 ||
	    !S_ISREG(info.st_mode) || (statvfs(resolved, &fs) == 0 && (fs.f_flag & ST_RDONLY)))
		return EXIT_OK;
	const bool is_own = info.st_uid == geteuid();
	const mode_t exposed = info.st_mode & (is_own ? 0066 : 0006);
	const char *access = exposed & 0044 ? "read" : "change";
	const struct shell_word file = shell_word(resolved);

	if (!exposed)
		return EXIT_OK;
	if (is_own || geteuid() == 0)
		return fail(EXIT_CONFIG, "--key-file %s: other users can %s it; run: chmod 600 %s",
			    path, access, file.s);
	return fail(EXIT_CONFIG,
		    "--key-file %s: other users can %s it; run: sudo chown %u %s && chmod 600 %s",
		    path, access, geteuid(), file.s, file.s);
}

/* --- the data directory --- */

/* True for root under sudo with a kept HOME. That user could choose what root runs. */
static bool is_below_other_users_directory(const char *path)
{
	char prefix[AGENT_DIR_MAX];
	struct stat info;

	if (geteuid() != 0)
		return false;
	snprintf(prefix, sizeof(prefix), "%s", path);
	for (char *slash; (slash = strrchr(prefix, '/')) > prefix;) {
		*slash = '\0';
		if (stat(prefix, &info) == 0)
			return info.st_uid != 0;
	}
	return false;
}

static const char *base_name(const char *path)
{
	return strrchr(path, '/') + 1;
}

/* The agent's own links lead to siblings. Any other link is the user's. */
static bool read_own_link(const char *path, char sibling[PATH_MAX])
{
	char target[NAME_MAX + 1];
	const ssize_t length = readlink(path, target, sizeof(target) - 1);

	if (length < 0 || memchr(target, '/', (size_t)length))
		return false;
	snprintf(sibling, PATH_MAX, "%.*s%.*s", (int)(base_name(path) - path), path, (int)length,
		 target);
	return true;
}

/* Returns false if they form a cycle. */
static bool follow_own_links(const char *path, char out[PATH_MAX])
{
	char sibling[PATH_MAX];

	if (access(path, F_OK) != 0 && errno == ELOOP)
		return false;
	snprintf(out, PATH_MAX, "%s", path);
	while (read_own_link(out, sibling))
		memcpy(out, sibling, sizeof(sibling));
	return true;
}

/* Returns whether `out` is certainly this machine's state from before it was renamed. */
static bool find_former_state(const struct setup *setup, const char *suffix, char out[PATH_MAX])
{
	struct former_state former;

	if (setup->has_key)
		agent_machine_find_directory(setup->link, suffix, &former);
	else
		agent_machine_find_link(setup->link, &former);
	/* Several links are those of several keys, and the newest was used last. */
	if (setup->has_key ? former.certain_count == 1 : former.certain_count > 0)
		return follow_own_links(former.path, out);
	if (former.certain_count + former.doubtful_count > 0)
		print_warning("%s is another host name's state; if that was this machine, stop "
			      "this agent, and start it with --data_dir=%s",
			      former.path, shell_word(former.path).s);
	return false;
}

/* The directory keeps its name, because running jobs use its path. */
static int adopt_former_state(const struct setup *setup, const char *directory)
{
	if (symlink(base_name(directory), setup->data_dir) != 0)
		return fail(
			EXIT_CONFIG,
			"this machine has been renamed, and cannot link %s to its state in %s: %s",
			setup->data_dir, directory, strerror(errno));
	fprintf(stderr, "This machine has been renamed, and keeps its state in %s.\n", directory);
	return EXIT_OK;
}

static bool is_same_file(const char *a, const char *b)
{
	struct stat first, second;

	return stat(a, &first) == 0 && stat(b, &second) == 0 && first.st_dev == second.st_dev &&
	       first.st_ino == second.st_ino;
}

/* A new agent replaces only the one that finishes its own node's jobs in the background. */
static int check_other_agent(const struct setup *setup, const char *data_dir)
{
	char link[AGENT_DIR_MAX];

	if (!agent_dir_last_link(link) || !agent_dir_is_running(link))
		return EXIT_OK;
	if (setup->starts_agent && is_same_file(link, data_dir) && background_agent_runs(link))
		return EXIT_OK;
	return fail(EXIT_CONFIG,
		    "you already run an agent on this machine; stop it with `witan node "
		    "stop`, or give this one its own --data_dir and --private_port");
}

/* Our own link remains when the state is deleted. The user's may lead to a disk that is not mounted. */
static int remove_dangling_link(const char *path)
{
	char last[PATH_MAX], target[PATH_MAX];

	if (!follow_own_links(path, last))
		return fail(EXIT_CONFIG, "%s is a link in a cycle of links; remove it", path);
	const ssize_t length = readlink(last, target, sizeof(target));

	if (length >= 0)
		return fail(EXIT_CONFIG,
			    "%s is a link to %.*s, which is missing; mount its disk, or remove the "
			    "link to start a new node",
			    last, (int)length, target);
	(void)unlink(path);
	return EXIT_OK;
}

static int claim_directory(const struct setup *setup, const char *suffix)
{
	char former[PATH_MAX];
	const bool is_new = !file_exists(setup->data_dir);
	int code = is_new ? remove_dangling_link(setup->data_dir) : EXIT_OK;

	if (code != EXIT_OK)
		return code;
	const bool is_renamed = is_new && find_former_state(setup, suffix, former);

	code = check_other_agent(setup, is_renamed ? former : setup->data_dir);
	if (code != EXIT_OK)
		return code;
	return is_renamed ? adopt_former_state(setup, former) : EXIT_OK;
}

static int choose_directory(struct setup *setup, const struct config *config)
{
	char suffix[16] = "";

	if (config->data_dir[0]) {
		snprintf(setup->data_dir, sizeof(setup->data_dir), "%s", config->data_dir);
		return EXIT_OK;
	}
	if (!agent_dir_link(setup->link))
		return fail(EXIT_CONFIG, "HOME does not name a directory; set it, or --data_dir");
	if (is_below_other_users_directory(setup->link))
		return fail(EXIT_CONFIG,
			    "%s would be in another user's directory; run `witan agent` as that "
			    "user, or with root's HOME",
			    setup->link);
	if (setup->has_key)
		snprintf(suffix, sizeof(suffix), ".%08x", setup->key.ring.keys[0].id);
	if (strlen(setup->link) + strlen(suffix) + strlen("/socket") > CONFIG_SOCKET_MAX)
		return fail(EXIT_CONFIG,
			    "%s is too long for a socket path; set XDG_STATE_HOME to a shorter "
			    "directory, also for your other commands",
			    setup->link);
	snprintf(setup->data_dir, sizeof(setup->data_dir), "%.*s%s", (int)CONFIG_SOCKET_MAX,
		 setup->link, suffix);
	return claim_directory(setup, suffix);
}

static int check_saved_key(const struct setup *setup, const struct config *config)
{
	struct credentials saved;
	int code = key_files_load_credentials_or_report(config, setup->data_dir, &saved);

	if (code != EXIT_OK)
		return code;
	/* `witan secure` replaces the key. */
	if (setup->has_key && !trust_has_ca(&saved.trust) &&
	    !keyring_find(&saved.keyring, setup->key.ring.keys[0].id))
		code = fail(EXIT_CONFIG,
			    "%s belongs to cluster %s, which has another key; give that key, or "
			    "choose another --data_dir",
			    setup->data_dir, saved.keyring.cluster);
	else
		fprintf(stderr, "Resuming the node of cluster %s in %s.\n", saved.keyring.cluster,
			setup->data_dir);
	credentials_wipe(&saved);
	return code;
}

static int prepare_directory(const struct setup *setup, const struct config *config)
{
	if (has_file(setup, FOUNDER_FILE))
		return fail(EXIT_CONFIG, "%s is from `witan init`; run it with `witan scheduler`",
			    setup->data_dir);
	if (has_file(setup, "keyring") || key_files_has_credentials(setup->data_dir))
		return check_saved_key(setup, config);
	if (!setup->has_key)
		return fail(EXIT_USAGE,
			    "the first start needs --key-file; `witan keygen FILE` makes "
			    "the key of a new cluster");
	if (has_file(setup, NODE_KEY_FILE))
		return fail(EXIT_CONFIG, "%s belongs to another node; choose another --data_dir",
			    setup->data_dir);
	const int code = key_files_create_agent_dir(setup->data_dir, &setup->key.ring);

	if (code == EXIT_OK)
		fprintf(stderr, "Starting a new node of cluster %s in %s.\n",
			setup->key.ring.cluster, setup->data_dir);
	return code;
}

/* Let the other commands find this node. */
static int publish_directory(const struct setup *setup)
{
	if (!setup->link[0]) {
		fprintf(stderr, "Other commands need --data_dir=%s to find this node.\n",
			setup->data_dir);
		return EXIT_OK;
	}
	if (!setup->has_key) /* the directory is the link */
		return EXIT_OK;
	(void)unlink(setup->link);
	if (symlink(base_name(setup->data_dir), setup->link) != 0)
		return fail(EXIT_CONFIG, "cannot create the link %s: %s", setup->link,
			    strerror(errno));
	return EXIT_OK;
}

/* --- settings --- */

static void set_default(struct config *config, enum setting_id id, const char *value)
{
	char error[CONFIG_ERROR_MAX];

	if (config->origin[id] == ORIGIN_DEFAULT &&
	    config_set(config, config_setting(id)->name, value, ORIGIN_ENVIRONMENT, error) != OK)
		print_warning("%s", error);
}

static void configure(const void *context, struct config *config)
{
	const struct setup *setup = context;

	config->role = has_file(setup, WORKER_MARKER_FILE) ? ROLE_WORKER : ROLE_SCHEDULER;
	set_default(config, SETTING_data_dir, setup->data_dir);
	set_default(config, SETTING_in_process_worker, "yes");
	/* Ctrl-C does not promise that the director will be back. */
	set_default(config, SETTING_on_stop, "hand-over");
	/* The dashboard has no user yet, and its usual port is often taken. The origin stays the
	 * default, because a public_port of 0 from anywhere else turns HTTPS off for the cluster. */
	if (config->origin[SETTING_public_port] == ORIGIN_DEFAULT)
		config->public_port = 0;
	/* A login session has no delegated cgroup, so no machine would take such a job. */
	set_default(config, SETTING_require_cpu_limit, "no");
	if (setup->key.address[0])
		set_default(config, SETTING_seeds, setup->key.address);
}

int agent_select_cluster(struct config *config, const char *key_file, struct credentials *out)
{
	struct setup setup = {.has_key = true};

	key_files_forbid_core_dumps();
	int code = read_key(key_file, &setup.key);

	/* The agent reads no file, and its last directory may be that of another key. */
	if (config->origin[SETTING_data_dir] == ORIGIN_FILE || agent_dir_is_selected(config)) {
		config->data_dir[0] = '\0';
		config->origin[SETTING_data_dir] = ORIGIN_DEFAULT;
	}
	if (code == EXIT_OK)
		code = choose_directory(&setup, config);
	if (code == EXIT_OK) {
		set_default(config, SETTING_data_dir, setup.data_dir);
		credentials_from_keyring(out, &setup.key.ring);
	}
	keyring_wipe(&setup.key.ring);
	return code;
}

static bool is_used_in_background(const char *data_dir, struct addr addr)
{
	struct last_start last = last_start_read(data_dir);
	const bool is_same = addr_is_none(last.addr) || addr_equal(last.addr, addr);

	last_start_fini(&last);
	return is_same && background_agent_runs(data_dir);
}

/* The node would report this too, but without the causes that are usual here. */
static int check_port(const struct config *config)
{
	char unused[PRIVATE_ADDRESS_TEXT_MAX];
	struct interface interface;

	if (address_select_bindable(config, NULL, &interface, unused) != OK ||
	    port_is_free(SOCK_STREAM, interface.addr) ||
	    is_used_in_background(config->data_dir, interface.addr))
		return EXIT_OK;
	return fail(EXIT_CONFIG,
		    "cannot listen on %s: a witan service, another agent or another program has "
		    "that port; to run beside it, add --private_port=%u",
		    addr_text(interface.addr).s, config->private_port + 10);
}

/* A founder that cannot write stays silent, and the others would wait for it. */
static int check_room_to_found(const struct setup *setup, const struct config *config)
{
	struct statvfs disk;

	if (setup->role.expected_machines == 0 || has_file(setup, FOUNDED_MARKER_FILE) ||
	    has_file(setup, WORKER_MARKER_FILE) || has_file(setup, "store") ||
	    statvfs(config->data_dir, &disk) != 0 || disk.f_blocks == 0)
		return EXIT_OK;
	const uint64_t free_bytes = (uint64_t)disk.f_bfree * disk.f_frsize;

	if (free_bytes >= WAL_FILE_MAX)
		return EXIT_OK;
	return fail(EXIT_CONFIG,
		    "the disk of %s has %" PRIu64 " KiB free, and founding a cluster takes %u MiB; "
		    "free some space, or give another --data_dir",
		    config->data_dir, free_bytes >> 10, WAL_FILE_MAX >> 20);
}

static int prepare(struct setup *setup, const struct command_context *ctx)
{
	const char *key_file = option_value(ctx->line, "--key-file");
	int code = check_settings(ctx->config);

	key_files_forbid_core_dumps();
	setup->has_key = key_file != NULL;
	setup->role.declines = ctx->config->origin[SETTING_role] != ORIGIN_DEFAULT;
	if (code == EXIT_OK)
		code = read_machines(option_value(ctx->line, "--expect"),
				     &setup->role.expected_machines);
	if (code == EXIT_OK && setup->role.declines && setup->role.expected_machines == 1)
		code = fail(EXIT_USAGE, "a machine with --expect 1 is the first scheduler, so it "
					"cannot have --role worker; leave one of them out");
	if (code == EXIT_OK && key_file)
		code = read_key(key_file, &setup->key);
	if (code == EXIT_OK && key_file)
		code = refuse_exposed_key(key_file);
	if (code == EXIT_OK)
		code = choose_directory(setup, ctx->config);
	if (code != EXIT_OK)
		return code;
	configure(setup, ctx->config);
	snprintf(ctx->config->key_path, sizeof(ctx->config->key_path), "%s",
		 key_file ? key_file : "");
	char error[CONFIG_ERROR_MAX];

	if (config_check(ctx->config, error) != OK)
		return fail(EXIT_CONFIG, "%s", error);
	code = check_port(ctx->config);
	if (code == EXIT_OK)
		code = prepare_directory(setup, ctx->config);
	if (code == EXIT_OK)
		code = check_room_to_found(setup, ctx->config);
	return code == EXIT_OK ? publish_directory(setup) : code;
}

static int run_agent(struct command_context *ctx)
{
	struct setup setup = {.starts_agent = true, .role.is_automatic = true};
	const int code = prepare(&setup, ctx);

	keyring_wipe(&setup.key.ring);
	if (code != EXIT_OK)
		return code;
	if (setup.role.expected_machines == 0 && !has_file(&setup, FOUNDED_MARKER_FILE) &&
	    !has_file(&setup, WORKER_MARKER_FILE))
		fputs("Without --expect, it waits for a cluster that other machines have "
		      "founded.\n",
		      stderr);
	return start_node(ctx, &(struct start_options){.agent = setup.role,
						       .has_own_data_dir = !setup.link[0],
						       .configure = configure,
						       .context = &setup});
}

static const struct command_option options[] = {
	{.name = "--key-file",
	 .value = "FILE",
	 .help = "The key from `witan keygen`, or - for standard input (default: the last one)",
	 .kind = VALUE_FILE},
	{.name = "--expect",
	 .value = "N",
	 .help = "Number of machines that start the cluster; leave it out on those added later"},
	{0},
};

const struct command agent_command = {
	.name = "agent",
	.summary = "Form or join a cluster in the foreground, without root",
	.description =
		"Run the same command on every machine, in any order. They find each other by "
		"multicast or through --seeds, and more than half of --expect found the cluster. "
		"Three become schedulers, the rest workers, and all run jobs. A worker replaces a "
		"scheduler that is gone. With --role worker, as on a laptop, a machine neither "
		"schedules nor votes. After Ctrl-C, running jobs finish in the background. The "
		"same command "
		"resumes the node later. Your other commands find it by themselves.\n"
		"The key grants everything: whoever has it can run any command as this user on "
		"every machine.\n"
		"State is kept in ~/.local/state/witan, and /etc/witan is not read. These defaults "
		"differ: in_process_worker=yes, on_stop=hand-over, public_port=0, "
		"require_cpu_limit=no. To install a service instead, use `witan init` and `witan "
		"join`.",
	.options = {options},
	.examples = {"witan agent --key-file cluster.key --expect 3",
		     "witan agent --key-file cluster.key --expect 3 --seeds=10.0.0.1,10.0.0.2"},
	.settings = SETTINGS_AGENT,
	.lists_settings = true,
	.run = run_agent,
};
