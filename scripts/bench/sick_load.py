"""Clients that send puts and linearizable gets to all members at random moments, whether or not they get responses."""

import asyncio
import dataclasses
import itertools
import json
import pathlib
import random
import ssl
import time
from collections.abc import Sequence

from sick_cluster import CLIENT_PORT, Member

TIMEOUT_SECONDS = 2
LATE_SECONDS = 0.1
BODIES = {"put": json.dumps({"key": "YQ==", "value": "eHh4" * 100}), "range": json.dumps({"key": "YQ=="})}


@dataclasses.dataclass(frozen=True)
class Request:
    member: Member
    method: str
    succeeded: bool
    began: float
    ended: float


class Clients:
    """Calls the JSON gateway, and reuses its connections."""

    def __init__(self, members: Sequence[Member], tls: pathlib.Path | None) -> None:
        self._idle: dict[Member, list[tuple[asyncio.StreamReader, asyncio.StreamWriter]]] = {m: [] for m in members}
        self._tls = None
        if tls:
            self._tls = ssl.create_default_context(cafile=tls / "ca.crt")
            self._tls.load_cert_chain(tls / "client.crt", tls / "client.key")

    async def call(self, member: Member, path: str, body: str) -> bytes | None:
        """Returns the body of a successful response, or None."""
        idle, writer = self._idle[member], None
        try:
            async with asyncio.timeout(TIMEOUT_SECONDS):
                reader, writer = idle.pop() if idle else await asyncio.open_connection(
                    member.host.address, CLIENT_PORT, ssl=self._tls)
                request = f"POST /v3/{path} HTTP/1.1\r\nHost: x\r\nContent-Length: {len(body)}\r\n\r\n{body}"
                writer.write(request.encode())
                head = (await reader.readuntil(b"\r\n\r\n")).lower()
                if head.split()[1] == b"200":
                    text = await reader.readexactly(int(head.split(b"content-length:")[1].split()[0]))
                    idle.append((reader, writer))
                    writer = None
                    return text
                return None
        except (OSError, EOFError):
            return None
        finally:
            if writer:
                writer.close()

    async def _request(self, member: Member, method: str) -> Request:
        began = time.monotonic()
        response = await self.call(member, f"kv/{method}", BODIES[method])
        return Request(member, method, response is not None, began, time.monotonic())

    async def load(self, seconds: float, per_second: int = 120) -> list[Request]:
        requests, due, end = [], time.monotonic(), time.monotonic() + seconds
        while (due := due + random.expovariate(per_second)) < end:
            await asyncio.sleep(due - time.monotonic())
            requests.append(asyncio.create_task(self._request(random.choice([*self._idle]), random.choice([*BODIES]))))
        return await asyncio.gather(*requests)


def late_percent(requests: Sequence[Request]) -> float:
    return 100 * sum(not r.succeeded or r.ended - r.began > LATE_SECONDS for r in requests) / len(requests)


def failed_percent(requests: Sequence[Request]) -> float:
    return 100 * sum(not r.succeeded for r in requests) / len(requests)


def write_pause(requests: Sequence[Request]) -> float:
    """Returns the longest time without a successful put."""
    written = [r.ended for r in requests if r.method == "put" and r.succeeded]
    return max(b - a for a, b in itertools.pairwise(sorted([requests[0].began, *written, requests[-1].began])))
