/* The machine's clocks, for who drives a core or talks to a person: a core is told the time. */
#ifndef CORE_OS_CLOCK_H
#define CORE_OS_CLOCK_H

#include <stdint.h>

uint64_t clock_now_us(void);  /* CLOCK_BOOTTIME: it goes on while the machine sleeps */
uint64_t clock_wall_us(void); /* CLOCK_REALTIME */

#endif
