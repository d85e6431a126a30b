/* Loads, issues and replaces the listener's certificate. */
#include "net/http/server/tls.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/must.h"
#include "core/base/text.h"
#include "net/os/interfaces.h"

#define RENEWAL_PERIOD_S (CERTIFICATE_LIFETIME_S / 3)
#define PEM_FILE_MAX     (1 << 20)
#define ADDRESSES_MAX    64u /* clients refuse very large certificates */

static struct tls_pair *pair_new(void)
{
	struct tls_pair *pair = must_calloc(1, sizeof *pair);

	int rc = gnutls_certificate_allocate_credentials(&pair->credentials);

	must(rc == 0);
	pair->references = 1;
	return pair;
}

static struct tls_pair *pair_share(struct tls_pair *pair)
{
	pair->references++;
	return pair;
}

struct tls_pair *tls_acquire(struct tls *tls)
{
	return pair_share(tls->current);
}

void tls_release(struct tls_pair *pair)
{
	if (!pair || --pair->references > 0)
		return;
	gnutls_certificate_free_credentials(pair->credentials);
	free(pair);
}

static void relayed_clear(struct tls_relayed *entry)
{
	tls_release(entry->pair);
	free(entry->names);
	*entry = (struct tls_relayed){0};
}

static void release_relayed(struct tls *tls)
{
	for (uint32_t i = 0; i < TLS_RELAYED_MAX; i++)
		relayed_clear(&tls->relayed[i]);
}

static void release_certificates(struct tls *tls)
{
	tls_release(tls->current);
	free(tls->issued_names);
	release_relayed(tls);
}

/* Takes `pair` and `issued_names`. */
static void install(struct tls *tls, struct tls_pair *pair, char *issued_names, time_t expires)
{
	struct https_status *status = &tls->status;

	release_certificates(tls);
	tls->current = pair;
	tls->issued_names = issued_names;
	status->expires_us = (uint64_t)expires * 1000000;
	snprintf(status->fingerprint, sizeof status->fingerprint, "%s",
		 issued_names ? tls->ca.fingerprint : "");
	status->certified_name[0] = '\0';
	snprintf(status->ca_pem, sizeof status->ca_pem, "%s", issued_names ? tls->ca.pem : "");
}

/* --- generated certificates --- */

/* The interfaces with a default route have a quota of their own, so that service addresses on the
 * others cannot crowd them out. */
char *tls_collect_names(const struct https_settings *settings, uint32_t *omitted)
{
	struct interface *interfaces;
	uint32_t count = interfaces_list(&interfaces), routed = 0, others = 0;
	char host[NAME_MAX_LEN + 1] = "", *names = NULL;
	size_t len;
	FILE *out = open_memstream(&names, &len);

	must(out);
	(void)gethostname(host, sizeof host);
	fprintf(out, "%s,%s,%s,localhost,127.0.0.1,::1", settings->names, settings->name, host);
	for (uint32_t i = 0; i < count; i++) {
		uint32_t *seen = interfaces[i].default_route ? &routed : &others;

		if (*seen < ADDRESSES_MAX)
			fprintf(out, ",%s", addr_ip_text(interfaces[i].addr).s);
		else
			(*omitted)++;
		(*seen)++;
	}
	free(interfaces);
	int rc = fclose(out);

	must(rc == 0 && names);
	return names;
}

/* A browser's exception covers one certificate. All processes that start within one period issue the
 * same one, so it outlasts a restart without being stored. */
static bool issue_if_needed(struct tls *tls, time_t now)
{
	const time_t start = now - now % RENEWAL_PERIOD_S;
	uint32_t omitted = 0;
	char *names = tls_collect_names(&tls->settings, &omitted);
	bool is_current = tls->issued_names && strcmp(names, tls->issued_names) == 0 &&
			  start == tls->period_start;
	struct tls_pair *pair = is_current ? NULL : pair_new();

	if (pair && authority_issue(&tls->ca, names, start, pair->credentials)) {
		install(tls, pair, names, start + CERTIFICATE_LIFETIME_S);
		tls->period_start = start;
		if (omitted > 0)
			fprintf(stderr,
				"the certificate omits %u of this machine's addresses; add those "
				"that clients use to public_names\n",
				omitted);
		return true;
	}
	if (pair)
		snprintf(tls->status.error, sizeof tls->status.error,
			 "cannot issue a certificate; check public_names");
	tls_release(pair);
	free(names);
	return false;
}

struct tls_pair *tls_acquire_for(struct tls *tls, const char *names)
{
	if (!tls->issued_names)
		return tls_acquire(tls);
	for (uint32_t i = 0; i < TLS_RELAYED_MAX; i++)
		if (tls->relayed[i].names && strcmp(tls->relayed[i].names, names) == 0)
			return pair_share(tls->relayed[i].pair);
	struct tls_pair *pair = pair_new();

	if (!authority_issue(&tls->ca, names, tls->period_start, pair->credentials)) {
		tls_release(pair);
		return tls_acquire(tls);
	}
	struct tls_relayed *entry = &tls->relayed[tls->next_relayed];

	tls->next_relayed = (tls->next_relayed + 1) % TLS_RELAYED_MAX;
	relayed_clear(entry);
	*entry = (struct tls_relayed){.names = must_strdup(names), .pair = pair};
	return pair_share(pair);
}

bool tls_renew(struct tls *tls, time_t now)
{
	return tls->issued_names && issue_if_needed(tls, now);
}

