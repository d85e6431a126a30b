/* Splits a shell command into words, well enough to find the files that it runs. It expands nothing. */
#pragma once

#include "core/base/limits.h"

struct shell_word {
	char text[CONFIG_PATH_MAX + 1]; /* without its quotes; a longer word is cut */
	bool starts_command; /* it is the first word, or follows an operator such as `;` */
	bool is_assignment;  /* it has the form NAME=VALUE */
	bool is_output;      /* it follows `>` */
	bool is_input;       /* it follows `<` */
	bool has_tilde;      /* it starts with an unquoted `~` */
};

/* Starts as {.rest = command}. */
struct shell_words {
	const char *rest;
	bool is_in_command;
};

/* Returns false after the last word. */
bool shell_words_next(struct shell_words *words, struct shell_word *out);
