/* Which releases can run beside this one: those from the previous release on. */
#pragma once

/* UPGRADE_FROM(0.6.0): the previous release. Change it when a release is begun. */
#define RELEASE_OLDEST_PEER "0.6.0"

/* The state level that it writes. */
#define RELEASE_OLDEST_LEVEL 9u

/* Ends the refusal to run beside an older node. */
#define UPGRADE_REMEDY                                                                             \
	"finish the upgrade to " RELEASE_OLDEST_PEER                                               \
	" first, or stop every node and start them all with " WITAN_VERSION

/* The same for a cluster below RELEASE_OLDEST_LEVEL. */
#define LEVEL_REMEDY                                                                               \
	"`witan director -o wide` shows whether max_state_level or an absent voter holds "         \
	"it; " UPGRADE_REMEDY

#define ERROR_OLD_CLIENT                                                                           \
	"this client is older than " RELEASE_OLDEST_PEER                                           \
	", which the cluster no longer serves; install version " WITAN_VERSION

/* Whether `version`, as a node or client reports it, is before RELEASE_OLDEST_PEER. False for an
 * empty one, which is unknown. */
bool release_is_too_old(const char *version);
