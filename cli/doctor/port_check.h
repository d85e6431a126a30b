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
struct ways_end {
	const struct keyring *ring;
	struct addr addr;    /* the private one, with port P */
	struct client *node; /* open to the node that runs here; NULL: none does */
	struct id id;        /* that node's */
};

struct ways {
	struct addr here, there; /* the view's ports */
	enum reach tcp;          /* to there */
	bool known;              /* what follows; else `why` it is not */
	bool to, from;           /* datagrams to there, from there */
	char why[160];
};

/* `r` is open to the node `id`, which has `there` with its port P. Takes up to 6 s where something is dropped. */
struct ways ways_try(const struct ways_end *end, struct remote *r, struct id id, struct addr there,
		     enum view view);
/* What is wrong, one by one from `i` = 0 on; false after the last. */
bool ways_fault(const struct ways *w, uint32_t i, struct reach_text *out);

#endif
