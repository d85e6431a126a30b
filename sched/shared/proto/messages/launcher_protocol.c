/* Codecs for the messages between the keeper and the launcher. */
#include "sched/shared/proto/messages/launcher_protocol.h"

#include <sodium.h>
#include <stdio.h>

#include "core/base/codec.h"
#include "sched/shared/proto/protocol_fields.h"

#define KEY_TEXT_LEN 64u

CODEC(launch_order,
      FIELD_BIN(ticket, LAUNCH_TICKET_MAX),
      FIELD_BIN(description, KEEPER_FRAME_MAX),
      FIELD_U64(epoch.generation),
      FIELD_U64(epoch.term),
      FIELD_STR(node_name),
      FIELD_BOOL(has_gpus),
      FIELD_U64(image_cache_max),
      FIELDS_IF_SET(FIELD_BOOL(has_kill_after), FIELD_U32(kill_after_ms)),
      FIELDS_IF_SET(FIELD_BOOL(wants_tmpdir)),
      FIELDS_IF_SET(FIELD_BOOL(numbers_gpus)),
      FIELDS_IF_SET(FIELD_STR(cache.s)));

CODEC(launcher_request,
      FIELD_ENUM(type, LAUNCHER_SCAN_MEMORY + 1),
      FIELD_U32(fd_mask),
      FIELD_ID(node),
      FIELD_BIN(order, KEEPER_FRAME_MAX),
      FIELD_U64(deadline_us),
      FIELD_BOOL(force),
      FIELDS_IF_SET(FIELD_BOOL(warns_of_oom)),
      FIELDS_IF_SET(FIELD_BOOL(may_pack), FIELD_BOOL(yields_memory)),
      FIELDS_IF_SET(FIELD_ID(attempt.job), FIELD_U32(attempt.step), FIELD_U32(attempt.number),
		    FIELD_I32(supervisor), FIELD_U32(uid), FIELD_IGNORED(0)),
      FIELDS_IF_SET(FIELD_BOOL(scan.walks), FIELD_U64(scan.file_bytes), FIELD_U64(scan.page_bytes),
		    FIELD_U64(started_wall_us)),
      FIELDS_IF_SET(FIELD_STR(cache.s)));

CODEC(launcher_reply,
      FIELD_ENUM(type, LAUNCHER_EXITED + 1),
      FIELD_U32(capabilities),
      FIELD_STR(reason),
      FIELD_BOOL(workdir_missing),
      FIELD_BOOL(not_found),
      FIELD_I32(pid),
      FIELD_I32(supervisor),
      FIELD_I32(status),
      FIELD_U64(cpu_us),
      FIELD_U64(max_rss),
      FIELDS_IF_SET(FIELD_BOOL(reports_oom)),
      FIELDS_IF_SET(FIELD_U32(uid)),
      FIELDS_IF_SET(FIELD_BOOL(setup_failed), FIELD_BOOL(awaits_packer), FIELD_STR(directory)),
      FIELDS_IF_SET(FIELD_U64(used.bytes), FIELD_U64(used.inodes), FIELD_IGNORED(0), FIELD_IGNORED(0),
		    FIELD_IGNORED(0), FIELD_IGNORED(0)),
      FIELDS_IF_SET(FIELD_U64(used.shared_bytes), FIELD_U64(used.uncertain_bytes)),
      FIELDS_IF_SET(FIELD_BOOL(scan.walks), FIELD_U64(scan.file_bytes), FIELD_U64(scan.page_bytes)),
      FIELDS_IF_SET(FIELD_BOOL(is_not_here)),
      FIELDS_IF_SET(FIELD_U64(used.old_bytes), FIELD_U64(used.old_inodes)));

struct launcher_trust_text launcher_trust_text(const struct launcher_trust *trust)
{
	struct launcher_trust_text text;
	char key[KEY_TEXT_LEN + 1];

	sodium_bin2hex(key, sizeof(key), trust->ca_key, sizeof(trust->ca_key));
	snprintf(text.s, sizeof(text.s), "%s %s\n", key, id_text(trust->node).s);
	return text;
}

enum err launcher_trust_parse(struct bytes text, struct launcher_trust *out)
{
	char node[ID_TEXT_LEN + 1] = "";

	if (text.len != sizeof(struct launcher_trust_text) - 1)
		return ERR_MALFORMED;
	memcpy(node, text.data + KEY_TEXT_LEN + 1, ID_TEXT_LEN);
	if (sodium_hex2bin(out->ca_key, sizeof(out->ca_key), (const char *)text.data, KEY_TEXT_LEN,
			   NULL, NULL, NULL) != 0)
		return ERR_MALFORMED;
	return id_parse(node, &out->node);
}
