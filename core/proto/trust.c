/* The rules for accepting a peer's certificate. */
#include "core/proto/trust.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/must.h"
#include "core/proto/node_info.h"

bool trust_is_revoked(const struct trust *trust, struct id node)
{
	return trust != NULL && trust->revoked_count > 0 &&
	       bsearch(&node, trust->revoked, trust->revoked_count, sizeof(node), id_compare);
}

bool trust_grants_roles(const struct certificate *certificate, uint32_t roles)
{
	uint32_t granted = certificate->roles;

	if (granted & ROLE_MEMBER)
		granted = ROLE_MEMBER;
	else if (granted & ROLE_WORKER)
		granted |= ROLE_MEMBER;
	return (roles & ~granted) == 0;
}

enum trust_verdict trust_check(const struct trust *trust, const struct certificate *certificate,
			       const uint8_t key[32], uint8_t roles, bool verified)
{
	if (trust_is_revoked(trust, id_from_key(key)))
		return TRUST_REVOKED;
	if (!certificate_is_present(certificate))
		return TRUST_NO_CERTIFICATE;
	if (memcmp(certificate->key, key, sizeof(certificate->key)) != 0 ||
	    !(verified || certificate_verify(certificate, trust->ca_key)))
		return TRUST_BAD_CERTIFICATE;
	if (!trust_grants_roles(certificate, roles))
		return TRUST_WRONG_ROLE;
	return certificate->expires_s < trust->expiry_cutoff_s ? TRUST_EXPIRED : TRUST_ACCEPTED;
}

const char *trust_verdict_text(enum trust_verdict verdict)
{
	static const char *const texts[] = {
		[TRUST_ACCEPTED] = "its certificate is valid",
		[TRUST_REVOKED] = "it has been revoked",
		[TRUST_NO_CERTIFICATE] = "it has no certificate",
		[TRUST_BAD_CERTIFICATE] = "this cluster did not issue its certificate",
		[TRUST_WRONG_ROLE] = "its certificate does not grant its role",
		[TRUST_EXPIRED] = "its certificate has expired",
	};

	return texts[verdict];
}

void trust_enrolment_key(const uint8_t ca_key[32], struct cluster_key *out)
{
	const struct bytes label = BYTES("witan-enrolment-1");
	uint8_t derived[sizeof(out->secret) + sizeof(out->id)];

	must(!crypto_generichash(derived, sizeof(derived), label.data, label.len, ca_key, 32));
	memcpy(out->secret, derived, sizeof(out->secret));
	out->id = get_u32(derived + sizeof(out->secret));
}

void trust_enrolment_keyring(const char *cluster, const uint8_t ca_key[32], struct keyring *out)
{
	*out = (struct keyring){.count = 1};
	snprintf(out->cluster, sizeof(out->cluster), "%s", cluster);
	trust_enrolment_key(ca_key, &out->keys[0]);
}
