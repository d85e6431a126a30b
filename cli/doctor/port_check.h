/* One port of another node's view: does it answer by tcp, and do datagrams come through, each way by itself?
 *
 * For the datagrams both ends knock and say whether they heard the other (net/rpc/udp_check.h). The node that runs here is asked
 * to do our end; where none runs, we do it in its place, at its port. */
#ifndef CLI_DOCTOR_PORT_CHECK_H
#define CLI_DOCTOR_PORT_CHECK_H

#include "cli/client/local.h"
#include "cli/client/remote.h"
#include "cli/doctor/hints.h"
#include "core/proto/view.h"

/* Our end. */
struct port_check_local {
	const struct keyring *ring;
	struct addr addr;    /* the private one, with port P */
	struct client *node; /* open to the node that runs here; NULL: none does */
	struct id id;        /* that node's */
};

struct port_check {
	struct addr local_addr, peer_addr;    /* the view's ports */
	enum connect_result tcp;              /* to there */
	bool udp_checked;                     /* what follows; else `why` it is not */
	bool udp_outbound_ok, udp_inbound_ok; /* datagrams to there, from there */
	char error[160];
};

/* `r` is open to the node `id`, which has `there` with its port P. Takes up to 6 s where something is dropped. */
struct port_check port_check_run(const struct port_check_local *local, struct remote *remote,
				 struct id id, struct addr peer_addr, enum view view);
/* What is wrong, one by one from `i` = 0 on; false after the last. */
bool port_check_failure(const struct port_check *result, uint32_t i, struct connect_hint *out);

#endif
