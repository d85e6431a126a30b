/* Chooses the certificate for new connections: the operator's, or one that we issue and renew. */
#pragma once

#include "net/http/server/authority.h"

/* A certificate and its key. Open connections keep theirs across a reload. */
struct tls_pair {
	gnutls_certificate_credentials_t credentials;
	uint32_t references;
};

struct tls {
	struct authority ca;
	struct https_settings settings;
	struct tls_pair *current;
	char *issued_names;  /* NULL unless we issued `current` */
	time_t period_start; /* of the renewal period that it was issued for */
	struct https_status status;
};

/* Returns false if there is no certificate to serve. Finalize in either case. */
MUST_USE bool tls_init(struct tls *tls, const struct https_settings *settings, time_t now);
void tls_fini(struct tls *tls);
/* Apply the settings and reread the files. An unusable pair is reported in `status.error`, and the
 * previous certificate stays in use, or at startup a generated one. */
void tls_configure(struct tls *tls, const struct https_settings *settings, time_t now);
/* Reissue a generated certificate if it is due or the machine's addresses have changed. Returns true
 * if it did. */
bool tls_renew(struct tls *tls, time_t now);

struct tls_pair *tls_acquire(struct tls *tls);
void tls_release(struct tls_pair *pair); /* may be NULL */
