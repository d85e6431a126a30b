/* Raw mode, and signal handlers that undo it. */
#include "cli/session/terminal.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/ioctl.h>
#include <termios.h>
#include <unistd.h>

#define DEFAULT_SIZE     (24u << 16 | 80u)
#define END_REQUESTS_MAX 3

static struct termios saved_modes, raw_modes;
static volatile sig_atomic_t is_raw, end_requests;
static struct sigaction saved_actions[NSIG];
static bool is_caught[NSIG];
static int signal_pipe[2] = {-1, -1};

bool terminal_enter_raw_mode(void)
{
	if (tcgetattr(STDIN_FILENO, &saved_modes) != 0)
		return false;
	raw_modes = saved_modes;
	cfmakeraw(&raw_modes);
	is_raw = true;
	return tcsetattr(STDIN_FILENO, TCSADRAIN, &raw_modes) == 0;
}

static void set_modes(const struct termios *modes)
{
	if (is_raw)
		(void)tcsetattr(STDIN_FILENO, TCSANOW, modes);
}

void terminal_restore(void)
{
	set_modes(&saved_modes);
	is_raw = false;
}

uint32_t terminal_size(void)
{
	struct winsize size;

	for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++)
		if (ioctl(fd, TIOCGWINSZ, &size) == 0 && size.ws_row > 0 && size.ws_col > 0)
			return (uint32_t)size.ws_row << 16 | size.ws_col;
	return DEFAULT_SIZE;
}

bool session_signal_ends(int signal_number)
{
	return signal_number == SIGINT || signal_number == SIGTERM || signal_number == SIGHUP ||
	       signal_number == SIGQUIT;
}

static bool is_reported(int signal_number)
{
	return session_signal_ends(signal_number) || signal_number == SIGWINCH ||
	       signal_number == SIGCONT || signal_number == SIGUSR1 || signal_number == SIGUSR2;
}

static void handle_signal(int signal_number)
{
	const int saved_errno = errno;
	const uint8_t byte = (uint8_t)signal_number;

	end_requests += session_signal_ends(signal_number);
	if (signal_number == SIGCONT)
		set_modes(&raw_modes);
	if (signal_number == SIGTSTP) {
		set_modes(&saved_modes);
		raise(SIGSTOP);
	} else if (is_reported(signal_number) && end_requests < END_REQUESTS_MAX) {
		(void)!write(signal_pipe[1], &byte, 1);
	} else {
		set_modes(&saved_modes);
		signal(signal_number, SIG_DFL);
		raise(signal_number);
	}
	errno = saved_errno;
}

int session_signals_catch(void)
{
	const struct sigaction action = {.sa_handler = handle_signal};

	if (pipe2(signal_pipe, O_CLOEXEC | O_NONBLOCK) != 0)
		return -1;
	/* An ignored signal stays so, as `nohup` expects. */
	for (int n = 1; n < NSIG; n++)
		is_caught[n] = n != SIGCHLD && n != SIGURG && n != SIGTTIN && n != SIGTTOU &&
			       sigaction(n, NULL, &saved_actions[n]) == 0 &&
			       saved_actions[n].sa_handler != SIG_IGN &&
			       sigaction(n, &action, NULL) == 0;
	return signal_pipe[0];
}

void session_signals_release(void)
{
	for (int n = 1; n < NSIG; n++)
		if (is_caught[n])
			sigaction(n, &saved_actions[n], NULL);
	close(signal_pipe[0]);
	close(signal_pipe[1]);
}
