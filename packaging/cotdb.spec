# SPDX-License-Identifier: GPL-3.0-or-later
# rpmbuild -ta cotdb-VERSION.tar.xz, which `make dist` makes

# openSUSE names a library's package after its soname
%if 0%{?suse_version}
%global libs libcotdb1
%else
%global libs %{name}-libs
%endif

Name:           cotdb
Version:        0.3.0~dev
Release:        1%{?dist}
Summary:        Samba's clustered database on corosync and Pacemaker
License:        GPL-3.0-or-later
URL:            https://example.org/cotdb
Source0:        %{name}-%{version}.tar.xz

BuildRequires:  gcc
BuildRequires:  make
BuildRequires:  pkgconfig(bzip2)
BuildRequires:  pkgconfig(cmocka)
BuildRequires:  pkgconfig(glib-2.0)
BuildRequires:  pkgconfig(json-c)
BuildRequires:  pkgconfig(libcfg)
BuildRequires:  pkgconfig(libcmap)
BuildRequires:  pkgconfig(libcpg)
BuildRequires:  pkgconfig(libqb)
BuildRequires:  pkgconfig(libquorum)
BuildRequires:  pkgconfig(libdlm_lt)
BuildRequires:  pkgconfig(libsodium)
BuildRequires:  pkgconfig(libxml-2.0)
BuildRequires:  pkgconfig(pacemaker-cib)
BuildRequires:  pkgconfig(pacemaker-fencing)
BuildRequires:  pkgconfig(tdb)
BuildRequires:  resource-agents
Requires:       corosync
Requires:       pacemaker
Requires:       resource-agents
Recommends:     ctdb
Recommends:     logrotate
Recommends:     samba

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
%configure --runstatedir=%{_rundir}
%make_build

%install
%make_install
rm %{buildroot}%{_libdir}/*.la
rm -r %{buildroot}%{_datadir}/doc/%{name}
install -D -p -m 644 packaging/logrotate/cotdb %{buildroot}%{_sysconfdir}/logrotate.d/cotdb

%check
%make_build check

%preun
# fails, so that nothing is removed, while the daemon runs
if [ "$1" -eq 0 ]; then
    %{_libexecdir}/cotdb/before-removal
fi

%post -n %{libs} -p /sbin/ldconfig
%postun -n %{libs} -p /sbin/ldconfig

%files
%license COPYING
%doc README HACKING NEWS doc/*.md doc/*.svg doc/design doc/examples
%config(noreplace) %{_sysconfdir}/logrotate.d/cotdb
%{_bindir}/cotdb-bench
%{_sbindir}/cotdb
%{_sbindir}/cotdb-smb-probe
%{_sbindir}/cotdbd
%{_libexecdir}/cotdb/
%{_datadir}/cotdb/
%{_datadir}/bash-completion/completions/cotdb
%{_datadir}/zsh/site-functions/_cotdb
%{_mandir}/man*/*
%dir %{_prefix}/lib/ocf/resource.d/cotdb
%{_prefix}/lib/ocf/resource.d/cotdb/*
%{_prefix}/lib/firewalld/services/cotdb.xml
%{_prefix}/lib/systemd/system/ctdb.service.d/

%files -n %{libs}
%license COPYING
%{_libdir}/libcotdb.so.0
%{_libdir}/libcotdb.so.1*

%files devel
%{_includedir}/cotdb.h
%{_libdir}/libcotdb.so
%{_libdir}/pkgconfig/libcotdb.pc

%changelog
* Sat Dec 26 2026 cotdb developers <cotdb@example.org> - 0.3.0~dev-1
- In development; NEWS tells what is new.
