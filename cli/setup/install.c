/* Creates a node's files and starts its systemd unit. */
#include "cli/setup/install.h"

#include <errno.h>
#include <grp.h>
#include <pwd.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cli/base/fail.h"
#include "cli/base/files.h"
#include "cli/base/retry.h"
#include "cli/client/local.h"
#include "cli/setup/address.h"
#include "cli/setup/config_edit.h"
#include "cli/setup/key_files.h"
#include "cli/setup/ports.h"
#include "core/base/limits.h"
#include "core/base/text_file.h"
#include "core/base/text_value.h"
#include "core/os/process.h"
#include "core/proto/node_info.h"
#include "core/proto/rpc.h"
#include "net/os/interfaces.h"
#include "sched/store/embedded/embedded.h"

#define VALUE_SIZE        4096u

#define CONFIG_FILE       "/etc/witan/witan.conf"
#define CONFIG_TEXT_MAX   (1u << 20)
#define STATUS_TIMEOUT_MS 10000

static bool unit_installed(const char *role)
{
	static const char *const directories[] = {"/etc/systemd/system", "/lib/systemd/system",
						  "/usr/lib/systemd/system",
						  "/usr/local/lib/systemd/system"};
	char path[PATH_MAX];

	for (size_t i = 0; i < sizeof(directories) / sizeof(*directories); i++) {
		snprintf(path, sizeof(path), "%s/%s.service", directories[i], role);
		if (file_exists(path))
			return true;
	}
	return false;
}

int install_locate(struct install *install, const struct config *c, const char *role)
{
	const char *config = c->path[0] ? c->path : c->config[0] ? c->config : CONFIG_FILE;
	const char *slash = strrchr(config, '/');
	char data[CONFIG_PATH_MAX + 1];
	char error[CONFIG_ERROR_MAX];

	memset(install, 0, sizeof(*install));
	if (config_check(c, error) != OK)
		return fail(EXIT_CONFIG, "%s", error);
	config_data_dir(c, data);
	if (role && c->origin[SETTING_data_dir] == ORIGIN_DEFAULT)
		snprintf(data, sizeof(data), "/var/lib/witan/%s", role);
	snprintf(install->config_path, PATH_MAX, "%s", config);
	snprintf(install->keyring_path, PATH_MAX, "%.*skeyring",
		 slash ? (int)(slash - config + 1) : 0, config);
	snprintf(install->data_dir, PATH_MAX, "%s", data);
	snprintf(install->founder_path, PATH_MAX, "%s/" FOUNDER_FILE, data);

	const struct passwd *user = getpwnam("witan");
	const struct group *group = getgrnam("witan");
	bool is_root = geteuid() == 0;
	install->user = is_root && user ? user->pw_uid : geteuid();
	install->group = is_root && group ? group->gr_gid : getegid();
	install->has_systemd = is_root && file_exists("/run/systemd/system") &&
			       unit_installed(role ? role : node_role_name(c->role));
	return EXIT_OK;
}

static int make_directory(const char *path, mode_t mode, uid_t user, gid_t group)
{
	if (directory_create(path, 0755) != OK || chown(path, user, group) != 0 ||
	    chmod(path, mode) != 0)
		return fail(errno == EACCES || errno == EPERM ? EXIT_DENIED : EXIT_CONFIG,
			    "cannot create %s: %s%s", path, strerror(errno),
			    geteuid() ? "; run the command with sudo" : "");
	return EXIT_OK;
}

struct data_path {
	char s[PATH_MAX + NAME_MAX];
};

static struct data_path data_path(const struct install *install, const char *name)
{
	struct data_path path;

	snprintf(path.s, sizeof(path.s), "%s/%s", install->data_dir, name);
	return path;
}

static int give_to_node(const struct install *install, const char *name)
{
	const struct data_path path = data_path(install, name);

	if (lchown(path.s, install->user, install->group) != 0)
		return fail(EXIT_CONFIG, "cannot set the owner of %s: %s", path.s, strerror(errno));
	return EXIT_OK;
}

static int write_marker(const struct install *install, const char *name, const char *text)
{
	const struct data_path path = data_path(install, name);
	const enum err err = file_write(path.s, bytes_str(text), 0640, install->group);

	return err ? fail_file(path.s, err) : give_to_node(install, name);
}

static int remove_marker(const struct install *install, const char *name)
{
	const struct data_path path = data_path(install, name);

	if (unlink(path.s) != 0 && errno != ENOENT)
		return fail(EXIT_CONFIG, "%s: %s", path.s, strerror(errno));
	return EXIT_OK;
}

