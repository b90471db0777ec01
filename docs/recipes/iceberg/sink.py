"""A sink that appends JSON records to an Iceberg table. Each call is one commit, and is answered after it.

python sink.py 127.0.0.1:50062
"""
import logging
import sys
import threading
from concurrent.futures import ThreadPoolExecutor

import grpc
from conveyor import sink_pb2 as pb, sink_pb2_grpc as rpc

from table import Appender


class Sink(rpc.SinkServiceServicer):
    def __init__(self):
        self.appender = Appender()
        self.turn = threading.Lock()

    def GetCapacity(self, request, context):
        # With this promise, the router gives each record an idempotency key.
        return pb.CapacityResponse(exactly_once=True)

    def WriteBatch(self, request, context):
        records = request.batch.records
        self.wait_for_turn(context)
        try:
            misfits = self.appender.append([(record.id.idempotency_key, record.payload) for record in records])
        except Exception as error:
            # No record is at fault. After UNAVAILABLE, the router sends them all again.
            message = f"Cannot append to the table: {type(error).__name__}: {error}"
            logging.warning(message)
            context.abort(grpc.StatusCode.UNAVAILABLE, message[:600])
        if not misfits:
            return pb.WriteBatchResponse(status=pb.WRITE_STATUS_SUCCESS)
        results = [
            pb.RecordWriteResult(record_id=record.id, success=index not in misfits, error=misfits.get(index))
            for index, record in enumerate(records)
        ]
        return pb.WriteBatchResponse(status=pb.WRITE_STATUS_PARTIAL, results=results)

    def wait_for_turn(self, context):
        """Calls take turns, to avoid conflicts. A turn also ends at the call's timeout, because pyiceberg has none."""
        self.turn.acquire()
        if not context.add_callback(self.turn.release):
            self.turn.release()
            context.abort(grpc.StatusCode.UNAVAILABLE, "The call ended before its turn")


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
