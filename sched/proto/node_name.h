/* A node's name as a job gets it from another party. A node chooses its own name, and a job may put
 * it in a command, a path or a list. */
#ifndef SCHED_PROTO_NODE_NAME_H
#define SCHED_PROTO_NODE_NAME_H

/* Keep letters and digits, and after the first character also `.` and `-`. The rest becomes `_`. */
void node_name_sanitize(char *name);

#endif
