/* Which releases can run beside this one. */
#include "core/proto/release.h"

#include <string.h>

bool release_is_too_old(const char *version)
{
	return version[0] && strverscmp(version, RELEASE_OLDEST_PEER) < 0;
}
