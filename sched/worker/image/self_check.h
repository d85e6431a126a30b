/* The `check` mode of both programs that create containers. */
#pragma once

/* Exit with 0 if the system lets this user and this program create containers, or else say why not. */
[[noreturn]] void self_check_exit(void);
