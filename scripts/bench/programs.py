"""Builds what the benchmarks run."""

import pathlib
import subprocess
import sys


def build_tools(root, *tools: str) -> None:
    if subprocess.run([root / "scripts" / "tools" / "build", *tools], check=False).returncode != 0:
        sys.exit(f"bench: {' and '.join(tools)} are built from Go; see above for what is missing")


def installed(root: pathlib.Path, what: str) -> pathlib.Path:
    """Returns the folder with the programs of Kubernetes ("all") or of kwok, and installs them if they are missing."""
    return pathlib.Path(subprocess.check_output([root / "scripts" / "kubernetes" / "install", what], text=True).strip())


def slow_fsync(folder: pathlib.Path) -> pathlib.Path:
    """Compiles slow_fsync.c into a folder, and returns the program."""
    program = folder.resolve() / "slow_fsync"
    subprocess.run(["gcc", "-O2", "-Wall", "-Werror", "-pthread", "-o", program,
                    pathlib.Path(__file__).with_name("slow_fsync.c")], check=True)
    return program


def build(root, *tools: str) -> None:
    """The tools, and a release of Lattice unless dist/lattice is one: a quick build lacks the class cache, and would be slower."""
    build_tools(root, *tools)
    if (root / "dist" / "lattice" / "lib" / "lattice.aot").exists():
        return
    if subprocess.run([root / "scripts" / "dist"], check=False).returncode != 0:
        sys.exit("bench: there is no release of Lattice to measure; see above")
