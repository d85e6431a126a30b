/* libmicrohttpd's request callbacks, which check a request against the limits, collect its body and
 * run the handler. */
#pragma once

#include <microhttpd.h>

/* For MHD_OPTION_URI_LOG_CALLBACK. */
void *receive_url(void *unused, const char *url, struct MHD_Connection *mhd);
/* The access handler. It runs after the headers, for each part of the body, after the body, and
 * after each resume until it has queued a response. */
enum MHD_Result receive_request(void *server, struct MHD_Connection *mhd, const char *path,
				const char *method, const char *version, const char *data,
				size_t *data_len, void **request);
/* For MHD_OPTION_NOTIFY_COMPLETED. */
void receive_completed(void *unused, struct MHD_Connection *mhd, void **request,
		       enum MHD_RequestTerminationCode code);
