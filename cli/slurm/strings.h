/* Strings and lists of them that last until they are released together, and error messages. */
#pragma once

#include <stdint.h>

#include "core/base/bytes.h"

/* Starts zeroed. `items` ends with NULL once it has an item. */
struct words {
	const char **items;
	uint32_t count, capacity;
};

void *slurm_allocate(size_t count, size_t size); /* zeroed */
char *slurm_printf(const char *format, ...) __attribute__((format(printf, 1, 2)));
char *slurm_copy(struct bytes text);
const char *slurm_decimal(uint64_t number);
/* What is between the two `brackets` if they enclose the text, and otherwise `text` itself. */
const char *slurm_without_brackets(const char *text, const char *brackets);
/* The second frees everything from this module since the first returned `mark`; with 0, all of it. */
size_t slurm_strings_mark(void);
void slurm_strings_release(size_t mark);

void words_add(struct words *words, const char *word);
/* Empty items are skipped. `text` may be NULL. */
struct words words_split(const char *text, const char *separators);
/* The words of `prefix`, which spaces separate, and then those of `rest`. */
struct words words_after(const char *prefix, const struct words *rest);
/* Whether words_split() would skip an item, or find none. */
bool words_have_empty(const char *text, const char *separator);
const char *words_join(const struct words *words, const char *separator);
bool words_contain(const struct words *words, const char *word);

/* Starts zeroed, and borrows its words. */
struct word_set {
	void *tree;
};

/* Returns false if the set has the word already. */
bool word_set_add(struct word_set *set, const char *word);
bool word_set_contains(const struct word_set *set, const char *word);
void word_set_fini(struct word_set *set);

/* Digits only. Unlike text_to_u32(), this accepts leading zeros. */
bool slurm_parse_number(const char *text, uint32_t *out);

/* Print `COMMAND: error: MESSAGE` on stderr, and return 1. */
int slurm_fail(const char *format, ...) __attribute__((format(printf, 1, 2)));
