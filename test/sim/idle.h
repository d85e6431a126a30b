/* The invariant that the director proposes staged changes without waiting for an unrelated timer. */
#ifndef TEST_SIM_IDLE_H
#define TEST_SIM_IDLE_H

struct host;
struct sim;

/* Call after a turn's effects were carried out. */
void idle_check(struct sim *s, struct host *h);

#endif
