/* `sim --rights`: each rule of secure mode, tried once without and once with permission. */
#ifndef TEST_SIM_RIGHTS_H
#define TEST_SIM_RIGHTS_H

#include <stdbool.h>

/* True if every forbidden action was refused, and every control accepted. */
bool rights_run(bool loud);

#endif
