"""Puts the HTTP interface of ClickHouse in front of chdb, which is its engine as a library."""
import sys
from http.server import BaseHTTPRequestHandler, HTTPServer
from urllib.parse import parse_qsl, urlsplit

from chdb.session import Session

session = Session("data")


def run(settings, body):
    query = settings.pop("query", "")
    settings.pop("wait_end_of_query", None)
    params = {name[6:]: settings.pop(name) for name in list(settings) if name.startswith("param_")}
    for name, value in settings.items():
        session.query(f"SET {name} = '{value}'")
    return session.query(f"{query}\n{body}", "TSV", params=params).bytes()


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        if "Content-Length" not in self.headers:
            return self.send_error(411)
        body = self.rfile.read(int(self.headers["Content-Length"])).decode()
        try:
            status, answer = 200, run(dict(parse_qsl(urlsplit(self.path).query)), body)
        except Exception as error:
            status, answer = 500, str(error).encode()
        self.send_response(status)
        self.send_header("Content-Length", len(answer))
        self.end_headers()
        self.wfile.write(answer)


HTTPServer(("127.0.0.1", int(sys.argv[1])), Handler).serve_forever()
