#!/usr/bin/env python3
"""bundle.py SDK TREE SOURCE_ARCHIVE: add the libraries that TREE's programs need, with their licences.

Each library gets a private name, such as libwitan-uv.so.1. A user's LD_LIBRARY_PATH then cannot replace it, and
the host's NSS modules and libpmix do not get it in place of a library that they ask for. SOURCE_ARCHIVE is the
name that LIBRARIES.md gives for the sources.
"""
import json
import re
import shutil
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path

import sources

OLDEST_GLIBC = (2, 28)
GLIBC = {"ld-linux-x86-64.so.2", "libc.so.6", "libdl.so.2", "libm.so.6", "libpthread.so.0", "librt.so.1",
         "libresolv.so.2", "libutil.so.1"}
# witan-files opens this when it needs it. make-dist compiles the private name in.
OPENED_AT_RUN_TIME = {"libarchive.so.13"}
# The source package and the licence of each library that make-sdk takes from Debian.
FROM_DEBIAN = {"libarchive.so.13": ("libarchive", "BSD-2-Clause"), "libcurl.so.4": ("curl", "curl"),
               "libcsv.so.3": ("libcsv", "LGPL-2.1-or-later"), "libinih.so.1": ("libinih", "BSD-3-Clause")}
# conda-forge's record of these contradicts their own headers and licence files.
CORRECTED_LICENCES = {"libidn2": "GPL-2.0-or-later OR LGPL-3.0-or-later", "p11-kit": "BSD-3-Clause"}
INTRODUCTION = """\
# Bundled libraries

witan uses these libraries, in `lib/witan`. `licenses/` has their licences, and for those from conda-forge the recipe,
with the address and checksum of the source and all patches. Debian's are its source packages of the given version.
Each was stripped, and its name, dependency names and search path were changed with patchelf.

Where there is a choice, witan uses a library under the LGPL. You may replace any file with your own compatible build.

| File | Package | Version | Licence | From |
|---|---|---|---|---|
"""
SOURCES_INTRODUCTION = """
## Sources

`{}` has the source of each library under the LGPL, with the recipe and patches
that built it. Get it where you got this archive or RPM; whoever passes those on must supply it too.
The source of libcsv is in `licenses/libcsv` instead.

| Package | Origin of the source | SHA-256 |
|---|---|---|
"""


@dataclass
class Package:
    name: str
    version: str
    licence: str
    origin: str
    licence_files: Path
    recipe: Path | None = None


def run(*command: str | Path) -> str:
    return subprocess.check_output(command, text=True)


def private_name(soname: str) -> str:
    return "libwitan-" + soname.removeprefix("lib")


def check_glibc(file: Path) -> None:
    for version in re.findall(r"\bGLIBC_([\w.]+)", run("readelf", "--version-info", "--wide", file)):
        if not version[0].isdigit() or tuple(map(int, version.split("."))) > OLDEST_GLIBC:
            sys.exit(f"{file} needs GLIBC_{version}; choose a build for an older glibc")


def relocate(file: Path, search_path: str) -> set[str]:
    """Make `file` load bundled libraries, and return their original names."""
    check_glibc(file)
    needed = set(run("patchelf", "--print-needed", file).split()) - GLIBC
    run("strip", "--strip-unneeded", file)
    run("patchelf", "--set-rpath", search_path, file)
    for soname in sorted(needed):
        run("patchelf", "--replace-needed", soname, private_name(soname), file)
    return needed


def find_package(sdk: Path, soname: str) -> Package:
    if soname in FROM_DEBIAN:
        name, licence = FROM_DEBIAN[soname]
        directory = sdk / "debian" / name
        return Package(name, (directory / "version").read_text().strip(), licence, "Debian", directory)
    for path in sdk.glob("conda-meta/*.json"):
        record = json.loads(path.read_text())
        if f"lib/{soname}" in record["files"]:
            licence = CORRECTED_LICENCES.get(record["name"], record["license"])
            info = path.with_suffix("")
            return Package(record["name"], record["version"], licence, "conda-forge", info / "licenses",
                           info / "recipe")
    sys.exit(f"no package in {sdk} has {soname}; add it to conf/dist/conda-packages")


def copy_libraries(sdk: Path, tree: Path) -> dict[str, Package]:
    needed = set(OPENED_AT_RUN_TIME)
    copied: dict[str, Package] = {}
    for program in tree.glob("bin/*"):
        needed |= relocate(program, "$ORIGIN/../lib/witan")
    while missing := needed - copied.keys():
        soname = min(missing)
        copied[soname] = find_package(sdk, soname)
        library = tree / "lib/witan" / private_name(soname)
        shutil.copyfile(sdk / "lib" / soname, library)
        library.chmod(0o755)
        needed |= relocate(library, "$ORIGIN")
        run("patchelf", "--set-soname", library.name, library)
    return copied


def find_sources(libraries: dict[str, Package]) -> list[sources.Source]:
    """Those that a distributor must supply."""
    found = []
    for name, package in sorted({package.name: package for package in libraries.values()}.items()):
        includes_source = any(package.licence_files.glob("*.dsc"))
        if "GPL" in package.licence and not includes_source:
            if package.recipe is None:
                sys.exit(f"{name} is under the {package.licence}, but has no recipe that names its source")
            found += sources.read_recipe(name, package.recipe)
    return found


def write_notices(libraries: dict[str, Package], docs: Path, source_archive: str) -> None:
    text = INTRODUCTION
    for file, package in sorted(libraries.items()):
        cells = file, package.name, package.version, package.licence, package.origin
        text += f"| {' | '.join(cells)} |\n"
        directory = docs / "licenses" / package.name
        shutil.copytree(package.licence_files, directory, dirs_exist_ok=True, copy_function=shutil.copyfile)
        if package.recipe:
            run("tar", "-czf", directory / "recipe.tar.gz", "--sort=name", "--owner=0", "--group=0", "--mtime=@0",
                "-C", package.recipe.parent, package.recipe.name)
    # Several packages have only one of the texts that their licence refers to.
    for name in "GPL-2", "GPL-3", "LGPL-2.1", "LGPL-3":
        shutil.copyfile(f"/usr/share/common-licenses/{name}", docs / "licenses" / name)
    needed = find_sources(libraries)
    sources.write_list(needed, docs)
    text += SOURCES_INTRODUCTION.format(source_archive)
    for source in needed:
        text += f"| {source.package} | {source.urls[0]} | {source.sha256} |\n"
    (docs / "LIBRARIES.md").write_text(text)


def main(sdk: Path, tree: Path, source_archive: str) -> None:
    libraries = {private_name(soname): package for soname, package in copy_libraries(sdk, tree).items()}
    libraries["(inline functions only)"] = find_package(sdk, "libmsgpack-c.so")
    write_notices(libraries, tree / "share/doc/witan", source_archive)


if __name__ == "__main__":
    main(Path(sys.argv[1]), Path(sys.argv[2]), sys.argv[3])
