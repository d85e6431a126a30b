/* One HTTPS exchange with a scheduler: its TLS settings, and the reason if it fails. */
#ifndef NET_RELAY_TRANSFER_H
#define NET_RELAY_TRANSFER_H

#include <curl/curl.h>

#include "core/base/limits.h"
#include "net/rpc/relay_protocol.h"

/* A scheduler or load balancer, and how to verify it. */
struct endpoint {
	const char *address;
	const char *ca_file; /* NULL for the system's CAs */
	/* The CA is the cluster's own. It signs for schedulers only, so any name is acceptable. */
	bool pinned;
};

struct transfer {
	CURLM *multi;
	CURL *easy; /* NULL while unused */
	const char *address;
	struct buffer body; /* received so far */
	bool repeatable;    /* may be sent again if a reused connection turns out to be dead */
	bool sent;          /* the server may have seen the request */
	bool proxied;       /* the environment named a proxy for this address */
	bool done;          /* `result` is valid */
	CURLcode result;
	char detail[CURL_ERROR_SIZE];
};

/* Prepare a repeatable GET. The caller may change the options of `easy` until transfers_run(). */
void relay_transfer_open(struct transfer *t, CURLM *multi, const struct endpoint *endpoint,
			 const char *path, size_t body_max);
void transfer_set_repeatable(struct transfer *t, bool repeatable);
void relay_transfer_close(struct transfer *t);
/* The HTTP status, or 0 before it has arrived. */
long transfer_status(const struct transfer *t);
/* Describe a failure or an unexpected status, and return its exit code. */
int transfer_error(const struct transfer *t, char out[RPC_ERROR_MAX]);

/* Advance all transfers without blocking, and mark those that are done. */
void transfers_run(CURLM *multi);

#endif
