/* Shows that no decision depends on the text of a reason. */
#pragma once

#include "core/base/bytes.h"

struct sim;

/* While this is on, every such text becomes question marks when it is sent or stored. */
void scramble_reasons(bool is_on);
/* Add a committed record to `s->outcomes`, which covers what happens to jobs and when, but no text. */
void scramble_observe_record(struct sim *s, struct bytes key, struct bytes value);
