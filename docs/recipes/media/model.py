"""A transform that gets the path of a file, and returns what a model says about the file.

pip install grpcio-tools
python model.py 127.0.0.1:50061
"""
import json
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import grpc
from conveyor import transform_pb2 as pb, transform_pb2_grpc as rpc

FOLDER = Path("media").resolve()


def describe(content):
    """Call your model here. Raise ValueError for a file that it cannot decode."""
    return {"bytes": len(content)}


def read(path):
    file = Path(path).resolve()
    if not file.is_relative_to(FOLDER):
        raise ValueError(f"{path} is not in {FOLDER}")
    return file.read_bytes()


def process(record):
    try:
        path = record.payload.decode()
        description = describe(read(path))
    except (FileNotFoundError, ValueError) as error:
        # No retry can help, so the record becomes a dead letter at once.
        return dict(original_id=record.id, status=pb.TRANSFORM_STATUS_ERROR, error_message=str(error), record_at_fault=True)
    record.payload = json.dumps({"path": path, **description}).encode()
    return dict(original_id=record.id, status=pb.TRANSFORM_STATUS_SUCCESS, output_records=[record])


class Model(rpc.TransformServiceServicer):
    def ProcessBatch(self, request, context):
        return pb.ProcessBatchResponse(results=[process(record) for record in request.input_batch.records])


server = grpc.server(ThreadPoolExecutor())
rpc.add_TransformServiceServicer_to_server(Model(), server)
server.add_insecure_port(sys.argv[1])
server.start()
server.wait_for_termination()
