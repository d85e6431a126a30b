---
all:
  vars:
    witan_settings:
      private_ip_selector: 10.0.0.0/8
  children:
    witan_schedulers:
      hosts:
        s[1:3].example.com:
    witan_workers:
      hosts:
        w[1:8].example.com:
    witan_members:
      hosts: {}
