# SPDX-License-Identifier: GPL-3.0-or-later
"""tools.py: the linters, which files each of them reads, and how it is called"""
import os
import re
import shutil
import subprocess

HERE = os.path.dirname(os.path.realpath(__file__))

# What the Makefile defines, all of them strings
DEFINED = [f'-D{name}="/"' for name in ("PACKAGE_VERSION", "PACKAGE_BUGREPORT", "RUNDIR", "LOCALSTATEDIR",
                                        "PKGLIBDIR", "PKGLIBEXECDIR", "PKGDATADIR", "SBINDIR")]
# flake8's taste: several modules in one import, imports after sys.path, where a line is broken and how it goes on, a
# lambda or l as a name, columns, tabs in a shell's text; and names from `import *`, which is allowed where it says noqa
TASTE = "E401,E402,W503,W504,E128,E731,E741,E221,E241,E272,E306,E101,W191,F405"
# Where cppcheck is wrong: it does not know that fatal() and a failed assert do not return, nor how cmocka's macros,
# ++ in an initializer and unions are read
WRONG = ["nullPointerRedundantCheck", "ctunullpointer", "ctuuninitvar", "legacyUninitvar", "uninitvar", "syntaxError",
         "unknownEvaluationOrder", "arrayIndexOutOfBoundsCond", "missingInclude"]
# Names and abbreviations that codespell takes for other words
NAMES = "2st,ans,fro,iif,lates,nd,whats"
# Those of Debian 12. Others find and format otherwise.
VERSIONS = {"clang-tidy": "22", "clang-format": "22", "cppcheck": "2.10", "flake8": "5.0", "mypy": "1.0",
            "shellcheck": "0.9", "codespell": "2.2"}


class Tool:
    """reads(path, kind): whether it is asked about a file. Its command is before, the files, after. parts: into how
    many processes the files are split, so that all processors have work."""

    def __init__(self, name, reads, before, after=(), parts=1):
        self.name, self.reads, self.before, self.after, self.parts = name, reads, before, after, parts

    def obstacle(self):
        """Why it cannot be used here, or None."""
        if self.name not in VERSIONS:
            return None
        if not shutil.which(self.before[0]):
            return f"{self.before[0]} is not installed"
        said = subprocess.run([self.before[0], "--version"], stdout=subprocess.PIPE, text=True).stdout
        version = next(iter(re.findall(r"\d+(?:\.\d+)+", said)), "unknown")
        if f"{version}.".startswith(VERSIONS[self.name] + "."):
            return None
        return f"{self.name} has version {version}, not {VERSIONS[self.name]}"

    def commands(self, files):
        """One for each part; what stands together in the tree, and may be slow together, is dealt out."""
        shares = [files[i::self.parts] for i in range(self.parts)]
        return [[*self.before, *share, *self.after] for share in shares if share]


def kind(path):
    """ "c", "h", "python", "shell", "text", or None for a file that is no text."""
    suffix = path.rpartition(".")[2]
    if suffix in ("c", "h"):
        return suffix
    with open(path, "rb") as f:
        begin = f.read(4096)
    if b"\0" in begin:
        return None
    first = begin.partition(b"\n")[0]
    if suffix == "py" or re.match(rb"#!.*python", first):
        return "python"
    return "shell" if suffix == "sh" or re.match(rb"#!.*sh\b", first) else "text"


def compiler_flags(scratch):
    """The warnings of configure.ac and the directories of its libraries; config.h is an empty one in the scratch
    directory."""
    with open("configure.ac", encoding="utf-8") as f:
        configure = f.read()
    warnings = re.search(r'^COTDB_CFLAGS="(-.*)"$', configure, re.M)[1]
    libraries = re.findall(r"^PKG_CHECK_MODULES\(\[\w+\], \[([^]]*)\]", configure, re.M)
    asked = ["pkg-config", "--cflags", *re.sub(r">= *\S+", "", " ".join(libraries)).split()]
    directories = subprocess.run(asked, stdout=-1, text=True, check=True).stdout.split()
    with open(scratch + "/config.h", "w", encoding="utf-8"):
        pass
    return [*warnings.split(), "-D_GNU_SOURCE", *DEFINED, "-I.", "-Ilib", "-I" + scratch,
            *(flag.replace("-I", "-isystem", 1) for flag in directories)]


def is_typed(path):
    """Tests are programs of their own, and have no types."""
    return not re.match(r"(debian/)?tests/", path)


def all_tools(scratch):
    """Those that take longest first."""
    return [
        Tool("clang-tidy", lambda path, kind: kind == "c", ["clang-tidy-22", "--quiet", "--config-file=.clang-tidy"],
             ["--", *compiler_flags(scratch)], parts=12),
        Tool("cppcheck", lambda path, kind: kind == "c",
             ["cppcheck", "--quiet", "--std=c11", "--enable=warning", "--inline-suppr", "--template=gcc",
              "--max-configs=1", *("--suppress=" + name for name in WRONG), "-I.", "-Ilib", *DEFINED], parts=8),
        Tool("flake8", lambda path, kind: kind == "python",
             ["flake8", "--isolated", "--jobs=1", "--max-line-length=120", "--extend-ignore=" + TASTE], parts=2),
        Tool("mypy", lambda path, kind: kind == "python" and is_typed(path),
             ["mypy", "--cache-dir=/dev/null", "--no-error-summary", "--ignore-missing-imports",
              "--scripts-are-modules", "--check-untyped-defs", "--no-strict-optional"]),
        Tool("clang-format", lambda path, kind: kind in ("c", "h"),
             ["clang-format-22", "--dry-run", "--style=file:.clang-format"]),
        Tool("shellcheck", lambda path, kind: kind == "shell", ["shellcheck", "--format=gcc", "--external-sources"]),
        Tool("codespell", lambda path, kind: kind and path != "COPYING", ["codespell", "--quiet-level=3",
             "--ignore-words-list=" + NAMES]),
        Tool("names", lambda path, kind: kind in ("c", "h", "python", "shell") or path.endswith(".def"),
             [HERE + "/names"]),
        Tool("layers", lambda path, kind: kind in ("c", "h"), [HERE + "/layers"]),
    ]
