/* `sim --rights`: each rule of secure mode, tried once without and once with permission. */
#pragma once

/* True if every forbidden action was refused, and every control accepted. */
bool rights_run(bool loud);
