/* The table of signal names. */
#include "core/base/signal_name.h"

#include <signal.h>
#include <strings.h>

#include "core/base/text.h"

const char *const signal_names[SIGNAL_NAME_COUNT + 1] = {"TERM", "USR1", "USR2", "HUP",  "INT",
							 "QUIT", "ABRT", "ALRM", "XCPU", "WINCH",
							 "CONT", "STOP", "KILL"};
static const int numbers[SIGNAL_NAME_COUNT] = {SIGTERM, SIGUSR1, SIGUSR2, SIGHUP,  SIGINT,
					       SIGQUIT, SIGABRT, SIGALRM, SIGXCPU, SIGWINCH,
					       SIGCONT, SIGSTOP, SIGKILL};

int signal_name_find(const char *text)
{
	const char *name = strncasecmp(text, "SIG", 3) == 0 ? text + 3 : text;
	uint32_t number;

	for (int i = 0; signal_names[i]; i++)
		if (strcasecmp(name, signal_names[i]) == 0 ||
		    (text_to_u32(text, &number) == OK && number == (uint32_t)numbers[i]))
			return i;
	return -1;
}

int signal_name_number(int position)
{
	return numbers[position];
}
