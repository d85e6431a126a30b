/* Adds members' names to log entries that have only their ids.
 *
 * An entry mentions a member with the field `key=ID`, outside quotes. It gains `name=NAME` for the key
 * `id`, unless it has that, and `KEY_name=NAME` for any other. The first member that it mentions
 * becomes its subject in the journal fields. Entries that bring their own fields stay as they are. */
#pragma once

#include "core/machine/log_event.h"
#include "core/machine/outbox.h"
#include "gossip/swim.h"

/* What `view` knows of the node `id`, valid until the view changes. `view` may be NULL. */
struct log_subject log_names_subject(const struct swim *view, struct id id);
/* Add the EFFECT_LOG `effect` to `outbox`, with the names that `view` knows. `view` may be NULL. */
void log_names_forward(const struct swim *view, const struct effect *effect, struct outbox *outbox);
