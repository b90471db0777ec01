"""Receives traces with OpenTelemetry's own messages, and appends the names of spans to a file.

The configuration is "http", or the largest message of gRPC.
"""
import os
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from http.server import BaseHTTPRequestHandler, HTTPServer

import grpc
from opentelemetry.proto.collector.trace.v1 import trace_service_pb2 as messages
from opentelemetry.proto.collector.trace.v1 import trace_service_pb2_grpc as services


class Traces(services.TraceServiceServicer):
    def Export(self, request, context):
        scopes = [scope for resource in request.resource_spans for scope in resource.scope_spans]
        names = [span.name for scope in scopes for span in scope.spans]
        if os.path.exists("locked"):
            return context.abort(grpc.StatusCode.UNAUTHENTICATED, "wrong token")
        if os.path.exists("failures") and (failures := os.path.getsize("failures")):
            os.truncate("failures", failures - 1)
            return context.abort(grpc.StatusCode.INTERNAL, "the disk is gone")
        while any(name.startswith('{"n":-8,') for name in names):
            if not context.is_active():
                return None
            time.sleep(0.01)
        if "odd" in names:
            return context.abort(grpc.StatusCode.INTERNAL, "the exporter has crashed")
        with open("spans", "a", encoding="utf-8") as file:
            file.writelines(f"{name}\n" for name in names if name != "old")
        rejected = {"rejected_spans": names.count("old"), "error_message": "too old"}
        return messages.ExportTraceServiceResponse(partial_success=rejected if "old" in names else None)


class Handler(BaseHTTPRequestHandler):
    """Is the context of `Export`, too."""

    def do_POST(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        answer = Traces().Export(messages.ExportTraceServiceRequest.FromString(body), self)
        if answer is not None:
            self.answer(200, answer.SerializeToString())

    def abort(self, code, words):
        self.answer(401 if code == grpc.StatusCode.UNAUTHENTICATED else 500, bytes([0x12, len(words)]) + words.encode())

    def answer(self, status, body):
        self.send_response(status)
        self.send_header("Content-Type", "application/x-protobuf")
        self.send_header("Content-Length", len(body))
        self.end_headers()
        self.wfile.write(body)


with open(sys.argv[2]) as file:
    configuration = file.read()
if configuration == "http":
    HTTPServer(("127.0.0.1", int(sys.argv[1])), Handler).serve_forever()
bytes_max = int(configuration or 10_000)
server = grpc.server(ThreadPoolExecutor(1), options=[("grpc.max_receive_message_length", bytes_max)])
services.add_TraceServiceServicer_to_server(Traces(), server)
server.add_insecure_port(f"127.0.0.1:{sys.argv[1]}")
server.start()
server.wait_for_termination()
