/* Reports the HTTPS listener, unless the list of problems does. */
#include "cli/doctor/internal.h"

#include "core/os/clock.h"
#include "core/proto/https_status.h"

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
	else if (status.state == HTTPS_LISTENING && status.error[0] == '\0' &&
		 !https_status_expires_soon(&status, clock_wall_us()))
		finding_ok(f, "https", "%s", status.url);
}
