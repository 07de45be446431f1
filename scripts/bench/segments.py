"""Continues a real backup with generated segments, in the format of docs/backup-format.md."""

import gzip
import hashlib
import random
from collections.abc import Iterator

KEYS = 1000
PUTS = 20
VALUE_BYTES = 500
# Kubernetes compacts every five minutes, which is 30 segments.
COMPACTION_SEGMENTS = 30
HASH_BYTES = 32


def following(path: str, content: bytes, count: int) -> Iterator[tuple[str, bytes]]:
    """Yields the paths and the contents of segments that follow a given, unencrypted one."""
    folder, _, name = path.rpartition("/")
    _, sequence, _, last, ending = name.split("-", 4)
    start = int(last) + 1
    plain = gzip.decompress(content)
    header, digest = _first_message(plain), plain[-HASH_BYTES:]
    values = random.Random(1)
    for number in range(count):
        first, end = start + number * PUTS, start + (number + 1) * PUTS - 1
        predecessor, name = name, f"log-{int(sequence) + number + 1:012}-{first}-{end}-{ending}"
        # Of a field that occurs twice, the later value counts.
        messages = [header + _message({2: f"{folder}/{name}".encode(), 4: predecessor.encode(), 5: digest})]
        for revision in range(first, end + 1):
            overwrites, key = divmod(revision - start, KEYS)
            change = _message({1: revision, 3: b"generated/%d" % key, 5: values.randbytes(VALUE_BYTES),
                               6: start + key, 7: overwrites + 1})
            messages.append(_message({1: change}))
        messages.append(_message({5: _message({1: end, 2: first - number % COMPACTION_SEGMENTS * PUTS})}))
        plain = b"".join(_varint(len(message)) + message for message in messages)
        digest = hashlib.sha256(plain).digest()
        yield f"{folder}/{name}", gzip.compress(plain + digest, 1)


def revision_of(path: str) -> int:
    """Returns the last revision of a segment."""
    return int(path.split("-")[-3])


def _first_message(plain: bytes) -> bytes:
    start = 1 + next(index for index, byte in enumerate(plain) if byte < 0x80)
    return plain[start:start + sum((byte & 0x7f) << 7 * index for index, byte in enumerate(plain[:start]))]


def _message(fields: dict[int, int | bytes]) -> bytes:
    return b"".join(_varint(number << 3) + _varint(value) if isinstance(value, int) else
                    _varint(number << 3 | 2) + _varint(len(value)) + value for number, value in fields.items())


def _varint(value: int) -> bytes:
    return bytes([value]) if value < 0x80 else bytes([value & 0x7f | 0x80]) + _varint(value >> 7)
