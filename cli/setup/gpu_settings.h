/* Applies `resources = auto`: offers the GPUs that jobs can open, and describes them in labels. */
#pragma once

#include "core/base/gpu_list.h"
#include "core/config/config.h"
#include "core/proto/resource_set.h"

/* Like gpu_detect(), but only if `resources` asks. It also asks nvidia-smi, which may take seconds. */
struct gpu_list *gpu_settings_detect(const struct config *config);
/* The mask of those that the node offers: the ones that `resources` lists, or else those that jobs
 * can open, without display adapters. */
uint64_t gpu_settings_offered(const struct gpu_list *gpus, const struct config *config);
/* Add to the settings `resources` and `labels`; configured values win. `gpus` may be NULL. Returns
 * false if some labels did not fit. */
bool gpu_settings_apply(struct gpu_list *gpus, struct config *config);

struct gpu_note {
	bool is_warning;
	char text[2 * sizeof(struct device_list_text) + NAME_MAX_LEN +
		  256]; /* "": nothing to say */
};

/* Where `resources`, as it is configured, offers other GPUs than one might expect. `gpus` may be NULL. */
struct gpu_note gpu_settings_note(const struct gpu_list *gpus, const struct config *config);
