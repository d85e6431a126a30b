#include "core/proto/view.h"

#include "core/base/must.h"

const char *view_name(enum view view)
{
	must(view < VIEWS);

	return view == VIEW_SCHEDULERS ? "schedulers" : "all";
}
