#include "sched/director/control/context.h"
