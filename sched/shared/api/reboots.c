/* The request and the columns of rolling reboots. */
#include "sched/shared/api/reboots.h"

#include "core/base/codec.h"

const struct column reboot_columns[] = {REBOOT_COLUMNS(COLUMN_ENTRY)};
const struct column_view reboot_view = {VIEW_OF(reboot_columns)};

CODEC_ADAPTERS(names, struct bytes, pack_raw(p, *value),
	       *value = unpack_strings(u, 0, REBOOT_NODES_MAX));
CODEC_TYPE(options, struct reboot_options, reboot_options_pack, reboot_options_unpack);

enum err reboot_nodes_encode(const char *const *names, uint32_t count, struct buffer *out)
{
	struct pack p = pack_to(out);

	pack_array(&p, count);
	for (uint32_t i = 0; i < count; i++)
		pack_str(&p, names[i]);
	return pack_end(&p);
}

static enum err check_options(const struct reboot_request *request)
{
	const struct reboot_options *options = &request->options;

	if (request->action != REBOOT_ACTION_START)
		return OK;
	if (options->parallel == 0 || options->timeout_s == 0 ||
	    options->timeout_s > REBOOT_TIMEOUT_MAX_S)
		return ERR_MALFORMED;
	return OK;
}

CODEC_CHECKED(reboot_request, check_options,
	      FIELD_ENUM(action, REBOOT_ACTION_COUNT),
	      FIELD_ID(id),
	      FIELD_CUSTOM(nodes, names),
	      FIELD_BOOL(skips),
	      FIELD_CUSTOM(options, options));
