/* The text form of an invite. */
#include "core/proto/invite.h"

#include <sodium.h>
#include <string.h>

#include "core/base/must.h"
#include "core/base/pack.h"
#include "core/base/text.h"
#include "core/proto/trust.h"

#define INVITE_PREFIX "wi1-"
#define SECURE_PREFIX "wi2-"
#define RAW_MAX       160u
#define CHECKSUM_LEN  4u

static const char digits[] = "123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz";

/* base58 has no characters that are easily confused. Leading zero bytes become leading '1's. */
static enum err base58_encode(struct bytes in, char *out, size_t size)
{
	uint8_t number[RAW_MAX * 2] = {0};
	size_t used = 0, zeros = 0;

	must(in.len <= RAW_MAX);
	while (zeros < in.len && in.data[zeros] == 0)
		zeros++;
	for (size_t i = zeros; i < in.len; i++) {
		uint32_t carry = in.data[i];
		for (size_t k = 0; k < used || carry; k++) {
			carry += (k < used ? (uint32_t)number[k] : 0u) << 8;
			number[k] = (uint8_t)(carry % 58);
			carry /= 58;
			if (k == used)
				used++;
		}
	}
	if (zeros + used + 1 > size)
		return ERR_TOO_BIG;
	memset(out, '1', zeros);
	for (size_t k = 0; k < used; k++)
		out[zeros + k] = digits[number[used - 1 - k]];
	out[zeros + used] = '\0';
	sodium_memzero(number, sizeof(number));
	return OK;
}

static enum err base58_decode(const char *text, size_t len, uint8_t out[RAW_MAX], size_t *out_len)
{
	uint8_t number[RAW_MAX] = {0};
	size_t used = 0, zeros = 0;

	while (zeros < len && text[zeros] == '1')
		zeros++;
	for (size_t i = zeros; i < len; i++) {
		const char *digit = text[i] ? strchr(digits, text[i]) : NULL;
		if (!digit)
			return ERR_MALFORMED;
		uint32_t carry = (uint32_t)(digit - digits);
		for (size_t k = 0; k < used || carry; k++) {
			if (k == RAW_MAX)
				return ERR_TOO_BIG;
			carry += (k < used ? (uint32_t)number[k] : 0u) * 58;
			number[k] = (uint8_t)carry;
			carry >>= 8;
			if (k == used)
				used++;
		}
	}
	if (zeros + used > RAW_MAX)
		return ERR_TOO_BIG;
	memset(out, 0, zeros);
	for (size_t k = 0; k < used; k++)
		out[zeros + k] = number[used - 1 - k];
	*out_len = zeros + used;
	sodium_memzero(number, sizeof(number));
	return OK;
}

static void checksum(const uint8_t *raw, size_t len, bool is_secure, uint8_t out[CHECKSUM_LEN])
{
	const char *key = is_secure ? "witan-invite-2" : "witan-invite-1";
	uint8_t hash[crypto_generichash_BYTES];

	crypto_generichash(hash, sizeof(hash), raw, len, (const uint8_t *)key, strlen(key));
	memcpy(out, hash, CHECKSUM_LEN);
}

static void pack_payload(struct pack *p, const struct invite *invite)
{
	pack_array(p, invite->is_secure ? 4 : 2);
	pack_str(p, invite->ring.cluster);
	pack_bin(p, bytes_of(invite->is_secure ? invite->ca_key : invite->ring.keys[0].secret, 32));
	if (!invite->is_secure)
		return;
	pack_bin(p, bytes_of(invite->secret, sizeof(invite->secret)));
	pack_u64(p, invite->roles);
}

enum err invite_decode_payload(struct bytes payload, struct invite *invite)
{
	const uint32_t known = invite->is_secure ? 4 : 2;
	char cluster[CLUSTER_ID_MAX_LEN + 1];
	struct bytes secret = {0};
	struct unpack u;

	const uint32_t count = unpack_begin(&u, payload, known);

	unpack_str(&u, cluster, sizeof(cluster));
	const struct bytes key = unpack_bin(&u, 32);

	if (invite->is_secure) {
		secret = unpack_bin(&u, INVITE_SECRET_LEN);
		invite->roles = unpack_u8(&u);
	}
	const enum err err = unpack_end(&u, count - known);

	if (err)
		return err;
	if (key.len != 32 || !keyring_is_valid_cluster_id(cluster))
		return ERR_MALFORMED;
	if (!invite->is_secure)
		return keyring_init(&invite->ring, cluster, key.data);
	if (secret.len != INVITE_SECRET_LEN || !invite_roles_name(invite->roles))
		return ERR_MALFORMED;
	memcpy(invite->ca_key, key.data, key.len);
	memcpy(invite->secret, secret.data, secret.len);
	trust_enrolment_keyring(cluster, invite->ca_key, &invite->ring);
	return OK;
}

enum err invite_format(const struct invite *invite, char out[INVITE_TEXT_MAX])
{
	AUTO_BUFFER raw = BUFFER_INIT(RAW_MAX);
	uint8_t sum[CHECKSUM_LEN];

