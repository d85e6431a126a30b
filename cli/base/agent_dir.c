/* Finds the data directory of this user's `witan agent`. */
#include "cli/base/agent_dir.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/base/agent_machine.h"
#include "cli/base/agent_socket.h"
#include "cli/base/fail.h"
#include "cli/base/files.h"
#include "core/proto/credentials.h"

static const char *const roles[] = {"scheduler", "member", "worker"};

bool agent_dir_link(char out[AGENT_DIR_MAX])
{
	const char *state = getenv("XDG_STATE_HOME");
	const bool has_state = state && state[0] == '/';
	const char *base = has_state ? state : getenv("HOME");
	char host[HOST_NAME_MAX + 1] = "";

	if (!base || base[0] != '/' || gethostname(host, sizeof(host) - 1) != 0)
		return false;
	const int len = snprintf(out, AGENT_DIR_MAX, "%s%s/witan/%s", base,
				 has_state ? "" : "/.local/state", host);

	return len < (int)AGENT_DIR_MAX;
}

bool agent_dir_last_link(char out[AGENT_DIR_MAX])
{
	struct former_state former;
	struct stat link;

	if (!agent_dir_link(out))
		return false;
	if (lstat(out, &link) == 0)
		return true;
	agent_machine_find_link(out, &former);
	if (former.certain_count > 0)
		memcpy(out, former.path, AGENT_DIR_MAX);
	return true;
}

static bool has_own_paths(const struct config *system)
{
	return system->data_dir[0] || system->socket[0];
}

static bool find_system_socket(const struct config *system, char out[CONFIG_SOCKET_MAX + 1])
{
	if (has_own_paths(system)) {
		config_socket(system, out);
		return file_exists(out);
	}
	for (size_t i = 0; i < sizeof(roles) / sizeof(*roles); i++) {
		snprintf(out, CONFIG_SOCKET_MAX + 1, "/run/witan/%s.sock", roles[i]);
		if (file_exists(out))
			return true;
	}
	return false;
}

/* Commands such as `store restore` are meant for a service while it is stopped. Every installer
 * creates the data directories, so only keys show that a service was set up. */
static bool has_system_data(const struct config *system)
{
	char path[64];

	for (size_t i = 0; i < sizeof(roles) / sizeof(*roles); i++) {
		snprintf(path, sizeof(path), "/var/lib/witan/%s/" CREDENTIALS_FILE, roles[i]);
		if (file_exists(path))
			return true;
	}
	return has_own_paths(system) || file_exists("/etc/witan/keyring");
}

bool agent_dir_has_other_node(const struct config *system)
{
	char socket[CONFIG_SOCKET_MAX + 1];

	return find_system_socket(system, socket) || has_system_data(system);
}

bool agent_dir_find(char out[AGENT_DIR_MAX])
{
	struct stat link;

	if (getenv("WITAN_JOB")) /* an agent's jobs have WITAN_SOCKET; this is another node's */
		return false;
	/* Under sudo, HOME can be another user's. */
	return agent_dir_last_link(out) && lstat(out, &link) == 0 && link.st_uid == geteuid();
}

bool agent_dir_select(const struct config *system, char out[AGENT_DIR_MAX])
{
	char socket[CONFIG_SOCKET_MAX + 1];

	if (!agent_dir_find(out))
		return false;
	if (!agent_dir_has_other_node(system))
		return true;
	const bool system_runs = find_system_socket(system, socket);
	const bool agent_runs = agent_dir_is_running(out);

	if (system_runs && agent_runs)
		print_notice(
			"using your `witan agent`; for this machine's other node, add --socket=%s",
			socket);
	else if (system_runs)
		print_notice("using this machine's other node, because your `witan agent` is not "
			     "running; "
			     "to end this notice, remove the link %s",
			     out);
	return agent_runs;
}

bool agent_dir_is_selected(const struct config *c)
{
	char link[AGENT_DIR_MAX];

	return agent_dir_last_link(link) && strcmp(c->data_dir, link) == 0;
}
