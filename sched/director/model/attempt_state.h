/* What the director knows about an entry's attempt beyond the job's record. */
#pragma once

#include <stdbool.h>

struct job;
struct job_entry;

/* The assignment is withheld until a slot is free. */
bool job_entry_is_preassigned(const struct job_entry *entry);
/* The worker has confirmed the attempt to this director. */
bool job_entry_is_acknowledged(const struct job_entry *entry);
/* The worker reported the command's end before this director asked it to stop. */
bool job_entry_command_has_ended(const struct job_entry *entry);

/* For the job index. Call before the entry takes the attempt and the state of `job`. Returns whether
 * the same attempt stays assigned. */
bool attempt_state_follow_record(struct job_entry *entry, const struct job *job);
/* Call before the entry gives up its slot. */
void attempt_state_release_slot(struct job_entry *entry);
/* Another director may have sent the assignment since; the worker's inventory will show that. */
void attempt_state_forget_delivery(struct job_entry *entry);
