"""Follows the Kubernetes example's Dockerfile in a chroot."""
import shutil

from release import add_micromamba, copy_tree
from support import TOP

EXAMPLE = TOP / "conf/examples/kubernetes"


def stages():
    """The text of each stage, from the word after FROM."""
    return (EXAMPLE / "Dockerfile").read_text().replace("\\\n", "").split("\nFROM ")[1:]


def build_stage(release, name, instructions, build):
    """`build` is the first stage's root file system. Without it, the release's package stands for that stage."""
    root = release.rootfs(name)
    root.copy_from(release.base)
    for line in filter(None, instructions.splitlines()[1:]):
        match line.split():
            case ["RUN", *_]:
                root.root(line.removeprefix("RUN "))
            case ["COPY", ".", target]:
                copy_tree(root.path / target.lstrip("/"))
            case ["COPY", "--from=mambaorg/micromamba:2", "/bin/micromamba", "/usr/bin/"]:
                add_micromamba(root)
            case ["COPY", "--from=build", pattern, target]:
                package, = build.path.glob(pattern.lstrip("/")) if build else [release.package]
                shutil.copy(package, root.path / target.lstrip("/"))
            case words:
                assert words[0] == "ENTRYPOINT", f"this test does not know: {line}"
    return root
