/* Chooses the certificate for new connections: the operator's, or one that we issue and renew. */
#pragma once

#include "net/http/server/authority.h"

/* A certificate and its key. Open connections keep theirs across a reload. */
struct tls_pair {
	gnutls_certificate_credentials_t credentials;
	uint32_t references;
};

/* Signing takes milliseconds, which every connection through a relay would otherwise cost. */
#define TLS_RELAYED_MAX 16u

struct tls_relayed {
	char *names; /* NULL if the entry is free */
	struct tls_pair *pair;
};

struct tls {
	struct authority ca;
	struct https_settings settings;
	struct tls_pair *current;
	char *issued_names;  /* NULL unless we issued `current` */
	time_t period_start; /* of the renewal period that it was issued for */
	struct tls_relayed relayed[TLS_RELAYED_MAX]; /* issued like `current`, for relays */
	uint32_t next_relayed;                       /* the entry to replace */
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
/* The certificate for a client of a relay. If it is a generated one, it has the relay's `names`, and is
 * the very one that the relay would serve as a scheduler. */
struct tls_pair *tls_acquire_for(struct tls *tls, const char *names);
void tls_release(struct tls_pair *pair); /* may be NULL */

/* The names of a generated certificate on this machine, comma-separated. Adds the number of addresses
 * that do not fit to `omitted`. The caller frees the result. */
char *tls_collect_names(const struct https_settings *settings, uint32_t *omitted);
