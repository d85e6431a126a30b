#include "sched/keeper/os/procfs.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/base/must.h"

#define FIRST_ROOM 256u

static size_t read_file(const char *path, char *out, size_t size)
{
	size_t len = 0;
	int fd = open(path, O_RDONLY | O_CLOEXEC);

	if (fd < 0)
		return 0;
	while (len < size) {
		ssize_t got = read(fd, out + len, size - len);

		if (got <= 0)
			break;
		len += (size_t)got;
	}
	close(fd);
	return len;
}

/* `pid (any name) state parent group session …`, and 15 fields later when it began */
static bool read_process(int32_t pid, struct process *out)
{
	char path[64], text[512];
	unsigned long long began;
	int parent, session;

	snprintf(path, sizeof(path), "/proc/%d/stat", (int)pid);
	size_t len = read_file(path, text, sizeof(text) - 1);
	text[len] = '\0';
	const char *after = strrchr(text, ')');
	if (after == NULL || sscanf(after + 1,
				    " %*c %d %*d %d %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s "
				    "%*s %*s %*s %*s %llu",
				    &parent, &session, &began) != 3)
		return false;
	*out = (struct process){.pid = pid, .parent = parent, .session = session, .began = began};
	return true;
}

static void add(struct processes *p, int32_t pid)
{
	if (p->count == p->room) {
		p->room = p->room == 0 ? FIRST_ROOM : p->room * 2;
		p->at = realloc(p->at, p->room * sizeof(*p->at));
		must(p->at != NULL);
	}
	p->count += read_process(pid, &p->at[p->count]);
}

void processes_init(struct processes *p)
{
	DIR *directory = opendir("/proc");
	struct dirent *entry;

	*p = (struct processes){0};
	while (directory != NULL && p->count < PROCESSES_MAX &&
	       (entry = readdir(directory)) != NULL) {
		int32_t pid = (int32_t)strtol(entry->d_name, NULL, 10);

		if (pid > 0)
			add(p, pid);
	}
	if (directory != NULL)
		closedir(directory);
}

/* Of one thread: who was started by it, or left to it. */
static void add_children(struct processes *p, const char *thread)
{
	char path[64];
	int pid;

	snprintf(path, sizeof(path), "/proc/self/task/%.20s/children", thread);
	FILE *children = fopen(path, "re");
	while (children != NULL && p->count < PROCESSES_MAX && fscanf(children, "%d", &pid) == 1)
		add(p, pid);
	if (children != NULL)
		fclose(children);
}

void processes_init_ours(struct processes *p)
{
	DIR *threads = opendir("/proc/self/task");
	struct dirent *entry;

	if (threads == NULL || access("/proc/thread-self/children", F_OK) != 0) {
		if (threads != NULL)
			closedir(threads);
		processes_init(p); /* a kernel without that list */
		return;
	}
	*p = (struct processes){0};
	while ((entry = readdir(threads)) != NULL)
		if (entry->d_name[0] != '.')
			add_children(p, entry->d_name);
	closedir(threads);
}

void processes_fini(struct processes *p)
{
	free(p->at);
	*p = (struct processes){0};
}

static bool is_marked(const struct processes *p, int32_t pid)
{
	for (uint32_t i = 0; i < p->count; i++)
		if (p->at[i].pid == pid)
			return p->at[i].marked;
	return false;
}

void processes_mark(struct processes *p, int32_t pid)
{
	bool more = true;

	must(pid > 1);
	for (uint32_t i = 0; i < p->count; i++)
		p->at[i].marked = p->at[i].pid == pid || p->at[i].session == pid;
	while (more) { /* a child may stand before its parent where numbers wrapped */
		more = false;
		for (uint32_t i = 0; i < p->count; i++) {
			struct process *one = &p->at[i];

			if (!one->marked && one->parent > 1 && is_marked(p, one->parent))
				more = one->marked = true;
		}
	}
}

uint64_t processes_memory(const struct processes *p)
{
	const uint64_t page = (uint64_t)sysconf(_SC_PAGESIZE);
	uint64_t pages = 0;

	for (uint32_t i = 0; i < p->count; i++) {
		unsigned long long resident, shared;
		char path[64], text[128];

		if (!p->at[i].marked)
			continue;
		snprintf(path, sizeof(path), "/proc/%d/statm", (int)p->at[i].pid);
		text[read_file(path, text, sizeof(text) - 1)] = '\0';
		if (sscanf(text, "%*u %llu %llu", &resident, &shared) == 2 && resident > shared)
			pages += resident - shared;
	}
	return pages * page;
}

size_t process_environment(int32_t pid, char *out, size_t size)
{
	char path[64];

	snprintf(path, sizeof(path), "/proc/%d/environ", (int)pid);
	return read_file(path, out, size);
}

bool environment_has(const char *environment, size_t len, const char *entry)
{
	const size_t want = strlen(entry) + 1;
	size_t at = 0;

	while (at < len) {
		const char *end = memchr(environment + at, '\0', len - at);
		size_t size = end == NULL ? len - at : (size_t)(end - environment) - at + 1;

		if (end != NULL && size == want && memcmp(environment + at, entry, size) == 0)
			return true;
		at += size;
	}
	return false;
}
