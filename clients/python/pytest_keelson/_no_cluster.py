"""The server that an isolated process reaches while no cluster runs.

An empty kubeconfig would not do: loading it fails the import of many operators, and kubectl then tries localhost:8080.
"""

import json
import threading
from http.server import BaseHTTPRequestHandler
from socketserver import ThreadingTCPServer

MESSAGE = (
    "This client was configured while no test cluster was running. "
    "Request the fixture keelson, and create the client inside the test"
)
MAX_BODY_BYTES = 4 * 1024 * 1024


class _Rejection(BaseHTTPRequestHandler):
    timeout = 10

    def do_GET(self) -> None:
        # Closing a connection with unread data would reset it.
        self.rfile.read(min(int(self.headers.get("Content-Length", 0)), MAX_BODY_BYTES))
        body = MESSAGE.encode()
        # Clients do not retry this code, and kubectl's discovery shows a message only if it is plain text.
        self.send_response(403)
        self.send_header("Content-Type", "text/plain")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_POST = do_PUT = do_PATCH = do_DELETE = do_GET

    def log_message(self, format: str, *args: object) -> None:
        pass


class NoCluster:
    """Rejects all requests on a free port of 127.0.0.1 until this process exits."""

    def __init__(self) -> None:
        server = ThreadingTCPServer(("127.0.0.1", 0), _Rejection)
        server.daemon_threads = True
        threading.Thread(target=server.serve_forever, name="keelson-no-cluster", daemon=True).start()
        self.url = f"http://127.0.0.1:{server.server_address[1]}"
        name = "no-keelson-cluster"
        kubeconfig = {
            "apiVersion": "v1",
            "kind": "Config",
            "clusters": [{"name": name, "cluster": {"server": self.url}}],
            "users": [{"name": name, "user": {"token": "none"}}],
            "contexts": [{"name": name, "context": {"cluster": name, "user": name}}],
            "current-context": name,
        }
        self.kubeconfig = json.dumps(kubeconfig).encode()
