"""Appends each record to a file, as a line of JSON.

python sink.py 127.0.0.1:50063 wet.jsonl
"""
import json
import os
import sys
import threading
from concurrent.futures import ThreadPoolExecutor

import grpc
from listening import listen
from conveyor import sink_pb2 as pb, sink_pb2_grpc as rpc


def line_of(record):
    payload = record.payload.decode(errors="backslashreplace")
    return json.dumps({"metadata": dict(record.metadata), "payload": payload}) + "\n"


class Sink(rpc.SinkServiceServicer):
    def __init__(self, path):
        self.lock = threading.Lock()
        self.file = open(path, "a+b")
        # A crash can leave half a line. The router sends its record again.
        self.file.seek(0)
        self.file.truncate(sum(len(line) for line in self.file if line.endswith(b"\n")))

    def WriteBatch(self, request, context):
        records = request.batch.records
        # The answer acks the records at their source, so they must be on disk first.
        with self.lock:
            self.file.write("".join(map(line_of, records)).encode())
            self.file.flush()
            os.fsync(self.file.fileno())
        return pb.WriteBatchResponse(
            batch_id=request.batch.batch_id,
            status=pb.WRITE_STATUS_SUCCESS,
            results=[pb.RecordWriteResult(record_id=r.id, success=True) for r in records],
        )


# By default, gRPC refuses a message above 4 MiB. The router sends up to 64 MiB.
server = grpc.server(ThreadPoolExecutor(), options=[("grpc.max_receive_message_length", 64 << 20)])
rpc.add_SinkServiceServicer_to_server(Sink(sys.argv[2]), server)
listen(server, sys.argv[1])
server.start()
server.wait_for_termination()
