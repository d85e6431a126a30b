/* The invariant that no core has work left while its deadline lies in the future. */
#pragma once

struct host;
struct sim;

/* Call after a turn's effects were carried out. */
void idle_check(struct sim *s, struct host *h);
