/* Measures how the director's CPU time for a job grows with the job's tasks. */
#pragma once

void wide_jobs_measure(void);
