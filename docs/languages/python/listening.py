"""Opens the port of a service. Beyond loopback, ./access must be the folder access/services."""
from pathlib import Path

import grpc


def listen(server, address):
    if address.startswith(("127.", "localhost:", "[::1]:", "unix:")):
        server.add_insecure_port(address)
        return
    key, cert, ca = (Path(f"access/{name}.pem").read_bytes() for name in ("key", "cert", "ca"))
    # Routers, sidecars and the operator have a client's certificate of this authority.
    credentials = grpc.ssl_server_credentials([(key, cert)], ca, require_client_auth=True)
    server.add_secure_port(address, credentials)
