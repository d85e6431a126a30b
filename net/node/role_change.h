/* Restarts a node in the role that its store has taken (sched/store/embedded/role_choice.c). Its
 * jobs go on, as in any restart. */
#pragma once

struct node;

/* Whether this scheduler may soon be a worker, so that its copies of files do not count. */
bool role_change_may_drop_files(const struct node *n);
/* Call before the turns of the transfer core and the store. */
void role_change_prepare(struct node *n);
/* Whether the node must now restart in its other role. */
bool role_change_is_due(const struct node *n);
