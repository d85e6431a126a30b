/* Checks the value of `--on`. */
#include "cli/job/submit/constraint_option.h"

#include <string.h>

#include "cli/base/fail.h"
#include "cli/base/options.h"
#include "sched/shared/job/spec/certified_label.h"

bool constraint_option_check(const char *value)
{
	if (is_certified_constraint(bytes_str(value)))
		return true;
	if (!option_is_pair(value)) {
		fail(EXIT_USAGE,
		     "--on takes LABEL=VALUE, not `%s`; for a node's name, write `--on node=%s`",
		     value, value);
		return false;
	}
	if (is_certified_constraint(bytes_of(value, strcspn(value, "="))))
		print_warning("`%s` tests a label that any worker can set; for a certified label, "
			      "write certified:KEY:VALUE, without `=`",
			      value);
	return true;
}