/* Call before writing the keys: without the marker, they look like a machine that has joined. When
 * joining, remove any marker left by a failed `witan init`. */
static int set_founder(const struct install *install, bool is_founder)
{
	if (is_founder)
		return write_marker(install, FOUNDER_FILE,
				    "this scheduler may bear the cluster's store, once\n");
	return remove_marker(install, FOUNDER_FILE);
}

static int create_directories(const struct install *install)
{
	char config_dir[PATH_MAX];
	const char *slash = strrchr(install->config_path, '/');
	int code = EXIT_OK;

	snprintf(config_dir, sizeof(config_dir), "%.*s",
		 slash ? (int)(slash - install->config_path) : 1,
		 slash ? install->config_path : ".");
	if (!file_exists(config_dir))
		code = make_directory(config_dir, 0755, geteuid(), install->group);
	if (code == EXIT_OK)
		code = make_directory(install->data_dir, 0750, install->user, install->group);
	return code;
}

int install_create_files(const struct install *install, const struct keyring *ring, bool is_founder)
{
	int code = create_directories(install);

	if (code != EXIT_OK || file_exists(install->keyring_path))
		return code;
	code = set_founder(install, is_founder);
	return code == EXIT_OK
		       ? key_files_write_keyring(install->keyring_path, ring, install->group)
		       : code;
}

int install_create_identity(const struct install *install, struct identity *identity)
{
	int code = create_directories(install);

	if (code == EXIT_OK)
		code = key_files_load_identity(install->data_dir, identity);
	return code == EXIT_OK ? give_to_node(install, NODE_KEY_FILE) : code;
}

int install_save_credentials(const struct install *install, const struct credentials *credentials,
			     bool is_founder)
{
	int code = set_founder(install, is_founder);

	if (code == EXIT_OK)
		code = key_files_write_credentials(install->data_dir, credentials);
	return code == EXIT_OK ? give_to_node(install, CREDENTIALS_FILE) : code;
}

bool install_is_spare(const struct install *install)
{
	return file_exists(data_path(install, SPARE_FILE).s);
}

bool install_is_called_up(const struct install *install)
{
	return install_is_spare(install) && !file_exists(data_path(install, WORKER_MARKER_FILE).s);
}

int install_locate_scheduler(struct install *install, const struct config *c)
{
	const int code = install_locate(install, c, NULL);

	if (code != EXIT_OK || install_is_called_up(install))
		return code;
	return install_locate(install, c, "scheduler");
}

bool install_has_replica(const struct install *install)
{
	return file_exists(data_path(install, "store").s);
}

int install_set_spare(const struct install *install, bool is_spare, bool *changed)
{
	if (is_spare == install_is_spare(install))
		return EXIT_OK;
	*changed = true;
	if (!is_spare)
		return remove_marker(install, SPARE_FILE);
	int code = create_directories(install);

	if (code == EXIT_OK)
		code = write_marker(install, WORKER_MARKER_FILE, "");
	if (code == EXIT_OK)
		code = write_marker(install, SPARE_FILE,
				    "this worker may be called up as a scheduler\n");
	return code;
}

void install_remove_identity(const struct install *install)
{
	(void)unlink(data_path(install, NODE_KEY_FILE).s);
	(void)rmdir(install->data_dir);
}

const char *install_find_membership(const struct install *install, const struct config *c)
{
	static const char *const defaults[] = {"/var/lib/witan/scheduler", "/var/lib/witan/worker",
					       "/var/lib/witan/member"};

	if (key_files_has_credentials(install->data_dir))
		return install->data_dir;
	for (size_t i = 0; i < sizeof(defaults) / sizeof(*defaults) &&
			   c->origin[SETTING_data_dir] == ORIGIN_DEFAULT;
	     i++)
		if (key_files_has_credentials(defaults[i]))
			return defaults[i];
	return file_exists(install->keyring_path) ? install->data_dir : NULL;
}

int install_prepare_restore(const struct install *install)
{
	struct stat st;

	/* This fails on a read-only mount, where the keyring's permissions are set elsewhere. */
	if (lstat(install->keyring_path, &st) == 0 && S_ISREG(st.st_mode) && st.st_uid == 0 &&
	    st.st_gid == 0 && install->group != 0 &&
	    chown(install->keyring_path, 0, install->group) == 0)
		(void)chmod(install->keyring_path, 0640);
	if (geteuid() == 0 && key_files_has_credentials(install->data_dir) &&
	    stat(install->data_dir, &st) == 0 && (st.st_uid == 0 || st.st_uid == install->user) &&
	    give_to_node(install, CREDENTIALS_FILE) != EXIT_OK)
		return EXIT_CONFIG;
	if (stat(install->data_dir, &st) == 0 && (st.st_uid != 0 || geteuid() != 0))
		return EXIT_OK;
	return make_directory(install->data_dir, 0750, install->user, install->group);
}

