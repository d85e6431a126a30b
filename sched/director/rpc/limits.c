/* Changing owners' limits, and listing them with the current usage. */
#include <stdio.h>
#include <string.h>

#include "sched/director/control/access/access_records.h"
#include "sched/director/control/context.h"
#include "sched/director/control/limits/limit_records.h"
#include "sched/director/control/role/failover.h"
#include "sched/director/control/txn.h"
#include "sched/director/rpc/handlers.h"
#include "sched/director/rpc/paging.h"
#include "sched/shared/api/limits.h"

#define LIMIT_RECORDS_MAX 100000u
#define LIMITS_TEXT_SIZE  1024u

static_assert(OWNER_KEY_MAX <= LISTING_KEY_MAX, "an owner's key is a cursor");

static bool is_default(const char *key)
{
	return strcmp(key, LIMITS_DEFAULT_OWNER) == 0;
}

/* The defaults are the owner with the key LIMITS_DEFAULT_OWNER. */
static bool parse_owner(const struct director *d, const char *text, struct owner *out)
{
	*out = (struct owner){.key = LIMITS_DEFAULT_OWNER};
	return is_default(text) || owner_parse(access_records_view(d), text, out);
}

/* --- Changes --- */

static const char *build_limits(const struct director *d, const struct limit_set_request *args,
				const char *key, struct owner_limits *out)
{
	const struct owner_table *table = &d->jobs.fair_queue.owners;

	*out = owner_limits_read(access_records_view(d), key);
	if (owner_limits_is_empty(out) && table->record_count >= LIMIT_RECORDS_MAX)
		return "too many owners have limits of their own; use the defaults";
	if (args->replace)
		*out = owner_limits_empty();
	for (int kind = 0; kind < LIMIT_KIND_COUNT; kind++)
		if (limit_infos[kind].default_only && !is_default(key) &&
		    limit_is_number(args->change.values[kind]))
			return "fair share and its half-life apply to the whole cluster: use "
			       "`witan "
			       "limit set default`";
	const char *error = owner_limits_apply_change(out, &args->change);

	if (!error && limit_is_number(out->values[LIMIT_DEFAULT_TIMEOUT]) &&
	    out->values[LIMIT_DEFAULT_TIMEOUT] > out->values[LIMIT_MAX_TIMEOUT])
		return "the default timeout would be longer than the longest timeout";
	return error;
}

static void audit_change(struct director *d, const struct limit_set_request *args, const char *key,
			 const struct reply_target *reply)
{
	const bool removes = args->replace && owner_limits_is_empty(&args->change);
	char text[OWNER_KEY_MAX + LIMITS_TEXT_SIZE + 16], change[LIMITS_TEXT_SIZE];

	owner_limits_text(&args->change, change, sizeof(change));
	snprintf(text, sizeof(text), "%s%s%s%s", key, removes ? "" : ": ",
		 args->replace && !removes ? "only " : "", change);
	txn_audit(d, access_records_batch(d), reply, removes ? "limit remove" : "limit set", text);
}

void rpc_handle_limit_set(struct director *d, const struct rpc_request *request,
			  const struct reply_target *reply)
{
	struct limit_set_request args;
	struct owner_limits limits;
	struct owner owner;
	const char *error;

	if (limit_set_request_decode(request->arguments, &args) != OK) {
		reply_refuse(d, reply, EXIT_USAGE, ERROR_MALFORMED_REQUEST);
	} else if (!parse_owner(d, args.owner, &owner)) {
		reply_refuse(d, reply, EXIT_USAGE, OWNER_RULE);
	} else if ((error = build_limits(d, &args, owner.key, &limits))) {
		reply_refuse(d, reply, EXIT_USAGE, error);
	} else if ((error = failover_check_writable(d))) {
		reply_refuse(d, reply, EXIT_NO_DIRECTOR, error);
	} else if (!access_records_has_space(d)) {
		reply_refuse(d, reply, EXIT_NO_DIRECTOR, ERROR_STATE_FULL);
	} else {
		limit_records_stage(d, owner.key, &limits);
		audit_change(d, &args, owner.key, reply);
		reply_ok_on_commit(access_records_batch(d), reply);
	}
}

