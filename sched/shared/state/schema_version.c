/* Reading, checking and upgrading the schema version of the replicated state. */
#include "sched/shared/state/schema_version.h"

#include <inttypes.h>
#include <stdio.h>

#include "core/base/must.h"
#include "core/base/pack.h"
#include "core/proto/release.h"

static_assert(SCHEMA_OLDEST == RELEASE_OLDEST_LEVEL, "the settings are checked against it");

void schema_version_init(struct schema_version *schema, uint32_t supported)
{
	*schema = (struct schema_version){.supported = supported ? supported : SCHEMA_LATEST,
					  .committed = SCHEMA_INITIAL};
}

const char *schema_version_release(uint32_t version)
{
	static const char *const releases[] = {SCHEMA_RELEASES};

	static_assert(sizeof(releases) / sizeof(*releases) == SCHEMA_LATEST + 1,
		      "every version needs a release");
	must(version >= SCHEMA_OLDEST && version <= SCHEMA_LATEST);
	return releases[version];
}

struct bytes schema_version_key(void)
{
	return BYTES("level");
}

uint32_t schema_version_decode(struct bytes row)
{
	struct unpack u;

	uint32_t fields = unpack_begin(&u, row, 1);
	uint32_t version = unpack_u32(&u);
	return unpack_end(&u, fields - 1) != OK || version == 0 ? UINT32_MAX : version;
}

uint32_t schema_version_read(const struct kv *map)
{
	struct bytes row;

	return kv_get(map, schema_version_key(), &row) == OK ? schema_version_decode(row)
							     : SCHEMA_INITIAL;
}

enum err schema_version_encode(uint32_t version, struct buffer *out)
{
	must(version > 0);
	struct pack p = pack_message(out, 1);
	pack_u64(&p, version);
	return pack_err(&p);
}

uint32_t schema_version_to_announce(uint32_t supported, uint32_t limit)
{
	const uint32_t highest = supported ? supported : SCHEMA_LATEST;

	return limit != 0 && limit < highest ? limit : highest;
}

uint32_t schema_version_upgrade_target(const struct schema_version *schema)
{
	uint32_t target =
		schema->announced < schema->supported ? schema->announced : schema->supported;

	return schema->upgrade_token || target <= schema->committed ? 0 : target;
}

enum err schema_version_check(uint32_t committed, uint32_t supported, char error[200])
{
	if (committed <= supported)
		return OK;
	snprintf(error, 200,
		 "the cluster's state is newer than this program: its level is %" PRIu32
		 ", known here is %" PRIu32 "; install the version that the other schedulers run",
		 committed, supported);
	return ERR_VERSION;
}

void schema_version_unknown_key_error(struct bytes key, char error[200])
{
	int len = key.len < 16 ? (int)key.len : 16;
	char text[17];

	for (int i = 0; i < len; i++)
		text[i] = key.data[i] >= 0x20 && key.data[i] < 0x7f ? (char)key.data[i] : '?';
	text[len] = '\0';
	snprintf(error, 200,
		 "the cluster's state contains an unknown record type (%s); install the version "
		 "that the other schedulers run",
		 text);
}
