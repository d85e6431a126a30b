/* A pool of allocations that are freed together. */
#include "cli/slurm/strings.h"

#include <errno.h>
#include <inttypes.h>
#include <search.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/grow.h"
#include "core/base/must.h"
#include "core/base/text.h"

static void **pool;
static size_t pool_count, pool_capacity;

static void *keep(void *allocation)
{
	must(allocation);
	GROW(pool, pool_capacity, pool_count + 1, 256);
	pool[pool_count++] = allocation;
	return allocation;
}

void *slurm_allocate(size_t count, size_t size)
{
	return keep(calloc(count ? count : 1, size));
}

char *slurm_printf(const char *format, ...)
{
	va_list arguments;
	char *text;

	va_start(arguments, format);
	const int len = vasprintf(&text, format, arguments);
	va_end(arguments);
	must(len >= 0);
	return keep(text);
}

char *slurm_copy(struct bytes text)
{
	char *copy = keep(malloc(text.len + 1));

	if (text.len > 0)
		memcpy(copy, text.data, text.len);
	copy[text.len] = '\0';
	return copy;
}

const char *slurm_decimal(uint64_t number)
{
	char digits[sizeof("18446744073709551615")];
	const int len = snprintf(digits, sizeof(digits), "%" PRIu64, number);

	return slurm_copy(bytes_of(digits, (size_t)len));
}

size_t slurm_strings_mark(void)
{
	return pool_count;
}

void slurm_strings_release(size_t mark)
{
	while (pool_count > mark)
		free(pool[--pool_count]);
}

const char *slurm_without_brackets(const char *text, const char *brackets)
{
	const char *end = text && text[0] == brackets[0] ? strchr(text + 1, brackets[1]) : NULL;

	return end && !end[1] ? slurm_copy(bytes_of(text + 1, strlen(text) - 2)) : text;
}

void words_add(struct words *words, const char *word)
{
	if (words->count + 2 > words->capacity) {
		words->capacity = 2 * words->capacity + 8;
		const char **items = slurm_allocate(words->capacity, sizeof(*items));

		for (uint32_t i = 0; i < words->count; i++)
			items[i] = words->items[i];
		words->items = items;
	}
	words->items[words->count++] = word;
	words->items[words->count] = NULL;
}

struct words words_split(const char *text, const char *separators)
{
	struct words words = {0};

	while (text && *(text += strspn(text, separators))) {
		const size_t len = strcspn(text, separators);

		words_add(&words, slurm_copy(bytes_of(text, len)));
		text += len;
	}
	return words;
}

struct words words_after(const char *prefix, const struct words *rest)
{
	struct words all = words_split(prefix, " ");

	for (uint32_t i = 0; i < rest->count; i++)
		words_add(&all, rest->items[i]);
	return all;
}

bool words_have_empty(const char *text, const char *separator)
{
	const struct words words = words_split(text, separator);

	return words.count == 0 || strcmp(words_join(&words, separator), text) != 0;
}

const char *words_join(const struct words *words, const char *separator)
{
	size_t size = 1;

	for (uint32_t i = 0; i < words->count; i++)
		size += strlen(words->items[i]) + strlen(separator);
	char *text = slurm_allocate(size, 1), *end = text;

	for (uint32_t i = 0; i < words->count; i++)
		end = stpcpy(stpcpy(end, i ? separator : ""), words->items[i]);
	return text;
}

bool words_contain(const struct words *words, const char *word)
{
	for (uint32_t i = 0; i < words->count; i++)
		if (strcmp(words->items[i], word) == 0)
			return true;
	return false;
}

static int compare_words(const void *left, const void *right)
{
	return strcmp(left, right);
}

bool word_set_contains(const struct word_set *set, const char *word)
{
	return tfind(word, &set->tree, compare_words) != NULL;
}

bool word_set_add(struct word_set *set, const char *word)
{
	if (word_set_contains(set, word))
		return false;
	const void *node = tsearch(word, &set->tree, compare_words);

	must(node);
	return true;
}

static void leave_word(void *)
{
}

void word_set_fini(struct word_set *set)
{
	tdestroy(set->tree, leave_word);
	set->tree = NULL;
}

bool slurm_parse_number(const char *text, uint32_t *out)
{
	while (text[0] == '0' && text[1])
		text++;
	return text_to_u32(text, out) == OK;
}

int slurm_fail(const char *format, ...)
{
	va_list arguments;
	char *text;

	va_start(arguments, format);
	const int len = vasprintf(&text, format, arguments);
	va_end(arguments);
	must(len >= 0);
	text_sanitize(text, true);
	fprintf(stderr, "%s: error: %s\n", program_invocation_short_name, text);
	free(text);
	return 1;
}
