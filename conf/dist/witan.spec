# Packages the archive's files under /usr. make-dist defines `tree` and `witan_version`.

# The programs are finished, and every rpm since RHEL 8's can read xz.
%global __os_install_post %{nil}
%global debug_package %{nil}
%global _build_id_links none
%global _binary_payload w6.xzdio
%global _buildhost witan.example
# The bundled libraries are private.
%global __provides_exclude_from ^/usr/lib/witan/
%global __requires_exclude ^libwitan-
%global __requires_exclude_from ^/usr/share/doc/

Name: witan
Version: %{witan_version}
Release: 1
Summary: Peer-to-peer cluster runtime and job scheduler
# witan's own licence, then those in LIBRARIES.md.
License: Apache-2.0 AND BSD-2-Clause AND BSD-3-Clause AND BSL-1.0 AND curl AND ISC AND LGPL-2.0-or-later AND LGPL-2.1-or-later AND LGPL-3.0-only AND LGPL-3.0-or-later AND MIT AND Zlib
Group: System/Daemons
Packager: witan maintainers <maintainers@witan.example>
ExclusiveArch: x86_64
Requires: ca-certificates, (tzdata or timezone)
Requires(pre): coreutils, grep, sed
Requires(post): coreutils, findutils, (shadow-utils or shadow)
Requires(preun): coreutils, sed
Recommends: curl, skopeo, umoci

%description
Nodes discover each other by multicast, a seed list or a cloud API, track
membership with the SWIM gossip protocol, elect a director and run jobs.
No separate database or coordinator is needed.

Nothing runs until "witan init" or "witan join" is used.

%package slurm
Summary: Slurm's commands for a witan cluster
License: Apache-2.0
Requires: witan = %{version}
Conflicts: slurm

%description slurm
sbatch, srun, salloc, squeue, scancel, sacct, sinfo and parts of scontrol and
sacctmgr, so that existing batch scripts and workflow engines run on witan.

Install it on the workers and wherever jobs are submitted.

%prep

%build

%install
mkdir -p %{buildroot}
cd %{buildroot}
cp -a %{tree}/system/* .
cp -a %{tree}/bin %{tree}/lib %{tree}/share usr
sed -i 's|/usr/local/bin/witan|/usr/bin/witan|' usr/lib/systemd/system/* usr/lib/systemd/user/*
gzip -9n usr/share/man/*/*
for name in $(ls usr/lib/witan/slurm); do
    ln -s witan-slurm usr/bin/$name
    ln -s witan-slurm.1.gz usr/share/man/man1/$name.1.gz
done
rm -r usr/lib/witan/slurm

%pre
if [ -e /usr/local/share/witan/manifest ]; then
    echo "witan is installed from the archive; drain this node, and run: sudo /usr/local/share/witan/install --uninstall" >&2
    exit 1
fi
%include %{tree}/share/witan/check-upgrade
check_upgrade /usr/bin/witan

# `witan init` and `witan join` edit witan.conf, so the package does not own it.
%post
if [ -e /usr/local/bin/witan ]; then
    echo "warning: an earlier install hides the package's command; delete witan and witan-* from /usr/local/bin" >&2
fi
/usr/share/witan/configure-node

%preun
if [ "$1" = 0 ]; then
    /usr/share/witan/stop-node /usr/bin/witan
    systemctl --quiet disable scheduler.service worker.service member.service 2>/dev/null || true
fi

%postun
if [ -d /run/systemd/system ]; then
    systemctl daemon-reload || true
fi

%files
%config(noreplace) /etc/needrestart/conf.d/witan-keeper.conf
/usr/bin/witan*
%exclude /usr/bin/witan-slurm
/usr/lib/witan
/usr/lib/systemd/catalog/witan.catalog
/usr/lib/systemd/system/*
/usr/lib/systemd/user/*
/usr/lib/sysusers.d/witan.conf
/usr/share/bash-completion/completions/witan
%dir /usr/share/doc/witan
/usr/share/doc/witan/changelog
/usr/share/doc/witan/design
/usr/share/doc/witan/examples
/usr/share/doc/witan/guide
%license /usr/share/doc/witan/LIBRARIES.md
%license /usr/share/doc/witan/LICENSE
%license /usr/share/doc/witan/licenses
/usr/share/man/*/witan*
%exclude /usr/share/man/man1/witan-slurm.1.gz
/usr/share/witan

%files slurm
/usr/bin/witan-slurm
/usr/bin/s*
/usr/share/man/man1/witan-slurm.1.gz
/usr/share/man/man1/s*
