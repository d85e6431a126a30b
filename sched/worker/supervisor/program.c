/* The advice for a program that cannot be executed. */
#include "sched/worker/supervisor/program.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "sched/worker/os/interpreter.h"
#include "sched/worker/os/isolated_view.h"
#include "sched/worker/os/loader_variables.h"
#include "sched/worker/report/report.h"

static const char *advice_for(const char *program, int errnum, bool is_in_image)
{
	const bool is_path = strchr(program, '/') != NULL;
	struct stat st;
	const bool is_here = stat(program, &st) == 0;
	const bool is_file = is_here && S_ISREG(st.st_mode);

	if (is_in_image)
		return "";
	if (program[0] == '/')
		return isolated_view_explain(errnum);
	if (is_path && !is_here)
		return "; to send it with the job, use --upload";
	if (is_path)
		return errnum == EACCES && is_file && !(st.st_mode & S_IXUSR)
			       ? "; run `chmod +x` on it, and submit it again"
			       : "";
	if (errnum != ENOENT)
		return "";
	if (is_file)
		return "; to run the job's own file, put ./ before its name";
	if (getenv("WITAN_ARRAY")) /* the summary of its failures has the advice once */
		return "";
	return "; install it on the worker, use an --image that has it, or pass your PATH with "
	       "--env PATH";
}

void program_exec(char *const *argv, bool is_in_image)
{
	struct interpreter_fault fault;

	loader_variables_restore(argv[0]);
	execvp(argv[0], argv);
	const int errnum = errno;

	if (interpreter_find_fault(argv[0], getenv("PATH"), &fault))
		report("%s%s: %s", argv[0], is_in_image ? " in the image" : "",
		       interpreter_describe(&fault).s);
	else
		report("%s%s: %s%s", argv[0], is_in_image ? " in the image" : "", strerror(errnum),
		       advice_for(argv[0], errnum, is_in_image));
	_exit(errnum == ENOENT ? 127 : 126);
}
