# SPDX-License-Identifier: GPL-3.0-or-later
"""smb_confs.py: the configuration of a single server, made from a seed. It has what admins write, in all the ways
that Samba reads, and now and then something that a cluster cannot reproduce."""
import random
import shlex
from collections.abc import Callable
from typing import NamedTuple

USERS = "alice", "bob", "carol"     # the first two are in the group staff
DIRECTORIES = "/clusterfs/open", "/clusterfs/open too", "/clusterfs/staff", "/clusterfs/root"
# Each has a directory for each user
HOMES, EACH = "/clusterfs/home", "/clusterfs/each"
INCLUDES = "/etc/samba/conf.d"
NAMES = "data", "Public", "pay roll", "backup$", "Ärzte", "projects.old", "media"
# The other names of a setting; "!" inverts it
SYNONYMS = {"read only": ["!writeable", "!writable", "!write ok"], "guest ok": ["public"], "guest only": ["only guest"],
            "path": ["directory"], "hosts allow": ["allow hosts"], "hosts deny": ["deny hosts"],
            "force group": ["group"], "create mask": ["create mode"],
            "vfs objects": ["vfs object"], "server smb encrypt": ["smb encrypt"]}

# The accounts of the old server, and the ways in which the other node's differ
ACCOUNTS = "groupadd -g 3000 staff; groupadd -g 3001 trainees; " + "".join(
    f"groupadd -g {uid} {user}; useradd -M -b {HOMES} -u {uid} -g {uid} -G {group} {user}; "
    for uid, user, group in zip((2001, 2002, 2003), USERS, ("staff", "staff", "trainees")))
DIFFERENCES = [
    "groupmod -g 3999 staff; groupmod -g 3000 trainees; groupmod -g 3001 staff",
    "usermod -d /none alice; usermod -d /none bob; usermod -u 2999 alice; usermod -u 2001 bob; usermod -u 2002 alice",
    "usermod -d /none carol; usermod -u 2500 carol",
    "usermod -d /none carol; usermod -g staff carol",
    f"usermod -d {HOMES}/alice carol",
    "userdel bob",
    "gpasswd -d alice staff",
    "gpasswd -a carol staff",
    "groupdel staff",
    "groupdel staff; groupadd -g 3000 printing; gpasswd -a carol printing",
    "gpasswd -a carol sudo"]


class Server(NamedTuple):
    files: dict[str, str]       # by path
    registry: str               # for `net conf import`
    shares: list[str]           # the names to try
    obstacles: list[str]        # a refusal has to name one of these
    differences: list[str]      # commands for the other node
    changes: list[str]          # commands for the cluster, before it is undone


