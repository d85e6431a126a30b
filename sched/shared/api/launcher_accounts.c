/* The inverse of exec_capabilities_accounts(). */
#include "sched/shared/api/launcher_accounts.h"

#include "core/base/bytes_ops.h"

struct launcher_accounts launcher_accounts_parse(struct bytes runs_as)
{
	struct launcher_accounts accounts = {0};

	while (runs_as.len > 0) {
		const struct bytes name = bytes_split(runs_as, ',', &runs_as);

		if (bytes_equal(name, BYTES("submitter")))
			accounts.submitter = true;
		else if (bytes_equal(name, BYTES("root")))
			accounts.root = true;
	}
	return accounts;
}
