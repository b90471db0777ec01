"""Pushes each line of its input as a fresh event. Several copies can run at once.

echo hello | python producer.py 10.0.0.1:50051,10.0.0.2:50051 people
"""
import sys, time, uuid
from collections import deque

import grpc
from conveyor import source_pb2 as pb, source_pb2_grpc as rpc

Code = grpc.StatusCode
TEMPORARY = (Code.UNAVAILABLE, Code.DEADLINE_EXCEEDED, Code.FAILED_PRECONDITION)
# A dead machine closes no connection. Only a ping without an answer shows that it is gone.
KEEPALIVE = [
    ("grpc.keepalive_time_ms", 10_000),
    ("grpc.keepalive_timeout_ms", 10_000),
    ("grpc.http2.ping_timeout_ms", 10_000),
    ("grpc.http2.max_pings_without_data", 0),
]


def push(routers, source_id, payload):
    """Returns when the event is settled. Each attempt has the same key."""
    event = pb.FreshEvent(payload=payload, idempotency_key=str(uuid.uuid4()))
    while True:
        try:
            return routers[0].Push(pb.PushEventsRequest(source_id=source_id, events=[event]), timeout=30)
        except grpc.RpcError as error:
            if error.code() not in TEMPORARY:
                raise
            # After a timeout, the router still has the event, and joins the next attempt to it.
            if error.code() == Code.UNAVAILABLE:
                routers.rotate(-1)
            print("pushing again:", error.details(), file=sys.stderr)
            time.sleep(1)


if __name__ == "__main__":
    routers = deque(
        rpc.SourceRouterStub(grpc.insecure_channel(address, KEEPALIVE)) for address in sys.argv[1].split(",")
    )
    for line in sys.stdin.buffer:
        push(routers, sys.argv[2], line.rstrip(b"\r\n"))
