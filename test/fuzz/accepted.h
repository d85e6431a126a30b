/* For a decoder whose result a target does not use. */
#pragma once

static inline void input_was_accepted(void)
{
}

/* Evaluate `condition`. `replay` then requires a saved input for which it holds.
 * Without the braces, llvm-cov would count the call whenever the `if` runs. */
#define SOMETIMES(condition)                                                                       \
	do {                                                                                       \
		if (condition) {                                                                   \
			input_was_accepted();                                                      \
		}                                                                                  \
	} while (0)