static void report_invalid_name(struct tls *tls)
{
	for (struct bytes rest = bytes_str(tls->settings.names); rest.len > 0;) {
		struct bytes name = bytes_split(rest, ',', &rest);

		if (!authority_name_is_valid(name))
			snprintf(tls->status.error, sizeof tls->status.error,
				 "public_names: ignoring `%.*s`, which is not a host name or an IP "
				 "address",
				 (int)name.len, name.data);
	}
}

/* --- the operator's certificate --- */

/* GnuTLS would block on a FIFO, and does not say why it cannot read a file. */
static bool check_file(struct tls *tls, const char *setting, const char *path)
{
	const char *problem;
	struct stat st;

	if (!path[0])
		problem = "it is not set";
	else if (stat(path, &st) != 0 || access(path, R_OK) != 0)
		problem = strerror(errno);
	else if (!S_ISREG(st.st_mode) || st.st_size > PEM_FILE_MAX)
		problem = "not a regular file of at most 1 MiB";
	else
		return true;
	snprintf(tls->status.error, sizeof tls->status.error, "cannot read %s `%s`: %s", setting,
		 path, problem);
	return false;
}

/* Its first host name, where any label will do for a wildcard. Empty if it has none. */
static void find_certified_name(gnutls_x509_crt_t crt, char out[HTTPS_DNS_NAME_SIZE])
{
	for (unsigned i = 0;; i++) {
		size_t size = HTTPS_DNS_NAME_SIZE;
		const int type = gnutls_x509_crt_get_subject_alt_name(crt, i, out, &size, NULL);

		if (type == GNUTLS_SAN_DNSNAME && authority_name_is_valid(bytes_str(out)))
			break;
		if (type < 0 && type != GNUTLS_E_SHORT_MEMORY_BUFFER) {
			out[0] = '\0';
			return;
		}
	}
	if (out[0] == '*')
		out[0] = 's';
}

/* Returns NULL, or the reason why the pair is unusable. */
static const char *read_pair(const struct https_settings *settings, struct tls_pair *pair,
			     time_t now, time_t *expires, char name[HTTPS_DNS_NAME_SIZE])
{
	gnutls_x509_crt_t *chain = NULL;
	unsigned count = 0;
	int rc = gnutls_certificate_set_x509_key_file(pair->credentials, settings->cert_file,
						      settings->key_file, GNUTLS_X509_FMT_PEM);

	if (rc >= 0)
		rc = gnutls_certificate_get_x509_crt(pair->credentials, 0, &chain, &count);
	if (rc < 0)
		return gnutls_strerror(rc);
	*expires = gnutls_x509_crt_get_expiration_time(chain[0]);
	find_certified_name(chain[0], name);
	for (unsigned i = 0; i < count; i++)
		gnutls_x509_crt_deinit(chain[i]);
	gnutls_free(chain);
	return *expires < now ? "The certificate has expired." : NULL;
}

static bool load_files(struct tls *tls, time_t now)
{
	const struct https_settings *settings = &tls->settings;
	char name[HTTPS_DNS_NAME_SIZE] = "";
	time_t expires = 0;

	if (!check_file(tls, "public_cert_file", settings->cert_file) ||
	    !check_file(tls, "public_key_file", settings->key_file))
		return false;
	struct tls_pair *pair = pair_new();
	const char *problem = read_pair(settings, pair, now, &expires, name);

	if (problem) {
		snprintf(tls->status.error, sizeof tls->status.error,
			 "cannot use public_cert_file `%s` with public_key_file `%s` (%s)",
			 settings->cert_file, settings->key_file, problem);
		tls_release(pair);
		return false;
	}
	install(tls, pair, NULL, expires);
	strcpy(tls->status.certified_name, name);
	return true;
}

/* The seed changes when the cluster is converted to secure mode. */
static void replace_authority(struct tls *tls, const uint8_t seed[32])
{
	authority_fini(&tls->ca);
	const bool ok = authority_init(&tls->ca, seed);

	must(ok); /* it worked at startup, and the old CA must not stay in use */
	release_relayed(tls);
	if (tls->issued_names)
		tls->issued_names[0] = '\0'; /* forces a new certificate */
}

void tls_configure(struct tls *tls, const struct https_settings *settings, time_t now)
{
	char *error = tls->status.error;

	if (tls->current &&
	    memcmp(tls->settings.ca_seed, settings->ca_seed, sizeof settings->ca_seed) != 0)
		replace_authority(tls, settings->ca_seed);
	tls->settings = *settings;
	error[0] = '\0';
	if (!settings->cert_file[0] && !settings->key_file[0]) {
		report_invalid_name(tls);
		(void)issue_if_needed(tls, now);
	} else if (!load_files(tls, now)) {
		text_append(error, sizeof tls->status.error, "; serving %s certificate",
			    tls->current ? "the previous" : "a generated");
		if (!tls->current)
			(void)issue_if_needed(tls, now);
	}
}

bool tls_init(struct tls *tls, const struct https_settings *settings, time_t now)
{
	*tls = (struct tls){.status.state = HTTPS_LISTENING};
	if (authority_init(&tls->ca, settings->ca_seed))
		tls_configure(tls, settings, now);
	return tls->current != NULL;
}

void tls_fini(struct tls *tls)
{
	release_certificates(tls);
	authority_fini(&tls->ca);
}
