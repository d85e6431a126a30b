/* Tells whether a person at an interactive shell reads the output. Anything else may be a program, which
 * must get the released tables. */
#pragma once

/* Whether stdout is a terminal, and a shell with job control has started this command. WITAN_HUMAN, if it is yes
 * or no, decides instead. */
bool audience_wants_views(void);
