/* The resource columns of the listings. sched/director/rpc/resource_cells.c writes their cells. */
#ifndef SCHED_API_RESOURCE_COLUMNS_H
#define SCHED_API_RESOURCE_COLUMNS_H

/* Each list ends with a comma. */
#define WORKER_RESOURCE_COLUMNS
#define WORKER_RESOURCE_DATA_COLUMNS

#endif
