"""Builds a copy of a release in which each speed patch of Ratis can be turned off while the nodes run."""

import os
import pathlib
import shutil
import subprocess
import sys
import zipfile

# Patch -> (class, a text that occurs once in it, its replacement). $ stands for that text, and OFF for the switch.
EDITS = {
    "nothing": [],
    "direct-commit": [("DirectCommit", "boolean advance(RaftServerImpl member, LeaderStateImpl leader) {",
                       "$ if (OFF) return false;")],
    "direct-response": [("DirectResponse", "Thread.currentThread().equals(caller)", "OFF || $")],
    "direct-send": [("PushingAppender", "private boolean sendAtOnce() {", "$ if (OFF) return false;")],
    "apply-wakeup": [("ApplyThread", "signal.signal();", "if (!OFF) $")],
    "kept-signal": [("AwaitForSignal", "long nanos = ", "if (OFF) kept = false; $")],
    "preallocation": [
        ("SegmentedRaftLogOutputStream", "neededBytes >= UNPADDED_BYTES_MIN", "!OFF && $"),
        ("SegmentedRaftLogOutputStream", "long size = ", "var ZEROS = OFF ? bench.Switch.MEBIBYTE : this.ZEROS; $"),
    ],
    "no-jmx": [
        ("JmxRegister", "return null;", "if (OFF) java.lang.management.ManagementFactory.getPlatformMBeanServer(); $"),
    ],
    "jdk-checksum": [],
}
BITS = {patch: 1 << number for number, patch in enumerate(EDITS)}

SWITCH = """package bench;
import module java.base;
public class Switch {
    public static final ByteBuffer MEBIBYTE = ByteBuffer.allocateDirect(1 << 20);
    public static final ByteBuffer BITS;
    static {
        try (var file = FileChannel.open(Path.of(System.getProperty("java.home"), "../switches"))) {
            BITS = file.map(FileChannel.MapMode.READ_ONLY, 0, 4);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
    public static class Crc32C implements Checksum {
        final Checksum chosen = OFF ? new org.apache.ratis.util.PureJavaCrc32C() : new CRC32C();
        public void update(int value) { chosen.update(value); }
        public void update(byte[] bytes, int offset, int length) { chosen.update(bytes, offset, length); }
        public long getValue() { return chosen.getValue(); }
        public void reset() { chosen.reset(); }
    }
}
"""


def turn_off(release: pathlib.Path, *patches: str) -> None:
    """Turns these patches off, and all others on. The nodes have mapped the file."""
    with (release / "switches").open("r+b") as file:
        file.write(sum(BITS[patch] for patch in patches).to_bytes(4, "big"))


def build(root: pathlib.Path, original: pathlib.Path, release: pathlib.Path) -> None:
    """Copies a release that was built from these sources, and puts the edited classes first on its class path."""
    shutil.copytree(original, release, symlinks=True, ignore=shutil.ignore_patterns("*.aot"))
    (release / "switches").write_bytes(bytes(4))
    lib, classes = release / "lib", release / "classes"
    _switch_checksum(root, lib, classes)
    for name, text in _edited_sources(root).items():
        (classes / f"{name}.java").write_text(text, encoding="utf-8")
    jdk = subprocess.check_output([root / "scripts" / "mvn", "--java-home"], text=True).strip()
    subprocess.run([f"{jdk}/bin/javac", "-proc:none", "-d", classes, "-cp", f"{classes}:{lib}/*",
                    *classes.glob("*.java")], check=True)
    os.rename(shutil.make_archive(str(classes), "zip", classes), lib / "switches.jar")
    jars = lib / "classpath"
    jars.write_text("switches.jar\n" + jars.read_text(encoding="utf-8"), encoding="utf-8")


def _switched(code: str, patch: str) -> str:
    return code.replace("OFF", f"((bench.Switch.BITS.getInt(0) & {BITS[patch]}) != 0)")


def _edited_sources(root: pathlib.Path) -> dict[str, str]:
    sources = {"Switch": _switched(SWITCH, "jdk-checksum")}
    for patch, edits in EDITS.items():
        for name, old, new in edits:
            text = sources.get(name) or next(root.glob(f"*/src/main/java/**/{name}.java")).read_text(encoding="utf-8")
            if text.count(old) != 1:
                sys.exit(f"bench: {old!r} must occur once in {name}, but occurs {text.count(old)} times")
            sources[name] = text.replace(old, _switched(new, patch).replace("$", old))
    return sources


def _switch_checksum(root: pathlib.Path, lib: pathlib.Path, classes: pathlib.Path) -> None:
    """Ratis' log reader has no source here, so a name and its length are replaced in its constant pool."""
    with zipfile.ZipFile(root / "ratis" / "target" / "ratis" / "all.jar") as jar:
        jar.extract("org/apache/ratis/util/PureJavaCrc32C.class", classes)
    with zipfile.ZipFile(next(lib.glob("lattice-ratis-*.jar"))) as jar:
        name = "org/apache/ratis/server/raftlog/segmented/SegmentedRaftLogReader.class"
        reader = pathlib.Path(jar.extract(name, classes))
    reader.write_bytes(reader.read_bytes().replace(b"\x14java/util/zip/CRC32C", b"\x13bench/Switch$Crc32C"))
