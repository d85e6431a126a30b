/* Error codes for external failures; bugs use must(). A function returns an error or logs it, never
 * both. The numbers appear in encoded messages, so add new codes at the end. */
#ifndef CORE_BASE_ERR_H
#define CORE_BASE_ERR_H

#define ERR_LIST(X)                                                                                \
	X(OK, "ok")                                                                                \
	X(ERR_TRUNCATED, "the bytes end too early")                                                \
	X(ERR_MALFORMED, "the bytes are not of the expected form")                                 \
	X(ERR_TOO_BIG, "larger than its limit")                                                    \
	X(ERR_FULL, "no room left within its limit")                                               \
	X(ERR_VERSION, "a version this program does not know")                                     \
	X(ERR_WRONG_CLUSTER, "of another cluster")                                                 \
	X(ERR_WRONG_KEY, "of our cluster but sealed with another key")                             \
	X(ERR_AUTH, "authentication failed")                                                       \
	X(ERR_REPLAYED, "seen before")                                                             \
	X(ERR_NOT_FOUND, "not found")                                                              \
	X(ERR_EXISTS, "exists already")                                                            \
	X(ERR_REFUSED, "refused")                                                                  \
	X(ERR_DENIED, "permission denied")                                                         \
	X(ERR_TIMEOUT, "no answer in time")                                                        \
	X(ERR_CLOSED, "the other side closed")                                                     \
	X(ERR_UNREACHABLE, "can not be reached")                                                   \
	X(ERR_NO_SPACE, "no space left on the disk")                                               \
	X(ERR_CORRUPT, "the file is damaged")                                                      \
	X(ERR_IO, "input or output failed")                                                        \
	X(ERR_FENCED, "the epoch has ended")                                                       \
	X(ERR_OUTCOME_UNKNOWN, "the outcome is not known")                                         \
	X(ERR_NO_DIRECTOR, "no director now")                                                      \
	X(ERR_NO_STORE, "no store yet")                                                            \
	X(ERR_USAGE, "the request makes no sense")

enum err {
#define X(name, text) name,
	ERR_LIST(X)
#undef X
};

#define X(name, text) +1
enum { ERR_COUNT = ERR_LIST(X) };
#undef X

/* A short description of the error. Never NULL. */
const char *err_text(enum err err);

#define MUST_USE __attribute__((warn_unused_result))

#endif
