/* Error codes for external failures; bugs use must(). A function returns an error or logs it, never
 * both. The numbers appear in encoded messages, so add new codes at the end. */
#pragma once

#define ERR_LIST(X)                                                                                \
	X(OK, "ok")                                                                                \
	X(ERR_TRUNCATED, "truncated data")                                                         \
	X(ERR_MALFORMED, "malformed data")                                                         \
	X(ERR_TOO_BIG, "size limit exceeded")                                                      \
	X(ERR_FULL, "capacity limit reached")                                                      \
	X(ERR_VERSION, "unsupported version")                                                      \
	X(ERR_WRONG_CLUSTER, "from another cluster")                                               \
	X(ERR_WRONG_KEY, "encrypted with a different cluster key")                                 \
	X(ERR_AUTH, "authentication failed")                                                       \
	X(ERR_REPLAYED, "replayed message")                                                        \
	X(ERR_NOT_FOUND, "not found")                                                              \
	X(ERR_EXISTS, "already exists")                                                            \
	X(ERR_REFUSED, "refused")                                                                  \
	X(ERR_DENIED, "permission denied")                                                         \
	X(ERR_TIMEOUT, "timed out")                                                                \
	X(ERR_CLOSED, "connection closed by peer")                                                 \
	X(ERR_UNREACHABLE, "unreachable")                                                          \
	X(ERR_NO_SPACE, "no space left on the disk or in its quota")                               \
	X(ERR_CORRUPT, "the file is damaged")                                                      \
	X(ERR_IO, "I/O error")                                                                     \
	X(ERR_FENCED, "leadership has changed")                                                    \
	X(ERR_OUTCOME_UNKNOWN, "the outcome is not known")                                         \
	X(ERR_NO_DIRECTOR, "no director now")                                                      \
	X(ERR_NO_STORE, "no store yet")                                                            \
	X(ERR_USAGE, "invalid request")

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