static bool starts_comment(const char *value)
{
	return text_strip_comment(bytes_str(value), ";#").len < strlen(value);
}

/* Quote a value of which a part would be read as a comment. */
static enum err set_value(struct buffer *text, const struct setting *setting, const char *value)
{
	const char quote = strchr(value, '"') ? '\'' : '"';
	char quoted[VALUE_SIZE + 2];

	if (!starts_comment(value))
		return config_edit_set(text, setting->section, setting->name, value);
	if (strchr(value, quote)) {
		fail(EXIT_CONFIG,
		     "%s: a value with both kinds of quotes cannot have ; or # after a space",
		     setting->name);
		return ERR_USAGE;
	}
	snprintf(quoted, sizeof(quoted), "%c%s%c", quote, value, quote);
	return config_edit_set(text, setting->section, setting->name, quoted);
}

static enum err write_flag_settings(struct buffer *text, const struct config *c)
{
	for (enum setting_id id = 0; id < SETTING_COUNT; id++) {
		const struct setting *setting = config_setting(id);
		char value[VALUE_SIZE];
		if (c->origin[id] != ORIGIN_FLAG || id == SETTING_role || id == SETTING_config)
			continue;
		enum err err = config_get(c, setting->name, value, sizeof(value));
		if (!err)
			err = set_value(text, setting, value);
		if (err)
			return err;
	}
	return OK;
}

/* Used to avoid writing a file that the node would reject at startup. */
static bool is_valid_config(const struct install *install, struct bytes text,
			    char error[CONFIG_ERROR_MAX])
{
	struct config c;

	config_init(&c);
	return config_parse_file(&c, install->config_path, text, error) == OK &&
	       config_check(&c, error) == OK;
}

int install_configure(const struct install *install, const struct config *c, const char *role,
		      bool *changed)
{
	AUTO_BUFFER text = BUFFER_INIT(CONFIG_TEXT_MAX);
	AUTO_BUFFER original = BUFFER_INIT(CONFIG_TEXT_MAX);
	char error[CONFIG_ERROR_MAX];

	enum err err = file_read(install->config_path, &text);
	if (err == ERR_NOT_FOUND)
		err = OK;
	if (!err && text_file_normalize(&text))
		err = ERR_MALFORMED;
	if (!err)
		err = buffer_append(&original, buffer_bytes(&text));
	if (!err && role)
		err = config_edit_set(&text, "node", "role", role);
	if (!err)
		err = write_flag_settings(&text, c);
	*changed = !err && !bytes_equal(buffer_bytes(&text), buffer_bytes(&original));
	bool valid = err || !*changed || is_valid_config(install, buffer_bytes(&text), error);
	if (!err && *changed && valid)
		err = file_write(install->config_path, buffer_bytes(&text), 0640, install->group);
	if (!valid)
		return fail(EXIT_CONFIG, "%s", error);
	return err ? fail_file(install->config_path, err) : EXIT_OK;
}

