"""A sink that appends JSON records to an Iceberg table. Each call is one commit, and is answered after it.

python sink.py 127.0.0.1:50062
"""
import logging
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor, wait

import grpc
from conveyor import sink_pb2 as pb, sink_pb2_grpc as rpc

from table import Appender

SHARE_OF_TIMEOUT = 0.8
OPEN_LOADS = 8  # A load that hangs keeps its thread and its records.


class Sink(rpc.SinkServiceServicer):
    def __init__(self):
        self.appender = Appender()
        self.turn = threading.Lock()
        self.threads = ThreadPoolExecutor(OPEN_LOADS)
        self.loads = []

    def GetCapacity(self, request, context):
        # With this promise, the router gives each record an idempotency key.
        return pb.CapacityResponse(exactly_once=True)

    def WriteBatch(self, request, context):
        records = request.batch.records
        seconds = SHARE_OF_TIMEOUT * min(context.time_remaining(), threading.TIMEOUT_MAX)
        try:
            misfits = self.append_within(seconds, [(record.id.idempotency_key, record.payload) for record in records])
        except Exception as error:
            # No record is at fault. After UNAVAILABLE, the router sends them all again.
            message = f"Cannot append to the table: {type(error).__name__}: {error}"
            logging.warning(message)
            context.abort(grpc.StatusCode.UNAVAILABLE, message[:600])
        if not misfits:
            return pb.WriteBatchResponse(status=pb.WRITE_STATUS_SUCCESS)
        # A result with an error and without `retryable` makes its record a dead letter.
        results = [
            pb.RecordWriteResult(record_id=record.id, success=index not in misfits, error=misfits.get(index))
            for index, record in enumerate(records)
        ]
        return pb.WriteBatchResponse(status=pb.WRITE_STATUS_PARTIAL, results=results)

    def append_within(self, seconds, records):
        """Gives up before the call times out, so that the router learns the reason.

        Calls take turns, to avoid conflicts. A late load goes on, but the next call does not wait for it.
        """
        deadline = time.monotonic() + seconds
        if not self.turn.acquire(timeout=seconds):
            raise TimeoutError(f"Earlier calls took all of {seconds:.1f} s")
        try:
            self.loads = [load for load in self.loads if not load.done()]
            if len(self.loads) >= OPEN_LOADS:
                raise TimeoutError(f"{OPEN_LOADS} earlier loads still hang")
            load = self.threads.submit(self.appender.append, records)
            self.loads.append(load)
            if not wait([load], deadline - time.monotonic()).done:
                raise TimeoutError(f"No commit within {seconds:.1f} s")
            return load.result()
        finally:
            self.turn.release()


def serve(sink, address):
    # By default, gRPC refuses a message above 4 MiB, and shares its port with a forgotten process.
    options = [("grpc.max_receive_message_length", 64 << 20), ("grpc.so_reuseport", 0)]
    server = grpc.server(ThreadPoolExecutor(32), options=options)
    rpc.add_SinkServiceServicer_to_server(sink, server)
    server.add_insecure_port(address)
    server.start()
    return server


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit("Usage: python sink.py HOST:PORT")
    logging.basicConfig(format="%(asctime)s %(message)s")
    logging.getLogger("table").setLevel(logging.INFO)
    server = serve(Sink(), sys.argv[1])
    server.wait_for_termination()
