/* Parsers for /proc/stat and /proc/meminfo. */
#include "sched/worker/host_load.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "core/base/bytes_ops.h"
#include "core/base/must.h"

/* The first line is `cpu user nice system idle iowait irq softirq steal ...`. */
void host_load_update_cpu(struct host_load *load, struct bytes text)
{
	char line[HOST_LOAD_TEXT_MAX + 1];
	uint64_t ticks[8], total_ticks = 0, idle_ticks;

	bytes_to_string(text, line, sizeof(line));
	if (sscanf(line,
		   "cpu %" SCNu64 " %" SCNu64 " %" SCNu64 " %" SCNu64 " %" SCNu64 " %" SCNu64
		   " %" SCNu64 " %" SCNu64,
		   &ticks[0], &ticks[1], &ticks[2], &ticks[3], &ticks[4], &ticks[5], &ticks[6],
		   &ticks[7]) != 8)
		return;
	for (int i = 0; i < 8; i++)
		total_ticks += ticks[i];
	idle_ticks = ticks[3] + ticks[4];
	if (load->total_ticks > 0 && total_ticks > load->total_ticks &&
	    total_ticks - idle_ticks >= load->busy_ticks) {
		load->cpu_permille = (uint32_t)((total_ticks - idle_ticks - load->busy_ticks) *
						1000 / (total_ticks - load->total_ticks));
		load->has_cpu = true;
	}
	load->cpu_permille = load->cpu_permille < 1000 ? load->cpu_permille : 1000;
	load->total_ticks = total_ticks;
	load->busy_ticks = total_ticks - idle_ticks;
}

void host_load_update_memory(struct host_load *load, struct bytes text)
{
	char lines[HOST_LOAD_TEXT_MAX + 1];
	uint64_t total, available;

	bytes_to_string(text, lines, sizeof(lines));
	const char *match = strstr(lines, "MemAvailable:");
	if (!match || sscanf(match, "MemAvailable: %" SCNu64, &available) != 1 ||
	    sscanf(lines, "MemTotal: %" SCNu64, &total) != 1 || total == 0 || available > total)
		return;
	load->memory_permille = (uint32_t)((total - available) * 1000 / total);
	load->has_memory = true;
	must(load->memory_permille <= 1000);
}

uint32_t host_load_permille(const struct host_load *load)
{
	return load->cpu_permille > load->memory_permille ? load->cpu_permille
							  : load->memory_permille;
}
