# SPDX-License-Identifier: GPL-3.0-or-later
"""inputs.py: what a test's result depends on. It holds as long as the hash of all this, its key, is the same.

Found in the test's text:
* its own file, the Python modules that this imports, the files and the programs of the build that it names, and theirs
  in turn;
* what matches a line "# reads: PATTERN..." in one of these. PRODUCT there stands for all that is compiled or installed,
  and HEAD means that it tests the last commit.

Noted while it runs (tools/sandbox.d/used.py):
* "installed PATH": a file of cotdb that a node has opened or executed;
* "packages GROUP": Debian's packages of that group of tools/install-packages, and those that they need;
* "source PATH", "block [PAGE, WORDS]": a file of the checkout, or a block of a page, that the sandbox has read;
* "file PATH": a file outside the checkout.

Every test depends on the compiler's version. A test that starts no sandbox also depends on PRODUCT, unless its own
file has "# reads only: [PATTERN...]".

A program stands for the sources that it is compiled from, so neither its debug data nor a line's number counts, and
the version does not. Comments and white space in code (meaning.py) count only in what matches a line
"# reads verbatim: PATTERN..." of the test's own file.
"""
import ast
import copy
import fnmatch
import functools
import hashlib
import json
import math
import os
import re
import subprocess
from pathlib import Path

import made_of
import manual
import meaning

GROUPS = "build", "sandbox", "tests", "pytest"      # of packages, which every test has
OWN_GROUPS = "lint", "fuzz"                         # which the tests in the directory of that name have
PAGE = re.compile(r"[A-Z]+|doc/[^/]*\.(md|\d|in)")
PRODUCT = re.compile(r"(agent|cib-schema|daemon|lib|packaging|doc/examples|tools/(?!sandbox)[^/]+)/.*"
                     r"|doc/.*\.(\d|in|awk)|(?!tests/).*\.mk|Makefile\.am|configure\.ac|autogen\.sh")
EVERY_TEST = {"tests/support/execution.py", "tests/conftest.py", "tests/pytest.ini"}
EVERY_PROGRAM = {"configure.ac", "Makefile.am"}
INSTALLER = "tools/install-packages"        # counts by the groups that a test needs
NO_PROGRAM = re.compile(r"[./]|config\.|git_commit|Makefile|results|tests/sim/")     # in the build directory
STAMP_LAG_S = 1     # a file's time is that of the last clock tick, and some filesystems keep only whole seconds


@functools.cache
def words_of(text: str) -> tuple[set[str], str]:
    """The modules that a program imports, and its text without comments: of Python, only the strings"""
    if not re.match(r"#!.*python|#[^!]", text):
        return set(), re.sub(r"(?m)^\s*#.*", "", text)
    try:
        nodes = list(ast.walk(ast.parse(text)))
    except SyntaxError:
        return set(), text
    docstrings = {node.value for node in nodes if isinstance(node, ast.Expr)}
    modules = {alias.name for node in nodes if isinstance(node, ast.Import) for alias in node.names}
    modules |= {node.module for node in nodes if isinstance(node, ast.ImportFrom) and node.module}
    return modules, "\n".join(node.value for node in nodes if isinstance(node, ast.Constant)
                              and isinstance(node.value, str) and node not in docstrings)


def digest(*parts) -> str:
    return hashlib.sha256(repr(parts).encode()).hexdigest()[:32]


