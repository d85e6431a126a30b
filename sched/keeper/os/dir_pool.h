/* Directories of attempts, used again: to make one with its files and to remove it costs ext4 a quarter of a millisecond of
 * processor time, as much as the job's own process; to give it another name costs a twentieth of that.
 *
 * The keeper puts by what a child has not touched, which is most of what short jobs leave; the agent what nobody needs any more,
 * emptied. The keeper takes it. They meet at names only, `.stock.N.old` beside the attempts, and a rename is one act, so neither
 * waits for the other. What is left is swept at the agent's next start. */
#ifndef SCHED_KEEPER_OS_DIR_POOL_H
#define SCHED_KEEPER_OS_DIR_POOL_H

#include <stdbool.h>

/* `name` in the open `directory` is put by. False: it is no attempt's directory as we made it, or enough are there; it stays as
 * it is, with some of its files removed. */
bool dir_pool_put(int dir_fd, const char *name);
/* The keeper's: the attempt's directory at `path` is put by, if its output and its own directory are empty and nothing else is
 * there. False: it stays as it is. */
bool dir_pool_put_unused(const char *path);
/* Gives one the absolute path `to`. False: there is none. */
bool dir_pool_take(const char *to);

#endif
