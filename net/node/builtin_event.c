/* Recognizes the built-in events and queries. */
#include "net/node/builtin_event.h"

static const struct {
	const char *name;
	enum builtin_event_kind kind;
} queries[] = {
	{"ping", BUILTIN_PING},
	{"version", BUILTIN_VERSION},
	{"load", BUILTIN_LOAD},
	{"view", BUILTIN_VIEW},
};

static struct builtin_event parse_removal(struct bytes payload)
{
	struct builtin_event event = {.kind = BUILTIN_REMOVAL};

	if (member_removal_decode(payload, &event.removal) != OK)
		event.removal = (struct member_removal){.id = id_none};
	return event;
}

struct builtin_event builtin_event_parse(const struct user_event *event)
{
	if (bytes_equal(event->name, MEMBER_REMOVAL_NAME) &&
	    bytes_equal(event->selector, MEMBER_REMOVAL_SELECTOR))
		return parse_removal(event->payload);
	for (size_t i = 0; i < sizeof(queries) / sizeof(*queries); i++)
		if (user_event_is_query(event) &&
		    bytes_equal(event->name, bytes_str(queries[i].name)))
			return (struct builtin_event){.kind = queries[i].kind};
	return (struct builtin_event){.kind = BUILTIN_NONE};
}
