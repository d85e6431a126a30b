/* Adds a socket option of Linux 4.20. */
#pragma once
#include_next <netinet/in.h>

#define IPV6_MULTICAST_ALL 29
