/* Reports a failed listener, and an unusable or expiring certificate. */
#include "cli/doctor/internal.h"

#include "core/base/text.h"
#include "core/os/clock.h"
#include "core/proto/https_status.h"

#define EXPIRY_WARNING_US (UINT64_C(1000000) * 86400 * 7)

void doctor_check_https(struct doctor *d)
{
	struct findings *f = &d->findings;
	struct https_status status;
	struct bytes body;

	if (!d->node_responds || doctor_request(d, RPC_HTTPS_STATUS, &body) != EXIT_OK ||
	    https_status_decode(body, &status) != OK || status.state == HTTPS_DISABLED)
		return;
	if (status.state == HTTPS_STARTING)
		finding_skipped(f, "https", "witan-http is starting");
	else if (status.failure_is_warning)
		finding_warning(f, "https", "%s", status.error);
	else if (status.state == HTTPS_FAILED)
		finding_failed(f, "https", "correct this, then restart the scheduler", "%s",
			       status.error);
	else if (status.error[0])
		finding_failed(f, "https", "correct this, then reload the scheduler", "%s",
			       status.error);
	else if (status.expires_us < clock_wall_us() + EXPIRY_WARNING_US)
		finding_failed(f, "https", "renew public_cert_file, then reload the scheduler",
			       "the certificate is valid only until %s",
			       text_time(status.expires_us).s);
	else
		finding_ok(f, "https", "%s", status.url);
}
