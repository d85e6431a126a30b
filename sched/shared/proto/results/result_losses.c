/* Matches the entries of result archives against the patterns, and links against the entries. */
#include "sched/shared/proto/results/result_losses.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "core/base/bytes_ops.h"
#include "core/base/grow.h"
#include "core/base/must.h"
#include "sched/shared/proto/files/path_pattern.h"

/* For each name that may be remembered: room for the links whose targets have not been seen. */
#define LINK_BYTES_PER_NAME 16u
/* Of trying one pattern, in the units of `match_cost_max`. */
#define MATCH_COST_MIN UINT64_C(50)
/* A job may write all its files again on purpose, so the rest are only counted. */
#define OVERWRITTEN_NAMED_MAX 5u
/* Likewise, each attempt may continue a series of files on purpose. */
#define EARLIER_NAMED_MAX 5u
/* Every element may lack the same file. */
#define UNMATCHED_NAMED_MAX 10u

struct pattern {
	char *text;
	bool matched;             /* in the current job or element */
	bool is_unchecked;        /* likewise: some names were not compared with it */
	bool matched_upload;      /* later elements leave out the files that they did not change */
	bool is_unchecked_upload; /* some names of such files were not compared with it */
};

struct result_losses {
	struct tar_scanner scanner;
	struct result_losses_config config;
	uint64_t changed_size;
	uint64_t not_run_count;
	uint64_t released_count;
	uint64_t overwritten_count;
	uint64_t earlier_count;
	uint64_t unmatched_count;
	bool has_elements;
	bool has_verdict;      /* see result_losses_add_verdict() */
	bool has_failed;       /* see result_losses_add_failure() */
	bool is_unchecked;     /* that has been reported */
	uint64_t wildcard_len; /* of all patterns that have one */
	struct pattern *patterns;
	uint32_t pattern_count, pattern_capacity;
	struct id_map by_name; /* a set of the names and links that have been seen */
	struct buffer links;   /* for each: the key of its target, and its NUL-terminated name */
};

bool loss_kind_is_failure(enum loss_kind kind)
{
	return kind == LOSS_MISSING || kind == LOSS_LOST || kind == LOSS_UNMATCHED ||
	       kind == LOSS_NOT_RUN || kind == LOSS_RELEASED;
}

const char *loss_kind_name(enum loss_kind kind)
{
	static const char *const names[LOSS_KIND_COUNT] = {
		[LOSS_MISSING] = "missing",         [LOSS_LOST] = "lost",
		[LOSS_UNMATCHED] = "unmatched",     [LOSS_NOT_RUN] = "not_run",
		[LOSS_KEPT_APART] = "kept_apart",   [LOSS_LINK] = "dangling_link",
		[LOSS_UNCHECKED] = "unchecked",     [LOSS_RELEASED] = "released",
		[LOSS_OVERWRITTEN] = "overwritten", [LOSS_EARLIER] = "earlier",
	};

	return names[kind];
}

static __attribute__((format(printf, 4, 5))) void report(const struct result_losses *l,
							 enum loss_kind kind, const char *path,
							 const char *format, ...)
{
	char message[PATH_MAX + 256];
	va_list arguments;

	va_start(arguments, format);
	vsnprintf(message, sizeof(message), format, arguments);
	va_end(arguments);
	l->config.report(l->config.context, &(struct result_loss){kind, path, message});
}

static void report_unchecked(struct result_losses *l, const char *why)
{
	if (!l->is_unchecked)
		report(l, LOSS_UNCHECKED, "", "%s, so some losses may not be reported", why);
	l->is_unchecked = true;
}

static void add_pattern(struct result_losses *l, struct bytes line)
{
	char *text = must_strndup((const char *)line.data, line.len);

	if (strpbrk(text, "*?["))
		l->wildcard_len += line.len;
	GROW(l->patterns, l->pattern_capacity, l->pattern_count + 1, 4);
	/* The job's directory exists even if it is empty. */
	l->patterns[l->pattern_count++] =
		(struct pattern){.text = text, .matched_upload = !strcmp(text, ".")};
}

struct result_losses *result_losses_open(const struct result_losses_config *config)
{
	struct result_losses *l = must_calloc(1, sizeof(*l));

	l->config = *config;
	for (struct bytes rest = config->patterns; rest.len > 0;)
		add_pattern(l, bytes_split(rest, '\n', &rest));
	tar_scanner_init(&l->scanner, false);
	if (config->names_max > 0)
		id_map_init(&l->by_name, config->names_max);
	buffer_init(&l->links, (size_t)config->names_max * LINK_BYTES_PER_NAME);
	return l;
}

void result_losses_close(struct result_losses *l)
{
	if (!l)
		return;
	for (uint32_t i = 0; i < l->pattern_count; i++)
		free(l->patterns[i].text);
	free(l->patterns);
	tar_scanner_fini(&l->scanner);
	id_map_fini(&l->by_name);
	buffer_fini(&l->links);
	free(l);
}

