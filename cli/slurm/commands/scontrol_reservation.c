/* Translates the settings of a reservation into a change of a maintenance window. */
#include "cli/slurm/commands/scontrol_reservation.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "cli/base/fail.h"
#include "cli/client/arguments.h"
#include "cli/slurm/cluster.h"
#include "cli/slurm/listings/nodes.h"
#include "cli/slurm/listings/reservations.h"
#include "cli/slurm/options/values.h"
#include "sched/shared/api/windows.h"
#include "sched/shared/job/spec/spec.h"

#define MINUTE_US (60 * SECOND_US)
/* What Slurm makes of an infinite duration. */
#define INFINITE_MINUTES (365u * 24 * 60)

#define ONLY_MAINTENANCE                                                                           \
	"the only reservations are maintenance windows, which keep whole nodes from everyone"

/* Each is NULL unless it is given. */
struct settings {
	const char *name, *start, *end, *duration, *nodes, *partition, *flags, *users, *comment;
	char duration_sign; /* + or -, for `Duration+=` and `Duration-=` */
};

/* Whether the part of `item` before any `=` is at least `shortest` letters of `key`. */
static bool has_key(const char *item, const char *key, size_t shortest)
{
	const size_t len = strcspn(item, "+-=");

	return len >= shortest && strncasecmp(item, key, len) == 0;
}

bool scontrol_names_reservation(const struct words *settings)
{
	for (uint32_t i = 0; i < settings->count; i++)
		if (has_key(settings->items[i], "JobId", 3))
			return false;
	for (uint32_t i = 0; i < settings->count; i++)
		if (has_key(settings->items[i], "ReservationName", 3))
			return true;
	return false;
}

/* NULL if there is no such setting. */
static const char **find_setting(struct settings *s, const char *item)
{
	const struct {
		const char *key;
		size_t shortest;
		const char **value;
	} keys[] = {{"ReservationName", 3, &s->name},
		    {"Name", 4, &s->name},
		    {"StartTime", 1, &s->start},
		    {"EndTime", 1, &s->end},
		    {"Duration", 1, &s->duration},
		    {"Nodes", 5, &s->nodes},
		    {"PartitionName", 1, &s->partition},
		    {"Flags", 2, &s->flags},
		    {"Users", 1, &s->users},
		    {"Comment", 3, &s->comment}};

	for (size_t i = 0; i < sizeof(keys) / sizeof(*keys); i++)
		if (has_key(item, keys[i].key, keys[i].shortest))
			return keys[i].value;
	return NULL;
}

/* This and the following exit after an error. */
static struct settings read_settings(const struct words *items)
{
	struct settings s = {0};

	for (uint32_t i = 0; i < items->count; i++) {
		const char *item = items->items[i], *sign = item + strcspn(item, "+-=");
		const char **value = find_setting(&s, item);

		if (value == &s.name && sign[0] == '\0')
			continue; /* the word `reservation` */
		if (!value)
			exit(slurm_fail("`%s` is not supported: " ONLY_MAINTENANCE, item));
		if (value == &s.duration && sign[0] != '\0' && sign[0] != '=' && sign[1] == '=')
			s.duration_sign = *sign++;
		if (sign[0] == '+' || sign[0] == '-')
			exit(slurm_fail("`%s` is not supported: only Duration takes += and -=, so "
					"give the whole new value",
					item));
		if (sign[0] != '=' || sign[1] == '\0')
			exit(slurm_fail("`%s` is not of the form KEY=VALUE", item));
		*value = sign + 1;
	}
	return s;
}

/* The other flags say what is true of every window. */
static bool has_maintenance_flag(const char *list)
{
	const struct words flags = words_split(list, ",");
	bool has_flag = false;

	for (uint32_t i = 0; i < flags.count; i++) {
		const char *flag = flags.items[i];

		if (has_key(flag, "MAINTENANCE", 3))
			has_flag = true;
		else if (!has_key(flag, "IGNORE_JOBS", 2) && !has_key(flag, "OVERLAP", 2) &&
			 !has_key(flag, "STATIC_ALLOC", 2))
			exit(slurm_fail("the flag %s is not supported: " ONLY_MAINTENANCE, flag));
	}
	return has_flag;
}

static uint64_t parse_time(const char *key, const char *text)
{
	uint64_t time_us;

	if (!slurm_parse_date(text, true, &time_us) || time_us == 0)
		exit(slurm_fail(
			"%s takes a time such as now, now+2days or 2030-01-31T18:00, not `%s`", key,
			text));
	return time_us / SECOND_US * SECOND_US;
}

static uint64_t current_length_us(const char *name)
{
	const struct slurm_reservations all = slurm_reservations_read();

	for (uint32_t i = 0; i < all.count; i++)
		if (strcmp(all.items[i].name, name) == 0)
			return all.items[i].end_us - all.items[i].start_us;
	exit(slurm_fail("Reservation %s not found", name));
}

static uint64_t parse_length_us(const struct settings *s)
{
	const bool is_infinite = strcasecmp(s->duration, "infinite") == 0 ||
				 strcasecmp(s->duration, "unlimited") == 0;
	uint32_t minutes = INFINITE_MINUTES;

	if (!is_infinite && (!slurm_parse_time_limit(s->duration, &minutes) || minutes == 0))
		exit(slurm_fail("Duration takes a time such as 120 or 1-12:00:00, not `%s`",
				s->duration));
	const uint64_t length_us = minutes * MINUTE_US;

	if (s->duration_sign == '\0')
		return length_us;
	const uint64_t current_us = current_length_us(s->name);

	if (s->duration_sign == '+')
		return current_us + length_us;
	return current_us > length_us ? current_us - length_us : 0;
}

