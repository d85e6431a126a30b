/* Recovers the end reason of an attempt from its text, for a message or spool entry without the typed field.
 *
 * Older entries of the spool lack it, and so do all messages of an outdated keeper. */
/* UPGRADE_FROM(0.6.0): its workers may have such a keeper, and it reads an absent reason from the text.
 * Always send the reason, and move released_attempt_reason() to sched/shared/old_data, for the spool alone. */
#pragma once

#include "sched/shared/proto/end_reason.h"

/* `stated`, unless the sender has stated no reason or one that is unknown here. */
enum end_reason released_attempt_reason(enum end_reason stated, const char *text);
/* Whether a message has to state its reason. END_REASON_OTHER goes without saying, unless its text would
 * be taken for another. */
bool released_text_needs_reason(enum end_reason reason, const char *text);
