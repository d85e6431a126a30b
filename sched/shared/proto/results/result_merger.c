/* An entry's headers are held until its name is known. Its content then follows them, or is held too. */
#include "sched/shared/proto/results/result_merger.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/bytes_ops.h"
#include "core/base/grow.h"
#include "core/base/must.h"
#include "sched/shared/proto/files/path_pattern.h"

/* Every element may write the same name, so the rest are only counted. */
#define KEPT_APART_NAMED_MAX 5u
#define HEADERS_MAX          (TAR_ATTRIBUTES_MAX + 2 * TAR_BLOCK_SIZE)
/* For each name that may be remembered: room for the headers of links that wait. */
#define LINK_BYTES_PER_NAME 32u
#define ELEMENT_SUFFIX      ".element-"
#define STEP_SUFFIX         ".step-"
#define REPEAT_SUFFIX       "~"

enum name_use {
	USE_UNCHANGED, /* a file as it was uploaded */
	USE_DIRECTORY,
	USE_RESULT,
	USE_KEPT_APART, /* the name has got its suffix here */
};

struct known_name {
	enum name_use use;
	uint32_t archive; /* the number of the one that has taken the name */
	uint64_t stored_size;
	struct id digest; /* of a USE_RESULT, once its content has passed */
};

struct result_merger {
	struct tar_scanner scanner;
	struct result_merger_config config;
	struct result_origin origin;
	uint32_t archive;
	uint64_t changed_size;
	struct id_map by_name; /* to an index in `names` */
	struct known_name *names;
	uint32_t name_count, name_capacity;
	uint64_t kept_apart_count;
	uint32_t full_archive; /* the first that had a name for which there was no room, or 0 */
	bool has_foreign_archive;
	const char *error;
	/* Of the current archive. */
	bool has_kept_apart, has_passed_link;
	struct buffer out;
	/* The headers of the current archive's links. They wait until their targets have names. */
	struct buffer links;

	/* The current entry. */
	struct buffer headers, content;
	uint32_t own_name;   /* the index that awaits its digest, or ID_MAP_NONE */
	uint32_t equal_name; /* the index of the file that it may equal; its content is then held */
};

struct result_merger *result_merger_open(const struct result_merger_config *config)
{
	struct result_merger *m = must_calloc(1, sizeof(*m));

	m->config = *config;
	tar_scanner_init(&m->scanner, true);
	id_map_init(&m->by_name, config->names_max);
	buffer_init(&m->headers, HEADERS_MAX);
	buffer_init(&m->content, config->held_size_max + TAR_BLOCK_SIZE);
	buffer_init(&m->links, (size_t)config->names_max * LINK_BYTES_PER_NAME);
	/* One call adds a held file, the links, and its input with longer headers. */
	buffer_init(&m->out, SIZE_MAX / 2);
	return m;
}

void result_merger_close(struct result_merger *m)
{
	if (!m)
		return;
	tar_scanner_fini(&m->scanner);
	id_map_fini(&m->by_name);
	free(m->names);
	buffer_fini(&m->headers);
	buffer_fini(&m->content);
	buffer_fini(&m->links);
	buffer_fini(&m->out);
	free(m);
}

void result_merger_begin_archive(struct result_merger *m, struct result_origin origin,
				 uint64_t changed_size)
{
	tar_scanner_fini(&m->scanner);
	tar_scanner_init(&m->scanner, true);
	buffer_clear(&m->headers);
	buffer_clear(&m->content);
	buffer_clear(&m->links);
	m->origin = origin;
	m->changed_size = changed_size;
	m->has_kept_apart = m->has_passed_link = false;
	m->archive++;
}

static void report(const struct result_merger *m, enum loss_kind kind, const char *path,
		   const char *message)
{
	m->config.report(m->config.context, &(struct result_loss){kind, path, message});
}

/* --- Names --- */

static uint32_t find_name(const struct result_merger *m, const char *name, size_t len)
{
	return id_map_find(&m->by_name, result_name_key(name, len));
}

/* Returns its index, or ID_MAP_NONE if there is no room. */
static uint32_t take_name(struct result_merger *m, const char *name, size_t len, enum name_use use)
{
	const struct id key = result_name_key(name, len);
	uint32_t index = id_map_find(&m->by_name, key);

	if (index == ID_MAP_NONE) {
		if (id_map_add(&m->by_name, key, m->name_count) != OK) {
			if (m->full_archive == 0)
				m->full_archive = m->archive;
			return ID_MAP_NONE;
		}
		GROW(m->names, m->name_capacity, m->name_count + 1, 16);
		index = m->name_count++;
	}
	m->names[index] = (struct known_name){.use = use, .archive = m->archive};
	return index;
}