	must(invite->ring.count >= 1);
	struct pack p = pack_to(&raw);
	pack_payload(&p, invite);
	enum err err = pack_err(&p);
	if (!err) {
		checksum(raw.data, raw.len, invite->is_secure, sum);
		err = buffer_append(&raw, bytes_of(sum, sizeof(sum)));
	}
	memcpy(out, invite->is_secure ? SECURE_PREFIX : INVITE_PREFIX, sizeof(INVITE_PREFIX));
	if (!err)
		err = base58_encode(buffer_bytes(&raw), out + strlen(out),
				    INVITE_TEXT_MAX - strlen(out));
	if (!err && invite->address[0]) {
		if (strlen(out) + 1 + strlen(invite->address) >= INVITE_TEXT_MAX) {
			err = ERR_TOO_BIG;
		} else {
			strcat(out, "@");
			strcat(out, invite->address);
		}
	}
	if (raw.data)
		sodium_memzero(raw.data, raw.len);
	return err;
}

enum err invite_parse(const char *text, struct invite *out)
{
	uint8_t raw[RAW_MAX], sum[CHECKSUM_LEN];
	size_t len = 0;
	struct invite result = {0};

	if (strncmp(text, "wi", 2) != 0)
		return ERR_MALFORMED;
	result.is_secure = text_has_prefix(text, SECURE_PREFIX);
	if (!result.is_secure && !text_has_prefix(text, INVITE_PREFIX))
		return ERR_VERSION;
	text += strlen(INVITE_PREFIX);

	size_t digits_len = strcspn(text, "@");
	if (text[digits_len] == '@') {
		const char *address = text + digits_len + 1;
		if (!*address || strlen(address) >= sizeof(result.address))
			return ERR_MALFORMED;
		memcpy(result.address, address, strlen(address) + 1);
	}
	enum err err = base58_decode(text, digits_len, raw, &len);
	if (err)
		return err;
	if (len <= CHECKSUM_LEN)
		return ERR_MALFORMED;
	checksum(raw, len - CHECKSUM_LEN, result.is_secure, sum);
	if (sodium_memcmp(sum, raw + len - CHECKSUM_LEN, CHECKSUM_LEN) != 0)
		return ERR_MALFORMED;

	err = invite_decode_payload(bytes_of(raw, len - CHECKSUM_LEN), &result);
	if (!err)
		*out = result;
	sodium_memzero(raw, sizeof(raw));
	sodium_memzero(&result, sizeof(result));
	return err;
}

void invite_add_address(struct invite *invite, struct addr addr)
{
	text_append_item(invite->address, sizeof(invite->address), ",",
			 addr.port == INVITE_DEFAULT_PORT ? addr_ip_text(addr).s
							  : addr_text(addr).s);
}

void invite_init_secure(struct invite *invite, const char *cluster, const uint8_t ca_key[32],
			uint8_t roles)
{
	*invite = (struct invite){.is_secure = true, .roles = roles};
	memcpy(invite->ca_key, ca_key, sizeof(invite->ca_key));
	trust_enrolment_keyring(cluster, ca_key, &invite->ring);
}

void invite_first_secret(const struct identity *ca, uint8_t secret[INVITE_SECRET_LEN])
{
	const struct bytes label = BYTES("witan first invite");

	crypto_generichash(secret, INVITE_SECRET_LEN, label.data, label.len, ca->secret_key,
			   sizeof(ca->secret_key));
}

struct invite_hash invite_hash_of(const uint8_t secret[INVITE_SECRET_LEN])
{
	const struct bytes label = BYTES("witan invite hash");
	struct invite_hash hash;

	crypto_generichash(hash.b, sizeof(hash.b), label.data, label.len, secret,
			   INVITE_SECRET_LEN);
	return hash;
}

struct invite_id invite_id_of(const struct invite_hash *hash)
{
	struct invite_id id;

	sodium_bin2hex(id.s, sizeof(id.s), hash->b, INVITE_ID_LEN / 2);
	return id;
}

const char *invite_roles_name(uint8_t roles)
{
	if (roles == 0 || roles > ROLE_MEMBER)
		return NULL;
	return roles == INVITE_ANY_ROLE ? "any" : node_role_name(roles);
}

const char *invite_check_role(uint8_t roles, uint8_t node_roles)
{
	const bool is_scheduler = node_roles & ROLE_SCHEDULER;

	if (roles == ROLE_MEMBER)
		return node_roles == ROLE_MEMBER ? NULL
						 : "the invite is for a member-only node; a worker "
						   "or scheduler needs "
						   "one from `witan invite --role ROLE`";
	if (roles & (is_scheduler ? ROLE_SCHEDULER : ROLE_WORKER))
		return NULL;
	return is_scheduler ? "the invite is for a worker; a scheduler needs one from `witan "
			      "invite --role scheduler`"
			    : "the invite is for a scheduler; a worker needs one from `witan "
			      "invite --role worker`";
}
