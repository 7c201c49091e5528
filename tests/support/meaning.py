# SPDX-License-Identifier: GPL-3.0-or-later
"""meaning.py: what a file says to the program that compiles or runs it: its text without comments and white space"""
import ast
import functools
import re
import subprocess

C_TOKEN = re.compile(r"""/\*.*?\*/ | //[^\n]* | ( "(?:\\.|[^"\\\n])*" | '(?:\\.|[^'\\\n])*' | \#[ \t]*define[ \t]+\w+\(?
                         | \w+ | -> | \+\+ | -- | && | \|\| | \#\# | (?:<<|>>|[-+*/%&|^<>=!])=? | \n | \S )""",
                     re.S | re.X)


def of_c(text: str) -> str:
    """Only the end of a directive, and the "(" that makes a macro take arguments, depend on white space"""
    tokens = " ".join(filter(None, C_TOKEN.findall(text.replace("\\\n", ""))))
    lines = [line.strip() for line in tokens.split("\n")]
    return " ".join(f"\n{line}\n" if line[0] == "#" else line for line in lines if line)


def of_python(text: str) -> str:
    tree = ast.parse(text)
    for node in ast.walk(tree) if "__doc__" not in text else ():
        if isinstance(node, (ast.Module, ast.ClassDef, ast.FunctionDef)) and ast.get_docstring(node):
            del node.body[0]
    return ast.dump(tree)


def of_shell(text: str) -> str:
    """bash prints a function without comments and empty lines. With --pretty-print it executes nothing."""
    return subprocess.run(["bash", "--pretty-print", "/dev/stdin"], input=f"script() {{\n{text}\n}}\n", text=True,
                          capture_output=True, check=True).stdout


@functools.cache
def of(path: str, data: bytes) -> bytes:
    """Of an unknown kind of file, or one that cannot be parsed, every byte counts"""
    try:
        text = data.decode()
        if path.endswith((".c", ".h", ".def", ".pml")):
            return of_c(text).encode()
        if path.endswith((".am", ".mk", ".ac")):
            return re.sub(r"(?m)^(#.*)?\n", "", text).encode()
        for_others = str(re.findall(r"(?m)\A#!.*|^# (?:seconds|reads).*: .*", text))
        if path.endswith(".py") or re.match("#!.*python", text):
            return (for_others + of_python(text)).encode()
        if path.endswith(".sh") or re.match(r"#!.*sh\b", text):
            return (for_others + of_shell(text)).encode()
    except (ValueError, SyntaxError, subprocess.CalledProcessError):
        pass
    return data
