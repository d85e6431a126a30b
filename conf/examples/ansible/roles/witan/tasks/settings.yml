---
# witan spells both sets of values, so 1G equals 1024M. In check mode, the version that knows them may be missing.
- name: Read the current and the wanted settings
  ansible.builtin.shell: witan config show -o json && echo && witan config show -o json {{ witan_flags }}
  register: witan_config
  changed_when: false
  check_mode: false
  when: witan_settings | length > 0 and not (ansible_check_mode and witan_needs_install)

# Passing only these avoids a restart where a reload is enough.
- name: Find the settings that differ
  ansible.builtin.set_fact:
    witan_changes: "{{ witan_wanted | difference(witan_current) if witan_config.stdout is defined else [] }}"
  vars:
    witan_listings: "{{ witan_config.stdout.split('\n\n') | map('from_json') | map('items2dict', 'name') | list }}"
    witan_current: "{{ witan_listings[0].items() | map('join', '=') | list }}"
    witan_wanted: "{{ witan_listings[1].items() | map('join', '=') | list }}"

- name: Apply the settings
  when: witan_changes | length > 0
  block:
    - name: Report the settings that differ
      ansible.builtin.debug:
        var: witan_changes
      changed_when: ansible_check_mode

    - name: Wait for the voters before a possible restart
      ansible.builtin.import_tasks: voters.yml

    - name: Save the settings, and reload or restart
      ansible.builtin.command: witan config set --{{ witan_changes | map('quote') | join(' --') }}
      register: witan_configure
      changed_when: true
      # 69: the settings are saved, but a stopped node cannot pass on the cluster's policy. See the end of node.yml.
      failed_when: witan_configure.rc not in [0, 69]
