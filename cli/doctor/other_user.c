/* Recognizes another user's `witan agent`. Its files are private, so only its port shows it. */
#include <netinet/tcp.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "cli/doctor/internal.h"

static bool is_other_user(uid_t uid)
{
	const struct passwd *service = getpwnam("witan");

	return uid != geteuid() && uid != 0 && (!service || uid != service->pw_uid);
}

static bool other_user_listens(const char *table, uint16_t port)
{
	char line[256], local_port[5], state[3], uid[11];
	FILE *sockets = fopen(table, "re");
	bool found = false;

	if (!sockets)
		return false;
	while (!found && fgets(line, sizeof(line), sockets)) {
		if (sscanf(line, "%*s %*[0-9A-F]:%4s %*s %2s %*s %*s %*s %10s", local_port, state,
			   uid) != 3)
			continue;
		found = strtoul(local_port, NULL, 16) == port &&
			strtoul(state, NULL, 16) == TCP_LISTEN &&
			is_other_user((uid_t)strtoul(uid, NULL, 10));
	}
	fclose(sockets);
	return found;
}

const char *doctor_other_user_remedy(const struct doctor *d, const char *usual)
{
	/* Unlike private_port, this one is seldom another program's. */
	const uint16_t port = config_gossip_port(d->config, VIEW_ALL);

	if (d->has_ring || !(other_user_listens("/proc/net/tcp", port) ||
			     other_user_listens("/proc/net/tcp6", port)))
		return usual;
	return "another user seems to run `witan agent` here; run doctor as that user";
}
