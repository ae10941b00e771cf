# For ./package, which builds, strips and stages the files. The scriptlets are the deb's, called with dpkg's arguments.
%global debug_package %{nil}
%global __os_install_post %{nil}
%global _build_id_links none
%global _buildhost localhost
%global _binary_payload w6.xzdio
# SHA-256: a host in FIPS mode refuses MD5.
%global _binary_filedigest_algorithm 8

Name: matriarch
Version: %{built_version}
Release: 1
Summary: High availability for PostgreSQL
License: Apache-2.0
# runuser and setpriv. No server is required: a witness needs none, and the operator chooses between Red Hat's and PGDG's.
Requires: util-linux
Requires(pre): shadow-utils util-linux
Recommends: cyrus-sasl-md5 iproute

%description
Automatic failover with fencing, backups with point-in-time recovery,
connection pooling and upgrades for PostgreSQL. Has a built-in Raft store, and
reads Patroni's configuration files.

%package patroni-names
Summary: Matriarch under the names of Patroni's programs
BuildArch: noarch
Requires: matriarch
Conflicts: patroni

%description patroni-names
Installs patroni, patronictl and Patroni's other program names as links to
matriarch, for scripts and systemd units that use these names.

%install
mkdir -p %{buildroot}/etc/matriarch
cp -a %{staged}/matriarch/usr %{staged}/patroni-names/usr %{buildroot}

%pre
# The user of the service, with the number and home that the server's rpms give it.
set -e
getent group postgres > /dev/null || groupadd --system --non-unique --gid 26 postgres
getent passwd postgres > /dev/null ||
  useradd --system --non-unique --uid 26 --gid postgres --no-create-home --home-dir /var/lib/pgsql --shell /bin/bash postgres
if [ "$1" -gt 1 ]; then set -- upgrade; else set -- install; fi
%include %{scripts}/preinst

%post
if [ "$1" -gt 1 ]; then set -- configure earlier; else set -- configure; fi
%include %{scripts}/postinst

%preun
if [ "$1" -eq 0 ]; then set -- remove; else set -- upgrade; fi
%include %{scripts}/prerm

%postun
if [ "$1" -eq 0 ]; then set -- remove; else set -- upgrade; fi
%include %{scripts}/postrm

%files
%dir /etc/matriarch
/usr/bin/matriarch*
/usr/lib/matriarch
/usr/lib/systemd/system/matriarch*
/usr/share/bash-completion/completions/matriarch
/usr/share/doc/matriarch
/usr/share/fish/vendor_completions.d/matriarch.fish
/usr/share/man/man1/matriarch.1.gz
/usr/share/matriarch
/usr/share/zsh/site-functions/_matriarch

%files patroni-names
/usr/bin/patroni*
/usr/share/bash-completion/completions/patronictl
/usr/share/doc/matriarch-patroni-names
