#!/usr/bin/env python3
"""Check that the links in the documentation, and the source paths that it and the code mention, exist."""
import re
import sys
from pathlib import Path

TOP = Path(__file__).resolve().parents[2]
PRODUCT = ["core", "gossip", "discovery", "sched", "net", "cli"]
FOLDERS = [*PRODUCT, "conf", "test"]
SOURCE_PATH = re.compile(rf"(?<![\w/<.-])(?:{'|'.join(FOLDERS)})/[\w/-]+\.(?:c|h|md|py|conf)\b")


def anchors(page):
    headings = re.findall(r"^#+ (.*)$", page.read_text(), re.M)
    return {re.sub(r"[^\w -]", "", heading).lower().replace(" ", "-") for heading in headings}


def broken_links(page):
    for link in re.findall(r"\]\((?!https?:)([^)\s]+)\)", page.read_text()):
        path, _, anchor = link.partition("#")
        target = page.parent / path if path else page
        if not target.exists() or (anchor and anchor not in anchors(target)):
            yield link


def main():
    pages = [TOP / "README.md", *(page for folder in FOLDERS for page in (TOP / folder).rglob("*.md"))]
    sources = [source for folder in PRODUCT for source in (TOP / folder).rglob("*.[ch]")]
    missing = [(page, link) for page in pages for link in broken_links(page)]
    missing += [(file, path) for file in pages + sources for path in SOURCE_PATH.findall(file.read_text())
                if not (TOP / path).exists()]
    for file, target in missing:
        print(f"{file.relative_to(TOP)}: {target} does not exist")
    print(f"checked {len(pages)} pages and {len(sources)} source files")
    return bool(missing)


if __name__ == "__main__":
    sys.exit(main())
