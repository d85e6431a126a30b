/* Codecs of the messages between a scheduler and witan-http. */
#include "core/proto/https_status.h"

#include "core/base/codec.h"

CODEC_TABLE(https_settings, https_settings,
	    FIELD_FIXED(ca_seed),
	    FIELD_STR(socket),
	    FIELD_STR(name),
	    FIELD_STR(names),
	    FIELD_STR(cert_file),
	    FIELD_STR(key_file),
	    FIELD_STR(proxies));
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
      FIELD_BOOL(failure_is_warning));
