"""Puts the HTTP interface of ClickHouse in front of chdb, which is its engine as a library."""
import gzip
import re
import sys
from http.server import BaseHTTPRequestHandler, HTTPServer
from urllib.parse import parse_qsl, urlsplit

from chdb.session import Session

session = Session("data")

# The statuses that the server gives its errors. All others get 500.
statuses = {
    400: "CANNOT_PARSE_.*|INCORRECT_DATA|SYNTAX_ERROR|TYPE_MISMATCH|BAD_ARGUMENTS",
    403: "ACCESS_DENIED|AUTHENTICATION_FAILED",
    404: "UNKNOWN_(TABLE|DATABASE|FUNCTION|IDENTIFIER|SETTING|TYPE)",
    501: "NOT_IMPLEMENTED",
}


def run(settings, body):
    query = settings.pop("query", "")
    settings.pop("wait_end_of_query", None)
    params = {name[6:]: settings.pop(name) for name in list(settings) if name.startswith("param_")}
    changed = []
    try:
        if settings:
            session.query("SET " + ", ".join(f"{name} = '{value}'" for name, value in settings.items()))
            changed = list(settings)
        return session.query(f"{query}\n{body}", "TSV", params=params).bytes()
    finally:
        # A setting holds for one request.
        if changed:
            session.query("SET " + ", ".join(f"{name} = DEFAULT" for name in changed))


def status_of(error):
    name = ["", *re.findall(r"\(([A-Z][A-Z\d_]+)\)", error)][-1]
    return next((status for status, names in statuses.items() if re.fullmatch(names, name)), 500)


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        if "Content-Length" not in self.headers:
            return self.send_error(411)
        body = self.rfile.read(int(self.headers["Content-Length"]))
        if self.headers["Content-Encoding"] == "gzip":
            body = gzip.decompress(body)
        try:
            status, answer = 200, run(dict(parse_qsl(urlsplit(self.path).query)), body.decode())
        except Exception as error:
            status, answer = status_of(str(error)), str(error).encode()
        self.send_response(status)
        self.send_header("X-ClickHouse-Server-Display-Name", "chdb")
        if code := status != 200 and re.match(rb"Code: (\d+)", answer):
            self.send_header("X-ClickHouse-Exception-Code", code[1].decode())
        self.send_header("Content-Length", len(answer))
        self.end_headers()
        self.wfile.write(answer)


# Several requests of a mirror wait for their turn.
HTTPServer.request_queue_size = 128
HTTPServer(("127.0.0.1", int(sys.argv[1])), Handler).serve_forever()
