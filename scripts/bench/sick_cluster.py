"""Members that take etcd's options, each on a host of its own, and the faults that make them sick."""

import asyncio
import os
import pathlib
import signal
from collections.abc import Sequence

import namespaces
from node_process import NodeProcess

CLIENT_PORT = 2379
PEER_PORT = 2380
FOREVER_MS = 10**9


def url(host: namespaces.Host, port: int, tls: pathlib.Path | None) -> str:
    return f"{'https' if tls else 'http'}://{host.address}:{port}"


class Member:
    """A running member. `tls` is the folder with the certificates for both ports."""

    def __init__(self, number: int, hosts: Sequence[namespaces.Host], slow_fsync: pathlib.Path, program: pathlib.Path,
                 folder: pathlib.Path, tls: pathlib.Path | None) -> None:
        self.host = hosts[number]
        self.url = url(self.host, CLIENT_PORT, tls)
        name, peer = f"m{number}", url(self.host, PEER_PORT, tls)
        self._delay = folder / f"{name}.delay"
        self._killed = False
        cluster = ",".join(f"m{i}={url(host, PEER_PORT, tls)}" for i, host in enumerate(hosts))
        options = [f"--name={name}", f"--data-dir={folder / name}", f"--initial-cluster={cluster}",
                   f"--listen-client-urls={self.url}", f"--advertise-client-urls={self.url}",
                   f"--listen-peer-urls={peer}", f"--initial-advertise-peer-urls={peer}"]
        for port in ("", "peer-") if tls else ():
            options += [f"--{port}cert-file={tls}/server.crt", f"--{port}key-file={tls}/server.key",
                        f"--{port}trusted-ca-file={tls}/ca.crt", f"--{port}client-cert-auth"]
        self.process = NodeProcess(name, [*self.host.prefix, slow_fsync, self._delay, program, *options],
                                   folder / f"{name}.log", own_session=True)

    def delay_fsyncs(self, ms: int) -> None:
        self._delay.write_text(str(ms))

    def signal(self, number: signal.Signals) -> None:
        os.kill(self.process.pid(), number)

    def kill(self) -> None:
        self._killed = True
        self.process.kill()

    def heal(self) -> None:
        self.delay_fsyncs(0)
        self.host.drop_packets_to([])
        if self._killed:
            self._killed = False
            self.process.start()
        self.signal(signal.SIGCONT)


async def slow(members: Sequence[Member], ms: int) -> None:
    for member in members:
        member.delay_fsyncs(ms)


async def stall(members: Sequence[Member]) -> None:
    """Lets the disks hang for 2 s in every 5."""
    while True:
        await slow(members, FOREVER_MS)
        await asyncio.sleep(2)
        await slow(members, 0)
        await asyncio.sleep(3)


async def starve(members: Sequence[Member]) -> None:
    """Lets the processes run for a fifth of the time."""
    while True:
        for number, seconds in ((signal.SIGSTOP, 0.2), (signal.SIGCONT, 0.05)):
            for member in members:
                member.signal(number)
            await asyncio.sleep(seconds)


async def cut(members: Sequence[Member], leader: Member) -> None:
    leader.host.drop_packets_to([member.host for member in members])
    for member in members:
        member.host.drop_packets_to([leader.host])


async def kill(members: Sequence[Member]) -> None:
    await asyncio.gather(*(asyncio.to_thread(member.kill) for member in members))
