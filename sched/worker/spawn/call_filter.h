/* The system calls that a sandboxed job must not make, since they reach what belongs to its uid whatever
 * its namespaces are:
 *
 * - those for the kernel's keyrings;
 * - a new cgroup namespace, in which it could mount its cgroups writable, and lift its limits or kill
 *   the processes of the node's user there;
 * - clone3, whose flags a filter cannot read. The C library then uses clone.
 *
 * Loading a filter for each job would cost more than the rest of its isolation, so jobs inherit it. The
 * keeper needs clone3 under it, to start a job in its cgroup. It passes a secret in the third argument,
 * which that call does not use. */
#pragma once

/* For a thread with no_new_privs, and one at a time. Sets errno on failure. */
bool call_filter_apply(void);
long call_filter_secret(void);
