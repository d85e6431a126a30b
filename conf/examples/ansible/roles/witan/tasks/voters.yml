---
# Workers wait too, since one may hold a vote. A stopped node does not, so that the role can repair it.
- name: Wait until there is a director and every voter is healthy
  ansible.builtin.command: witan director -o json
  register: witan_director
  until:
    - witan_director.rc == 0
    # The last two are normal with fewer than three schedulers.
    - (witan_director.stdout | from_json)[0].condition in ['ok', 'no-standby', 'no-redundancy']
  retries: "{{ witan_retries }}"
  delay: 2
  changed_when: false
  when: "'running' in witan_state and witan_role != 'member' and not ansible_check_mode"