/* --- The listing --- */

struct quota_row {
	const struct director *d;
	const struct owner_table *table;
	double total_weight, total_use_s; /* of the owners that compete */
	const char *key;
	const struct owner_entry *owner; /* an empty one for the defaults */
};

static bool is_competing(const struct owner_entry *owner)
{
	return !LIST_EMPTY(&owner->submitters) || owner->share.use > 0;
}

static struct listing_cell limit_cell(const struct quota_row *row, enum limit_kind kind)
{
	const uint64_t value = owner_limit(row->table, row->owner, kind);

	return cell_if(limit_is_number(value), cell_number(value));
}

static struct listing_cell used_cell(const struct quota_row *row, uint64_t used)
{
	return cell_if(!is_default(row->key), cell_number(used));
}

/* `used/limit`, or as much of that as applies. */
static struct listing_cell usage_text_cell(struct buffer *scratch, const struct quota_row *row,
					   enum limit_unit unit, uint64_t used, uint64_t limit)
{
	if (is_default(row->key))
		return limit_is_number(limit) ? cell_text(scratch, limit_text(unit, limit).s)
					      : cell_nil();
	if (!limit_is_number(limit))
		return cell_text(scratch, limit_text(unit, used).s);
	return cell_format(scratch, "%s/%s", limit_text(unit, used).s, limit_text(unit, limit).s);
}

static struct listing_cell amount_text_cell(struct buffer *scratch, const struct quota_row *row,
					    enum limit_kind kind, uint64_t used)
{
	return usage_text_cell(scratch, row, limit_infos[kind].unit, used,
			       owner_limit(row->table, row->owner, kind));
}

/* The next limit in force on a named resource, or NULL. `*i` starts at 0. */
static const struct resource_limit *next_resource(const struct quota_row *row, uint32_t *i)
{
	const struct owner_limits *own = row->owner->limits, *defaults = row->table->defaults;
	const uint32_t own_count = own ? own->resource_count : 0;

	if (*i < own_count)
		return &own->resources[(*i)++];
	while (defaults && *i - own_count < defaults->resource_count) {
		const struct resource_limit *item = &defaults->resources[(*i)++ - own_count];

		if (!owner_limits_find_resource(own, item->name))
			return item;
	}
	return NULL;
}

static struct listing_cell resource_text_cell(struct buffer *scratch, const struct quota_row *row,
					      const char *name, uint64_t limit)
{
	cell_append(scratch, " ", bytes_str(name));
	cell_text(scratch, "=");
	return usage_text_cell(scratch, row, LIMIT_UNIT_COUNT,
			       resource_total_units(&row->owner->running, name), limit);
}

static struct listing_cell resources_text_cell(struct buffer *scratch, const struct quota_row *row)
{
	const struct resource_total *running = &row->owner->running;
	const struct resource_limit *item;
	struct listing_cell cell = cell_nil();

	for (uint32_t i = 0; (item = next_resource(row, &i));)
		if (limit_is_number(item->value) || resource_total_units(running, item->name) > 0)
			cell = resource_text_cell(scratch, row, item->name, item->value);
	for (uint32_t i = 0; i < running->named_count; i++) {
		const char *name = running->named[i].name;

		if (!owner_limits_find_resource(row->owner->limits, name) &&
		    !owner_limits_find_resource(row->table->defaults, name))
			cell = resource_text_cell(scratch, row, name, LIMIT_UNLIMITED);
	}
	return cell;
}

static struct listing_cell resources_cell(struct buffer *scratch, const struct quota_row *row,
					  bool used)
{
	const struct resource_total *running = &row->owner->running;
	const struct resource_limit *item;
	struct listing_cell list = cell_list();

	for (uint32_t i = 0; used && i < running->named_count; i++)
		cell_list_add_count(scratch, &list, running->named[i].name,
				    running->named[i].count);
	for (uint32_t i = 0; !used && (item = next_resource(row, &i));)
		if (limit_is_number(item->value))
			cell_list_add_count(scratch, &list, item->name, item->value);
	return list;
}

