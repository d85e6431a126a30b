---
- name: Check the play and its variables
  ansible.builtin.assert:
    quiet: true
    that:
      - witan_package is search('[.](deb|rpm|tar[.]gz)$')
      - not witan_slurm_package or (witan_suffix != '.gz' and witan_slurm_package.endswith(witan_suffix))
      - witan_settings.keys() | intersect(['role', 'config', 'data_dir', 'etcd_password']) | length == 0
      - witan_role != 'scheduler' or ansible_play_batch | length == 1
    fail_msg: >-
      witan_package must name a .deb, .rpm or .tar.gz file, and witan_slurm_package only a .deb or .rpm to match;
      witan_settings cannot have role, config, data_dir or etcd_password; and a play with schedulers needs `serial: 1`.

- name: Set up the node
  ansible.builtin.import_tasks: node.yml
  environment:
    # On RHEL, sudo leaves /usr/local/bin out.
    PATH: /usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
    # Root may have a saved login for another cluster.
    WITAN_ADDRESS: local
