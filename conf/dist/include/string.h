/* Adds sigabbrev_np() of glibc 2.32, with the signal numbers of x86-64. */
#pragma once
#include_next <string.h>

static inline const char *sigabbrev_np(int number)
{
	static const char *const names[] = {
		NULL,     "HUP",  "INT",    "QUIT", "ILL",   "TRAP", "ABRT", "BUS",
		"FPE",    "KILL", "USR1",   "SEGV", "USR2",  "PIPE", "ALRM", "TERM",
		"STKFLT", "CHLD", "CONT",   "STOP", "TSTP",  "TTIN", "TTOU", "URG",
		"XCPU",   "XFSZ", "VTALRM", "PROF", "WINCH", "POLL", "PWR",  "SYS"};

	return (size_t)number < sizeof(names) / sizeof(*names) ? names[number] : NULL;
}
