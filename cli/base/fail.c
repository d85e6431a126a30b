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

int fail(int code, const char *format, ...)
{
	va_list args;
	char *text;

	va_start(args, format);
	int len = vasprintf(&text, format, args);
	va_end(args);
	must(len >= 0);
	text_sanitize(text, true); /* the message may quote untrusted text */
	status_line_before_write(stderr, BYTES("\n"));
	fprintf(stderr, "witan: %s\n", text);
	free(text);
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
