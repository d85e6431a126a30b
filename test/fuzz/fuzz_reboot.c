/* The request, the messages and the record of a reboot. No input is an order that the launcher accepts. */
#include <sodium.h>

#include "core/base/must.h"
#include "sched/shared/api/reboots.h"
#include "sched/shared/proto/messages/reboot_protocol.h"
#include "sched/worker/launcher/check.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const struct launch_policy policy = {.allows_reboot = true};
	const struct bytes input = bytes_of(data, size);
	struct unpack u = unpack_of(input);
	struct reboot_request request;
	struct launch_ticket ticket;
	struct worker_reboot reboot;
	struct reboot_frame frame;

	must(sodium_init() >= 0);
	must(launch_check_reboot(&policy, input, 1, &ticket) != NULL);
	if (reboot_frame_decode(input, &frame) == OK)
		must(strlen(frame.message.failure) < sizeof(frame.message.failure));
	if (reboot_request_decode(input, &request) == OK) {
		must(request.action < REBOOT_ACTION_COUNT);
		must(request.action != REBOOT_ACTION_START || request.options.parallel > 0);
	}
	worker_reboot_unpack(&u, &reboot);
	if (unpack_err(&u) == OK)
		must(reboot_state_names[reboot.state] && reboot_then_names[reboot.options.then]);
	return 0;
}
