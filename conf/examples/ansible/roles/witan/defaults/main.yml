---
# A .deb, .rpm or .tar.gz file on the machine that runs Ansible. Required.
witan_package: ""
# The matching witan-slurm .deb or .rpm, if wanted. The .tar.gz has those commands already.
witan_slurm_package: ""
# Settings of witan.conf by name, without their sections.
witan_settings: {}
# The name of a new cluster.
witan_cluster: witan
# How often to check again, 2 s apart, that a node is ready or that the voters are healthy.
witan_retries: 60
