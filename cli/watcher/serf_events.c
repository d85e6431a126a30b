/* Serf's member events, input lines and variables. */
#include "cli/watcher/serf_events.h"

#include <ctype.h>
#include <stdlib.h>
#include <unistd.h>

#include "core/base/grow.h"
#include "core/base/must.h"
#include "core/config/label_overrides.h"

#define TAG_PREFIX "SERF_TAG_"

const char *const serf_event_names[] = {[SERF_FAILED] = "member-failed",
					[SERF_LEAVE] = "member-leave",
					[SERF_REAP] = "member-reap",
					[SERF_JOIN] = "member-join",
					[SERF_UPDATE] = "member-update"};

/* What is due for one name. */
struct step {
	enum serf_event event;
	const struct watched_member *told;    /* NULL for a new name */
	const struct watched_member *subject; /* the member that the event describes */
};

static bool has_same_ip(const struct watched_member *a, const struct watched_member *b)
{
	return !strcmp(watched_member_ip(a).s, watched_member_ip(b).s);
}

static struct step step_for_present(const struct watched_member *told,
				    const struct watched_member *now)
{
	if (!told || !watched_member_is_live(told))
		return (struct step){SERF_JOIN, told, now};
	/* Handlers take the address from member-join, so a member that moved fails and rejoins. */
	if (!has_same_ip(told, now))
		return (struct step){SERF_FAILED, told, told};
	if (told->pending_event != SERF_NONE)
		return (struct step){told->pending_event, told, now};
	return (struct step){strcmp(told->labels, now->labels) != 0 ? SERF_UPDATE : SERF_NONE, told,
			     now};
}

/* `now` is dead, has left, does not match, or is NULL. The handler gets the tags that it knows. */
static struct step step_for_absent(const struct watched_member *told,
				   const struct watched_member *now)
{
	enum serf_event event = told->pending_event;

	if (watched_member_is_live(told))
		event = !now || now->state == MEMBER_DEAD ? SERF_FAILED : SERF_LEAVE;
	else if (event == SERF_NONE && !now)
		event = SERF_REAP;
	else if (event == SERF_NONE && told->state == MEMBER_DEAD && now->state == MEMBER_LEFT)
		event = SERF_LEAVE;
	return (struct step){event, told, told};
}

/* Of the members with one name, the one that stands for it comes first: a reinstalled machine has a
 * new id while its old one is still listed. */
static int compare_members(const void *left, const void *right)
{
	const struct watched_member *a = left, *b = right;
	const int order = strcmp(a->name, b->name);

	if (order != 0)
		return order;
	if (a->matches != b->matches)
		return a->matches ? -1 : 1;
	if (a->state_age_s != b->state_age_s)
		return a->state_age_s < b->state_age_s ? -1 : 1;
	return id_cmp(a->id, b->id);
}

/* The steps for all names, in order. They borrow from `sorted`. */
struct plan {
	struct watched_member *sorted;
	struct step *steps;
	uint32_t count;
};

/* Consume the members that are called `name`, and return the one that stands for it, or NULL. While
 * the member that the handler knows matches, that one does, so that namesakes do not alternate. */
static const struct watched_member *take_name(const struct watched_member **next,
					      const struct watched_member *end, const char *name,
					      const struct watched_member *told)
{
	const struct watched_member *chosen = NULL;

	for (; *next < end && !strcmp((*next)->name, name); (*next)++)
		if (!chosen || (told && (*next)->matches && id_equal((*next)->id, told->id)))
			chosen = *next;
	return chosen;
}

static struct plan plan_make(const struct member_list *told, const struct member_list *now)
{
	struct plan plan = {.sorted = grow_resize(NULL, now->count + 1, sizeof(*plan.sorted)),
			    .steps = grow_resize(NULL, (size_t)told->count + now->count + 1,
						 sizeof(*plan.steps))};
	const struct watched_member *next = plan.sorted, *end = plan.sorted + now->count;
	uint32_t next_told = 0;

	for (uint32_t i = 0; i < now->count; i++)
		plan.sorted[i] = now->items[i];
	qsort(plan.sorted, now->count, sizeof(*plan.sorted), compare_members);
	while (next < end || next_told < told->count) {
		const struct watched_member *before = NULL;

		if (next_told < told->count &&
		    (next == end || strcmp(told->items[next_told].name, next->name) <= 0))
			before = &told->items[next_told++];
		const struct watched_member *after =
			take_name(&next, end, before ? before->name : next->name, before);

		if (after && after->matches)
			plan.steps[plan.count++] = step_for_present(before, after);
		else if (before)
			plan.steps[plan.count++] = step_for_absent(before, after);
	}
	return plan;
}

