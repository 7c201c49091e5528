# SPDX-License-Identifier: GPL-3.0-or-later
# rpmbuild -ta cotdb-VERSION.tar.xz, which `make dist` makes. For RHEL 9 and 10, Fedora and SLES.

# --without dlm leaves out the recovery lock dlm:. RHEL 10 has no DLM.
%if 0%{?rhel} >= 10
%bcond_with dlm
%else
%bcond_without dlm
%endif

# openSUSE names a library's package after its soname
%if 0%{?suse_version}
%global libs libcotdb1
%else
%global libs %{name}-libs
%endif

%global timers cotdb-backup.timer cotdb-balance.timer cotdb-metrics.timer

Name:           cotdb
Version:        0.8.0~dev
Release:        1%{?dist}
Summary:        Samba's clustered database on corosync and Pacemaker
License:        GPL-3.0-or-later
URL:            https://example.org/cotdb
Source0:        %{name}-%{version}.tar.xz

# configure requires GCC 16, which need not be the one in this package
BuildRequires:  gcc
BuildRequires:  make
BuildRequires:  pkgconfig
BuildRequires:  glib2-devel
BuildRequires:  libcmocka-devel
BuildRequires:  libqb-devel >= 2.0
BuildRequires:  libsodium-devel >= 1.0.18
BuildRequires:  pkgconfig(libnftables)
BuildRequires:  libtdb-devel >= 1.4.3
BuildRequires:  libxml2-devel
BuildRequires:  libzstd-devel >= 1.4.0
BuildRequires:  resource-agents
BuildRequires:  systemd-rpm-macros
%if 0%{?suse_version}
# libcorosync-devel on SLES 15, corosync-devel later
BuildRequires:  pkgconfig(libcfg) >= 3.1.1
BuildRequires:  libbz2-devel
BuildRequires:  libjson-c-devel >= 0.14
BuildRequires:  libpacemaker-devel >= 2.0
%if %{with dlm}
BuildRequires:  libdlm-devel
%endif
%else
BuildRequires:  bzip2-devel
BuildRequires:  corosynclib-devel >= 3.1.1
BuildRequires:  json-c-devel >= 0.14
BuildRequires:  pacemaker-libs-devel >= 2.0
%if %{with dlm}
BuildRequires:  dlm-devel
%endif
%endif
Requires:       corosync >= 3.1.1
Requires:       pacemaker >= 2.0
Requires:       pacemaker-cli
Requires:       resource-agents
Requires:       /usr/bin/xmllint
Recommends:     ctdb
Recommends:     logrotate
Recommends:     samba
Suggests:       nfs-ganesha
# for cotdb setup
Recommends:     openssh-clients
# for cotdb verify
%if 0%{?suse_version}
Recommends:     samba-python3
%else
Recommends:     python3-samba
%endif

%description
When Samba serves one cluster filesystem from several nodes, its processes
must agree on who has which file open. cotdbd keeps the databases that they
use for that, on clusters that run corosync and Pacemaker already. It takes
the place of Samba's ctdbd and speaks its protocol, so that Samba and the ctdb
command work on it unchanged.

Pacemaker starts the daemon, by the resource agent ocf:cotdb:cotdbd; there is
no systemd unit. ocf:cotdb:smbd runs Samba on top of it.

%package -n %{libs}
Summary:        Client library for cotdb, the clustered database daemon for Samba

%description -n %{libs}
Programs read and write the clustered databases of Samba with it, send
messages, and commit transactions, on any node of a cluster that runs cotdbd.

%package devel
Summary:        Client library for cotdb (development files)
Requires:       %{libs}%{?_isa} = %{version}-%{release}
Requires:       pkgconfig(tdb)

%description devel
The header of the client library for cotdb, and what a compiler needs.

%prep
%autosetup

%build
# The tarball's libtool may come from a system without lib64, and would make an rpath of it
# Not --runstatedir, which autoconf 2.69 lacks
%configure runstatedir=/run %{!?with_dlm:--without-dlm} LT_SYS_LIBRARY_PATH=%{_libdir}
%make_build

%install
%make_install
rm -r %{buildroot}%{_datadir}/doc/%{name}
%if !0%{?suse_version}
rm -r %{buildroot}%{_sysconfdir}/apparmor.d
%endif
install -D -p -m 644 packaging/logrotate/cotdb %{buildroot}%{_sysconfdir}/logrotate.d/cotdb

%check
%make_build check

