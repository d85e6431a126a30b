/* The invariant that no core has work left while its deadline lies in the future. */
#ifndef TEST_SIM_IDLE_H
#define TEST_SIM_IDLE_H

struct host;
struct sim;

/* Call after a turn's effects were carried out. */
void idle_check(struct sim *s, struct host *h);

#endif
