---
# A cluster is created only if every host of the inventory answers that it has none. Delegation ignores --limit.
- name: Look for the cluster on the schedulers
  ansible.builtin.script: state.sh scheduler
  delegate_to: "{{ item }}"
  loop: "{{ witan_scheduler_hosts }}"
  register: witan_survey
  ignore_unreachable: true
  changed_when: false
  check_mode: false

- name: Choose a scheduler to join through
  ansible.builtin.set_fact:
    witan_contact: >-
      {{ witan_survey.results | selectattr('stdout_lines', 'defined') | selectattr('stdout_lines', 'contains', 'ready')
         | map(attribute='item') | first | default('') }}

- name: Make sure that there is no cluster
  when: not witan_contact and 'founder' not in witan_state
  block:
    - name: Look for the cluster on the other nodes
      ansible.builtin.script: state.sh worker
      delegate_to: "{{ item }}"
      loop: "{{ witan_other_hosts }}"
      register: witan_other_survey
      ignore_unreachable: true
      changed_when: false
      check_mode: false

    - name: Refuse to create a second cluster
      ansible.builtin.fail:
        msg: >-
          No scheduler is ready, but these hosts belong to a cluster or did not answer: {{ witan_doubts | join(', ') }}.
          Make them reachable, start the schedulers, or restore a backup.
      vars:
        witan_answers: "{{ witan_survey.results + witan_other_survey.results }}"
        witan_empty_hosts: >-
          {{ witan_answers | selectattr('rc', 'defined') | selectattr('rc', 'eq', 0)
             | rejectattr('stdout_lines', 'contains', 'has-cluster') | map(attribute='item') | list }}
        witan_doubts: "{{ (witan_scheduler_hosts + witan_other_hosts) | difference(witan_empty_hosts) | sort }}"
      when: witan_doubts | length > 0

    - name: Leave the creation to the first scheduler
      ansible.builtin.fail:
        msg: There is no cluster yet. Include the first host of witan_schedulers in the run.
      when: inventory_hostname not in witan_scheduler_hosts[:1] and not ansible_check_mode

- name: Report the missing node
  ansible.builtin.debug:
    msg: "{{ inventory_hostname }} would become a {{ witan_role }}"
  changed_when: true
  when: ansible_check_mode

# The output has an invite for any role.
- name: Create the cluster
  ansible.builtin.shell: witan init --secure --cluster {{ witan_cluster | quote }} {{ witan_flags }} >/dev/null
  changed_when: true
  when: not witan_contact

- name: Join the cluster
  when: witan_contact | length > 0 and not ansible_check_mode
  block:
    - name: Wait for the voters before a running node joins again
      ansible.builtin.import_tasks: voters.yml
      when: "'ready' in witan_state"

    - name: Create an invite for this node
      ansible.builtin.command: witan invite --role {{ witan_role }} --uses 1 --ttl 10m
      delegate_to: "{{ witan_contact }}"
      register: witan_invite
      changed_when: true
      no_log: true

    - name: Join with the invite
      ansible.builtin.command:
        cmd: witan join - --role {{ witan_role }} {{ witan_flags }}
        stdin: "{{ witan_invite.stdout }}"
      register: witan_join
      changed_when: true
      no_log: true
  rescue:
    - name: Show the error that no_log has hidden
      ansible.builtin.fail:
        msg: "{{ (witan_join | default(witan_invite) | default({})).stderr | default('See the task above.') }}"
