"""Runs Kubernetes' API server on loopback, and calls it as its administrator."""

import contextlib
import http.client
import json
import pathlib
import ssl
import subprocess
import threading
from collections.abc import Iterator

from node_process import ClusterError, NodeProcess, wait_until

TOKEN = "secret"


class Api:
    """A client with one connection for each thread that uses it."""

    def __init__(self, port: int) -> None:
        self.port = port
        self._own = threading.local()
        # The server has signed its certificate itself.
        self._tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        self._tls.check_hostname, self._tls.verify_mode = False, ssl.CERT_NONE

    def call(self, method: str, path: str, body: object = None) -> bytes:
        """Returns the response's body. Raises ClusterError unless the call succeeds."""
        if not hasattr(self._own, "connection"):
            self._own.connection = http.client.HTTPSConnection("127.0.0.1", self.port, timeout=60, context=self._tls)
        connection: http.client.HTTPSConnection = self._own.connection
        try:
            connection.request(method, path, None if body is None else json.dumps(body).encode(),
                               {"Authorization": f"Bearer {TOKEN}", "Content-Type": "application/json"})
            response = connection.getresponse()
            content = response.read()
        except (OSError, http.client.HTTPException) as error:
            connection.close()
            raise ClusterError(f"{method} {path} failed: {error}") from error
        if response.status >= http.client.MULTIPLE_CHOICES:
            raise ClusterError(f"{method} {path} failed with status {response.status}: {content[:300]!r}")
        return content

    def has(self, path: str) -> bool:
        try:
            self.call("GET", path)
        except ClusterError:
            return False
        return True


@contextlib.contextmanager
def running(program: pathlib.Path, urls: str, port: int, folder: pathlib.Path, *more: str) -> Iterator[Api]:
    """Starts the server on the store at `urls`, and waits until it is ready."""
    key = folder / "accounts.key"
    subprocess.run(["openssl", "genrsa", "-out", key, "2048"], capture_output=True, check=True)
    (folder / "tokens").write_text(f"{TOKEN},admin,1,system:masters\n")
    options = [f"--etcd-servers={urls}", "--bind-address=127.0.0.1", f"--secure-port={port}",
               f"--cert-dir={folder}/api", f"--token-auth-file={folder}/tokens",
               "--service-cluster-ip-range=10.0.0.0/24", "--service-account-issuer=https://localhost",
               f"--service-account-key-file={key}", f"--service-account-signing-key-file={key}", *more]
    api = Api(port)
    with NodeProcess("the API server", [program, *options], folder / "api-server.log") as server:
        wait_until([server], "the API server is not ready",
                   lambda: api.has("/readyz") and api.has("/api/v1/namespaces/default"), 120, 1)
        yield api
