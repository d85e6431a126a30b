/* Draws and erases the status line. */
#include "cli/base/status_line.h"

#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/text.h"

#define DEFAULT_COLUMNS 80u
#define TEXT_MAX        255u
#define TAB_WIDTH       8u

#define ERASE_ROW       "\r\033[K"
#define CURSOR_DOWN     "\033D" /* keeps the column, and scrolls in the last row */
#define CURSOR_UP       "\033M"
#define SAVE_CURSOR     "\0337"
#define RESTORE_CURSOR  "\0338"

/* A process has one terminal, and any module may report an error on it. */
static struct {
	bool is_enabled;
	bool stdout_is_terminal;
	bool is_dumb; /* the terminal knows no escape sequences */
	bool is_mid_line;
	size_t column; /* of the cursor in the unfinished line, at most */
	char shown[TEXT_MAX + 1];
} line;

bool status_line_enable(void)
{
	const char *type = getenv("TERM");

	line.is_enabled = isatty(STDERR_FILENO);
	line.stdout_is_terminal = isatty(STDOUT_FILENO);
	line.is_dumb = !type || strcmp(type, "dumb") == 0;
	return line.is_enabled;
}

bool status_line_is_stdout_piped(void)
{
	struct stat out;

	return fstat(STDOUT_FILENO, &out) == 0 && (S_ISFIFO(out.st_mode) || S_ISSOCK(out.st_mode));
}

/* The last column stays empty, because some terminals wrap as soon as it is written. */
uint32_t status_line_width(void)
{
	struct winsize size = {0};

	if (ioctl(STDERR_FILENO, TIOCGWINSZ, &size) != 0 || size.ws_col == 0)
		size.ws_col = DEFAULT_COLUMNS;
	return size.ws_col > TEXT_MAX ? TEXT_MAX : size.ws_col - 1u;
}

/* The row then belongs to the shell's prompt. */
static bool is_in_background(void)
{
	const pid_t foreground = tcgetpgrp(STDERR_FILENO);

	return foreground > 0 && foreground != getpgrp();
}

/* One write, so that the terminal does not flicker. */
static void replace_line(const char *text)
{
	if (is_in_background()) {
		line.shown[0] = '\0';
		return;
	}
	if (line.is_dumb)
		fprintf(stderr, "\r%*s\r%s", (int)strlen(line.shown), "", text);
	else if (line.is_mid_line)
		fprintf(stderr,
			CURSOR_DOWN CURSOR_UP SAVE_CURSOR CURSOR_DOWN ERASE_ROW "%s" RESTORE_CURSOR,
			text);
	else
		fprintf(stderr, ERASE_ROW "%s", text);
	snprintf(line.shown, sizeof(line.shown), "%s", text);
}

/* No character takes more columns than it has bytes. */
void status_line_draw(const char *text)
{
	char clean[TEXT_MAX + 1];

	if (!line.is_enabled)
		return;
	/* At the right margin, moving the cursor would cancel the wrap that is due. */
	if (line.is_mid_line && (line.is_dumb || line.column > status_line_width()))
		return;
	snprintf(clean, sizeof(clean), "%.*s",
		 BYTES_ARG(text_prefix(bytes_str(text), status_line_width())));
	text_sanitize(clean, false);
	if (strcmp(clean, line.shown) != 0)
		replace_line(clean);
}

void status_line_erase(void)
{
	if (line.shown[0])
		replace_line("");
}

void status_line_before_write(FILE *stream, struct bytes data)
{
	const bool is_terminal = stream == stderr || (stream == stdout && line.stdout_is_terminal);

	if (!line.is_enabled || data.len == 0 || !is_terminal)
		return;
	status_line_erase();
	line.is_mid_line = data.data[data.len - 1] != '\n';
	for (size_t i = 0; i < data.len; i++)
		if (data.data[i] == '\n' || data.data[i] == '\r')
			line.column = 0;
		else
			line.column += data.data[i] == '\t' ? TAB_WIDTH : 1;
}