/* Empty for all. */
static struct words select_nodes(const struct settings *s)
{
	struct words names = {0};

	if (s->nodes && strcasecmp(s->nodes, "ALL") != 0) {
		if (!slurm_parse_hosts(s->nodes, &names) || names.count == 0)
			exit(slurm_fail("`%s` is not a list of nodes", s->nodes));
		return names;
	}
	if (!s->partition)
		return names;
	const struct slurm_nodes nodes = slurm_nodes_read();
	struct words partition = {0};

	words_add(&partition, s->partition);
	const struct slurm_nodes members = slurm_partitions_read_nodes(&partition, &nodes)[0];

	if (members.count == 0)
		exit(slurm_fail("partition %s does not exist, or has no nodes", s->partition));
	return slurm_nodes_names(&members);
}

static void copy_text(const char *key, const char *text, char *out, size_t size)
{
	if (strlen(text) >= size)
		exit(slurm_fail("%s can have at most %zu bytes", key, size - 1));
	snprintf(out, size, "%s", text);
}

/* The result borrows from `names`. */
static struct window_request make_request(enum window_action action, const struct settings *s,
					  struct buffer *names)
{
	struct window_request request = {.action = action};

	copy_text("ReservationName", s->name, request.name, sizeof(request.name));
	if (s->start) {
		request.fields |= WINDOW_FIELD_START;
		request.start_us =
			strcasecmp(s->start, "now") ? parse_time("StartTime", s->start) : 0;
	}
	if (s->end) {
		request.fields |= WINDOW_FIELD_END;
		request.end_us = parse_time("EndTime", s->end);
	}
	if (s->duration) {
		request.fields |= WINDOW_FIELD_LENGTH;
		request.length_us = parse_length_us(s);
	}
	if (s->comment) {
		request.fields |= WINDOW_FIELD_REASON;
		copy_text("Comment", s->comment, request.reason, sizeof(request.reason));
	}
	if (s->nodes || s->partition) {
		const struct words nodes = select_nodes(s);

		if (string_array_encode(nodes.items, nodes.count, names) != OK)
			exit(slurm_fail("there are too many nodes; use Nodes=ALL"));
		request.fields |= WINDOW_FIELD_WORKERS;
		request.workers = buffer_bytes(names);
	}
	return request;
}

static int send_change(const char *verb, enum window_action action, const struct settings *s)
{
	AUTO_BUFFER names = BUFFER_INIT(WINDOW_WORKERS_SIZE_MAX);
	const struct window_request request = make_request(action, s, &names);
	const struct rpc_response response = slurm_try(
		RPC_WINDOW_CHANGE, ARGUMENTS(window_request_encode, &request), SLURM_RETRY_MS);

	if (response.code != EXIT_OK)
		return slurm_fail("cannot %s reservation %s: %s", verb, s->name,
				  slurm_copy(response.error));
	if (s->users && strcmp(s->users, "root") != 0)
		print_warning("Users=%s has no effect: only an admin's `witan exec` runs in a "
			      "maintenance window",
			      s->users);
	return 0;
}

static const char *unused_name(void)
{
	const struct slurm_reservations all = slurm_reservations_read();
	struct words used = {0};

	for (uint32_t i = 0; i < all.count; i++)
		words_add(&used, all.items[i].name);
	for (uint32_t number = 1;; number++) {
		const char *name = slurm_printf("root_%u", number);

		if (!words_contain(&used, name))
			return name;
	}
}

int scontrol_create_reservation(const struct words *settings)
{
	struct settings s = read_settings(settings);

	if (!has_maintenance_flag(s.flags))
		return slurm_fail("a reservation needs Flags=MAINT: " ONLY_MAINTENANCE
				  "; to set nodes aside for some jobs, see `witan group`");
	if (!s.start || (!s.end && !s.duration) || s.duration_sign)
		return slurm_fail("a reservation needs StartTime=, and EndTime= or Duration=");
	if (!s.nodes && !s.partition)
		return slurm_fail("a reservation needs Nodes= or PartitionName=");
	if (!s.name)
		s.name = unused_name();
	const int code = send_change("create", WINDOW_ACTION_ADD, &s);

	if (code == 0)
		printf("Reservation created: %s\n", s.name);
	return code;
}

int scontrol_update_reservation(const struct words *settings)
{
	const struct settings s = read_settings(settings);

	(void)has_maintenance_flag(s.flags);
	if (!s.name)
		return slurm_fail("update needs ReservationName=");
	const int code = send_change("update", WINDOW_ACTION_SET, &s);

	if (code == 0)
		puts("Reservation updated.");
	return code;
}

/* `ReservationName=NAME` or `reservation NAME` */
int scontrol_delete_reservation(const struct words *settings)
{
	const char *equals = strchr(settings->items[0], '=');

	if (!has_key(settings->items[0], "ReservationName", 3) ||
	    settings->count != (equals ? 1 : 2))
		return slurm_fail("delete takes one ReservationName=NAME");
	return send_change("delete", WINDOW_ACTION_CANCEL,
			   &(struct settings){.name = equals ? equals + 1 : settings->items[1]});
}
