/* Reads RemoveIPC from the running logind, and from the files that its next start will read. */
#include "cli/doctor/logind.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "core/base/bytes_ops.h"
#include "core/base/text_value.h"

#define LOGIND_DIRECTORY "/run/systemd/seats"
#define DROP_IN          "zz-witan.conf"
/* systemd's own tools know which directories its version reads, and in which order. */
#define PRINT_FILES "SYSTEMD_COLORS=0 systemd-analyze --no-pager cat-config systemd/logind.conf"
#define PRINT_RUNNING                                                                              \
	"busctl --auto-start=no --timeout=2 get-property org.freedesktop.login1 "                  \
	"/org/freedesktop/login1 org.freedesktop.login1.Manager RemoveIPC"

#define PROBLEM "when a user logs out here, logind removes the shared memory of that user's jobs; "
#define RELOAD  "run `sudo systemctl kill -s HUP systemd-logind`"

enum removal { REMOVAL_UNKNOWN, REMOVAL_ON, REMOVAL_OFF };

static enum removal read_running(void)
{
	FILE *output = popen(PRINT_RUNNING " 2>/dev/null", "re");
	char line[32] = "";

	if (!output)
		return REMOVAL_UNKNOWN;
	const bool has_line = fgets(line, sizeof(line), output) != NULL;

	pclose(output);
	if (!has_line)
		return REMOVAL_UNKNOWN;
	return strcmp(line, "b false\n") == 0 ? REMOVAL_OFF : REMOVAL_ON;
}

/* logind ignores a value that is not one of these. */
static enum removal parse_value(struct bytes value)
{
	static const char *const words[][2] = {{"1", "0"}, {"yes", "no"},     {"y", "n"},
					       {"t", "f"}, {"true", "false"}, {"on", "off"}};
	char text[8];

	bytes_to_string(text_trim(value), text, sizeof(text));
	for (size_t i = 0; i < sizeof(words) / sizeof(*words); i++) {
		if (strcasecmp(text, words[i][0]) == 0)
			return REMOVAL_ON;
		if (strcasecmp(text, words[i][1]) == 0)
			return REMOVAL_OFF;
	}
	return REMOVAL_UNKNOWN;
}

/* Each file begins with its path as a comment, and starts outside any section. Sets `source`
 * to the drop-in that decides, or to "". */
static enum removal read_files(char source[PATH_MAX])
{
	FILE *output = popen(PRINT_FILES " 2>/dev/null", "re");
	enum removal removal = REMOVAL_UNKNOWN;
	bool in_section = false;
	char text[4096], drop_in[PATH_MAX] = "";

	source[0] = '\0';
	if (!output)
		return REMOVAL_UNKNOWN;
	while (fgets(text, sizeof(text), output)) {
		const struct bytes line = text_trim(bytes_of(text, strcspn(text, "\r\n")));
		struct bytes value;
		const struct bytes name = text_trim(bytes_split(line, '=', &value));

		if (bytes_has_prefix(line, BYTES("# /")) && strstr(text, "/logind.conf.d/")) {
			in_section = false;
			bytes_to_string(bytes_of(line.data + 2, line.len - 2), drop_in,
					sizeof(drop_in));
		} else if (bytes_has_prefix(line, BYTES("["))) {
			in_section = bytes_equal(line, BYTES("[Login]"));
		} else if (in_section && bytes_equal(name, BYTES("RemoveIPC")) &&
			   parse_value(value) != REMOVAL_UNKNOWN) {
			removal = parse_value(value);
			memcpy(source, drop_in, sizeof(drop_in));
		}
	}
	pclose(output);
	return removal;
}

const char *logind_ipc_warning(void)
{
	static char warning[PATH_MAX + 256];
	char source[PATH_MAX];

	if (access(LOGIND_DIRECTORY, F_OK) != 0)
		return NULL;
	const enum removal running = read_running(), configured = read_files(source);

	if (configured == REMOVAL_OFF)
		return running == REMOVAL_ON ? PROBLEM "to apply RemoveIPC=no, " RELOAD : NULL;
	if (configured == REMOVAL_UNKNOWN && running == REMOVAL_OFF)
		return NULL; /* the distribution's default */
	/* Drop-ins apply in the order of their names, whatever their directories. */
	if (!source[0] || strcmp(strrchr(source, '/') + 1, DROP_IN) <= 0)
		return PROBLEM
			"put RemoveIPC=no under [Login] in /etc/systemd/logind.conf.d/" DROP_IN
			", and " RELOAD;
	snprintf(warning, sizeof(warning),
		 PROBLEM "set RemoveIPC=no in %s, which overrides other files, and " RELOAD,
		 source);
	return warning;
}
