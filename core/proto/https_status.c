/* Codecs of the messages between a node and witan-http. */
#include "core/proto/https_status.h"

#include "core/base/codec.h"

CODEC_TABLE(https_settings, https_settings,
	    FIELD_FIXED(ca_seed),
	    FIELD_STR(socket),
	    FIELD_STR(name),
	    FIELD_STR(names),
	    FIELD_STR(cert_file),
	    FIELD_STR(key_file),
	    FIELD_STR(proxies),
	    FIELDS_IF_SET(FIELD_FIXED(relay_key), FIELD_BOOL(is_relay)));
CODEC_ENCODER(https_settings, https_settings);

/* In place, to leave no copy of the seed on the stack. */
enum err https_settings_decode(struct bytes body, struct https_settings *out)
{
	return codec_decode(https_settings_table(), body, out);
}

/* A state that only a later version knows counts as a failure. */
static enum https_state unpack_state(struct unpack *u)
{
	const uint8_t state = unpack_u8(u);

	return state < HTTPS_FAILED ? (enum https_state)state : HTTPS_FAILED;
}

CODEC_VALUE_TYPE(https_state, enum https_state, pack_u64, unpack_state);

CODEC(https_status,
      FIELD_CUSTOM(state, https_state),
      FIELD_STR(url),
      FIELD_STR(fingerprint),
      FIELD_STR(ca_pem),
      FIELD_U64(expires_us),
      FIELD_STR(error),
      FIELD_BOOL(failure_is_warning),
      FIELDS_IF_SET(FIELD_STR(certified_name), FIELD_U64(relay_key_id)));

CODEC(https_status_request, FIELDS_IF_SET(FIELD_BOOL(sender_has_changed)));

CODEC_TABLE(https_scheduler, https_scheduler, FIELD_ADDR(addr), FIELD_STR(certified_name));
CODEC(https_schedulers, FIELD_LIST(items, count, https_scheduler));
