/* The option parser of all Slurm commands. */
#include "cli/slurm/options/options.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "core/base/must.h"

#define UNSUPPORTED "option `%s%.*s` is unknown, ambiguous or not supported; see witan-slurm(1)"

static bool applies(const struct slurm_options *options, const struct slurm_option *option)
{
	return !option->only || strcmp(option->only, options->command) == 0;
}

static size_t position_of(const struct slurm_options *options, const char *name)
{
	for (size_t i = 0; options->table[i].name; i++)
		if (options->table[i].name[0] == name[0] &&
		    strcmp(options->table[i].name, name) == 0)
			return i;
	never("unknown option");
}

const char *slurm_option(const struct slurm_options *options, const char *name)
{
	return options->values[position_of(options, name)];
}

void slurm_option_set(struct slurm_options *options, const char *name, const char *value)
{
	const size_t position = position_of(options, name);

	must(position < SLURM_OPTIONS_MAX);
	options->values[position] = value;
	options->order[position] = ++options->given;
}

bool slurm_option_follows(const struct slurm_options *options, const char *name, const char *other)
{
	return slurm_option(options, name) && (!slurm_option(options, other) ||
					       options->order[position_of(options, name)] >
						       options->order[position_of(options, other)]);
}

static void store(struct slurm_options *options, const struct slurm_option *option,
		  const char *value)
{
	const char *name = option->same_as ? option->same_as : option->name;
	const char *previous = slurm_option(options, name);

	if (option->is_filter && previous && strcmp(previous, value) != 0)
		words_add(&options->replaced_filters, slurm_printf("--%s=%s", name, previous));
	if (option->type == SLURM_FLAG)
		value = option->same_as ? "no" : "";
	else if (option->type == SLURM_LIST && previous)
		value = slurm_printf("%s,%s", previous, value);
	slurm_option_set(options, name, value);
}

static const struct slurm_option *find_name(const struct slurm_options *options, const char *name,
					    size_t len)
{
	const struct slurm_option *found[2] = {0}; /* by is_recent */
	uint32_t counts[2] = {0};

	for (const struct slurm_option *option = options->table; option->name; option++) {
		if (!applies(options, option) || strncmp(option->name, name, len) != 0)
			continue;
		if (!option->name[len])
			return option;
		found[option->is_recent] = option;
		counts[option->is_recent]++;
	}
	const bool is_recent = counts[false] == 0;

	return counts[is_recent] == 1 ? found[is_recent] : NULL;
}

static const struct slurm_option *find_letter(const struct slurm_options *options, char letter)
{
	for (const struct slurm_option *option = options->table; option->name; option++)
		if (option->letter == letter && applies(options, option))
			return option;
	return NULL;
}

struct remaining {
	const char *const *words;
	uint32_t count;
};

static const char *take_word(struct remaining *rest)
{
	rest->count--;
	return *rest->words++;
}

static const char *take_value(struct slurm_options *options, const struct slurm_option *option,
			      const char *attached, struct remaining *rest)
{
	if (attached && option->type == SLURM_FLAG)
		return slurm_printf("option `--%s` takes no value", option->name);
	if (!attached && (option->type == SLURM_VALUE || option->type == SLURM_LIST)) {
		if (rest->count == 0)
			return slurm_printf("option `--%s` needs a value", option->name);
		attached = take_word(rest);
	}
	store(options, option, attached ? attached : "");
	return NULL;
}

static const char *parse_name(struct slurm_options *options, const char *text,
			      struct remaining *rest)
{
	const size_t len = strcspn(text, "=");
	const struct slurm_option *option = find_name(options, text, len);

	if (!option)
		return slurm_printf(UNSUPPORTED, "--", (int)len, text);
	return take_value(options, option, text[len] ? text + len + 1 : NULL, rest);
}

static const char *parse_letters(struct slurm_options *options, const char *text,
				 struct remaining *rest)
{
	for (; *text; text++) {
		const struct slurm_option *option = find_letter(options, *text);

		if (!option)
			return slurm_printf(UNSUPPORTED, "-", 1, text);
		if (option->type != SLURM_FLAG)
			return take_value(options, option, text[1] ? text + 1 : NULL, rest);
		store(options, option, "");
	}
	return NULL;
}

const char *slurm_options_parse(struct slurm_options *options, const char *const *words,
				uint32_t count)
{
	struct remaining rest = {words, count};
	const char *error = NULL;
	bool ended = false;

	while (!error && rest.count > 0) {
		const char *word = take_word(&rest);

		if (ended || word[0] != '-' || !word[1]) {
			words_add(&options->arguments, word);
			ended = ended || options->stops_at_argument;
		} else if (strcmp(word, "--") == 0) {
			ended = true;
		} else if (word[1] == '-') {
			error = parse_name(options, word + 2, &rest);
		} else {
			error = parse_letters(options, word + 1, &rest);
		}
	}
	return error;
}

static bool means_off(const char *value)
{
	return !strcmp(value, "0") || !strcasecmp(value, "no") || !strcasecmp(value, "false");
}

void slurm_option_set_from_variable(struct slurm_options *options, const char *name,
				    const char *variable, const char *value)
{
	const struct slurm_option *option = find_name(options, name, strlen(name));

	if (!option || strcmp(option->name, name) != 0)
		return;
	if (option->type == SLURM_FLAG ? !means_off(value)
				       : value[0] || option->type == SLURM_OPTIONAL) {
		store(options, option, value);
		options->variables[position_of(options, name)] = variable;
	}
}

const char *slurm_option_source(const struct slurm_options *options, const char *name)
{
	const char *variable = options->variables[position_of(options, name)];

	return variable ? variable : slurm_printf("--%s", name);
}

struct words slurm_options_words(const struct slurm_options *options)
{
	struct words words = {0};

	for (const struct slurm_option *option = options->table; option->name; option++) {
		const char *value = slurm_option(options, option->name);

		if (!value || option->has_no_effect || !applies(options, option))
			continue;
		if (option->type == SLURM_FLAG)
			words_add(&words, slurm_printf("--%s", option->name));
		else
			words_add(&words, slurm_printf("--%s=%s", option->name, value));
	}
	return words;
}

void slurm_options_print(const struct slurm_options *options)
{
	static const char *const values[] = {"", "=VALUE", "[=VALUE]", "=LIST"};

	for (const struct slurm_option *option = options->table; option->name; option++)
		if (applies(options, option))
			printf("  %s --%s%s%s\n",
			       option->letter ? slurm_printf("-%c,", option->letter) : "   ",
			       option->name, values[option->type],
			       option->has_no_effect ? " (no effect)" : "");
}
