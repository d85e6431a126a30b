/* Shows the progress of a transfer on stderr: in place on a terminal, and otherwise as a line every
 * ten seconds. */
#pragma once

#include <stdint.h>

struct transfer_meter {
	const char *activity;
	uint64_t bytes;
	uint64_t total; /* 0 if unknown */
	int64_t started_ms, shown_ms;
	bool is_terminal, line_is_open;
};

/* For the rest of the process. */
void transfer_meter_hide_all(void);
struct transfer_meter transfer_meter_start(const char *activity, uint64_t total);
void transfer_meter_add(struct transfer_meter *meter, uint64_t bytes);
/* Erase the progress line. On a terminal, `result` (if not NULL) takes its place. */
void transfer_meter_end(struct transfer_meter *meter, const char *result);
