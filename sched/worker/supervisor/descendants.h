/* The processes below this one, which must be a subreaper. */
#pragma once

/* Reap those that have exited, and return whether any is left. */
bool descendants_remain(void);
void descendants_signal(int number);
/* Kill and reap them, so that none of them sees another end first. */
void descendants_kill(void);
