/* One HTTPS exchange with a scheduler: its TLS settings, and the reason if it fails. */
#pragma once

#include <curl/curl.h>

#include "core/base/limits.h"
#include "net/rpc/remote_protocol.h"

/* A scheduler or load balancer, and how to verify it. */
struct endpoint {
	const char *address; /* given or learned */
	const char *ca_file; /* NULL for the system's CAs */
	/* The CA is the cluster's own. It signs for schedulers only, so any name is acceptable. */
	bool pinned;
};

struct https_call {
	CURLM *multi;
	CURL *easy; /* NULL while unused */
	const char *address;
	struct buffer body; /* received so far */
	bool repeatable;    /* may be sent again if a reused connection turns out to be dead */
	bool sent;          /* the server may have seen the request */
	bool proxied;       /* the environment named a proxy for this address */
	bool done;          /* `result` is valid */
	bool names_version; /* the response has the header Witan-Version */
	/* Optional. Gets the header Witan-Schedulers, and has LEARNED_LIST_SIZE bytes. */
	char *schedulers;
	struct curl_slist *connect_to;
	CURLcode result;
	char detail[CURL_ERROR_SIZE];
};

/* Prepare a repeatable GET. The caller may change the options of `easy` until https_calls_run(). */
void https_call_open(struct https_call *t, CURLM *multi, const struct endpoint *endpoint,
		     const char *path, size_t body_max);
void https_call_set_repeatable(struct https_call *t, bool repeatable);
void https_call_close(struct https_call *t);
/* The HTTP status, or 0 before it has arrived. */
long https_call_status(const struct https_call *t);
/* Describe a failure or an unexpected status, and return its exit code. */
int https_call_error(const struct https_call *t, char out[RPC_ERROR_MAX]);

/* Advance all calls without blocking, and mark those that are done. */
void https_calls_run(CURLM *multi);
