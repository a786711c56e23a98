"""An HTTP relay that lists users as RabbitMQ 4.4 does: without their hashes.

It prints its port, and appends each request to the file `requests`. The word
in the file `definitions` says what becomes of the broker's definitions: whole,
denied, failing, cut, no-users, no-hashes or empty-hashes.
"""

import base64
import http.server
import json
import pathlib

from harness import broker


def hide_hashes(listed):
    for user in listed if isinstance(listed, list) else [listed]:
        if "password_hash" in user:
            user["has_password"] = bool(user.pop("password_hash"))
    return json.dumps(listed).encode()


def change_definitions(body):
    """Return the status and the body of the answer."""
    fault = pathlib.Path("definitions").read_text(encoding="ascii").strip()
    document = json.loads(body)
    if fault == "denied":
        return 401, b'{"error":"not_authorised","reason":"Not administrator user"}'
    if fault == "failing":
        return 500, b'{"error":"Internal Server Error","reason":"timeout"}'
    if fault == "cut":
        return 200, body[:body.index(b'"password_hash"') + 30]
    if fault == "no-users":
        document["users"] = []
    for user in document["users"]:
        if fault == "no-hashes":
            del user["password_hash"]
        elif fault == "empty-hashes":
            user["password_hash"] = ""
    return 200, json.dumps(document).encode()


class Handler(http.server.BaseHTTPRequestHandler):
    def log_message(self, *_):
        with open("requests", "a", encoding="utf-8") as log:
            print(self.command, self.path, file=log)

    def do_GET(self):
        sent = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        login = base64.b64decode(self.headers["Authorization"].removeprefix("Basic ")).decode()
        status, body = broker.request(self.command, self.path.removeprefix("/api/"),
                                      json.loads(sent or "null"), 1, login)
        if status == 200 and self.path.startswith("/api/users"):
            body = hide_hashes(json.loads(body))
        elif status == 200 and self.path == "/api/definitions":
            status, body = change_definitions(body)
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_PUT = do_POST = do_DELETE = do_GET


if __name__ == "__main__":
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        print(server.server_port, flush=True)
        server.serve_forever()
