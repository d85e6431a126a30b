---
- name: Copy the packages
  ansible.builtin.copy:
    src: "{{ item.0 }}"
    dest: "{{ item.1 }}"
    mode: "0644"
  loop: "{{ witan_packages | zip(witan_package_copies) | list }}"
  diff: false
  register: witan_copy

- name: Read the node's state
  ansible.builtin.script: state.sh {{ witan_role }} {{ witan_package_copies | join(' ') }}
  register: witan_probe
  changed_when: false
  check_mode: false

- name: Refuse an old kernel
  ansible.builtin.fail:
    msg: A node needs Linux 5.9 or later.
  when: "'old-kernel' in witan_state"

- name: Warn of an old systemd
  ansible.builtin.debug:
    msg: "WARNING: the units need systemd 247 or later. An older one ignores some of their settings."
  when: "'old-systemd' in witan_state"

- name: Refuse a node that was set up differently
  ansible.builtin.fail:
    msg: >-
      {{ inventory_hostname }} is a node, but not a {{ witan_role }} in secure mode with the default data_dir.
      Move it to the group of its role, or out of the inventory.
  when: "'other-role' in witan_state or 'unsupported' in witan_state"

- name: Install or upgrade
  when: witan_needs_install
  block:
    - name: Wait for the voters before the upgrade
      ansible.builtin.import_tasks: voters.yml

    - name: Install the package
      ansible.builtin.script: install.sh {{ witan_package_copies | join(' ') }}
      changed_when: true

- name: Create or join the cluster
  ansible.builtin.include_tasks: join.yml
  when: "'joined' not in witan_state"

# Also after a join, which adds the invite's addresses to the seeds.
- name: Update the settings
  ansible.builtin.include_tasks: settings.yml
  when: "'joined' in witan_state or not ansible_check_mode"

- name: Start a stopped node
  ansible.builtin.systemd:
    name: "{{ witan_role }}"
    state: started
  when: "'joined' in witan_state and 'running' not in witan_state"

# Also when nothing has changed, so that a second run does not go past the node that stopped the first.
- name: Wait until the node is ready and runs the installed version
  ansible.builtin.shell: witan version && witan status -o jsonl
  register: witan_status
  until:
    - witan_status.rc == 0
    - (witan_status.stdout_lines[1] | from_json).ready
    - (witan_status.stdout_lines[1] | from_json).version.split()[0] == witan_status.stdout.split()[1]
  retries: "{{ witan_retries }}"
  delay: 2
  changed_when: false
  when: not ansible_check_mode

- name: Wait for the voters after a change
  ansible.builtin.import_tasks: voters.yml
  when: witan_needs_install or witan_changes | default([]) | length > 0

# Only a running node can tell whether the cluster's policy has the wanted values, or set them.
- name: Check the settings of a node that was stopped
  ansible.builtin.include_tasks: settings.yml
  when: "'joined' in witan_state and 'running' not in witan_state and not ansible_check_mode"
