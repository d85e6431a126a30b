/* The cluster's certificate authority, which issues each scheduler's certificate.
 *
 * Its key is derived from a seed, its fields are fixed, and its signature is deterministic (RFC
 * 6979). Every scheduler therefore computes the same certificate without storing or exchanging
 * anything. Clients pin its hash, so its bytes must never change. */
#pragma once

#include <gnutls/x509.h>

#include "core/proto/https_status.h"

#define CERTIFICATE_LIFETIME_S (90L * 86400)

struct authority {
	uint8_t seed[32]; /* secret */
	gnutls_x509_privkey_t key;
	gnutls_x509_crt_t certificate;
	char id[9]; /* tells clusters apart */
	char fingerprint[HTTPS_FINGERPRINT_SIZE];
	char pem[HTTPS_CA_PEM_SIZE];
};

/* These return false if GnuTLS fails. Finalize the authority in either case. */
MUST_USE bool authority_init(struct authority *ca, const uint8_t seed[32]);
void authority_fini(struct authority *ca);
/* Add a key and a certificate to `credentials`. The same arguments always give the same pair.
 * `names` is comma-separated; invalid and repeated ones are skipped. */
MUST_USE bool authority_issue(const struct authority *ca, const char *names, time_t start,
			      gnutls_certificate_credentials_t credentials);

/* True for an IP address, or a host name that may start with `*.`. */
bool authority_name_is_valid(struct bytes name);
