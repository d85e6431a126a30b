#cloud-config
# Makes a Debian machine a worker of a secure witan cluster. See fleet.md in the manual.
# Replace the four words between @ signs. Use an invite for a worker, never the one that `witan init` prints.
write_files:
  - path: /etc/witan/invite
    permissions: "0600"
    content: |
      @INVITE@
  - path: /etc/witan/witan.conf
    content: |
      [discovery]
      discovery = static
      seeds = @SCHEDULERS@
      invite_file = /etc/witan/invite
  # The metadata service gives this text, with the invite, to any process that asks. Keep jobs away from it.
  - path: /etc/systemd/system/witan-keeper@.service.d/metadata.conf
    content: |
      [Service]
      IPAddressDeny=link-local fd00:ec2::254 fd20:ce::254

runcmd:
  - |
    set -e
    package=/var/cache/witan-package.deb
    curl --fail --silent --show-error --location --retry 10 --retry-connrefused --output $package '@URL@'
    echo "@SHA256@  $package" | sha256sum --check
    # Another apt may be running at boot, and the lock timeout below does not cover the package lists.
    for try in $(seq 60); do
      apt-get update -q && break
      [ "$try" -lt 60 ]
      sleep 5
    done
    DEBIAN_FRONTEND=noninteractive apt-get install -qy -o DPkg::Lock::Timeout=300 $package
    chgrp witan /etc/witan/invite
    chmod 640 /etc/witan/invite
    systemctl enable --now --no-block worker
