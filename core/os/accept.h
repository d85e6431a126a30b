/* accept() for a poll loop that has no timer with which to pause its listener. */
#pragma once

/* accept4() without the peer's address. Without a free descriptor the listener stays readable, so
 * a failure that would recur at once returns only after a short sleep. */
int accept_or_pause(int listener, int flags);