static struct listing_cell limits_text_cell(struct buffer *scratch,
					    const struct owner_limits *limits)
{
	char text[LIMITS_TEXT_SIZE];

	return cell_optional_text(scratch,
				  limits ? owner_limits_text(limits, text, sizeof(text)) : "");
}

/* The limits in force that have no column of their own. */
static struct listing_cell other_text_cell(struct buffer *scratch, const struct quota_row *row)
{
	struct owner_limits other = owner_limits_empty();

	for (enum limit_kind kind = LIMIT_PRIORITY; kind < LIMIT_KIND_COUNT; kind++) {
		const uint64_t value = owner_limit(row->table, row->owner, kind);

		if (limit_is_number(value) &&
		    (is_default(row->key) || !limit_infos[kind].default_only))
			other.values[kind] = value;
	}
	return limits_text_cell(scratch, &other);
}

static const struct owner_limits *own_limits(const struct quota_row *row)
{
	return is_default(row->key) ? row->table->defaults : row->owner->limits;
}

static struct listing_cell own_names_cell(struct buffer *scratch, const struct owner_limits *own)
{
	struct listing_cell list = cell_list();

	for (int kind = 0; own && kind < LIMIT_KIND_COUNT; kind++)
		if (own->values[kind] != LIMIT_UNSET)
			cell_list_add_text(scratch, &list, bytes_str(limit_infos[kind].api_name));
	for (uint32_t i = 0; own && i < own->resource_count; i++)
		cell_list_add_text(scratch, &list, bytes_str(own->resources[i].name));
	return list;
}

/* The owner's part of the weights, or of the use. */
static struct listing_cell part_cell(struct buffer *scratch, const struct quota_row *row,
				     bool of_use, bool as_text)
{
	if (!fair_share_is_on(&row->table->share) || !is_competing(row->owner))
		return cell_nil();
	const double part = of_use ? fair_share_use_s(&row->table->share, &row->owner->share)
				   : (double)owner_weight(row->table, row->owner);
	const double whole = of_use ? row->total_use_s : row->total_weight;
	const unsigned permille = whole > 0 ? (unsigned)(1000 * part / whole + 0.5) : 0;

	return as_text ? cell_format(scratch, "%u.%u%%", permille / 10, permille % 10)
		       : cell_number(permille);
}

static struct listing_cell owner_cell(struct buffer *scratch, const struct quota_row *row)
{
	struct owner owner;

	if (is_default(row->key) || !owner_parse(row->d->map, row->key, &owner))
		return cell_text(scratch, row->key);
	const struct owner_text text = owner_text(row->d->map, &owner);
	return cell_text(scratch, is_default(text.s) ? row->key : text.s);
}

static struct listing_cell quota_cell(struct buffer *scratch, const void *data, uint32_t column)
{
	const struct quota_row *row = data;
	const struct resource_total *running = &row->owner->running;

