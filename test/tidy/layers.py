#!/usr/bin/env python3
"""layers.py RULES OBJECT_DIR FILE...: check the module boundaries of the product's C files.

Includes are read from the source. Calls are read from the symbol tables of the objects, so a local prototype cannot
bypass a rule. RULES describes its own format.
"""
import fnmatch
import re
import subprocess
import sys
from collections import defaultdict
from collections.abc import Iterator
from os.path import dirname
from pathlib import Path

Graph = dict[str, set[str]]
FORKING_SYMBOLS = {'fork', '_Fork', 'vfork', 'clone', 'forkpty', 'daemon', 'posix_spawn', 'posix_spawnp'}


def reachable(graph: Graph, start: str) -> set[str]:
    seen: set[str] = set()
    pending = [start]
    while pending:
        new = graph.get(pending.pop(), set()) - seen
        seen |= new
        pending += new
    return seen


class Rules:
    def __init__(self, path: str) -> None:
        self.includes: Graph = {}
        self.io: set[str] = set()
        self.pure: list[str] = []
        self.cycles: list[set[str]] = []
        self.trees: list[str] = []
        self.forking: list[str] = []
        for line in Path(path).read_text().splitlines():
            name, _, rest = line.partition('#')[0].partition(':')
            if name == 'pure':
                self.pure += rest.split()
            elif name.startswith('cycle '):
                self.cycles.append({f'{name.split()[1]}/{module}.c' for module in rest.split()})
            elif name == 'tree':
                self.trees += rest.split()
            elif name == 'fork':
                self.forking += rest.split()
            elif name:
                self.includes[name.rstrip('*')] = set(rest.split())
                if name.endswith('*'):
                    self.io.add(name.rstrip('*'))

    def folder(self, file: str) -> str:
        """The folder whose rule applies to `file`."""
        return next((tree for tree in self.trees if file.startswith(tree + '/')), dirname(file))

    def visible(self, folder: str) -> set[str]:
        """The folders and single headers that `folder` may include."""
        names = reachable(self.includes, folder) | {folder}
        if folder in self.io:
            return names
        return {name for name in names if (dirname(name) if name.endswith('.h') else name) not in self.io}

    def is_pure(self, file: str, symbol: str) -> bool:
        # glibc redirects some functions: sscanf to __isoc99_sscanf, read to __read_chk.
        name = re.sub(r'^__isoc\d+_|^__(?=\w+_chk$)|_chk$', '', symbol)
        return f'{file}={name}' in self.pure or any(fnmatch.fnmatchcase(name, pattern) for pattern in self.pure)


def check_includes(rules: Rules, file: str) -> Iterator[str]:
    folder = rules.folder(file)
    if folder not in rules.includes:
        yield f'{file}: no rule for {folder}/'
        return
    visible = rules.visible(folder)
    for quote, header in re.findall(r'^#\s*include\s*(["<])([^">]+)', Path(file).read_text(), re.M):
        if quote == '<':
            if header == 'uv.h' and folder not in ('net/uv', 'net/http/server'):
                yield f'{file}: only the event loops, net/uv/ and net/http/server/, may include uv.h'
        elif header not in visible and rules.folder(header) not in visible:
            yield f'{file}: may not include {header}'
        elif header.endswith('internal.h') and dirname(header) != dirname(file):
            yield f'{file}: {header} is private to its folder'


def read_symbols(object_dir: str, sources: list[str]) -> tuple[dict[str, str], Graph]:
    """Return the file that defines each symbol, and the symbols that each file uses."""
    defined: dict[str, str] = {}
    used: Graph = defaultdict(set)
    objects = [source[:-1] + 'o' for source in sources]
    for line in subprocess.check_output(['nm', '-APg', *objects], cwd=object_dir, text=True).splitlines():
        path, symbol, kind = line.split()[:3]
        source = path.removesuffix('o:') + 'c'
        if kind == 'U':
            used[source].add(symbol)
        else:
            defined[symbol] = source
    return defined, used


def check_calls(rules: Rules, defined: dict[str, str], used: Graph) -> Iterator[str]:
    for file, symbols in used.items():
        folder = rules.folder(file)
        callable_folders = {dirname(name) if name.endswith('.h') else name for name in rules.visible(folder)}
        for symbol in sorted(symbols):
            if symbol not in defined:
                if folder not in rules.io and not rules.is_pure(file, symbol):
                    yield f'{file}: may not do I/O, and {symbol} is not listed as pure'
                continue
            target = rules.folder(defined[symbol])
            calls_upward = target != folder and folder in reachable(rules.includes, target)
            if target not in callable_folders or calls_upward:
                yield f'{file}: may not use {symbol} of {defined[symbol]}'


def check_forks(rules: Rules, used: Graph) -> Iterator[str]:
    for file, symbols in used.items():
        calls_kernel = re.search(r'\b(syscall|clone)\([^;]*\bSYS_(v?fork|clone3?)\b', Path(file).read_text())
        if (symbols & FORKING_SYMBOLS or calls_kernel) and file not in rules.forking:
            yield f'{file}: may not create a process itself; use core/os/process.h'


def check_cycles(rules: Rules, defined: dict[str, str], used: Graph) -> Iterator[str]:
    calls = {file: {defined[symbol] for symbol in symbols if symbol in defined} for file, symbols in used.items()}
    reach = {file: reachable(calls, file) for file in calls}
    cycles = {tuple(sorted(other for other in reach[file] if file in reach.get(other, ()))) for file in calls}
    for cycle in sorted(cycles):
        if cycle and set(cycle) not in rules.cycles:
            yield 'call cycle: ' + ' '.join(cycle)
    for allowed in rules.cycles:
        if tuple(sorted(allowed)) not in cycles:
            yield 'allowed cycle no longer exists as listed: ' + ' '.join(sorted(allowed))


def main(rules_path: str, object_dir: str, *files: str) -> int:
    rules = Rules(rules_path)
    defined, used = read_symbols(object_dir, [file for file in files if file.endswith('.c')])
    errors = [error for file in files for error in check_includes(rules, file)]
    errors += check_calls(rules, defined, used)
    errors += check_forks(rules, used)
    errors += check_cycles(rules, defined, used)
    for error in errors:
        print(error, file=sys.stderr)
    return 1 if errors else 0


if __name__ == '__main__':
    sys.exit(main(*sys.argv[1:]))
