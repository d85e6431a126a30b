/* On a former scheduler, passes client connections on to a present one, without decrypting them. */
#pragma once

#include "net/http/server/connection.h"

struct relay {
	struct connections connections; /* until their first byte of TLS */
	const struct https_schedulers *schedulers;
	TAILQ_HEAD(, relayed) list; /* least recently active first */
	uint32_t count, limit;
	char *names; /* that this machine's certificate would have */
	uv_timer_t sweep_timer;
};

/* Relay from HTTPS_LISTENER_FD until the process exits. Both pointers are borrowed. */
void relay_start(struct relay *relay, uv_loop_t *loop, const struct https_settings *settings,
		 const struct https_schedulers *schedulers);
/* Call when the settings or the machine's addresses may have changed. */
void relay_update_names(struct relay *relay);
/* Call when the schedulers have changed. Ends the connections to those that are gone. */
void relay_follow_schedulers(struct relay *relay);
