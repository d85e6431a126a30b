/* The names of the views. */
#include "core/proto/view.h"

#include "core/base/must.h"

const char *view_name(enum view view)
{
	must(view < VIEW_COUNT);

	return view == VIEW_SCHEDULERS ? "schedulers" : "all";
}
