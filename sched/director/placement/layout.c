/* Derives a flow's other layouts on demand, so that they take no memory while it waits. */
#include "sched/director/placement/layout.h"

const struct plan_flow *layout_with_nodes(const struct plan_flow *flow, uint32_t nodes,
					  struct plan_layout *storage)
{
	if (nodes == flow->nodes)
		return flow;
	storage->size = job_size_with_nodes(flow->size, nodes, &storage->named);
	storage->flow = *flow;
	storage->flow.size = &storage->size;
	storage->flow.nodes = nodes;
	return &storage->flow;
}

const struct plan_flow *layout_widest(const struct plan_flow *flow, struct plan_layout *storage)
{
	if (!layout_is_open(flow))
		return flow;
	return layout_with_nodes(flow, flow->size->layouts.max_nodes, storage);
}

const struct plan_flow *layout_next(const struct plan_flow *flow, const struct plan_flow *layout,
				    struct plan_layout *storage)
{
	if (!layout_is_open(flow))
		return NULL;
	const uint32_t nodes = job_layouts_next(&flow->size->layouts, layout->nodes);

	return nodes ? layout_with_nodes(flow, nodes, storage) : NULL;
}
