/* Error messages of witan-files, which users read as those of witan. */
#ifndef SCHED_ARCHIVE_REPORT_H
#define SCHED_ARCHIVE_REPORT_H

#include <stdbool.h>

/* Print a line on stderr, without the control characters that a file name may contain. Returns
 * false. */
__attribute__((format(printf, 1, 2))) bool report(const char *format, ...);

#endif
