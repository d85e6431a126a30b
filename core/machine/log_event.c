/* Message ids and journal fields of member and director events. */
#include "core/machine/log_event.h"

#include <string.h>

#include "core/base/must.h"
#include "core/base/text.h"

#define FIELDS_MAX (LABELS_MAX_LEN + 512u)

/* Users filter by these names and ids, so they never change. */
static const struct {
	const char *name, *message_id;
} events[LOG_EVENT_COUNT] = {
	[LOG_EVENT_STARTED] = {"started", "8be98783f0d842b69d9d8557f49e6c38"},
	[LOG_EVENT_STOPPING] = {"stopping", "283ca5f363b045d4bc1f537512e0732e"},
	[LOG_EVENT_JOINED] = {"joined", "c88ad51d784f4303a0b14c1e30b5523c"},
	[LOG_EVENT_RETURNED] = {"returned", "1b336a15cfb447b686f9594acb0eca17"},
	[LOG_EVENT_RESTARTED] = {"restarted", "75fd02f435174624b6bb792284d6adf3"},
	[LOG_EVENT_LEFT] = {"left", "141189b3276d43c1a868ccc101868c1d"},
	[LOG_EVENT_REMOVED] = {"removed", "0f70cc0d9da34d1bae4f3738d225aa4f"},
	[LOG_EVENT_FAILED] = {"failed", "419cbf9453f34ceab1cb00f609ca81cb"},
	[LOG_EVENT_UNREACHABLE] = {"unreachable", "bc2b42ddd2d3421a8fb5bd1ae33646c9"},
	[LOG_EVENT_LABELS] = {"updated", "967dcdaa0f504b26ae6997a109a10e27"},
	[LOG_EVENT_ISOLATED] = {"isolated", "36fc6c20e5f6491c84f8a1944f77a6df"},
	[LOG_EVENT_DROPPED] = {"dropped", "c4f98f19ef23432aa2b95e2782fc4263"},
	[LOG_EVENT_DIRECTOR] = {"director", "6cb4b86c9aa64b91aadfdb046ad953f8"},
	[LOG_EVENT_STEPPED_DOWN] = {"stepped-down", "3a1f197fb8c543d6b5c0bb0817bccb41"},
	[LOG_EVENT_DIRECTOR_STATE] = {"director-state", "8bffd97233a54097a87d21d9a30382a1"},
	[LOG_EVENT_RENAMED] = {"renamed", "5d0c7e91b6a24f3e9a47c1d8e2f06b35"},
	[LOG_EVENT_DUPLICATE_NAME] = {"duplicate-name", "e47a2b08c95d4e61b3f8907d6a1c52fe"},
	[LOG_EVENT_OTHER] = {"other", "5a2c395c2363d447a70a04a2903b8018"},
};

struct log_subject log_subject_of(const struct node_info *info)
{
	return (struct log_subject){info->name, info->id, info->addr, info->labels};
}

struct log_subject log_subject_named(struct id id, const char *name)
{
	return (struct log_subject){.name = name, .id = id};
}

const char *log_event_name(enum log_event event)
{
	must(event < LOG_EVENT_COUNT);

	return events[event].name;
}

/* A value ends at a newline, so that it cannot start another field. */
static void add_field(char fields[FIELDS_MAX], const char *name, const char *value)
{
	text_append(fields, FIELDS_MAX, "%s=%.*s\n", name, (int)strcspn(value, "\n"), value);
}

void outbox_log_event_text(struct outbox *outbox, enum log_level level, enum log_event event,
			   struct log_subject subject, const char *text)
{
	char fields[FIELDS_MAX];

	fields[0] = '\0';
	add_field(fields, "WITAN_KIND", log_event_name(event));
	add_field(fields, "MESSAGE_ID", events[event].message_id);
	if (subject.name != NULL && subject.name[0] != '\0')
		add_field(fields, "WITAN_MEMBER", subject.name);
	if (!id_is_none(subject.id))
		add_field(fields, "WITAN_MEMBER_ID", id_text(subject.id).s);
	if (subject.addr.port != 0)
		add_field(fields, "WITAN_MEMBER_ADDRESS", addr_ip_text(subject.addr).s);
	if (event == LOG_EVENT_LABELS)
		add_field(fields, "WITAN_LABELS", subject.labels);
	outbox_log_entry(outbox, level, fields, text);
}

void outbox_log_event(struct outbox *outbox, enum log_level level, enum log_event event,
		      struct log_subject subject, const char *format, ...)
{
	char line[LOG_LINE_MAX];
	va_list args;

	va_start(args, format);
	log_vformat(line, sizeof(line), format, args);
	va_end(args);
	outbox_log_event_text(outbox, level, event, subject, line);
}
