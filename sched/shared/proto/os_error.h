/* Error messages for failed system calls: "CALL PATH: REASON". */
#pragma once

/* With a short prefix it fits the 128 bytes of a job's end reason. */
#define OS_ERROR_MAX 106u

struct os_error {
	char text[OS_ERROR_MAX]; /* "": no error */
};

/* Describe errno, which is preserved. `path` may be ""; a long one loses its beginning. Always
 * returns false. */
bool os_error_set(struct os_error *error, const char *call, const char *path);
/* Whether the machine is short of a resource or slow, so that a later attempt may succeed. */
bool os_error_is_transient(int errnum);