void result_losses_begin_archive(struct result_losses *l, uint64_t changed_size)
{
	tar_scanner_fini(&l->scanner);
	tar_scanner_init(&l->scanner, false);
	l->changed_size = changed_size;
}

/* Returns whether any pattern matches. */
static bool match_patterns(struct result_losses *l, const char *name, bool is_from_upload)
{
	const uint64_t cost = l->wildcard_len * strlen(name) + l->pattern_count * MATCH_COST_MIN;
	const bool is_too_slow = l->config.match_cost_max > 0 && cost > l->config.match_cost_max;
	bool any = false;

	if (is_too_slow)
		report_unchecked(l, "the download paths and the names are too long to compare");
	for (uint32_t i = 0; i < l->pattern_count; i++) {
		struct pattern *pattern = &l->patterns[i];

		if (is_too_slow) {
			any = pattern->is_unchecked = true;
			pattern->is_unchecked_upload |= is_from_upload;
			continue;
		}
		if (!download_pattern_matches(pattern->text, name))
			continue;
		any = pattern->matched = true;
		pattern->matched_upload = pattern->matched_upload || is_from_upload;
	}
	return any;
}

struct id result_name_key(const char *name, size_t len)
{
	struct id key;

	crypto_generichash(key.b, sizeof(key.b), (const uint8_t *)name, len, NULL, 0);
	return key;
}

/* Returns false if it is known already, or there is no room. */
static bool add_key(struct result_losses *l, struct id key)
{
	if (id_map_find(&l->by_name, key) != ID_MAP_NONE)
		return false;
	if (id_map_add(&l->by_name, key, 0) == OK)
		return true;
	report_unchecked(l, "the results have too many files to compare");
	return false;
}

/* An archive need not list the directories above its files, but a link may lead to one. */
static void add_parents(struct result_losses *l, const char *name)
{
	for (size_t len = strlen(name); len > 0;) {
		const char *slash = memrchr(name, '/', len);

		len = slash ? (size_t)(slash - name) : 0;
		if (!add_key(l, result_name_key(name, len)))
			return;
	}
}

bool result_link_resolve(const char *link, const char *text, char out[PATH_MAX])
{
	const char *slash = strrchr(link, '/');
	size_t len = slash ? (size_t)(slash - link) : 0;
	char path[2 * PATH_MAX + 1];

	if (text[0] == '/')
		return false;
	memcpy(path, link, len);
	for (struct bytes rest = bytes_str(text); rest.len > 0;) {
		const struct bytes part = bytes_split(rest, '/', &rest);

		if (bytes_equal(part, BYTES(".."))) {
			if (len == 0)
				return false;
			slash = memrchr(path, '/', len);
			len = slash ? (size_t)(slash - path) : 0;
		} else if (part.len > 0 && !bytes_equal(part, BYTES("."))) {
			if (len > 0)
				path[len++] = '/';
			memcpy(path + len, part.data, part.len);
			len += part.len;
		}
	}
	return bytes_to_string(bytes_of(path, len), out, PATH_MAX);
}

static void add_link(struct result_losses *l, const struct tar_entry *link)
{
	char path[2 * PATH_MAX];
	const struct id target = result_link_resolve(link->name, link->target, path)
					 ? result_name_key(path, strlen(path))
					 : id_none;
	const size_t name_size = strlen(link->name) + 1;

	if (id_map_find(&l->by_name, target) != ID_MAP_NONE)
		return;
	/* Every element may have the same link. */
	const int len = snprintf(path, sizeof(path), "%s%c%s", link->name, '\0', link->target);

	if (!add_key(l, result_name_key(path, (size_t)len)))
		return;
	uint8_t *record = buffer_reserve(&l->links, sizeof(target) + name_size);

	if (!record) {
		report_unchecked(l, "the results have too many links to follow");
		return;
	}
	memcpy(record, &target, sizeof(target));
	memcpy(record + sizeof(target), link->name, name_size);
	l->links.len += sizeof(target) + name_size;
}

static void add_overwritten(struct result_losses *l, const char *name)
{
	l->overwritten_count++;
	if (l->overwritten_count <= OVERWRITTEN_NAMED_MAX)
		report(l, LOSS_OVERWRITTEN, name,
		       "%s replaces what an earlier attempt wrote there; to continue such a file, "
		       "put it inside the job's checkpoint path",
		       name);
}

static void add_earlier(struct result_losses *l, const char *name)
{
	l->earlier_count++;
	if (l->earlier_count <= EARLIER_NAMED_MAX)
		report(l, LOSS_EARLIER, name,
		       "%s is from an earlier attempt; to get only the last attempt's files, have "
		       "the job write them elsewhere, and move them into the download paths at its "
		       "end",
		       name);
}

static void take_entry(struct result_losses *l, const struct tar_entry *entry)
{
	const bool is_unchanged = entry->position >= l->changed_size;
	const bool is_matched = match_patterns(l, entry->name, is_unchanged || entry->was_uploaded);

	if (!is_matched && l->config.ignores_other_entries)
		return;
	if (entry->overwrote)
		add_overwritten(l, entry->name);
	if (entry->is_earlier)
		add_earlier(l, entry->name);
	if (l->config.names_max == 0)
		return;
	add_parents(l, entry->name);
	(void)add_key(l, result_name_key(entry->name, strlen(entry->name)));
	if (entry->kind == TAR_LINK)
		add_link(l, entry);
}

