/* Follows "Token Recognition" in POSIX's Shell Command Language. */
#include "sched/worker/launcher/shell_words.h"

#include <string.h>

#define BLANKS     " \t"
#define SEPARATORS ";&|()\n"
#define DIGITS     "0123456789"
#define NAME_CHARS DIGITS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_"

/* Skip blanks and operators, and record what they say of the next word. */
static void skip_operators(struct shell_words *words, struct shell_word *out)
{
	for (;;) {
		const char *next = words->rest + strspn(words->rest, BLANKS);
		const char *after_descriptor = next + strspn(next, DIGITS);

		if (*after_descriptor == '<' || *after_descriptor == '>') {
			out->is_input = *after_descriptor == '<';
			out->is_output = !out->is_input;
			words->rest = after_descriptor + strspn(after_descriptor, "<>&|");
		} else if (*next != '\0' && strchr(SEPARATORS, *next)) {
			words->is_in_command = false;
			words->rest = next + 1;
		} else {
			words->rest = next;
			return;
		}
	}
}

/* Returns the last character of the command substitution that starts at `next`, or else `next`. */
static const char *skip_substitution(const char *next)
{
	if (*next == '`') {
		const char *end = strchr(next + 1, '`');

		return end ? end : next;
	}
	if (next[0] != '$' || next[1] != '(')
		return next;
	next++;
	for (size_t depth = 1; depth > 0 && next[1] != '\0';) {
		next++;
		depth += *next == '(';
		depth -= *next == ')';
	}
	return next;
}

static const char *read_word(const char *next, char *text, size_t size)
{
	char quote = '\0';
	size_t len = 0;

	for (; *next != '\0' && (quote || !strchr(BLANKS SEPARATORS "<>", *next)); next++) {
		if (*next == quote) {
			quote = '\0';
			continue;
		}
		if (!quote && (*next == '\'' || *next == '"')) {
			quote = *next;
			continue;
		}
		if (*next == '\\' && quote != '\'' && next[1] != '\0')
			next++;
		else if (quote != '\'')
			next = skip_substitution(next);
		if (len + 1 < size)
			text[len++] = *next;
	}
	text[len] = '\0';
	return next;
}

bool shell_words_next(struct shell_words *words, struct shell_word *out)
{
	*out = (struct shell_word){0};
	skip_operators(words, out);
	if (words->rest[0] == '\0' || words->rest[0] == '#')
		return false;
	const size_t name_len = strspn(words->rest, NAME_CHARS);

	out->starts_command = !words->is_in_command;
	out->is_assignment = name_len > 0 && words->rest[name_len] == '=';
	out->has_tilde = words->rest[0] == '~';
	words->rest = read_word(words->rest, out->text, sizeof(out->text));
	words->is_in_command = true;
	return true;
}
