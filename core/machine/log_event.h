/* Log entries about members and the director. Each carries a MESSAGE_ID, which conf/witan.catalog
 * explains, and names its member in journal fields, for `journalctl WITAN_MEMBER=NAME`.
 *
 * A core that has only a member's id logs it as `key=ID` with outbox_log(). The node then adds the
 * name and the fields (net/node/log_names.h). */
#pragma once

#include "core/machine/outbox.h"

enum log_event {
	LOG_EVENT_STARTED,
	LOG_EVENT_STOPPING,
	LOG_EVENT_JOINED,
	LOG_EVENT_RETURNED,
	LOG_EVENT_RESTARTED,
	LOG_EVENT_LEFT,
	LOG_EVENT_REMOVED,
	LOG_EVENT_FAILED,
	LOG_EVENT_UNREACHABLE,
	LOG_EVENT_LABELS,
	LOG_EVENT_ISOLATED,
	LOG_EVENT_DROPPED,
	LOG_EVENT_DIRECTOR,
	LOG_EVENT_STEPPED_DOWN,
	LOG_EVENT_DIRECTOR_STATE,
	LOG_EVENT_RENAMED,
	LOG_EVENT_DUPLICATE_NAME,
	LOG_EVENT_OTHER,
	LOG_EVENT_COUNT,
};

/* The member that an entry is about. What is unknown stays zero, and gets no field. */
struct log_subject {
	const char *name;
	struct id id;
	struct addr addr;
	const char *labels; /* used by LOG_EVENT_LABELS only */
};

struct log_subject log_subject_of(const struct node_info *info);
struct log_subject log_subject_named(struct id id, const char *name);
/* The value of the field WITAN_KIND. */
const char *log_event_name(enum log_event event);
/* Like outbox_log_entry(), with the fields of `event` and `subject`. */
void outbox_log_event_text(struct outbox *outbox, enum log_level level, enum log_event event,
			   struct log_subject subject, const char *text);
/* Like outbox_log(), with the fields of `event` and `subject`. */
void outbox_log_event(struct outbox *outbox, enum log_level level, enum log_event event,
		      struct log_subject subject, const char *format, ...)
	__attribute__((format(printf, 5, 6)));
