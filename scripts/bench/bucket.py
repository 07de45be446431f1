"""A bucket in memory that delays each request. It has as much of S3 as small objects need, and checks no signature."""

import collections
import hashlib
import http.server
import sys
import threading
import time
import urllib.parse

NAME = "bucket"
PAGE_NAMES = 1000


class Bucket(http.server.ThreadingHTTPServer):
    """Serves on loopback until the process ends."""

    request_queue_size = 1024

    def __init__(self, delay_seconds: float) -> None:
        super().__init__(("127.0.0.1", 0), _Request)
        self.endpoint = f"http://127.0.0.1:{self.server_port}"
        self.delay_seconds = delay_seconds
        self.objects: dict[str, bytes] = {}
        # The keys and folders that are directly in each folder.
        self.folders: dict[str, set[str]] = collections.defaultdict(set)
        # The key of each upload, and the monotonic time of its end.
        self.uploads: list[tuple[str, float]] = []
        # The next download of such a key breaks off, and all requests then fail for so many seconds.
        self.outages: dict[str, float] = {}
        self.failing_until = 0.0
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def put(self, key: str, content: bytes) -> None:
        self.objects[key] = content
        while key:
            folder = _folder_of(key.removesuffix("/"))
            self.folders[folder].add(key)
            key = folder

    def handle_error(self, request: object, client_address: object) -> None:
        # Clients hang up when they have read enough, and when they end.
        if not isinstance(sys.exc_info()[1], ConnectionError):
            sys.excepthook(*sys.exc_info())


def _folder_of(key: str) -> str:
    return key[:key.rfind("/") + 1]


class _Request(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: Bucket

    def log_message(self, format: str, *args: object) -> None:
        """Logs nothing."""

    def _serve(self) -> None:
        bucket, url = self.server, urllib.parse.urlsplit(self.path)
        key = urllib.parse.unquote(url.path)[len(f"/{NAME}/"):]
        query = dict(urllib.parse.parse_qsl(url.query, keep_blank_values=True))
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        time.sleep(bucket.delay_seconds)
        if time.monotonic() < bucket.failing_until:
            self._respond(500, b"<Error><Code>InternalError</Code></Error>")
        elif self.command == "PUT":
            bucket.put(key, body)
            bucket.uploads.append((key, time.monotonic()))
            self._respond(200, b"", {"ETag": f'"{hashlib.md5(body).hexdigest()}"'})
        elif self.command == "DELETE":
            bucket.folders[_folder_of(key)].discard(key)
            bucket.objects.pop(key, None)
            self._respond(204, b"")
        elif "uploads" in query:
            self._respond(200, b"<ListMultipartUploadsResult/>")
        elif not key:
            self._list(query.get("prefix", ""), query.get("continuation-token") or query.get("start-after", ""))
        else:
            self._get(key)

    do_GET = do_PUT = do_DELETE = _serve

    def _get(self, key: str) -> None:
        content = self.server.objects.get(key)
        if content is None:
            self._respond(404, b"<Error><Code>NoSuchKey</Code></Error>")
        elif key in self.server.outages:
            self.server.failing_until = time.monotonic() + self.server.outages.pop(key)
            self._respond(200, content[:len(content) // 2], {"Content-Length": str(len(content))})
            self.close_connection = True
        elif "Range" in self.headers:
            first = int(self.headers["Range"].removeprefix("bytes=").removesuffix("-"))
            self._respond(206, content[first:], {"Content-Range": f"bytes {first}-{len(content) - 1}/{len(content)}"})
        else:
            self._respond(200, content)

    def _list(self, prefix: str, after: str) -> None:
        keys = [key for key in sorted(self.server.folders[_folder_of(prefix)])
                if key.startswith(prefix) and key > after]
        rows = [f"<CommonPrefixes><Prefix>{key}</Prefix></CommonPrefixes>" if key.endswith("/") else
                f"<Contents><Key>{key}</Key><Size>{len(self.server.objects.get(key, b''))}</Size></Contents>"
                for key in keys[:PAGE_NAMES]]
        if len(keys) > PAGE_NAMES:
            rows.append("<IsTruncated>true</IsTruncated>"
                        f"<NextContinuationToken>{keys[PAGE_NAMES - 1]}</NextContinuationToken>")
        self._respond(200, f"<ListBucketResult><Name>{NAME}</Name>{''.join(rows)}</ListBucketResult>".encode())

    def _respond(self, status: int, body: bytes, headers: dict[str, str] | None = None) -> None:
        self.send_response(status)
        for name, value in {"Content-Length": str(len(body)), **(headers or {})}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)