static bool is_taken(const struct result_merger *m, uint32_t index, bool for_directory)
{
	if (index == ID_MAP_NONE)
		return false;
	const struct known_name *known = &m->names[index];

	if (known->use == USE_KEPT_APART)
		return true;
	if (known->use == USE_UNCHANGED || known->archive == m->archive)
		return false;
	return known->use != USE_DIRECTORY || !for_directory;
}

static size_t parent_len(const char *name, size_t len)
{
	const char *slash = memrchr(name, '/', len);

	return slash ? (size_t)(slash - name) : 0;
}

/* The length of the entry's name, or of a directory in it, that another archive has taken; else 0.
 * The directories above a known name are known too, and are not taken. */
static size_t taken_len(const struct result_merger *m, const struct tar_entry *entry)
{
	bool is_directory = entry->kind == TAR_DIRECTORY;

	for (size_t len = strlen(entry->name); len > 0; len = parent_len(entry->name, len)) {
		const uint32_t index = find_name(m, entry->name, len);

		if (index != ID_MAP_NONE)
			return is_taken(m, index, is_directory) ? len : 0;
		is_directory = true;
	}
	return 0;
}

/* A directory replaces an unchanged file, like any result. */
static bool is_unclaimed(const struct result_merger *m, const char *name, size_t len)
{
	const uint32_t index = find_name(m, name, len);

	return index == ID_MAP_NONE || m->names[index].use == USE_UNCHANGED;
}

static void take_directories(struct result_merger *m, const char *name, size_t len)
{
	for (; len > 0 && is_unclaimed(m, name, len); len = parent_len(name, len))
		if (take_name(m, name, len, USE_DIRECTORY) == ID_MAP_NONE)
			return;
}

static void take_own_name(struct result_merger *m, const struct tar_entry *entry)
{
	const size_t len = strlen(entry->name);

	if (entry->kind == TAR_DIRECTORY) {
		take_directories(m, entry->name, len);
		return;
	}
	take_directories(m, entry->name, parent_len(entry->name, len));
	m->own_name = take_name(m, entry->name, len,
				entry->position < m->changed_size ? USE_RESULT : USE_UNCHANGED);
	if (m->own_name != ID_MAP_NONE)
		m->names[m->own_name].stored_size = entry->stored_size;
}

/* --- Keeping an entry apart --- */

struct suffix_part {
	char s[24];
};

static struct suffix_part suffix_part(const char *label, bool is_present, uint32_t number)
{
	struct suffix_part part = {""};

	if (is_present)
		snprintf(part.s, sizeof(part.s), "%s%" PRIu32, label, number);
	return part;
}

/* The first `len` bytes of `name`, with the current archive's suffix. Returns false if that is too
 * long. */
static bool add_suffix(const struct result_merger *m, const char *name, size_t len,
		       char out[PATH_MAX])
{
	const struct result_origin origin = m->origin;

	/* A job may have written a name that has such a suffix. */
	for (uint32_t repeat = 0;; repeat++) {
		const size_t new_len = (size_t)snprintf(
			out, PATH_MAX, "%.*s%s%s%s", (int)len, name,
			suffix_part(ELEMENT_SUFFIX, origin.element != ORIGIN_NONE, origin.element)
				.s,
			suffix_part(STEP_SUFFIX, origin.step != ORIGIN_NONE, origin.step + 1).s,
			suffix_part(REPEAT_SUFFIX, repeat > 0, repeat).s);

		if (new_len >= PATH_MAX)
			return false;
		const uint32_t index = find_name(m, out, new_len);

		if (index == ID_MAP_NONE || (m->names[index].use == USE_KEPT_APART &&
					     m->names[index].archive == m->archive))
			return true;
	}
}

/* Inserts the suffix after `len` bytes of the name. Returns false if the name becomes too long. */
static bool choose_name(struct result_merger *m, const char *name, size_t len, char out[PATH_MAX])
{
	if (!add_suffix(m, name, len, out) || strlen(out) + strlen(name + len) >= PATH_MAX)
		return false;
	(void)take_name(m, out, strlen(out), USE_KEPT_APART);
	strcat(out, name + len);
	return true;
}

