/* Codecs of the messages between a scheduler and witan-http. */
#include "core/proto/https_status.h"

enum err https_settings_encode(const struct https_settings *settings, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, 7);
	pack_bin(&p, bytes_of(settings->ca_seed, sizeof settings->ca_seed));
	pack_str(&p, settings->socket);
	pack_str(&p, settings->name);
	pack_str(&p, settings->names);
	pack_str(&p, settings->cert_file);
	pack_str(&p, settings->key_file);
	pack_str(&p, settings->proxies);
	return pack_end(&p);
}

enum err https_settings_decode(struct bytes body, struct https_settings *out)
{
	struct unpack u;

	unpack_init(&u, body);
	uint32_t count = unpack_array(&u, 7);
	struct bytes seed = unpack_bin(&u, sizeof out->ca_seed);

	if (seed.len == sizeof out->ca_seed)
		memcpy(out->ca_seed, seed.data, seed.len);
	else
		unpack_fail(&u, ERR_MALFORMED);
	unpack_str(&u, out->socket, sizeof out->socket);
	unpack_str(&u, out->name, sizeof out->name);
	unpack_str(&u, out->names, sizeof out->names);
	unpack_str(&u, out->cert_file, sizeof out->cert_file);
	unpack_str(&u, out->key_file, sizeof out->key_file);
	unpack_str(&u, out->proxies, sizeof out->proxies);
	return unpack_end(&u, count - 7);
}

enum err https_status_encode(const struct https_status *status, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, 7);
	pack_u64(&p, status->state);
	pack_str(&p, status->url);
	pack_str(&p, status->fingerprint);
	pack_str(&p, status->ca_pem);
	pack_u64(&p, status->expires_us);
	pack_str(&p, status->error);
	pack_bool(&p, status->failure_is_warning);
	return pack_end(&p);
}

enum err https_status_decode(struct bytes body, struct https_status *out)
{
	struct unpack u;

	unpack_init(&u, body);
	uint32_t count = unpack_array(&u, 7);
	uint8_t state = unpack_u8(&u);

	out->state = state < HTTPS_FAILED ? (enum https_state)state : HTTPS_FAILED;
	unpack_str(&u, out->url, sizeof out->url);
	unpack_str(&u, out->fingerprint, sizeof out->fingerprint);
	unpack_str(&u, out->ca_pem, sizeof out->ca_pem);
	out->expires_us = unpack_u64(&u);
	unpack_str(&u, out->error, sizeof out->error);
	out->failure_is_warning = unpack_bool(&u);
	return unpack_end(&u, count - 7);
}
