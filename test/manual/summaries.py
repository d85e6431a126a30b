#!/usr/bin/env python3
"""summaries.py BUILD_DIR: check that the manual lists every command and API route, and only real ones."""
import re
import subprocess
import sys
from pathlib import Path

TOP = Path(__file__).resolve().parents[2]
GUIDE = TOP / "conf/guide"


def code_spans(text):
    """The code spans in the text, with "x {a,b}" expanded to "x a" and "x b"."""
    for span in re.findall(r"`([^`]+)`", text):
        if choice := re.fullmatch(r"(.*)\{(.*)\}(.*)", span):
            yield from (choice[1] + word + choice[3] for word in choice[2].split(","))
        else:
            yield span


def read_help(witan, command=()):
    """The help of the command and all its subcommands, by their words."""
    text = subprocess.run([witan, "help", *command], capture_output=True, text=True, check=True).stdout
    found = {command: text}
    for section in re.findall(r"^(?:\w+ commands|Subcommands .*):\n((?:  .*\n)+)", text, re.M):
        for name in re.findall(r"^  (\S+)", section, re.M):
            found |= read_help(witan, (*command, name))
    return found


def command_problems(witan):
    helps = read_help(witan)
    named = set()
    for span in code_spans((GUIDE / "commands.md").read_text()):
        if match := re.match(r"witan((?: [a-z][a-z-]*)+)", span):
            command = tuple(match[1].split())
            named |= {command, command[:1]}
            for flag in re.findall(r" (--?[a-z][\w-]*)", span):
                if not re.search(rf"^  (?:\S+, )?{flag}\b", helps.get(command, ""), re.M):
                    yield f"commands.md: `{span}` has no option {flag}"
    yield from compare("commands.md", named, set(helps) - {()})


def route_problems():
    source = (TOP / "net/http/api/routes.c").read_text()
    routes = {(method, re.sub(r"\{(\w+)\}", lambda match: match[1].upper(), path))
              for method, path in re.findall(r'\{"([A-Z]+)", "(/[^"]*)"', source)}
    named = set()
    for paths, methods in re.findall(r"^\| (`.*?) \| ([A-Z, ]+) \|", (GUIDE / "api.md").read_text(), re.M):
        named |= {(method, path if path.startswith("/") else f"/v1/{path}")
                  for path in code_spans(paths) for method in methods.split(", ")}
    yield from compare("api.md", named, routes)


def compare(page, named, real):
    assert real
    yield from (f"{page}: `{' '.join(item)}` is missing" for item in sorted(real - named))
    yield from (f"{page}: `{' '.join(item)}` does not exist" for item in sorted(named - real))
    print(f"compared {page} with {len(real)} entries")


def main(build_dir):
    problems = [*command_problems(Path(build_dir) / "witan"), *route_problems()]
    for problem in problems:
        print(problem)
    return bool(problems)


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
