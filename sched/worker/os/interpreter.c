/* Reads the interpreter of a script or an ELF program. */
#include "sched/worker/os/interpreter.h"

#include <errno.h>
#include <fcntl.h>
#include <link.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/text.h"

#define NESTING_MAX         5  /* an interpreter may be a script itself */
#define PROGRAM_HEADERS_MAX 16 /* PT_INTERP precedes all loadable segments */

static bool read_script_interpreter(int fd, char out[INTERPRETER_PATH_MAX])
{
	char line[INTERPRETER_PATH_MAX] = "";

	if (pread(fd, line, sizeof(line) - 1, 0) < 2 || line[0] != '#' || line[1] != '!')
		return false;
	const char *path = line + 2 + strspn(line + 2, " \t");
	const size_t len = strcspn(path, " \t\n");

	memcpy(out, path, len);
	out[len] = '\0';
	return len > 0;
}

static bool read_elf_interpreter(int fd, char out[INTERPRETER_PATH_MAX])
{
	ElfW(Ehdr) header;
	ElfW(Phdr) segments[PROGRAM_HEADERS_MAX];

	if (pread(fd, &header, sizeof(header), 0) != (ssize_t)sizeof(header) ||
	    memcmp(header.e_ident, ELFMAG, SELFMAG) != 0 || header.e_phentsize != sizeof(*segments))
		return false;
	const ssize_t len = pread(fd, segments, sizeof(segments), (off_t)header.e_phoff);

	for (ssize_t i = 0; i < header.e_phnum && i < len / (ssize_t)sizeof(*segments); i++) {
		if (segments[i].p_type != PT_INTERP)
			continue;
		memset(out, 0, INTERPRETER_PATH_MAX);
		return pread(fd, out, INTERPRETER_PATH_MAX - 1, (off_t)segments[i].p_offset) > 0;
	}
	return false;
}

/* An errno value, or 0 if `path` is a file that may be executed. */
static int check_executable(const char *path)
{
	struct stat st;

	if (stat(path, &st) != 0 || access(path, X_OK) != 0)
		return errno;
	return S_ISREG(st.st_mode) ? 0 : EACCES;
}

static bool check_program(const char *path, struct interpreter_fault *out)
{
	if (check_executable(path) != 0)
		return false;
	for (int depth = 0; depth < NESTING_MAX && out->errnum == 0; depth++) {
		const int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);

		if (fd < 0)
			return false;
		const bool has_interpreter = read_script_interpreter(fd, out->path) ||
					     read_elf_interpreter(fd, out->path);

		close(fd);
		if (!has_interpreter)
			return false;
		path = out->path;
		out->errnum = check_executable(path);
	}
	return out->errnum != 0;
}

const char *search_path_next(const char **rest, const char *program, char buffer[PATH_MAX])
{
	const size_t name_size = strlen(program) + 1;

	if (*rest != NULL && (program[0] == '\0' || strchr(program, '/') != NULL)) {
		*rest = NULL;
		return program;
	}
	while (*rest != NULL) {
		const size_t len = strcspn(*rest, ":");
		const struct bytes directory = len > 0 ? bytes_of(*rest, len) : BYTES(".");

		*rest = (*rest)[len] == ':' ? *rest + len + 1 : NULL;
		if (directory.len + 1 + name_size <= PATH_MAX) {
			memcpy(buffer, directory.data, directory.len);
			buffer[directory.len] = '/';
			memcpy(buffer + directory.len + 1, program, name_size);
			return buffer;
		}
	}
	return NULL;
}

bool interpreter_find_fault(const char *program, const char *search_path,
			    struct interpreter_fault *out)
{
	char buffer[PATH_MAX];
	const char *rest = search_path ? search_path : "/bin:/usr/bin", *path; /* as in execvp */

	out->errnum = 0;
	while ((path = search_path_next(&rest, program, buffer)) != NULL)
		if (check_program(path, out))
			return true;
	return false;
}

struct interpreter_message interpreter_describe(const struct interpreter_fault *fault)
{
	const size_t len = strcspn(fault->path, "\r");
	struct interpreter_message message;

	snprintf(message.s, sizeof(message.s), "interpreter %.*s: %s", (int)len, fault->path,
		 fault->path[len] == '\r' ? "the #! line ends in CRLF; convert the script to LF"
					  : strerror(fault->errnum));
	text_sanitize(message.s, false);
	return message;
}
