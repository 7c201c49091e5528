# SPDX-License-Identifier: GPL-3.0-or-later
"""inputs.py: which files a test depends on. Its result holds as long as their hash is the same.

Every test depends on the product and on the runner. Beyond that it depends on

* its own file, the Python modules that this imports, the pages and programs that it names, and theirs in turn.
  Comments and docstrings do not count;
* the files on its side of tests/, which is either tests/system or the rest, that are neither tests nor Python modules;
* what matches a line "# reads: PATTERN..." in its file, with their modules. HEAD there means that it tests the last
  commit.
"""
import ast
import fnmatch
import functools
import hashlib
import os
import re
import subprocess

PAGE = re.compile(r"(README|HACKING|NEWS|doc/(?!examples/).*\.(md|\d|in)|tests/(.*/)?README)")
TEST = re.compile(r"tests/.+/(run|(test|long|soak)-[^/]+|test_\w+\.py)")
RUNNER = re.compile(r"tests/([^/]+|support/(?!test_).+)")


def words_of(text: str) -> tuple[set[str], str]:
    """The modules that a program imports, and its text without comments: of Python, only the strings"""
    if not re.match(r"#!.*python|#[^!]", text):
        return set(), re.sub(r"(?m)^\s*#.*", "", text)
    nodes = list(ast.walk(ast.parse(text)))
    docstrings = {node.value for node in nodes if isinstance(node, ast.Expr)}
    modules = {alias.name for node in nodes if isinstance(node, ast.Import) for alias in node.names}
    modules |= {node.module for node in nodes if isinstance(node, ast.ImportFrom) and node.module}
    return modules, "\n".join(node.value for node in nodes if isinstance(node, ast.Constant)
                              and isinstance(node.value, str) and node not in docstrings)


class Inputs:
    def __init__(self, top: str, files: set[str], machine: str = "") -> None:
        """files: all sources, relative to top; machine: whatever else the results depend on"""
        self.top, self.files, self.machine = top, files, machine
        self.digests = {path: self.digest(path) for path in files}
        self.pages = set(filter(PAGE.fullmatch, files))
        tests = {path for path in files if path.startswith("tests/") and not RUNNER.fullmatch(path)} - self.pages
        self.common = files - tests - self.pages
        self.modules = {path for path in tests if path.endswith(".py")}
        self.shared = {path for path in tests - self.modules if not TEST.fullmatch(path)}
        self.nameable = tests | self.pages
        self.named_by = functools.cache(self.names_in)

    def digest(self, path: str) -> bytes:
        with open(f"{self.top}/{path}", "rb") as f:
            return hashlib.sha256(b"%d" % (os.fstat(f.fileno()).st_mode & 0o100) + f.read()).digest()

    def text(self, path: str) -> str:
        with open(f"{self.top}/{path}", errors="replace") as f:
            return f.read()

    def names_in(self, path: str) -> set[str]:
        """A name without a directory is looked for beside the file, and otherwise among the pages"""
        text = self.text(path)
        if path in self.pages or not (path.endswith(".py") or text.startswith("#!")):
            return set()
        modules, code = words_of(text)
        here = os.path.dirname(path)
        found = set()
        for module in modules:
            same = {other for other in self.modules if other.endswith(f"/{module}.py")}
            found |= same & {f"{here}/{module}.py"} or same
        words = {word.rstrip(".") for word in re.findall(r"[\w.-]+", code)}
        pairs = set(re.findall(r"(?=(?<![\w.-])([\w-]+/[\w.-]*\w))", code))
        for other in self.nameable:
            folder, name = os.path.split(other)
            pair = f"{os.path.basename(folder)}/{name}"
            is_near = folder == here or (other in self.pages and not folder.startswith("tests"))
            if (is_near and name in words) or pair in pairs or pair.removesuffix(".c") in pairs:
                found.add(other)
        return found

    def patterns(self, test: str) -> list[str]:
        return " ".join(re.findall(r"(?m)^# reads: (.*)", self.text(test))).split()

    def of(self, test: str) -> set[str]:
        is_system = test.startswith("tests/system/")
        found, waiting = set(), {test}
        if is_system and test.endswith(".py"):      # for its fixtures
            waiting.add("tests/conftest.py")
        for pattern in self.patterns(test):
            waiting.update(fnmatch.filter(self.files, pattern))
        while waiting:
            found |= waiting
            waiting = set().union(*map(self.named_by, waiting)) - found
        return found | self.common | {path for path in self.shared if path.startswith("tests/system/") == is_system}

    def hash(self, test: str) -> str:
        paths = sorted(self.of(test))
        digest = hashlib.sha256(self.machine.encode())
        for path in paths:
            digest.update(path.encode() + b"\0" + self.digests.get(path, b""))
        if "HEAD" in self.patterns(test):
            uncommitted = ["git", "-c", "safe.directory=*", "diff", "HEAD", "--", *paths]
            digest.update(subprocess.run(uncommitted, cwd=self.top, capture_output=True).stdout)
        return digest.hexdigest()[:32]
