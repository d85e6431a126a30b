/* Error reporting. */
#include "cli/base/fail.h"

#include <stdarg.h>
#include <stdio.h>
#include <unistd.h>

#include "core/proto/credentials.h"
#include <stdlib.h>

#include "cli/base/status_line.h"
#include "core/base/must.h"
#include "core/base/text.h"

__attribute__((format(printf, 2, 0))) static void print_message(const char *severity,
								const char *format, va_list args)
{
	char *text;
	const int len = vasprintf(&text, format, args);

	must(len >= 0);
	text_sanitize(text, true); /* the message may quote untrusted text */
	status_line_before_write(stderr, BYTES("\n"));
	fprintf(stderr, "witan: %s%s\n", severity, text);
	free(text);
}

int fail(int code, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	print_message("", format, args);
	va_end(args);
	return code;
}

void print_notice(const char *format, ...)
{
	va_list args;

	va_start(args, format);
	print_message("", format, args);
	va_end(args);
}

void print_warning(const char *format, ...)
{
	va_list args;

	va_start(args, format);
	print_message("warning: ", format, args);
	va_end(args);
}

int fail_or_warn(int code, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	print_message(code == EXIT_OK ? "warning: " : "", format, args);
	va_end(args);
	return code;
}

int fail_into(char error[CONFIG_ERROR_MAX], int code, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	vsnprintf(error, CONFIG_ERROR_MAX, format, args);
	va_end(args);
	return code;
}

int fail_bad_response(void)
{
	return fail(EXIT_ERROR, BAD_RESPONSE_MESSAGE);
}

/* Membership of the group alone would not let a user run jobs from a secure node that is not a
 * scheduler. Anyone can search the data directories of the units. */
const char *fix_permission_denied(void)
{
	if ((access("/var/lib/witan/worker/" CREDENTIALS_FILE, F_OK) == 0 ||
	     access("/var/lib/witan/member/" CREDENTIALS_FILE, F_OK) == 0) &&
	    access("/var/lib/witan/scheduler/" CREDENTIALS_FILE, F_OK) != 0)
		return "for jobs, use `witan login USER --address SCHEDULER`, or ask an admin to "
		       "add you to both group witan and `witan login-node`; for commands about "
		       "this node, use sudo";
	return "sudo usermod -aG witan $USER, then log in again";
}
