/* Assertions that stay enabled in release builds.
 *
 * A failed must() is a bug: it prints its location and aborts, and the supervisor restarts the node
 * from its state on disk. Assert one condition per must(). External failures, such as bad input, a
 * full disk or a dead peer, are an `enum err` instead. */
#pragma once

#define must(condition) ((condition) ? (void)0 : must_failed(#condition, __FILE__, __LINE__))

/* Make a call that returns an `enum err`, and that only a bug could make fail. */
#define must_ok(call)                                                                              \
	((call) == OK ? (void)0 : must_failed("the call succeeds", __FILE__, __LINE__))

/* Mark unreachable code. */
#define never(reason) must_failed(reason, __FILE__, __LINE__)

[[noreturn]] void must_failed(const char *condition, const char *file, int line);

/* Allocate like the functions of libc, but abort when out of memory. */
#define must_malloc(size)        must_allocated(malloc(size), __FILE__, __LINE__)
#define must_calloc(count, size) must_allocated(calloc(count, size), __FILE__, __LINE__)
#define must_strdup(text)        ((char *)must_allocated(strdup(text), __FILE__, __LINE__))
#define must_strndup(text, len)  ((char *)must_allocated(strndup(text, len), __FILE__, __LINE__))

static inline void *must_allocated(void *memory, const char *file, int line)
{
	if (!memory)
		must_failed("the allocation succeeds", file, line);
	return memory;
}
