/* A node's name as a job gets it from another party. A node chooses its own name, and a job may put
 * it in a command, a path or a list. */
#pragma once

/* Keep letters and digits, and after the first character also `.` and `-`. The rest becomes `_`. */
void node_name_sanitize(char *name);