class Generator:
    def __init__(self, seed: int) -> None:
        self.random = random.Random(seed)
        self.files: dict[str, str] = {}
        self.obstacles: list[str] = []
        self.copied: set[str] = set()
        self.has_home_paths = self.chance(0.3)

    def chance(self, probability: float) -> bool:
        return self.random.random() < probability

    def users(self) -> str:
        words = self.random.sample([*USERS, "@staff", "+staff", "nobody", "ALICE", '"bob"', '"no one"', "%U"],
                                   self.random.choice([0, 1, 1, 1, 1, 2, 2, 3]))
        return self.random.choice([" ", ", ", ",", "\t", " \\\n\t\t"]).join(words)

    def line(self, name: str, value: str | bool) -> str:
        name = self.random.choice([name, name, *SYNONYMS.get(name, [])])
        if isinstance(value, bool):
            value = self.random.choice(["yes", "Yes", "true", "1", "on"] if value != name.startswith("!") else
                                       ["no", "NO", "false", "0", "off"])
        name = name.lstrip("!")
        name = self.random.choice([name] * 5 + [name.upper(), name.title(), name.replace(" ", ""),
                                                name.replace(" ", "  ")])
        indent, equals = self.random.choice(["", "\t", "   "]), self.random.choice([" = ", " = ", "=", "\t=  "])
        return indent + name + equals + value + "\n"

    def settings(self, share: float) -> list[str]:
        """Those of a share, each with its probability times that factor"""
        def one_of(*values: str) -> Callable[[], str]:
            return lambda: self.random.choice(values)

        def mostly(value: bool) -> Callable[[], bool]:
            return lambda: value == self.chance(0.7)

        table: list[tuple[float, str, Callable[[], str | bool]]] = [
            (0.7, "read only", mostly(False)), (0.4, "guest ok", mostly(True)), (0.06, "guest only", mostly(True)),
            (0.3, "valid users", self.users), (0.15, "invalid users", self.users), (0.35, "write list", self.users),
            (0.2, "read list", self.users), (0.15, "admin users", self.users),
            (0.15, "force user", one_of("alice", "carol", "bob" if self.has_home_paths else "root", "")),
            (0.1, "force group", one_of("staff", "+staff")),
            (0.07, "hosts allow", one_of("127.", "192.0.2.", "127.0.0.0/8 EXCEPT 127.0.0.1", "")),
            (0.04, "hosts deny", one_of("ALL", "192.0.2.1")),
            (0.1, "veto files", one_of("/victim/", "/*.tmp/text/", "/new", "/a b/")),
            (0.1, "vfs objects", one_of("catia", "readonly", "streams_xattr readonly", "")),
            (0.1, "readonly:period", one_of('"2000-01-01","2099-01-01"', '"2000-01-01","2001-01-01"')),
            (0.06, "server smb encrypt", one_of("required", "off")),
            (0.15, "browsable", mostly(False)), (0.1, "create mask", one_of("0600", "664")),
            (0.2, "comment", one_of("Files of %U", "# not a comment", "a = b", "-x"))]
        lines = [self.line(name, value()) for probability, name, value in table if self.chance(probability * share)]
        lines += [line for line in ("; read only = no\n", "# guest ok = yes\n", "no such setting = yes\n")
                  if self.chance(0.05)]
        self.random.shuffle(lines)
        return lines

    def include(self, text: str) -> str:
        path = f"{INCLUDES}/{len(self.files)}.conf"
        self.files[path] = text
        return self.line("include", path)

    def path(self) -> str:
        if self.has_home_paths and self.chance(0.3):
            return "%H"
        if self.chance(0.2):
            return f"{EACH}/%{self.random.choice('UUuG')}"
        return self.random.choice(DIRECTORIES[:2] * 2 + DIRECTORIES)

    def homes(self) -> str:
        lines = self.settings(0.5)
        if self.chance(0.6):
            lines.append(self.line("valid users", "%S"))
        if self.chance(0.4):
            lines.append(self.line("path", EACH + "/%S"))
        return self.random.choice(["[homes]\n", "[Homes]\n"]) + "".join(lines)

    def changes(self, shares: list[str]) -> list[str]:
        share = shlex.quote(self.random.choice(shares))
        return self.random.sample([
            "smbpasswd -x alice", "smbpasswd -d bob", "printf 'newer\\nnewer\\n' | smbpasswd -s carol",
            f"net conf setparm {share} 'invalid users' 'bob carol'", f"net conf setparm {share} 'read only' yes",
            f"sharesec {share} --replace S-1-1-0:ALLOWED/0/READ", "net conf setparm global 'map to guest' never"],
            self.random.choice([0, 1, 1, 2, 2, 3, 3]))

    def share(self, name: str, earlier: list[str], may_include: bool = True) -> str:
        lines = self.settings(1)
        is_copy = bool(earlier) and self.chance(0.4)
        if not is_copy or self.chance(0.7):
            lines.append(self.line("path", self.path()))
        if is_copy:
            place, source = self.random.choice([0, 0, len(lines)]), self.random.choice(earlier)
            lines.insert(place, self.line("copy", source))
            self.copied.add(source)
            lines += [self.line("available", True)] * self.chance(0.9)
        if may_include and self.chance(0.15):
            lines.insert(self.random.randint(0, len(lines)), self.include("".join(self.settings(0.5))))
        return f"[{name}]\n" + "".join(lines)

    def globals(self) -> str:
        lines = self.settings(0.2) + [
            self.line(name, value) for probability, name, value in [
                (0.6, "map to guest", "Bad User"), (0.1, "guest account", "carol"), (0.05, "restrict anonymous", "2"),
                (0.5, "workgroup", "OFFICE"), (0.3, "server role", "standalone server"), (0.2, "security", "user"),
                (0.2, "netbios name", "OLD"), (0.3, "server string", "%h (Samba %v)"), (0.1, "interfaces", "lo"),
                (0.2, "log level", "0 auth_audit:3"), (0.3, "log file", "/var/log/samba/log.%m"),
                (0.2, "printing", "bsd"), (0.2, "printcap name", "/dev/null"), (0.2, "load printers", "no"),
                (0.1, "idmap config * : range", "3000-7999"), (0.1, "passdb backend", "tdbsam"),
                (0.1, "include", INCLUDES + "/missing")] if self.chance(probability)]
        self.random.shuffle(lines)
        return self.random.choice(["[global]\n", "[global]\n", "[Global]\n", "[globals]\n"]) + "".join(lines)

    def obstacle(self, share: str) -> str:
        self.files[INCLUDES + "/rights.bob"] = "read only = yes\nwrite list =\nadmin users =\n"
        word, text = self.random.choice([
            ("rights.%U", f"[{share}]\n" + self.line("include", INCLUDES + "/rights.%U")),
            ("rights.%U", "[global]\n" + self.include(f"[{share}]\ninclude = {INCLUDES}/rights.%U\n")),
            ("bind interfaces only", "[global]\ninterfaces = lo\n" + self.line("bind interfaces only", True)),
            ("config file", f"[global]\nconfig file = {INCLUDES}/smb.conf.%m\n"),
            ("username map", f"[global]\nusername map = {INCLUDES}/users.%m\n"),
            ("valid users", f"[{share}]\n" + self.line("valid users", self.random.choice(['""', ","]))),
            ("IPC$", "[IPC$]\ninvalid users = bob\n"),
            ("invalid users", f"[global]\nnetbios name = OLD\n[{share}]\ninvalid users = OLD\\bob\n")])
        self.obstacles.append(word)
        return text

    def server(self) -> Server:
        names = self.random.sample(NAMES, self.random.randint(2, 4))
        sections, earlier = [self.globals()], []
        if self.chance(0.3):
            sections.append(self.share("template", []) + self.random.choice(["available = no\n", "available=off\n"]))
            earlier.append("template")
        for name in names:
            text = self.share(name, earlier)
            sections.append("[global]\n" + self.include(text) if self.chance(0.1) else text)
            earlier.append(name)
            if self.chance(0.1):
                sections.append(self.globals())
        if self.chance(0.25):
            name = self.random.choice(names)
            sections.append(f"[{name.upper()}]\n" + "".join(self.settings(0.5)))
            self.obstacles += [f"copy = {name}"] * (name in self.copied)
        if self.chance(0.3):
            sections.append("[printers]\nprintable = yes\npath = /var/tmp\n")
        has_homes = self.chance(0.4)
        if has_homes:
            sections.append(self.homes())
        if self.chance(0.15):
            self.files[INCLUDES + "/users"] = self.random.choice(["carol = bob\n", "carol = @staff\n"])
            sections.append(f"[global]\nusername map = {INCLUDES}/users\n")
        if self.chance(0.1):
            sections.append("[global]\ninterfaces = lo eth0\n" + self.line("bind interfaces only", True))
        registry = self.share("stored", [], may_include=False) if self.chance(0.12) else ""
        registry = "".join(line for line in registry.splitlines(True) if "no such" not in line)
        if registry:
            sections.append("[global]\nregistry shares = yes\n")
        if self.chance(0.1):
            sections.append(self.obstacle(names[-1]))
        self.files["/etc/samba/smb.conf"] = "".join(sections)
        shares = earlier + ["stored"] * bool(registry) + (["homes", "alice"] if has_homes else [])
        differences = self.random.sample(DIFFERENCES, self.random.choice([0, 1, 1, 1]))
        return Server(self.files, registry, shares, self.obstacles, differences, self.changes(names))
