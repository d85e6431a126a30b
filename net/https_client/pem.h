/* Reads the certificate in a /ca.pem response, which arrives before the server is verified. */
#pragma once

#include "net/rpc/remote_protocol.h"

/* The cluster's CA certificate takes under 1 KiB. */
#define PEM_SIZE_MAX 16384u

/* Return the PEM certificate that `text` starts with, and compute its fingerprint. The result is
 * empty if there is none. It excludes anything that follows, which the fingerprint does not cover. */
struct bytes pem_first_certificate(struct bytes text, char fingerprint[REMOTE_FINGERPRINT_SIZE]);
