/* A view is one SWIM membership group. A cluster has two. */
#pragma once

enum view {
	VIEW_SCHEDULERS, /* schedulers only; gossip on private_port + 1000 */
	VIEW_ALL,        /* every node; gossip on private_port + 2000 */
	VIEW_COUNT,
};

#define VIEW_PORT_STEP 1000u /* a view's port is private_port + (view + 1) * VIEW_PORT_STEP */

const char *view_name(enum view view);
