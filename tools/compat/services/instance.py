"""An instance of the service "web" that responds with its ID: instance.py ID MEMBER_URL..."""

import json
import sys
import threading
import time
from http.client import HTTPException
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.request import Request, urlopen

ID, *MEMBERS = sys.argv[1:]


class Handler(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.send_response(200)
        self.send_header("Content-Type", "text/plain")
        self.end_headers()
        self.wfile.write(b"example 1\n" if self.path == "/metrics" else f"{ID}\n".encode())

    def log_message(self, *_: object) -> None:
        pass


def put(target: str, body: bytes, headers: dict[str, str]) -> bytes:
    """Tries the members in turn until one succeeds."""
    while True:
        for member in MEMBERS:
            try:
                with urlopen(Request(member + target, body, headers, method="PUT"), timeout=3) as response:
                    return bytes(response.read())
            except (OSError, HTTPException):
                time.sleep(0.1)


server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
threading.Thread(target=server.serve_forever, daemon=True).start()
registration = json.dumps({"port": server.server_port, "ttl": "15s", "metadata": {"app.tier": "front"}})
session = json.loads(put(f"/services/web/{ID}", registration.encode(), {}))["session"]
while True:
    time.sleep(2)
    put(f"/sessions/{session['id']}", b"", {"Quorate-Session": session["token"]})
