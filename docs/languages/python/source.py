"""Serves the lines of a file. The number of a line is its sequence number.

python source.py 127.0.0.1:50060 days.jsonl
"""
import sys
from concurrent.futures import ThreadPoolExecutor

import grpc
from listening import listen
from conveyor import common_pb2 as common, source_pb2_grpc as rpc

# A batch must fit into a message, so long lines end it early.
BATCH_BYTES = 1 << 20


class Source(rpc.SourceServiceServicer):
    def __init__(self, path):
        self.path = path

    def PullRecords(self, request, context):
        # The router stores the position, and says where to go on.
        start = next((at.next_sequence for at in request.start if at.partition == 0), 1)
        size = min(request.max_batch_records or 100, 100)
        batch = common.RecordBatch()
        batch_bytes = 0
        with open(self.path, "rb") as lines:
            for number, line in enumerate(lines, 1):
                if number < start:
                    continue
                is_full = len(batch.records) == size or batch_bytes + len(line) > BATCH_BYTES
                if batch.records and is_full:
                    yield batch
                    batch = common.RecordBatch()
                    batch_bytes = 0
                batch.records.add(
                    id=common.RecordId(source_id=request.source_id, sequence_number=number),
                    payload=line.rstrip(b"\r\n"),
                )
                batch_bytes += len(line)
        if batch.records:
            yield batch


server = grpc.server(ThreadPoolExecutor())
rpc.add_SourceServiceServicer_to_server(Source(sys.argv[2]), server)
listen(server, sys.argv[1])
server.start()
server.wait_for_termination()
