"""Pushes each line of its input as a fresh event. Several copies can run at once.

echo hello | python producer.py 127.0.0.1:50051 people
"""
import sys, time, uuid

import grpc
from conveyor import source_pb2 as pb, source_pb2_grpc as rpc

Code = grpc.StatusCode
TEMPORARY = (Code.UNAVAILABLE, Code.DEADLINE_EXCEEDED, Code.FAILED_PRECONDITION)


def push(router, source_id, payload):
    """Returns when the event is settled. Each attempt has the same key."""
    event = pb.FreshEvent(payload=payload, idempotency_key=str(uuid.uuid4()))
    while True:
        try:
            return router.Push(pb.PushEventsRequest(source_id=source_id, events=[event]), timeout=30)
        except grpc.RpcError as error:
            if error.code() not in TEMPORARY:
                raise
            print("pushing again:", error.details(), file=sys.stderr)
            time.sleep(1)


if __name__ == "__main__":
    router = rpc.SourceRouterStub(grpc.insecure_channel(sys.argv[1]))
    for line in sys.stdin.buffer:
        push(router, sys.argv[2], line.rstrip(b"\r\n"))
