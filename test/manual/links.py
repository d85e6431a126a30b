#!/usr/bin/env python3
"""Check that the links in the documentation, and the source paths that it and the code mention, exist.

Also check that the manual stands alone: a user needs neither the source nor the design notes.
"""
import re
import sys
from pathlib import Path

TOP = Path(__file__).resolve().parents[2]
PRODUCT = ["core", "gossip", "discovery", "sched", "net", "cli"]
FOLDERS = [*PRODUCT, "conf", "test"]
SOURCE_PATH = re.compile(rf"(?<![\w/<.-])(?:{'|'.join(FOLDERS)})/[\w/-]+\.(?:c|h|md|py|conf)\b")
# The manual, and the files for users that are installed with it.
MANUAL = ["README.md", "conf/guide", "conf/examples", "conf/witan.conf", "debian/changelog"]
# Where else a page of the manual may lead.
OTHER_TARGETS = {
    "README.md": ["conf/design/architecture.md"],
    "conf/guide/benchmarks.md": ["test"],  # the methods
    "conf/guide/contributing.md": ["."],
}


def is_within(path, places):
    return any(path.resolve().is_relative_to(TOP / place) for place in places)


def anchors(page):
    headings = re.findall(r"^#+ (.*)$", page.read_text(), re.M)
    return {re.sub(r"[^\w -]", "", heading).lower().replace(" ", "-") for heading in headings}


def links(page):
    """Each relative link, with its file and its anchor."""
    for link in re.findall(r"\]\((?!https?:)([^)\s]+)\)", page.read_text()):
        path, _, anchor = link.partition("#")
        yield link, page.parent / path if path else page, anchor


def broken_links(page):
    for link, target, anchor in links(page):
        if not target.exists() or (anchor and anchor not in anchors(target)):
            yield link


def references_outside_manual(page):
    """The links, and the source paths in the text, that lead where this page of the manual may not."""
    allowed = MANUAL + OTHER_TARGETS.get(str(page.relative_to(TOP)), [])
    yield from (link for link, target, _ in links(page) if not is_within(target, allowed))
    text = re.sub(r"\]\([^)\s]+\)", "]", page.read_text())
    yield from (path for path in SOURCE_PATH.findall(text) if not is_within(TOP / path, allowed))


def main():
    pages = [TOP / "README.md", *(page for folder in FOLDERS for page in (TOP / folder).rglob("*.md"))]
    sources = [source for folder in PRODUCT for source in (TOP / folder).rglob("*.[ch]")]
    missing = [(page, link) for page in pages for link in broken_links(page)]
    missing += [(file, path) for file in pages + sources for path in SOURCE_PATH.findall(file.read_text())
                if not (TOP / path).exists()]
    for file, target in missing:
        print(f"{file.relative_to(TOP)}: {target} does not exist")
    outside = [(page, target) for page in pages if is_within(page, MANUAL)
               for target in references_outside_manual(page)]
    for page, target in outside:
        print(f"{page.relative_to(TOP)}: {target} is outside the manual; move what users need here, or drop the link")
    print(f"checked {len(pages)} pages and {len(sources)} source files")
    return bool(missing or outside)


if __name__ == "__main__":
    sys.exit(main())