class Inputs:
    def __init__(self, top: str, files: set[str], build: str, inst: str) -> None:
        """files: all sources, relative to top. They are read now. Before a key is asked for, they have to be built,
        and installed in inst."""
        self.top, self.build, self.inst = top, os.path.realpath(build), inst
        self.times = {path: self.changed_at(path) for path in files}
        self.data = {path: Path(top, path).read_bytes() for path in files}
        version = re.search(rb"(?m)^AC_INIT\(\[cotdb\], \[(.+?)\]", self.data.get("configure.ac", b""))
        self.version = version[1] if version else b""
        self.product = set(filter(PRODUCT.fullmatch, files))
        self.by_end: dict[str, set[str]] = {}       # by a file's name, and by that with its directory's
        for path in files:
            for end in {os.path.basename(path), "/".join(path.split("/")[-2:])}:
                self.by_end.setdefault(end, set()).add(path)
        self.forget("names_in", "of", "source", "built", "group", "executables")
        self.packages_reread()

    def forget(self, *methods: str) -> None:
        """These methods get new caches"""
        for name in methods:
            setattr(self, name, functools.cache(getattr(Inputs, name).__get__(self)))

    def changed_at(self, path: str) -> float:
        file = f"{self.top}/{path}"
        return os.stat(file).st_mtime if os.path.exists(file) else math.inf

    def executables(self) -> list[str]:
        """A program that is missing or not executable is looked for, but not opened"""
        return sorted(str(path.relative_to(self.inst)) for path in Path(self.inst).rglob("*")
                      if path.is_file() and path.stat().st_mode & 0o100)

    def packages_reread(self) -> None:
        self.installed_at, self.installed = made_of.installed_at(), made_of.installed_packages()
        self.packages = functools.cache(lambda name: digest(made_of.versions(self.group(name), self.installed)))

    def group(self, name: str) -> list[str]:
        return subprocess.run([f"{self.top}/{INSTALLER}", "--list", name], capture_output=True,
                              text=True).stdout.split()

    def names_in(self, path: str) -> tuple[set[str], set[str], set[str]]:
        """The files and the programs of the build that a script names, and its patterns. A name without a directory is
        looked for beside it, and among the pages. The sandbox notes what it reads outside its directory."""
        text = self.data[path].decode(errors="replace")
        if not (path.endswith(".py") or text.startswith("#!")) or not path.startswith(("tests/", "tools/sandbox")):
            return set(), set(), set()
        modules, code = words_of(text)
        here, files = os.path.dirname(path), set()
        for module in modules:
            same = {other for other in self.by_end.get(module + ".py", ()) if other not in self.product}
            files |= same & {f"{here}/{module}.py"} or same
        patterns = set(" ".join(re.findall(r"(?m)^# reads(?: only)?:(.*)", text)).split())
        words = {word.rstrip(".") for word in re.findall(r"[\w./-]+", code)}
        if here == "tools/sandbox.d":
            return files | {here + word for word in words if here + word in self.data}, set(), patterns
        for parts in (word.split("/") for word in words):
            files |= {other for other in self.by_end.get(parts[-1], ())
                      if os.path.dirname(other) == here or PAGE.fullmatch(other)}
            files |= self.by_end.get("/".join(parts[-2:]), set()) if len(parts) > 1 else set()
        # As in f"{BUILD}/cotdb-bench", "$build/tests/sim/sim" and "tests/system/chaos/crew"
        names = {re.sub(r"^(build)?/", "", word) for word in words if "/" in word} - self.data.keys()
        return files - {INSTALLER}, {name for name in names if not NO_PROGRAM.match(name)
                                     and os.path.isfile(f"{self.build}/{name}")}, patterns

    def of(self, test: str) -> tuple[set[str], set[str], set[str], set[str]]:
        """The files that it names, those that match its patterns, its programs, and the patterns"""
        named = {test, "tests/conftest.py"} if re.fullmatch(r"tests/system/.*\.py", test) else {test}
        matched, programs, patterns, waiting = set(), set(), set(), set(named)
        while waiting:
            files, its_programs, its_patterns = self.names_in(waiting.pop())
            more = {path for pattern in its_patterns - patterns for path in fnmatch.filter(self.data, pattern)}
            waiting |= (files | more) - named - matched
            named, matched, programs, patterns = named | files, matched | more, programs | its_programs, \
                patterns | its_patterns
        return named, matched, programs, patterns

    def source(self, path: str, is_verbatim: bool = False) -> str:
        data = self.data.get(path, b"")
        if not is_verbatim:
            data = meaning.of(path, data.replace(self.version, b"") if path == "configure.ac" else data)
        return digest(path, os.access(f"{self.top}/{path}", os.X_OK), hashlib.sha256(data).digest())

    def built(self, path: str) -> str:
        """Of a file that the build has made or installed"""
        libtools = os.path.join(os.path.dirname(path), ".libs", os.path.basename(path))     # path is its wrapper then
        path = libtools if os.path.exists(libtools) else path
        data = Path(path).read_bytes() if os.path.isfile(path) else b""
        if not data.startswith(b"\x7fELF"):
            return digest(meaning.of(path, data.replace(self.version, b"")))
        compilers, files = made_of.program(path, self.top, self.build) or ({digest(data)}, set())
        units = [file.encode() for file in files if file.endswith(".c")]
        rules = {file for file, text in self.data.items() if file.endswith(".mk") and any(map(text.count, units))
                 and (not file.startswith("tests/") or any(unit.startswith(b"tests/") for unit in units))}
        library = self.built(self.build + "/libcotdb.so") if b"libcotdb.so" in data and "libcotdb." not in path else ""
        return digest(sorted(compilers), sorted(map(self.source, files | rules | EVERY_PROGRAM)), library)

    def noted(self, note: str) -> str:
        kind, _, name = note.partition(" ")
        if kind == "installed":
            return self.built(f"{self.inst}/{name}")
        if kind == "packages":
            return self.packages(name)
        if kind == "source":
            return self.source(name)
        if kind == "block":
            page, words = json.loads(name)
            return digest(manual.blocks(self.data.get(page, b"").decode(), words))
        return digest(Path(name).read_bytes()) if kind == "file" and os.path.exists(name) else ""

    def uncommitted(self, paths: list[str]) -> str:
        """How the last commit differs from these files, in their modes and meaning"""
        def git(*args: str) -> bytes:
            return subprocess.run(["git", "-c", "safe.directory=*", *args], cwd=self.top, capture_output=True).stdout

        committed = {path: meaning.of(path, git("show", "HEAD:" + path))
                     for path in git("diff", "--name-only", "HEAD", "--", *paths).decode().splitlines()}
        return digest(git("diff", "--summary", "HEAD", "--", *paths),
                      [text for path, text in committed.items() if text != meaning.of(path, self.data.get(path, b""))])

    def key(self, test: str, used: list[str]) -> str:
        """test: its file. used: its notes."""
        named, matched, programs, patterns = self.of(test)
        if "PRODUCT" in patterns or not (b"\n# reads only:" in self.data[test] or "sandbox watched" in used):
            matched = matched | self.product
        verbatim = {path for line in re.findall(rb"(?m)^# reads verbatim:(.*)", self.data[test])
                    for pattern in line.decode().split() for path in fnmatch.filter(self.data, pattern)}
        paths = sorted({*named, *matched, *verbatim, *EVERY_TEST})
        parts = [self.source(path, path in verbatim) for path in paths]
        parts += [self.built(f"{self.build}/{name}") for name in sorted(programs)]
        groups = {*GROUPS, *set(OWN_GROUPS) & set(test.split("/"))}
        parts += [self.noted(note) for note in sorted({*used, *(f"packages {name}" for name in groups)})]
        if "COTDB_PACKAGES" in os.environ:      # some tests then do not test this tree
            parts += sorted((deb, deb.stat().st_mtime) for deb in Path(os.environ["COTDB_PACKAGES"]).glob("*.deb"))
        if "HEAD" in patterns:
            parts.append(self.uncommitted(paths))
        return digest(parts, made_of.compiler(), self.executables() * ("sandbox watched" in used))

    def key_after_run(self, test: str, used: list[str], began_at: float) -> str:
        """Empty if something that it depends on has been edited since it was read here: no key is right then"""
        if made_of.installed_at() != self.installed_at:     # a test has installed some
            self.packages_reread()
        key, now = self.key(test, used), copy.copy(self)
        edited = {path: at for path, before in self.times.items() if (at := self.changed_at(path)) != before}
        # What was edited while the test ran may have said anything in between
        now.data = self.data | {path: b"?" if at > began_at - STAMP_LAG_S else Path(self.top, path).read_bytes()
                                for path, at in edited.items()}
        now.forget("source", "built")
        return key if not edited or now.key(test, used) == key else ""
