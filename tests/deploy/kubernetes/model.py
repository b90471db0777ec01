"""A model that needs 50 ms for each record, one at a time. It reports each record to model_load.ts."""
import json, signal, socket, threading, time
from concurrent.futures import ThreadPoolExecutor

import grpc
from conveyor import transform_pb2 as pb, transform_pb2_grpc as rpc

reports = socket.create_connection(("outside.test", 7000))
device = threading.Lock()


def score(record):
    n = json.loads(record.payload)["n"]
    reports.sendall(f"{n}\n".encode())
    time.sleep(0.05)
    record.payload = json.dumps({"n": n, "pod": socket.gethostname()}).encode()
    return dict(original_id=record.id, status=pb.TRANSFORM_STATUS_SUCCESS, output_records=[record])


class Model(rpc.TransformServiceServicer):
    def ProcessBatch(self, request, context):
        with device:
            return pb.ProcessBatchResponse(results=map(score, request.input_batch.records))


server = grpc.server(ThreadPoolExecutor(16))
rpc.add_TransformServiceServicer_to_server(Model(), server)
server.add_insecure_port("127.0.0.1:50061")
server.start()
signal.signal(signal.SIGTERM, lambda *_: server.stop(grace=30))
server.wait_for_termination()
