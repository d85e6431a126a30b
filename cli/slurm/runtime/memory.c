/* Reads the kill counter of this process's memory cgroup, and adjusts its OOM score. */
#include "cli/slurm/runtime/memory.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "cli/slurm/strings.h"
#include "core/os/fd.h"
#include "sched/worker/os/cgroup.h"

#define KILL_COUNTER    "oom_kill "
#define SCORE_FILE      "/proc/self/oom_score_adj"
#define SCORE_MAX       1000L /* the score is in thousandths of the limit */
#define SUPERVISOR_SIZE (UINT64_C(4) << 20)

static bool has_kills(const char *cgroup, const char *limit_file, const char *events_file,
		      uint64_t limit)
{
	char text[512];

	(void)cgroup_read(cgroup, limit_file, text, sizeof(text));
	if (strtoull(text, NULL, 10) != limit)
		return false;
	(void)cgroup_read(cgroup, events_file, text, sizeof(text));
	const char *kills = strstr(text, KILL_COUNTER);

	return kills && strtoull(kills + strlen(KILL_COUNTER), NULL, 10) > 0;
}

bool slurm_memory_was_exceeded(uint64_t limit)
{
	if (limit == 0)
		return false;
	char *text = read_file_text("/proc/self/cgroup");
	const struct words lines = words_split(text, "\n");

	free(text);
	for (uint32_t i = 0; i < lines.count; i++) {
		const char *line = lines.items[i], *v1 = strstr(line, ":memory:");

		if (v1)
			return has_kills(
				slurm_printf("/sys/fs/cgroup/memory%s", v1 + strlen(":memory:")),
				"memory.limit_in_bytes", "memory.oom_control", limit);
		if (strncmp(line, "0::", 3) == 0) /* the last line */
			return has_kills(slurm_printf("/sys/fs/cgroup%s", line + 3), "memory.max",
					 "memory.events", limit);
	}
	return false;
}

void slurm_memory_prefer_as_victim(uint64_t limit)
{
	char score[16];

	if (limit == 0 || !read_file_string(SCORE_FILE, score, sizeof(score)))
		return;
	const long raised =
		strtol(score, NULL, 10) + (long)(SCORE_MAX * SUPERVISOR_SIZE / limit) + 1;

	snprintf(score, sizeof(score), "%d", (int)MIN(raised, SCORE_MAX));
	(void)write_file_string(SCORE_FILE, score);
}
