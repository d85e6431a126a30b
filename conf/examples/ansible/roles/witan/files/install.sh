#!/bin/sh
# Usage: install.sh PACKAGE [SLURM_PACKAGE]
# Each kind of package restarts a running agent, and leaves its jobs alone.
set -eu
package=$1

apt_install() {
	apt-get install -qy --reinstall --no-remove -o DPkg::Lock::Timeout=300 "$@"
}

# Another apt may be running, and the timeout above does not cover the lock of the package lists.
apt_update() {
	for _ in $(seq 12); do
		apt-get update -q && return
		sleep 5
	done
	return 1
}

exec 9>/run/witan-role.lock
chmod 600 /run/witan-role.lock
flock 9 # against another run of the playbook
sums=$(sha256sum "$@") # now, because that run may replace the files
trap 'exit 1' HUP INT TERM
rm -f "$package.installed"
case $package in
*.deb)
	export DEBIAN_FRONTEND=noninteractive
	if ! apt_install "$@"; then
		# An earlier run was interrupted, or the machine has no current package lists.
		dpkg --configure --pending
		apt_update
		apt_install "$@"
	fi
	;;
*.rpm)
	if rpm -q witan; then
		# Unlike dnf, this refuses an older version and accepts a rebuild of the same one.
		rpm --upgrade --replacepkgs --replacefiles "$@"
	else
		dnf install -y "$@"
	fi
	;;
*.gz)
	rm -rf "$package.d"
	trap 'rm -rf "$package.d"' EXIT # also if it has filled the disk
	mkdir "$package.d"
	tar -xzf "$package" -C "$package.d" --no-same-owner --strip-components=1
	"$package.d/install"
	;;
esac
# Last, so that the next run repeats an interrupted installation.
echo "$sums" >"$package.installed"
