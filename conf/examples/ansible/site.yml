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

# Only at the end: while a cluster-wide setting changes, the workers that are not done yet are incompatible.
- name: Check the result
  hosts: witan_schedulers:witan_workers
  gather_facts: false
  become: true
  environment:
    PATH: /usr/local/bin:/usr/bin:/bin
    WITAN_ADDRESS: local
  tasks:
    - name: Check that no worker's cluster-wide settings differ from the director's
      ansible.builtin.command: witan workers -o json
      register: witan_listing
      changed_when: false
      failed_when: witan_listing.rc != 0 or 'incompatible' in witan_listing.stdout | from_json | map(attribute='state')
      when: inventory_hostname == ansible_play_hosts[0] and not ansible_check_mode
