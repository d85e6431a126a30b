/* Lookups in the tables of equivalents. */
#include "cli/base/equivalents.h"

#include <fnmatch.h>
#include <string.h>

#include "core/base/bytes_ops.h"
#include "core/base/text.h"

#define PATTERN_MAX 64u

static bool matches_any(const char *patterns, uint8_t separator, const char *word, int flags)
{
	char pattern[PATTERN_MAX];

	for (struct bytes rest = bytes_str(patterns); rest.len > 0;) {
		const struct bytes item = bytes_split(rest, separator, &rest);

		if (bytes_to_string(item, pattern, sizeof(pattern)) &&
		    fnmatch(pattern, word, flags) == 0)
			return true;
	}
	return false;
}

static bool has_quoted_options(const struct command_line *line, const char *advice)
{
	char name[PATTERN_MAX];

	for (const char *at = strstr(advice, "`--"); at; at = strstr(at + 1, "`--")) {
		const struct bytes text = bytes_of(at + 1, strcspn(at + 1, " =`"));

		if (!bytes_to_string(text, name, sizeof(name)) || !option_is_known(line, name))
			return false;
	}
	return true;
}

static bool applies_to(const struct equivalent *row, const struct command_line *line)
{
	const struct command_text path = command_path(line->root, line->command);

	if (row->commands && !matches_any(row->commands, '|', path.s, 0))
		return false;
	return has_quoted_options(line, row->advice);
}

static struct advice fill_in(const char *text, const char *value)
{
	struct advice advice = {""};

	for (const char *at = strstr(text, "%v"); at; at = strstr(text, "%v")) {
		text_append(advice.s, sizeof(advice.s), "%.*s%.64s", (int)(at - text), text, value);
		text = at + strlen("%v");
	}
	text_append(advice.s, sizeof(advice.s), "%s", text);
	return advice;
}

struct advice equivalent_find(enum equivalent_kind kind, const struct command_line *line,
			      const char *word)
{
	const int flags = kind == EQUIVALENT_OPTION ? 0 : FNM_CASEFOLD;
	const char *value = kind == EQUIVALENT_VALUE ? strchr(word, '=') + 1 : word;

	for (const struct equivalent *row = equivalents[kind]; row->words; row++)
		if (matches_any(row->words, ' ', word, flags) && (!line || applies_to(row, line)))
			return fill_in(row->advice, value);
	return (struct advice){""};
}

const char *equivalent_script_note(const struct command_line *line)
{
	if (!option_is_known(line, "--each"))
		return "";
	if (option_is_set(line, "--each") || option_is_set(line, "--each-row"))
		return ", with \"$COLUMN_NAME\" in place of {NAME}";
	if (option_is_set(line, "--each-line"))
		return ", with \"$WITAN_LINE\" for the line";
	return option_is_set(line, "--array") ? ", with $WITAN_INDEX for the index" : "";
}

const char *equivalent_subcommand(const struct command *root, const char *word)
{
	static const struct {
		const char *words;
		const char *subcommands[4]; /* the first that the command has */
	} synonyms[] = {
		{"ls ps list", {"list", "show"}},
		{"show inspect describe get view info status cat", {"show", "list"}},
		{"remove rm delete del", {"remove", "revoke", "unset"}},
		{"put create add new apply", {"put", "create", "add", "set"}},
		{"set update edit modify", {"put", "set"}},
		{"suspend stop disable", {"pause"}},
		{"unpause enable", {"resume"}},
	};

	for (size_t i = 0; i < sizeof(synonyms) / sizeof(*synonyms); i++) {
		if (!matches_any(synonyms[i].words, ' ', word, FNM_CASEFOLD))
			continue;
		for (size_t j = 0; j < 4 && synonyms[i].subcommands[j]; j++)
			if (command_find_subcommand(root, synonyms[i].subcommands[j]))
				return synonyms[i].subcommands[j];
	}
	return NULL;
}