	switch ((enum quota_column)column) {
	case QUOTA_OWNER:
		return owner_cell(scratch, row);
	case QUOTA_KEY:
		return cell_text(scratch, row->key);
	case QUOTA_RUNNING_TEXT:
		return amount_text_cell(scratch, row, LIMIT_RUNNING, running->slots);
	case QUOTA_QUEUED_TEXT:
		return amount_text_cell(scratch, row, LIMIT_QUEUED, row->owner->queued);
	case QUOTA_CPU_TEXT:
		return amount_text_cell(scratch, row, LIMIT_CPU, running->cpu_percent);
	case QUOTA_MEMORY_TEXT:
		return amount_text_cell(scratch, row, LIMIT_MEMORY, running->memory);
	case QUOTA_RESOURCES_TEXT:
		return resources_text_cell(scratch, row);
	case QUOTA_SHARE_TEXT:
	case QUOTA_SHARE:
		return part_cell(scratch, row, false, column == QUOTA_SHARE_TEXT);
	case QUOTA_USE_TEXT:
	case QUOTA_USE:
		return part_cell(scratch, row, true, column == QUOTA_USE_TEXT);
	case QUOTA_OTHER_TEXT:
		return other_text_cell(scratch, row);
	case QUOTA_OWN_TEXT:
		return limits_text_cell(scratch, own_limits(row));
	case QUOTA_OWN:
		return own_names_cell(scratch, own_limits(row));
	case QUOTA_RUNNING:
		return limit_cell(row, LIMIT_RUNNING);
	case QUOTA_QUEUED:
		return limit_cell(row, LIMIT_QUEUED);
	case QUOTA_CPU:
		return limit_cell(row, LIMIT_CPU);
	case QUOTA_MEMORY:
		return limit_cell(row, LIMIT_MEMORY);
	case QUOTA_PRIORITY:
		return limit_cell(row, LIMIT_PRIORITY);
	case QUOTA_STORED_FILES:
		return limit_cell(row, LIMIT_STORED_FILES);
	case QUOTA_DEFAULT_TIMEOUT:
		return limit_cell(row, LIMIT_DEFAULT_TIMEOUT);
	case QUOTA_DEFAULT_MEMORY:
		return limit_cell(row, LIMIT_DEFAULT_MEMORY);
	case QUOTA_MAX_TIMEOUT:
		return limit_cell(row, LIMIT_MAX_TIMEOUT);
	case QUOTA_WEIGHT:
		return cell_number(owner_weight(row->table, row->owner));
	case QUOTA_FAIR_SHARE:
		return cell_bool(fair_share_is_on(&row->table->share));
	case QUOTA_HALF_LIFE:
		return cell_optional_number((uint64_t)(row->table->share.half_life_s * 1000 + 0.5));
	case QUOTA_RESOURCES:
	case QUOTA_RESOURCES_USED:
		return resources_cell(scratch, row, column == QUOTA_RESOURCES_USED);
	case QUOTA_RUNNING_USED:
		return used_cell(row, running->slots);
	case QUOTA_QUEUED_USED:
		return used_cell(row, row->owner->queued);
	case QUOTA_CPU_USED:
		return used_cell(row, running->cpu_percent);
	case QUOTA_MEMORY_USED:
		return used_cell(row, running->memory);
	}
	return cell_nil();
}

static struct quota_row start_rows(const struct director *d)
{
	struct quota_row row = {.d = d, .table = &d->jobs.fair_queue.owners};

	for (uint32_t i = 0; fair_share_is_on(&row.table->share) && i < row.table->count; i++) {
		const struct owner_entry *owner = row.table->entries[i];

		if (!is_competing(owner))
			continue;
		row.total_weight += (double)owner_weight(row.table, owner);
		row.total_use_s += fair_share_use_s(&row.table->share, &owner->share);
	}
	return row;
}

static void add_row(struct listing_page *page, struct quota_row row, const char *key)
{
	const struct bytes key_of_defaults = BYTES("\0"); /* sorts before every owner */

	if (!listing_page_offer(page, is_default(key) ? key_of_defaults : bytes_str(key)))
		return;
	row.key = key;
	row.owner = owner_table_get(row.table, key);
	listing_add_row(&page->listing, quota_cell, &row);
}

void rpc_list_limits(struct director *d, const struct rpc_request *request,
		     const struct reply_target *reply)
{
	struct owner owner = {.key = LIMITS_DEFAULT_OWNER};
	struct limits_request args;
	struct listing_page page;

	if (!DECODE_OR_REFUSE(d, request, reply, limits_request_decode, &args))
		return;
	if (args.for_caller) {
		owner = owner_of_caller(d->map, &reply->caller);
	} else if (args.owner[0] && !parse_owner(d, args.owner, &owner)) {
		reply_refuse(d, reply, EXIT_USAGE, OWNER_RULE);
		return;
	}
	if (!rpc_page_begin(d, &page, request, &quota_view, reply))
		return;
	const struct quota_row row = start_rows(d);

	add_row(&page, row, owner.key);
	for (uint32_t i = 0; !args.for_caller && !args.owner[0] && i < row.table->count; i++)
		add_row(&page, row, row.table->entries[i]->key);
	reply_listing(d, reply, &page.listing);
}
