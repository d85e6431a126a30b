/* The lists of variables that do not hold in another place. */
#include "cli/job/submit/inheritance.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/bytes_ops.h"
#include "core/base/gpu_list.h"
#include "sched/shared/proto/exec/owner_cache.h"
#include "sched/shared/proto/exec/slurm_job.h"

/* Names, separated by spaces. A final * stands for any rest. */
#define ATTEMPT_NAMES                                                                              \
	"WITAN_JOB WITAN_NUMBER WITAN_STEP WITAN_ATTEMPT WITAN_EPOCH WITAN_NODE WITAN_NODE_NAME "  \
	"WITAN_NODES WITAN_IPS WITAN_ARRAY WITAN_INDEX CUDA_VISIBLE_DEVICES ROCR_VISIBLE_DEVICES " \
	"PMI_FD PMI_PORT PMI_ID PMI_RANK PMI_SIZE PMIX_NAMESPACE PMIX_RANK PMIX_VERSION "          \
	"SLURM_JOB_GPUS SLURMD_NODENAME SLURM_CPUS_ON_NODE SLURM_GPUS_ON_NODE " GPU_IDS_VARIABLE   \
	" " SLURM_LOGIN_FILE_VARIABLE " " SLURM_ALLOCATION_VARIABLE
#define SESSION_NAMES                                                                              \
	"WITAN_* HIP_VISIBLE_DEVICES NVIDIA_VISIBLE_DEVICES GPU_DEVICE_ORDINAL ZE_AFFINITY_MASK "  \
	"SSH_AUTH_SOCK SSH_AGENT_PID SSH_CLIENT SSH_CONNECTION SSH_TTY SSH_ORIGINAL_COMMAND "      \
	"SSH_USER_AUTH SUDO_* GPG_AGENT_INFO GPG_TTY KRB5CCNAME DISPLAY WAYLAND_DISPLAY "          \
	"XAUTHORITY DBUS_* SESSION_MANAGER XDG_RUNTIME_DIR XDG_SESSION_* XDG_SEAT XDG_SEAT_PATH "  \
	"XDG_VTNR TERM TERM_* TERMCAP COLORTERM COLUMNS LINES TMUX TMUX_PANE STY WINDOW WINDOWID " \
	"GNOME_TERMINAL_* KONSOLE_* KITTY_* VSCODE_* INVOCATION_ID JOURNAL_STREAM NOTIFY_SOCKET "  \
	"SYSTEMD_EXEC_PID LISTEN_FDS LISTEN_PID HOSTNAME HOST TMPDIR "                             \
	"TMP TEMP PWD OLDPWD SHLVL _"

static bool is_listed(struct bytes name, struct bytes names)
{
	while (names.len > 0) {
		const struct bytes item = bytes_split(names, ' ', &names);
		const struct bytes prefix = bytes_before(item, '*');

		if (prefix.len < item.len ? bytes_has_prefix(name, prefix)
					  : bytes_equal(name, item))
			return true;
	}
	return false;
}

enum variable_scope inheritance_scope(struct bytes entry)
{
	const struct bytes name = bytes_before(entry, '=');

	if (is_listed(name, BYTES(ATTEMPT_NAMES)))
		return SCOPE_OF_ATTEMPT;
	return is_listed(name, BYTES(SESSION_NAMES)) ? SCOPE_OF_SESSION : SCOPE_OF_USER;
}

const char *inheritance_next_variable(size_t *position)
{
	while (environ && environ[*position]) {
		const char *entry = environ[(*position)++];

		if (entry[0] != '=' && strchr(entry, '='))
			return entry;
	}
	return NULL;
}

bool inheritance_is_in_cache(struct bytes path)
{
	const char *cache = getenv(OWNER_CACHE_VARIABLE);
	const size_t len = cache ? strlen(cache) : 0;

	if (len == 0 || path.len < len || memcmp(path.data, cache, len) != 0)
		return false;
	return path.len == len || path.data[len] == '/';
}

mode_t inheritance_umask(void)
{
	const mode_t mask = umask(0);

	umask(mask);
	return mask;
}