int install_systemctl(const char *verb, const char *unit, bool show_errors)
{
	const pid_t pid = process_fork((struct fork_options){0});
	int status = 0;

	if (pid == 0) {
		if (!show_errors)
			(void)!freopen("/dev/null", "w", stderr);
		execlp("systemctl", "systemctl", "--quiet", verb, unit, (char *)NULL);
		_exit(127);
	}
	if (pid < 0 || waitpid(pid, &status, 0) < 0)
		return -1;
	return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

bool install_is_used_by_units(const struct install *install)
{
	return install->has_systemd && strcmp(install->config_path, CONFIG_FILE) == 0;
}

bool install_unit_has_property(const char *unit, const char *property, const char *value)
{
	char line[NAME_MAX_LEN + 2], command[128];

	snprintf(command, sizeof(command), "systemctl show --value -p %s %s.service", property,
		 unit);
	FILE *output = popen(command, "re");

	if (output == NULL)
		return false;
	const bool has_line = fgets(line, sizeof(line), output) != NULL;

	pclose(output);
	if (!has_line)
		return false;
	line[strcspn(line, "\n")] = '\0';
	return strcmp(line, value) == 0;
}

bool install_unit_runs_as_witan(const char *unit)
{
	return install_unit_has_property(unit, "User", "witan");
}

int install_poll_status(const struct config *c, status_test_fn *is_ready, void *context,
			int64_t wait_ms, char error[CONFIG_ERROR_MAX])
{
	struct retry retry = retry_within(RETRY_IMMINENT, wait_ms);
	struct client client;
	int code;

	do {
		struct bytes status = {0};

		code = client_open(&client, c);
		if (code == EXIT_OK)
			code = client_call(&client, RPC_STATUS, id_none, RPC_NO_ARGUMENTS,
					   STATUS_TIMEOUT_MS, &status);
		error[0] = '\0';
		if (code != EXIT_OK)
			fail_into(error, code, "%s", client.error);
		else if (is_ready && !is_ready(context, status))
			code = EXIT_TIMEOUT;
		client_close(&client);
	} while (code != EXIT_OK && retry_wait(&retry));
	return code;
}

int install_wait_for_status(const struct config *c, status_test_fn *is_ready, void *context,
			    int wait_ms)
{
	const char *unit = node_role_name(c->role);
	char error[CONFIG_ERROR_MAX];
	const int code = install_poll_status(c, is_ready, context, wait_ms, error);

	if (error[0] == '\0')
		return code;
	return fail(code, "%s was started, but does not respond: %s; see journalctl -u %s", unit,
		    error, unit);
}

int install_check_port(const struct install *install, struct addr addr, bool start)
{
	const bool would_fail = start && install->has_systemd;

	if (addr_is_none(addr) || !interfaces_have_addr(addr) || port_is_free(SOCK_STREAM, addr))
		return EXIT_OK;
	return fail_or_warn(
		would_fail ? EXIT_ERROR : EXIT_OK,
		"the port %s is not free. If `witan agent` has it, first remove that machine "
		"from its cluster with `witan node leave --wait`, as the agent's user. To keep "
		"that cluster and its history, then join it with its key: see \"From agents to "
		"services\" in agent.md. To run beside it, add --private_port=%u",
		addr_text(addr).s, addr.port + 10u);
}

/* If the unit of `role` is not enabled: another role whose unit passes `systemctl TEST`. Else NULL. */
static const char *find_former_role(const struct install *install, const char *role,
				    const char *test)
{
	static const char *const roles[] = {"scheduler", "worker", "member"};

	if (!install_is_used_by_units(install) || install_systemctl("is-enabled", role, false) == 0)
		return NULL;
	for (size_t i = 0; i < sizeof(roles) / sizeof(*roles); i++)
		if (strcmp(roles[i], role) != 0 && install_systemctl(test, roles[i], false) == 0)
			return roles[i];
	return NULL;
}

int install_refuse_running_role(const struct install *install, const char *role)
{
	const char *running = find_former_role(install, role, "is-active");

	if (!running)
		return EXIT_OK;
	return fail(
		EXIT_CONFIG,
		"cannot join as a %s while %s.service runs; first run `witan node leave --wait`",
		role, running);
}

int install_disable_former_role(const struct install *install, const char *role)
{
	const char *former = find_former_role(install, role, "is-enabled");

	if (former && install_systemctl("disable", former, true) != 0)
		return fail(EXIT_ERROR, "cannot disable %s.service", former);
	return EXIT_OK;
}

int install_start(const struct install *install, const struct config *c, const char *role,
		  bool restart)
{
	char unit[64];

	snprintf(unit, sizeof(unit), "%s.service", role);
	if (!install->has_systemd) {
		printf("the node is not managed by systemd; start it with:\n"
		       "  witan %s --config=%s\n",
		       role, install->config_path);
		return EXIT_OK;
	}
	/* The unit becomes ready once the node listens. Clear any earlier failure first; that fails
	 * harmlessly if the unit is not loaded. */
	(void)install_systemctl("reset-failed", unit, false);
	if (install_systemctl("enable", unit, true) != 0 ||
	    install_systemctl(restart ? "restart" : "start", unit, true) != 0)
		return fail(EXIT_ERROR, "%s did not start; see journalctl -u %s", unit, unit);
	return install_wait_for_status(c, NULL, NULL, STATUS_TIMEOUT_MS);
}

int install_add_own_address(const struct config *c, struct invite *invite)
{
	struct addr addr;
	const int code = address_select_or_report(c, &addr);

	if (code == EXIT_OK)
		invite_add_address(invite, config_advertised(c, addr));
	return code;
}
