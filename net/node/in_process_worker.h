/* With `in_process_worker = auto`, a scheduler accepts jobs only while no dedicated worker can. */
#pragma once

struct node;

/* Call when the members or the cluster's policy have changed. */
void in_process_worker_update(struct node *n);