static const char *last_component(const char *name)
{
	const char *slash = strrchr(name, '/');

	return slash ? slash + 1 : name;
}

/* If the link's target is kept apart, give its text the same suffix. Returns whether it did. */
static bool redirect_link(const struct result_merger *m, struct tar_entry *link)
{
	char name[PATH_MAX], new_name[PATH_MAX];

	if (!result_link_resolve(link->name, link->target, name) ||
	    strcmp(last_component(name), last_component(link->target)) != 0 ||
	    !add_suffix(m, name, strlen(name), new_name) ||
	    find_name(m, new_name, strlen(new_name)) == ID_MAP_NONE)
		return false;
	const char *suffix = new_name + strlen(name);

	if (strlen(link->target) + strlen(suffix) >= PATH_MAX)
		return false;
	strcat(link->target, suffix);
	return true;
}

static void report_kept_apart(struct result_merger *m, const char *name, const char *new_name)
{
	char message[2 * PATH_MAX + 128];

	m->kept_apart_count++;
	if (m->kept_apart_count > KEPT_APART_NAMED_MAX)
		return;
	snprintf(message, sizeof(message), "several %s wrote %s; another version is kept as %s",
		 m->origin.step == ORIGIN_NONE      ? "elements"
		 : m->origin.element == ORIGIN_NONE ? "steps or tasks"
						    : "elements or steps",
		 name, new_name);
	report(m, LOSS_KEPT_APART, name, message);
}

static void write_headers_apart(struct result_merger *m, const struct tar_entry *entry, size_t len)
{
	struct tar_entry renamed = *entry;

	if (!choose_name(m, entry->name, len, renamed.name)) {
		m->error = "several have a file whose name is too long for a suffix";
		return;
	}
	m->has_kept_apart = renamed.is_kept_apart = true;
	renamed.was_uploaded = false;
	tar_entry_encode(&renamed, &m->out);
	if (entry->kind != TAR_DIRECTORY)
		report_kept_apart(m, entry->name, renamed.name);
}

/* --- The stream --- */

static bool may_equal(const struct result_merger *m, uint32_t index, const struct tar_entry *entry)
{
	return index != ID_MAP_NONE && m->names[index].use == USE_RESULT &&
	       m->names[index].stored_size == entry->stored_size &&
	       entry->stored_size <= m->config.held_size_max;
}

static void begin_entry(struct result_merger *m, const struct tar_entry *entry)
{
	const bool is_repeated =
		m->config.repeated_name && strcmp(entry->name, m->config.repeated_name) == 0;
	const size_t len = is_repeated ? 0 : taken_len(m, entry);

	m->own_name = m->equal_name = ID_MAP_NONE;
	if (m->full_archive != 0 && m->full_archive < m->archive && !is_repeated)
		m->error = "they have too many files to compare";
	if (len == 0) {
		take_own_name(m, entry);
		buffer_must_append(&m->out, buffer_bytes(&m->headers));
		return;
	}
	const uint32_t index = find_name(m, entry->name, strlen(entry->name));

	if (may_equal(m, index, entry))
		m->equal_name = index;
	else
		write_headers_apart(m, entry, len);
}

static void end_entry(struct result_merger *m, const struct tar_entry *entry)
{
	if (m->own_name != ID_MAP_NONE)
		m->names[m->own_name].digest = entry->digest;
	if (m->equal_name != ID_MAP_NONE &&
	    !id_equal(m->names[m->equal_name].digest, entry->digest)) {
		write_headers_apart(m, entry, strlen(entry->name));
		buffer_must_append(&m->out, buffer_bytes(&m->content));
	}
	buffer_clear(&m->headers);
	buffer_clear(&m->content);
}

/* Returns false if the entry must pass now. */
static bool hold_link(struct result_merger *m, const struct tar_entry *entry)
{
	if (entry->kind != TAR_LINK || m->archive == 1 || entry->position >= m->changed_size)
		return false;
	if (buffer_append(&m->links, buffer_bytes(&m->headers)) != OK) {
		m->has_passed_link = true;
		return false;
	}
	buffer_clear(&m->headers);
	return true;
}

static void pass_held_links(struct result_merger *m)
{
	struct bytes rest = buffer_bytes(&m->links);
	struct tar_scanner scanner;

	tar_scanner_init(&scanner, true);
	for (const struct tar_entry *held; (held = tar_scanner_next(&scanner, &rest));) {
		struct tar_entry link = *held;

		if (redirect_link(m, &link))
			link.digest = result_name_key(link.target, strlen(link.target));
		tar_entry_encode(&link, &m->headers);
		begin_entry(m, &link);
		end_entry(m, &link);
	}
	tar_scanner_fini(&scanner);
	buffer_clear(&m->links);
}

