/* Replaces this process with a job's command or check. */
#pragma once

/* Execute `argv`, or explain why that failed and exit as a shell would. */
[[noreturn]] void program_exec(char *const *argv, bool is_in_image);
