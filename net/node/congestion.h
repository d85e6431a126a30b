/* Keeps clients from overflowing a link to the director.
 *
 * All clients of a node share that link with its worker, and an overflow would close it for all of them.
 * So when its queue is nearly full, a forwarded request is refused, and a response is replaced with an
 * error. Both errors ask for a retry. Large frames are affected first. */
#pragma once

#include "core/machine/effect.h"

struct node;

/* Execute an EFFECT_FRAME. */
void congestion_send_frame(struct node *n, const struct effect *effect);
