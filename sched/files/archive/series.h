/* Unpacks the results of many elements in one process (sched/shared/proto/files/unpack_series.h). */
#pragma once

/* Serves the requests on stdin until it is closed. */
bool series_unpack(void);
