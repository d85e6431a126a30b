#!/bin/sh
# Usage: install.sh PACKAGE
# Each kind of package restarts a running agent, and leaves its jobs alone.
set -eu
package=$1

rm -f "$package.installed"
case $package in
*.deb)
	export DEBIAN_FRONTEND=noninteractive
	set -- -qy --reinstall --no-remove -o DPkg::Lock::Timeout=300 "$package"
	if ! apt-get install "$@"; then
		# An earlier run was interrupted, or the machine has no current package lists.
		dpkg --configure --pending
		apt-get update -q
		apt-get install "$@"
	fi
	;;
*.rpm)
	if rpm -q witan; then
		# Unlike dnf, this refuses an older version and accepts a rebuild of the same one.
		rpm --upgrade --replacepkgs --replacefiles "$package"
	else
		dnf install -y "$package"
	fi
	;;
*.gz)
	rm -rf "$package.d"
	mkdir "$package.d"
	tar -xzf "$package" -C "$package.d" --no-same-owner --strip-components=1
	"$package.d/install"
	rm -r "$package.d"
	;;
esac
# Last, so that the next run repeats an interrupted installation.
sha256sum "$package" >"$package.installed"
