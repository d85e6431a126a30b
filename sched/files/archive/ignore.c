/* Reads and applies .witanignore files. */
#include "sched/files/archive/ignore.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "core/base/grow.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "core/base/text_file.h"
#include "core/base/text_value.h"
#include "sched/shared/proto/files/path_pattern.h"
#include "sched/shared/proto/files/results_markers.h"
#include "sched/worker/report/report.h"

#define IGNORE_FILE      ".witanignore"
#define IGNORE_BYTES_MAX (1u << 20)

static void add_rule(struct ignore_rules *rules, struct bytes untrimmed, size_t base_len, int level)
{
	struct bytes line = text_trim(untrimmed);

	if (line.len == 0 || line.data[0] == '#')
		return;
	/* A backslash keeps a trailing space. */
	if (line.data[line.len - 1] == '\\' &&
	    line.data + line.len < untrimmed.data + untrimmed.len)
		line.len++;
	const bool negated = line.data[0] == '!', directories_only = line.data[line.len - 1] == '/';

	line = bytes_of(line.data + negated, line.len - negated);
	while (line.len > 0 && line.data[line.len - 1] == '/')
		line.len--;
	const size_t skipped = line.len > 2 && !memcmp(line.data, "./", 2);
	char *pattern = must_strndup((const char *)line.data + skipped, line.len - skipped);

	GROW(rules->items, rules->capacity, rules->count + 1, 16);
	rules->items[rules->count++] =
		(struct ignore_rule){pattern, base_len, level, directories_only, negated};
}

/* A pattern in another encoding would miss the UTF-8 names that it is meant to leave out. */
static bool add_rules(struct ignore_rules *rules, const char *path, struct bytes text,
		      size_t base_len, int level)
{
	for (uint32_t number = 1; text.len > 0; number++) {
		const struct bytes line = bytes_split(text, '\n', &text);
		const size_t count = rules->count;

		add_rule(rules, line, base_len, level);
		if (rules->count > count && !text_is_utf8(line))
			return report("%s:%u is not UTF-8; save the file as UTF-8", path, number);
	}
	return true;
}

static bool load_file(struct ignore_rules *rules, const char *directory, size_t base_len, int level)
{
	static char data[IGNORE_BYTES_MAX + 1];
	char path[PATH_MAX + sizeof(IGNORE_FILE)];
	AUTO_BUFFER text = BUFFER_INIT(2 * sizeof(data));

	snprintf(path, sizeof(path), "%s/" IGNORE_FILE, directory);
	FILE *file = fopen(path, "re");

	if (!file)
		return errno == ENOENT || errno == ENOTDIR ||
		       report("cannot read %s: %s", path, strerror(errno));
	const size_t len = fread(data, 1, sizeof(data), file);
	bool ok = !ferror(file) || report("cannot read %s: %s", path, strerror(errno));

	fclose(file);
	if (len > IGNORE_BYTES_MAX)
		return report("%s is larger than %u MiB", path, IGNORE_BYTES_MAX >> 20);
	const char *problem = buffer_append(&text, bytes_of(data, len)) == OK
				      ? text_file_normalize(&text)
				      : "out of memory";

	if (problem)
		ok = report("%s: %s", path, problem);
	const bool names_results =
		level <= 0 && (bytes_equal(buffer_bytes(&text), BYTES(RESULTS_IGNORE_TEXT)) ||
			       bytes_equal(buffer_bytes(&text), BYTES(RESULTS_IGNORE_OLD_TEXT)));

	if (ok && !names_results)
		ok = add_rules(rules, path, buffer_bytes(&text), base_len, level);
	return ok;
}

static bool has_file(const char *directory, const char *name)
{
	char path[2 * PATH_MAX];

	snprintf(path, sizeof(path), "%s/%s", directory, name);
	return access(path, F_OK) == 0;
}

bool ignore_rules_load(struct ignore_rules *rules, const char *directory, size_t base_len,
		       int level)
{
	if (!load_file(rules, directory, base_len, level))
		return false;
	if (has_file(directory, RESULTS_INDEX_FILE) || has_file(directory, RESULTS_TREE_STATE))
		add_rules(rules, directory, BYTES(RESULTS_OWN_FILES), base_len, level);
	return true;
}

void ignore_rules_drop(struct ignore_rules *rules, int level)
{
	while (rules->count > 0 && rules->items[rules->count - 1].level >= level)
		free(rules->items[--rules->count].pattern);
}

/* As in git, the last matching rule of the deepest file decides. */
bool ignore_rules_match(const struct ignore_rules *rules, const char *name, bool is_directory)
{
	for (size_t i = rules->count; i-- > 0;) {
		const struct ignore_rule *rule = &rules->items[i];
		const char *relative = name + rule->base_len;

		relative += strspn(relative, "/");
		if ((is_directory || !rule->directories_only) &&
		    ignore_pattern_matches(rule->pattern + (rule->pattern[0] == '/'),
					   strchr(rule->pattern, '/') ? relative : basename(name)))
			return !rule->negated;
	}
	return false;
}

void ignore_rules_fini(struct ignore_rules *rules)
{
	ignore_rules_drop(rules, INT_MIN);
	free(rules->items);
}