void result_losses_scan(struct result_losses *l, struct bytes data)
{
	for (const struct tar_entry *entry; (entry = tar_scanner_next(&l->scanner, &data));)
		take_entry(l, entry);
	if (l->scanner.phase != TAR_INVALID)
		return;
	report_unchecked(l, "an archive is not in the format that witan writes");
	for (uint32_t i = 0; i < l->pattern_count; i++)
		l->patterns[i].is_unchecked = true;
}

/* An empty `path` stands for files that exist, but are unfinished. */
static void add_unmatched(struct result_losses *l, const char *element, const char *path)
{
	l->unmatched_count++;
	if (l->unmatched_count > UNMATCHED_NAMED_MAX)
		return;
	if (!path[0])
		report(l, LOSS_UNMATCHED, "",
		       "the result files of %s%s are incomplete; `witan job show` says why",
		       element ? "element " : "the job", element ? element : "");
	else if (element)
		report(l, LOSS_UNMATCHED, path, "element %s left no file for %s", element, path);
	else
		report(l, LOSS_UNMATCHED, path, "cannot download %s: the job left no such file",
		       path);
}

static void add_unconfirmed(struct result_losses *l, const char *element, const char *path)
{
	l->unmatched_count++;
	if (l->unmatched_count <= UNMATCHED_NAMED_MAX)
		report(l, LOSS_UNMATCHED, path,
		       "%s%s has failed, and its files could not be searched for %s",
		       element ? "element " : "the job", element ? element : "", path);
}

/* `element` is NULL for a job that is no array. */
static void check_patterns(struct result_losses *l, const char *element)
{
	const uint64_t count_before = l->unmatched_count;

	for (uint32_t i = 0; i < l->pattern_count; i++) {
		struct pattern *pattern = &l->patterns[i];
		const bool is_found = pattern->matched || pattern->matched_upload;
		const bool may_be_found = pattern->is_unchecked || pattern->is_unchecked_upload;

		/* The director has checked the paths of a job that has succeeded. */
		if (!is_found && !may_be_found)
			add_unmatched(l, element, pattern->text);
		else if (!is_found && l->has_failed)
			add_unconfirmed(l, element, pattern->text);
		pattern->matched = pattern->is_unchecked = false;
	}
	if (l->has_verdict && l->unmatched_count == count_before)
		add_unmatched(l, element, "");
	l->has_verdict = l->has_failed = false;
}

void result_losses_add_verdict(struct result_losses *l)
{
	l->has_verdict = true;
}

void result_losses_add_failure(struct result_losses *l)
{
	l->has_failed = true;
}

void result_losses_end_element(struct result_losses *l, const char *element)
{
	l->has_elements = true;
	check_patterns(l, element);
}

void result_losses_add_not_run(struct result_losses *l, uint32_t element_count)
{
	l->not_run_count += element_count;
}

void result_losses_add_cached(struct result_losses *l, uint32_t archive_count)
{
	l->released_count += archive_count;
}

void result_losses_finish(struct result_losses *l)
{
	if (l->overwritten_count > OVERWRITTEN_NAMED_MAX)
		report(l, LOSS_OVERWRITTEN, "",
		       "%" PRIu64 " more file(s) replace what an earlier attempt wrote",
		       l->overwritten_count - OVERWRITTEN_NAMED_MAX);
	if (l->earlier_count > EARLIER_NAMED_MAX)
		report(l, LOSS_EARLIER, "", "%" PRIu64 " more file(s) are from an earlier attempt",
		       l->earlier_count - EARLIER_NAMED_MAX);
	if (l->released_count > 0)
		report(l, LOSS_RELEASED, "",
		       "the files of %" PRIu64 " of the array's elements or steps are left out: "
		       "they were fetched earlier, or deleted",
		       l->released_count);
	if (l->not_run_count > 0)
		report(l, LOSS_NOT_RUN, "", "%" PRIu64 " of the array's elements did not run",
		       l->not_run_count);
	for (size_t at = 0; at < l->links.len;) {
		const char *name = (const char *)l->links.data + at + sizeof(struct id);
		struct id target;

		memcpy(&target, l->links.data + at, sizeof(target));
		if (id_map_find(&l->by_name, target) == ID_MAP_NONE)
			report(l, LOSS_LINK, name, "the target of the link %s does not exist here",
			       name);
		at += sizeof(target) + strlen(name) + 1;
	}
	if (!l->has_elements)
		check_patterns(l, NULL);
	if (l->unmatched_count > UNMATCHED_NAMED_MAX)
		report(l, LOSS_UNMATCHED, "", "%" PRIu64 " more file(s) are missing in that way",
		       l->unmatched_count - UNMATCHED_NAMED_MAX);
}
