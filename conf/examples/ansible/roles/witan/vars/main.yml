---
witan_scheduler_hosts: "{{ groups.witan_schedulers | default([]) }}"
witan_other_hosts: "{{ groups.witan_workers | default([]) + groups.witan_members | default([]) }}"
witan_role: >-
  {{ 'scheduler' if 'witan_schedulers' in group_names else 'member' if 'witan_members' in group_names else 'worker' }}
witan_packages: "{{ [witan_package, witan_slurm_package] | select | list }}"
witan_suffix: "{{ witan_package | splitext | last }}"
witan_package_copies: >-
  {{ ['/var/cache/witan-package' ~ witan_suffix]
     + (['/var/cache/witan-package-slurm' ~ witan_suffix] if witan_slurm_package else []) }}
witan_flags: >-
  {% for name, value in witan_settings.items() %}
  --{{ name }}={{ (value | ternary('yes', 'no') if value is boolean else [value] | flatten | join(',')) | quote }}
  {% endfor %}
# The words that files/state.sh printed, before the role changed the node.
witan_state: "{{ witan_probe.stdout_lines }}"
witan_needs_install: "{{ witan_copy is changed or 'installed' not in witan_state }}"