/* Up to the end of the current header block, or of the content. */
static void pass_piece(struct result_merger *m, struct bytes *data)
{
	struct tar_scanner *s = &m->scanner;
	const bool is_content = s->phase == TAR_CONTENT;
	const uint64_t len_max =
		is_content ? s->left : TAR_BLOCK_SIZE - s->position % TAR_BLOCK_SIZE;
	struct bytes piece =
		bytes_of(data->data, data->len < len_max ? data->len : (size_t)len_max);

	*data = bytes_of(data->data + piece.len, data->len - piece.len);
	if (is_content)
		buffer_must_append(m->equal_name == ID_MAP_NONE ? &m->out : &m->content, piece);
	else
		buffer_must_append(&m->headers, piece);
	const struct tar_entry *ended = tar_scanner_next(s, &piece);

	if (ended && hold_link(m, ended))
		return;
	if (!is_content && (ended || s->phase == TAR_CONTENT))
		begin_entry(m, &s->decoder.entry);
	if (ended)
		end_entry(m, ended);
}

struct bytes result_merger_pass(struct result_merger *m, struct bytes data)
{
	buffer_clear(&m->out);
	while (data.len > 0 && m->scanner.phase < TAR_ENDED && !m->error) {
		pass_piece(m, &data);
		if (m->links.len > 0 && m->scanner.position >= m->changed_size &&
		    m->scanner.phase == TAR_HEADER && m->headers.len == 0)
			pass_held_links(m);
	}
	if (m->has_passed_link && m->has_kept_apart) /* it may lead to another archive's version */
		m->error = "they have too many links to follow";
	if (m->error)
		return (struct bytes){0};
	if (m->scanner.phase == TAR_INVALID && !m->has_foreign_archive) {
		m->has_foreign_archive = true;
		report(m, LOSS_LOST, "",
		       "an archive is in a format that cannot be merged, so some versions of a "
		       "file may be missing; fetch each element, or run the job again");
	}
	if (m->scanner.phase >= TAR_ENDED) {
		buffer_must_append(&m->out, buffer_bytes(&m->links));
		buffer_clear(&m->links);
		buffer_must_append(&m->out, buffer_bytes(&m->headers));
		buffer_must_append(&m->out, data);
		buffer_clear(&m->headers);
	}
	return buffer_bytes(&m->out);
}

const char *result_merger_error(const struct result_merger *m)
{
	return m ? m->error : NULL;
}

void result_merger_finish(struct result_merger *m)
{
	char message[96];

	if (m->kept_apart_count <= KEPT_APART_NAMED_MAX)
		return;
	snprintf(message, sizeof(message), "%" PRIu64 " more file(s) are kept apart in that way",
		 m->kept_apart_count - KEPT_APART_NAMED_MAX);
	report(m, LOSS_KEPT_APART, "", message);
}

/* --- Checking a name --- */

static const char *skip_suffix_part(const char *text, const char *label)
{
	const size_t len = strlen(label);
	const size_t digits = strncmp(text, label, len) == 0 ? strspn(text + len, "0123456789") : 0;

	return digits > 0 ? text + len + digits : text;
}

size_t result_suffix_len(const char *name, size_t start)
{
	const char *dot = name + start;
	const char *end = skip_suffix_part(skip_suffix_part(dot, ELEMENT_SUFFIX), STEP_SUFFIX);

	if (end == dot || start == 0 || dot[-1] == '/')
		return 0;
	end = skip_suffix_part(end, REPEAT_SUFFIX);
	return *end == '\0' || *end == '/' ? (size_t)(end - dot) : 0;
}

bool result_entry_matches(struct bytes patterns, const struct tar_entry *entry)
{
	const char *name = entry->name;
	char original[PATH_MAX];

	if (download_patterns_match(patterns, name))
		return true;
	for (const char *dot = name; entry->is_kept_apart && (dot = strchr(dot, '.')); dot++) {
		const size_t len = result_suffix_len(name, (size_t)(dot - name));

		snprintf(original, sizeof(original), "%.*s%s", (int)(dot - name), name, dot + len);
		if (len > 0 && download_patterns_match(patterns, original))
			return true;
	}
	return false;
}
