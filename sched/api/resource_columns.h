/* The resource columns of the listings. sched/director/rpc/resource_cells.c writes their cells. */
#ifndef SCHED_API_RESOURCE_COLUMNS_H
#define SCHED_API_RESOURCE_COLUMNS_H

/* Each list ends with a comma. */
#define WORKER_RESOURCE_COLUMNS "CPU", "MEMORY", "RESOURCES", "KINDS",
#define WORKER_RESOURCE_DATA_COLUMNS                                                               \
	"CPU PERCENT RESERVED", "CPU PERCENT TOTAL", "MEMORY BYTES RESERVED",                      \
		"MEMORY BYTES TOTAL", "RESOURCES RESERVED", "RESOURCES TOTAL",
#define JOB_RESOURCE_COLUMNS      "CPU TIME", "PEAK MEMORY",
#define JOB_RESOURCE_DATA_COLUMNS "RESOURCES", "CPU TIME MS", "PEAK MEMORY BYTES",

#endif
