/* What the I/O drivers have last seen of the machine. Zeroed, it shows nothing wrong. */
#pragma once

#include <stdint.h>

#include "core/config/config.h"
#include "sched/shared/api/host_disk.h"

struct host_status {
	const char *data_dir; /* the path that is measured; set before `disk` */
	struct host_disk disk;
	char dropped_dir[64]; /* the last one that matches DROPPED_DIR_PATTERN, or "" */
	bool lacks_address;
	bool lacks_descriptors; /* this and the next: lately */
	bool drops_log_entries;
	char config_error[CONFIG_ERROR_MAX]; /* why the files would not load now; else "" */
};
