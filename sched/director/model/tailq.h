/* Backward access to a TAILQ, modelled on FreeBSD's macros of the same names.
 *
 * TAILQ_LAST and TAILQ_PREV read an element's link as if it were a list head. That breaks strict
 * aliasing, so the compiler may reorder them with a nearby insertion or removal. These compute the
 * address of the element instead. */
#pragma once

#include <stddef.h>
#include <sys/queue.h>

#define TAILQ_CONTAINER(next_pointer, type, field)                                                 \
	((struct type *)((char *)(next_pointer)-offsetof(struct type, field.tqe_next)))

#define TAILQ_LAST_FAST(head, type, field)                                                         \
	(TAILQ_EMPTY(head) ? NULL : TAILQ_CONTAINER((head)->tqh_last, type, field))

#define TAILQ_PREV_FAST(element, head, type, field)                                                \
	((element) == TAILQ_FIRST(head) ? NULL                                                     \
					: TAILQ_CONTAINER((element)->field.tqe_prev, type, field))