static void plan_fini(const struct plan *plan)
{
	free(plan->sorted);
	free(plan->steps);
}

void serf_events_record(struct member_list *told, const struct member_list *now,
			enum serf_event event, bool succeeded)
{
	const struct plan plan = plan_make(told, now);
	struct member_list next = {0};

	for (uint32_t i = 0; i < plan.count; i++) {
		const struct step *step = &plan.steps[i];

		if (step->event != event && step->told)
			member_list_add(&next, step->told);
		if (step->event != event || (event == SERF_REAP && succeeded))
			continue;
		struct watched_member *member = member_list_add(&next, step->subject);

		member->pending_event = (uint8_t)(succeeded ? SERF_NONE : event);
		if (event == SERF_FAILED || event == SERF_LEAVE)
			member->state = event == SERF_FAILED ? MEMBER_DEAD : MEMBER_LEFT;
	}
	plan_fini(&plan);
	member_list_fini(told);
	*told = next;
}

/* Serf's role is the tag of that name. */
static struct bytes role_label(const char *labels)
{
	struct bytes value;

	bytes_split(label_find(labels, BYTES("role")), '=', &value);
	return value.len > 0 ? value : BYTES("");
}

/* Serf escapes tabs and newlines, which node info cannot contain. */
bool serf_events_write(const struct member_list *told, const struct member_list *now,
		       enum serf_event event, FILE *out)
{
	const struct plan plan = plan_make(told, now);
	bool is_due = false;

	for (uint32_t i = 0; i < plan.count; i++) {
		const struct watched_member *member = plan.steps[i].subject;

		if (plan.steps[i].event != event)
			continue;
		is_due = true;
		if (out)
			fprintf(out, "%s\t%s\t%.*s\t%s\n", member->name,
				watched_member_ip(member).s, BYTES_ARG(role_label(member->labels)),
				member->labels);
	}
	plan_fini(&plan);
	return is_due;
}

static void set_variable(const char *name, struct bytes value)
{
	char text[LABELS_MAX_LEN + 1];

	snprintf(text, sizeof(text), "%.*s", BYTES_ARG(value));
	const int result = setenv(name, text, 1);
	must(result == 0);
}

static void set_tag(struct bytes key, struct bytes value)
{
	char name[sizeof(TAG_PREFIX) + LABELS_MAX_LEN] = TAG_PREFIX;
	size_t len = strlen(name);

	for (size_t i = 0; i < key.len && len < sizeof(name) - 1; i++) {
		const bool continues_character = (key.data[i] & 0xc0) == 0x80;

		if (!continues_character)
			name[len++] = (char)(isalnum(key.data[i]) ? toupper(key.data[i]) : '_');
	}
	set_variable(name, value);
}

static void unset_variables(const char *prefix)
{
	for (size_t i = 0; environ && environ[i];) {
		const char *equals = strchr(environ[i], '=');

		if (!equals || strncmp(environ[i], prefix, strlen(prefix)) != 0) {
			i++;
			continue;
		}
		char *name = must_strndup(environ[i], (size_t)(equals - environ[i]));

		unsetenv(name);
		free(name);
		i = 0;
	}
}

void serf_events_set_environment(const struct watched_member *self, const char *event)
{
	const char *labels = self ? self->labels : "";

	set_variable("SERF_EVENT", bytes_str(event));
	set_variable("SERF_SELF_NAME", bytes_str(self ? self->name : ""));
	set_variable("SERF_SELF_ROLE", role_label(labels));
	unset_variables(TAG_PREFIX);
	unset_variables("SERF_USER_");
	unset_variables("SERF_QUERY_");
	for (struct bytes rest = bytes_str(labels); rest.len > 0;) {
		struct bytes value;
		const struct bytes key = bytes_split(bytes_split(rest, ',', &rest), '=', &value);

		set_tag(key, value);
	}
}

void serf_events_prepare_user(const struct watched_member *self, const struct user_event *event,
			      FILE *out)
{
	const bool is_query = user_event_is_query(event);
	char time[24];

	snprintf(time, sizeof(time), "%llu", (unsigned long long)event->lamport_time);
	serf_events_set_environment(self, is_query ? "query" : "user");
	set_variable(is_query ? "SERF_QUERY_NAME" : "SERF_USER_EVENT", event->name);
	set_variable(is_query ? "SERF_QUERY_LTIME" : "SERF_USER_LTIME", bytes_str(time));
	fprintf(out, "%.*s", BYTES_ARG(event->payload));
	if (event->payload.len > 0 && event->payload.data[event->payload.len - 1] != '\n')
		fputc('\n', out);
}
