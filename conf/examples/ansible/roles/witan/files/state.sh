#!/bin/sh
# Usage: state.sh ROLE [PACKAGE...]
# Prints a word for each thing that is true of this machine, and changes nothing.
role=$1
shift

printf '5.9\n%s\n' "$(uname -r)" | sort --version-sort --check=quiet || echo old-kernel
systemd=$(systemctl --version 2>/dev/null | sed -n '1s/^systemd \([0-9]*\).*/\1/p')
[ "${systemd:-0}" -ge 247 ] || echo old-systemd

# Any trace of a cluster counts, since it must prevent the creation of another.
for candidate in scheduler worker member; do
	if [ -e "/var/lib/witan/$candidate/credentials" ]; then
		echo has-cluster
		[ "$candidate" = "$role" ] || [ -e "/var/lib/witan/$role/credentials" ] || echo other-role
	fi
done
if [ -e /etc/witan/keyring ] || grep -qs '^ *data_dir *=' /etc/witan/witan.conf; then
	echo has-cluster
	[ -e "/var/lib/witan/$role/credentials" ] || echo unsupported
fi

# `init` and `join` save the credentials first and enable the unit last. Both can be repeated.
if [ -e "/var/lib/witan/$role/credentials" ]; then
	[ -e "/var/lib/witan/$role/founder" ] && echo founder
	systemctl --quiet is-enabled "$role" 2>/dev/null && echo joined
fi

command -v witan >/dev/null || exit 0
[ -s "$1.installed" ] && [ "$(sha256sum "$@")" = "$(cat "$1.installed")" ] && echo installed
systemctl --quiet is-active "$role" && echo running
witan status --ready >/dev/null 2>&1 && echo ready
exit 0
