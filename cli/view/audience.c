/* A terminal alone proves nothing, because `ssh -t` and `docker exec -t` give one to scripts. Neither does a
 * process group, because sudo, timeout and container init programs create them too. A shell with job control
 * both creates the group and ignores SIGTSTP, so that Ctrl-Z stops only the command. */
#include "cli/view/audience.h"

#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>

#include "cli/base/fail.h"
#include "core/base/text.h"
#include "core/os/fd.h"
#include "core/proto/rpc.h"

#define ANCESTORS_MAX 64u

/* The fields of /proc/PID/stat, as proc(5) numbers them. */
enum { FIELD_STATE = 3, FIELD_PARENT, FIELD_GROUP, FIELD_SESSION, FIELD_IGNORED_SIGNALS = 33 };

struct process {
	unsigned long long fields[FIELD_IGNORED_SIGNALS + 1];
	bool is_sudo;
};

/* The rest of `text` is zero. */
static bool read_proc_file(unsigned long long pid, const char *name, char *text, size_t size)
{
	char path[64];

	snprintf(path, sizeof(path), "/proc/%llu/%s", pid, name);
	AUTO_FD fd = open(path, O_RDONLY | O_CLOEXEC);

	memset(text, 0, size);
	return fd >= 0 && read(fd, text, size - 1) > 0;
}

static bool read_process(unsigned long long pid, struct process *out)
{
	char text[1024];

	if (!read_proc_file(pid, "stat", text, sizeof(text)))
		return false;
	char *name = strchr(text, '('), *rest = strrchr(text, ')');

	if (!name || !rest || rest[1] != ' ')
		return false;
	*rest = '\0';
	rest += 2;
	out->is_sudo = strcmp(name + 1, "sudo") == 0;
	for (int i = FIELD_STATE; i <= FIELD_IGNORED_SIGNALS; i++) {
		const char *field = strsep(&rest, " ");

		if (!field)
			return false;
		out->fields[i] = strtoull(field, NULL, 10);
	}
	return true;
}

static bool takes_value(const char *option)
{
	static const char *const options[] = {
		"--rcfile", "--init-file", "--init-command", "-C", "-o", "+o", "-O", "+O"};

	for (size_t i = 0; i < sizeof(options) / sizeof(*options); i++)
		if (strcmp(option, options[i]) == 0)
			return true;
	return false;
}

/* Scripts use `bash -ic COMMAND` or `#!/bin/bash -i` to get a user's environment. A shell at a prompt has only options. */
static bool runs_script(unsigned long long pid)
{
	char text[1024];

	if (!read_proc_file(pid, "cmdline", text, sizeof(text)))
		return false;
	for (const char *previous = text;;) {
		const char *word = previous + strlen(previous) + 1;

		if (word >= text + sizeof(text) || !word[0])
			return false;
		if (word[0] != '-' && word[0] != '+' && !takes_value(previous))
			return true;
		previous = word;
	}
}

/* sudo may give the command a terminal and a session of its own, so what started sudo decides. */
static bool was_started_by_interactive_shell(void)
{
	struct process child, parent;

	if (!read_process((unsigned long long)getpid(), &child))
		return false;
	for (unsigned i = 0; i < ANCESTORS_MAX; i++) {
		if (!read_process(child.fields[FIELD_PARENT], &parent))
			return false;
		if (!parent.is_sudo && parent.fields[FIELD_GROUP] != child.fields[FIELD_GROUP])
			return parent.fields[FIELD_SESSION] == child.fields[FIELD_SESSION] &&
			       (parent.fields[FIELD_IGNORED_SIGNALS] >> (SIGTSTP - 1) & 1) &&
			       !runs_script(child.fields[FIELD_PARENT]);
		child = parent;
	}
	return false;
}

/* A program that was started at a prompt can give the command another terminal, to read it. */
static bool is_person(void)
{
	return tcgetsid(STDOUT_FILENO) == getsid(0) && was_started_by_interactive_shell();
}

bool audience_wants_views(void)
{
	static bool is_known, answer;
	const char *choice = getenv("WITAN_HUMAN");

	if (is_known)
		return answer;
	is_known = true;
	if (choice && choice[0] && text_to_bool(choice, &answer) == OK)
		return answer;
	if (choice && choice[0])
		print_warning("WITAN_HUMAN is ignored, because it is neither yes nor no");
	answer = is_person();
	return answer;
}
