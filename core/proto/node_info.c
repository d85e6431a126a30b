/* Validation, signing and encoding of node info. */
#include "core/proto/node_info.h"

#include <sodium.h>
#include <string.h>

#include "core/base/must.h"
#include "core/base/pack.h"
#include "core/proto/unpack_items.h"

#define FIELDS           13u /* without a certificate */
#define SIGNATURE_DOMAIN "witan-facts-1"
#define MEMBER_SUFFIX    "+member"
#define PORT_STEP_MAX    2000u /* the gossip ports are up to this far above the private port */

bool node_roles_are_swapped(uint32_t before, uint32_t after)
{
	return ((before & ROLE_SCHEDULER) && after == ROLE_WORKER) ||
	       (before == ROLE_WORKER && (after & ROLE_SCHEDULER));
}

bool node_info_may_schedule(const struct node_info *info)
{
	return ((info->roles | info->certificate.roles) & ROLE_SCHEDULER) != 0;
}

const char *node_role_name(uint32_t roles)
{
	if (roles & ROLE_SCHEDULER)
		return "scheduler";
	return roles & ROLE_MEMBER ? "member" : "worker";
}

/* Control characters are rejected: a newline in a name could forge a line of the member list. */
static bool is_printable(const char *text)
{
	for (; *text != '\0'; text++)
		if ((unsigned char)*text < 0x20 || *text == 0x7f)
			return false;
	return true;
}

static enum err validate(const struct node_info *info)
{
	if (!id_equal(info->id, id_from_key(info->public_key)))
		return ERR_AUTH;
	if (addr_is_none(info->addr) || info->addr.port == 0 ||
	    info->addr.port > UINT16_MAX - PORT_STEP_MAX)
		return ERR_MALFORMED;
	if (info->roles == 0 || info->roles > ROLE_MEMBER ||
	    (info->roles == ROLE_MEMBER &&
	     strlen(info->version) + strlen(MEMBER_SUFFIX) > VERSION_MAX_LEN))
		return ERR_MALFORMED;
	if (!is_printable(info->name) || !is_printable(info->zone))
		return ERR_MALFORMED;
	return is_printable(info->labels) && is_printable(info->version) ? OK : ERR_MALFORMED;
}

static void encode_signed_fields(struct pack *p, const struct node_info *info)
{
	const bool is_member = info->roles == ROLE_MEMBER;
	char version[sizeof(info->version) + sizeof(MEMBER_SUFFIX)];

	memcpy(version, info->version, sizeof(info->version));
	if (is_member)
		memcpy(version + strlen(version), MEMBER_SUFFIX, sizeof(MEMBER_SUFFIX));
	pack_id(p, info->id);
	pack_bin(p, bytes_of(info->public_key, sizeof(info->public_key)));
	pack_u64(p, info->boot);
	pack_u64(p, info->revision);
	pack_addr(p, info->addr);
	pack_u64(p, is_member ? ROLE_WORKER : info->roles);
	pack_bin(p, bytes_of(info->machine_hash, sizeof(info->machine_hash)));
	pack_str(p, info->name);
	pack_str(p, info->zone);
	pack_str(p, info->labels);
	pack_str(p, version);
	pack_bin(p, bytes_of(info->fingerprint, sizeof(info->fingerprint)));
	if (certificate_is_present(&info->certificate))
		certificate_pack(p, &info->certificate);
}

enum err node_info_signed_bytes(const struct node_info *info, struct bytes cluster,
				struct buffer *out)
{
	struct pack p = pack_to(out);

	pack_raw(&p, BYTES(SIGNATURE_DOMAIN));
	pack_text(&p, cluster);
	encode_signed_fields(&p, info);
	return pack_end(&p);
}

/* The limit covers the domain, the cluster id with its msgpack header, and the fields. */
#define SIGNED_BYTES_MAX (NODE_INFO_MAX + CLUSTER_ID_MAX_LEN + sizeof(SIGNATURE_DOMAIN) + 5)

enum err node_info_sign(struct node_info *info, const uint8_t secret[64], struct bytes cluster)
{
	AUTO_BUFFER text = BUFFER_INIT(SIGNED_BYTES_MAX);
	enum err err = validate(info);

	must(memcmp(secret + 32, info->public_key, 32) == 0);
	if (err != OK)
		return err;
	err = node_info_signed_bytes(info, cluster, &text);
	if (err == OK) {
		int rc = crypto_sign_detached(info->signature, NULL, text.data, text.len, secret);

		must(rc == 0);
	}
	return err;
}

enum err node_info_encode(const struct node_info *info, struct buffer *out)
{
	struct pack p = pack_message(out, FIELDS + certificate_is_present(&info->certificate));

	encode_signed_fields(&p, info);
	pack_bin(&p, bytes_of(info->signature, sizeof(info->signature)));
	if (pack_err(&p) == OK)
		must(out->len - p.start_len <= NODE_INFO_MAX);
	return pack_end(&p);
}

/* The inverse of what encode_signed_fields() does to the roles and the version. */
static void decode_member_role(struct unpack *u, struct node_info *info)
{
	char *suffix = strrchr(info->version, '+');

	if (info->roles & ROLE_MEMBER) {
		unpack_fail(u, ERR_MALFORMED);
	} else if (info->roles == ROLE_WORKER && suffix && strcmp(suffix, MEMBER_SUFFIX) == 0) {
		info->roles = ROLE_MEMBER;
		memset(suffix, 0, strlen(MEMBER_SUFFIX));
	}
}

enum err node_info_decode(struct bytes encoded, struct node_info *out)
{
	struct node_info info = {.roles = 0};
	struct unpack u;

	if (encoded.len > NODE_INFO_MAX)
		return ERR_TOO_BIG;
	uint32_t field_count = unpack_begin(&u, encoded, 1);
	if (field_count != FIELDS && field_count != FIELDS + 1)
		unpack_fail(&u, ERR_VERSION);
	info.id = unpack_id(&u);
	unpack_items(&u, info.public_key, sizeof(info.public_key), 1, 1);
	info.boot = unpack_u64(&u);
	info.revision = unpack_u64(&u);
	info.addr = unpack_addr(&u);
	info.roles = unpack_u8(&u);
	unpack_items(&u, info.machine_hash, sizeof(info.machine_hash), 1, 1);
	unpack_str(&u, info.name, sizeof(info.name));
	unpack_str(&u, info.zone, sizeof(info.zone));
	unpack_str(&u, info.labels, sizeof(info.labels));
	unpack_str(&u, info.version, sizeof(info.version));
	decode_member_role(&u, &info);
	unpack_items(&u, info.fingerprint, sizeof(info.fingerprint), 1, 1);
	if (field_count > FIELDS) {
		certificate_unpack(&u, &info.certificate);
		if (!certificate_is_present(&info.certificate))
			unpack_fail(&u, ERR_VERSION);
	}
	unpack_items(&u, info.signature, sizeof(info.signature), 1, 1);
	if (unpack_end(&u, 0) != OK)
		return unpack_err(&u);

	enum err err = validate(&info);
	if (err == OK)
		*out = info;
	return err;
}

uint64_t node_info_digest(const struct node_info *info)
{
	uint8_t sum[16];
	AUTO_BUFFER text = BUFFER_INIT(SIGNED_BYTES_MAX);

	must_ok(node_info_signed_bytes(info, BYTES(""), &text));
	int rc = crypto_generichash(sum, sizeof(sum), text.data, text.len, NULL, 0);
	must(rc == 0);
	return get_u64(sum);
}
