/* Whom a worker's launcher may run jobs as. */
#pragma once

#include "core/base/bytes.h"

struct launcher_accounts {
	bool submitter, root;
};

/* From a cell of WORKER_RUNS_AS or STATUS_RUNS_AS, such as `submitter,root`. */
struct launcher_accounts launcher_accounts_parse(struct bytes runs_as);
