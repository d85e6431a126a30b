"""A library to preload, which shifts the wall clock by the number of seconds in a file."""
import os

LIBRARY = r"""
#include <fcntl.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

int clock_gettime(clockid_t clock, struct timespec *out)
{
    const int result = (int)syscall(SYS_clock_gettime, clock, out);
    const int fd = clock == CLOCK_REALTIME ? open("/run/offset", O_RDONLY | O_CLOEXEC) : -1;
    char text[32] = "";

    if (fd >= 0 && read(fd, text, sizeof(text) - 1) > 0)
        out->tv_sec += atol(text);
    if (fd >= 0)
        close(fd);
    return result;
}
"""


def set_offset(seconds: int) -> None:
    with open("/run/offset.new", "w") as file:
        file.write(str(seconds))
    os.rename("/run/offset.new", "/run/offset")
