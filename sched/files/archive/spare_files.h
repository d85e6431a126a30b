/* Makes room for a job's archives by deleting the files that would be discarded next anyway. */
#pragma once

#include "core/base/bytes.h"

/* Delete the files that neither list of patterns reaches: in the attempt's TMPDIR, and if `is_private`
 * in the current directory. */
void spare_files_delete(bool is_private, struct bytes download, struct bytes checkpoint);