# rpm appends that file to the scriptlet. It fails, so that nothing is installed, while a daemon before 0.7.0 runs.
%pre -f packaging/before-installation
%if 0%{?suse_version}
%{?service_add_pre:%service_add_pre %{timers}}
%endif

%post
%if 0%{?suse_version}
%{?service_add_post:%service_add_post %{timers}}
%else
%{?systemd_post:%systemd_post %{timers}}
%endif
:

%preun
# fails, so that nothing is removed, while the daemon runs
if [ "$1" -eq 0 ]; then
    %{_libexecdir}/cotdb/before-removal || exit
fi
%if 0%{?suse_version}
%{?service_del_preun:%service_del_preun %{timers}}
%else
%{?systemd_preun:%systemd_preun %{timers}}
%endif
:

# After the transaction, which may bring the system's policy, too
%posttrans
if [ -e %{_sysconfdir}/selinux/config ] && command -v semodule >/dev/null; then
    if semodule -n -X 200 -i %{_datadir}/selinux/packages/cotdb.cil && selinuxenabled; then
        load_policy && restorecon -Ri /run/cotdb /run/ctdb %{_localstatedir}/lib/cotdb
    fi
fi
%if 0%{?suse_version}
if [ -e /sys/kernel/security/apparmor/profiles ] && systemctl -q is-active apparmor; then
    systemctl reload apparmor
fi
%endif
:

%postun
%if 0%{?suse_version}
%{?service_del_postun:%service_del_postun %{timers}}
%else
%{?systemd_postun:%systemd_postun %{timers}}
%endif
if [ "$1" -eq 0 ] && [ -e %{_sysconfdir}/selinux/config ] && command -v semodule >/dev/null; then
    if semodule -n -X 200 -r cotdb 2>/dev/null && selinuxenabled; then
        load_policy && restorecon -Ri /run/cotdb %{_localstatedir}/lib/cotdb
    fi
fi
:

%post -n %{libs} -p /sbin/ldconfig
%postun -n %{libs} -p /sbin/ldconfig

%files
%license COPYING
%doc README HACKING NEWS SECURITY doc/*.md doc/*.svg doc/design doc/examples
%config(noreplace) %{_sysconfdir}/logrotate.d/cotdb
%if 0%{?suse_version}
%dir %{_sysconfdir}/apparmor.d
%dir %{_sysconfdir}/apparmor.d/abstractions
%dir %{_sysconfdir}/apparmor.d/abstractions/samba.d
%config(noreplace) %{_sysconfdir}/apparmor.d/abstractions/samba.d/cotdb
%endif
%dir %{_datadir}/selinux
%dir %{_datadir}/selinux/packages
%{_datadir}/selinux/packages/cotdb.cil
%{_bindir}/cotdb-bench
%{_sbindir}/cotdb
%{_sbindir}/cotdb-smb-probe
%{_sbindir}/cotdbd
%{_libdir}/cotdb/
%{_libexecdir}/cotdb/
%{_datadir}/cotdb/
%{_datadir}/bash-completion/completions/cotdb
%{_datadir}/zsh/site-functions/_cotdb
%{_mandir}/man*/*
%dir %{_prefix}/lib/ocf/resource.d/cotdb
%{_prefix}/lib/ocf/resource.d/cotdb/*
%{_prefix}/lib/firewalld/services/cotdb.xml
%{_prefix}/lib/systemd/system/ctdb.service.d/
%{_prefix}/lib/systemd/system/cotdb-*

%files -n %{libs}
%license COPYING
%{_libdir}/libcotdb.so.0
%{_libdir}/libcotdb.so.1*

%files devel
%{_includedir}/cotdb.h
%{_libdir}/libcotdb.so
%{_libdir}/pkgconfig/libcotdb.pc

%changelog
* Sun Jan 10 2027 cotdb developers <cotdb@example.org> - 0.8.0~dev-1
- In development; NEWS tells what is new.

* Tue Jan 05 2027 cotdb developers <cotdb@example.org> - 0.7.0-1
- Release 0.7.0; NEWS tells what is new.

* Sun Jan 03 2027 cotdb developers <cotdb@example.org> - 0.6.0-1
- Release 0.6.0; NEWS tells what is new.

* Fri Jan 01 2027 cotdb developers <cotdb@example.org> - 0.5.0-1
- Release 0.5.0; NEWS tells what is new.

* Wed Dec 30 2026 cotdb developers <cotdb@example.org> - 0.4.0-1
- Release 0.4.0; NEWS tells what is new.
