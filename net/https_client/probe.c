/* The requests for /ca.pem and /readyz. */
#include "net/https_client/probe.h"

#include <errno.h>
#include <stdio.h>
#include <sys/mman.h>
#include <unistd.h>

#include "net/https_client/pem.h"

/* Outlasts one lost DNS query (5 s), yet finds a silent server before a command gives up (10 s). */
#define PROBE_TIMEOUT_MS 7000L

void probe_init(struct probe *p, CURLM *multi, const struct remote_config *config,
		const char *address)
{
	*p = (struct probe){.config = config, .multi = multi, .ca_fd = -1};
	p->endpoint.address = address;
	p->endpoint.ca_file = config->ca_file[0] ? config->ca_file : NULL;
}

void probe_fini(struct probe *p)
{
	probe_reset(p);
	if (p->ca_fd >= 0)
		close(p->ca_fd);
}

static bool needs_ca(const struct probe *p)
{
	return (p->config->fingerprint[0] || p->config->inspect) && !p->endpoint.pinned;
}

void probe_start(struct probe *p)
{
	if (p->state == PROBE_RUNNING)
		return;
	p->state = PROBE_RUNNING;
	https_call_open(&p->https, p->multi, &p->endpoint, needs_ca(p) ? "/ca.pem" : "/readyz",
			PEM_SIZE_MAX);
	CURL *easy = p->https.easy;
	curl_easy_setopt(easy, CURLOPT_TIMEOUT_MS, PROBE_TIMEOUT_MS);
	if (!needs_ca(p))
		return;
	/* The fingerprint authenticates this response. Nothing else may use the connection. */
	curl_easy_setopt(easy, CURLOPT_SSL_VERIFYPEER, 0L);
	curl_easy_setopt(easy, CURLOPT_SSL_VERIFYHOST, 0L);
	curl_easy_setopt(easy, CURLOPT_CAINFO, NULL);
	curl_easy_setopt(easy, CURLOPT_CAPATH, NULL);
	curl_easy_setopt(easy, CURLOPT_FORBID_REUSE, 1L);
	curl_easy_setopt(easy, CURLOPT_SSL_SESSIONID_CACHE, 0L);
}

void probe_reset(struct probe *p)
{
	https_call_close(&p->https);
	p->state = PROBE_IDLE;
}

/* With GnuTLS, libcurl reads CAs only from files. */
static int pin_ca(struct probe *p, struct bytes pem)
{
	if (p->ca_fd < 0)
		p->ca_fd = memfd_create("ca.pem", MFD_CLOEXEC);
	if (p->ca_fd < 0 || pwrite(p->ca_fd, pem.data, pem.len, 0) != (ssize_t)pem.len) {
		snprintf(p->error, sizeof(p->error), "cannot store the CA: %s", strerror(errno));
		return EXIT_ERROR;
	}
	snprintf(p->ca_path, sizeof(p->ca_path), "/proc/self/fd/%d", p->ca_fd);
	p->endpoint.ca_file = p->ca_path;
	p->endpoint.pinned = true;
	return EXIT_OK;
}

static int check_ca(struct probe *p)
{
	const struct https_call *t = &p->https;

	if (t->result != CURLE_OK || https_call_status(t) > 404)
		return https_call_error(t, p->error);
	const struct bytes pem = pem_first_certificate(buffer_bytes(&t->body), p->fingerprint);
	if (pem.len == 0)
		snprintf(
			p->error, sizeof(p->error),
			"cannot verify the TLS certificate of %s by fingerprint: it does not use a "
			"cluster CA",
			t->address);
	else if (!p->config->inspect && strcmp(p->fingerprint, p->config->fingerprint) != 0)
		snprintf(p->error, sizeof(p->error),
			 "cannot verify the TLS certificate of %s: its CA is not the pinned one, "
			 "so it "
			 "is another cluster or the connection is intercepted",
			 t->address);
	else
		return pin_ca(p, pem);
	return EXIT_CONFIG;
}

void probe_update(struct probe *p)
{
	if (!p->https.done)
		return;
	const long status = https_call_status(&p->https);
	const bool was_ca = needs_ca(p);

	p->names_version = p->https.names_version;
	if (was_ca)
		p->code = check_ca(p);
	else if (p->https.result == CURLE_OK && (status == 200 || status == 503))
		p->code = EXIT_OK;
	else
		p->code = https_call_error(&p->https, p->error);
	probe_reset(p);
	if (p->code != EXIT_OK)
		p->state = PROBE_FAILED;
	else if (was_ca)
		probe_start(p);
	else
		p->state = status == 200 ? PROBE_READY : PROBE_NOT_READY;
}
