---
# Creates, extends and upgrades a secure witan cluster. See fleet.md in the manual.
#   ansible-playbook site.yml -e witan_package=/path/to/witan.deb
# Do not use any_errors_fatal: it also stops at an unreachable scheduler that a joining node can do without.
- name: Set up the schedulers
  hosts: witan_schedulers
  serial: 1
  max_fail_percentage: 0
  gather_facts: false
  become: true
  roles: [witan]

- name: Set up the other nodes
  hosts: witan_workers:witan_members:!witan_schedulers
  serial: "{{ witan_batch | default(1) }}"
  max_fail_percentage: 0
  gather_facts: false
  become: true
  roles: [witan]
