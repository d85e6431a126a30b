#include "sched/worker/host_load.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "core/base/must.h"

static void copy(struct bytes text, char out[LOAD_TEXT_MAX + 1])
{
	size_t len = text.len < LOAD_TEXT_MAX ? text.len : LOAD_TEXT_MAX;

	if (len)
		memcpy(out, text.at, len);
	out[len] = '\0';
}

/* cpu  user nice system idle iowait irq softirq steal … */
void load_cpu(struct load *l, struct bytes text)
{
	char line[LOAD_TEXT_MAX + 1];
	uint64_t t[8], all = 0, idle;

	copy(text, line);
	if (sscanf(line,
		   "cpu %" SCNu64 " %" SCNu64 " %" SCNu64 " %" SCNu64 " %" SCNu64 " %" SCNu64
		   " %" SCNu64 " %" SCNu64,
		   &t[0], &t[1], &t[2], &t[3], &t[4], &t[5], &t[6], &t[7]) != 8)
		return;
	for (int i = 0; i < 8; i++)
		all += t[i];
	idle = t[3] + t[4];
	if (l->all > 0 && all > l->all && all - idle >= l->busy)
		l->cpu = (uint32_t)((all - idle - l->busy) * 1000 / (all - l->all));
	l->cpu = l->cpu < 1000 ? l->cpu : 1000;
	l->all = all;
	l->busy = all - idle;
}

void load_memory(struct load *l, struct bytes text)
{
	char lines[LOAD_TEXT_MAX + 1];
	uint64_t total, free;
	const char *at;

	copy(text, lines);
	at = strstr(lines, "MemAvailable:");
	if (!at || sscanf(at, "MemAvailable: %" SCNu64, &free) != 1 ||
	    sscanf(lines, "MemTotal: %" SCNu64, &total) != 1 || total == 0 || free > total)
		return;
	l->memory = (uint32_t)((total - free) * 1000 / total);
	must(l->memory <= 1000);
}

uint32_t load_now(const struct load *l)
{
	return l->cpu > l->memory ? l->cpu : l->memory;
}
