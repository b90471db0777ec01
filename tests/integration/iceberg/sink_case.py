"""A test that calls the recipe's sink through gRPC, with a table of its own."""
import itertools
import os
import unittest
from unittest.mock import patch

import grpc
from conveyor import sink_pb2 as pb, sink_pb2_grpc as rpc

import reader
import sink
import table

ADDRESS = os.environ["SINK_ADDRESS"]
service = sink.Sink()
server = sink.serve(service, ADDRESS)
stub = rpc.SinkServiceStub(grpc.insecure_channel(ADDRESS))
numbers = itertools.count()


def orders(*ids):
    return [(b"key %d" % id, b'{"id":%d}' % id) for id in ids]


def request_of(records):
    batch = [
        dict(id=dict(sequence_number=index, idempotency_key=key), payload=payload)
        for index, (key, payload) in enumerate(records)
    ]
    return pb.WriteBatchRequest(batch=dict(records=batch))


class SinkCase(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        self.new_table()

    def configure(self, **constants):
        self.enterContext(patch.multiple(table, **constants))

    def new_table(self, **constants):
        self.name = f"table{next(numbers)}"
        self.configure(TABLE=f"shop.{self.name}", **constants)

    def restart(self):
        service.appender = table.Appender()

    def write(self, records):
        """Returns the errors of the refused records, by index."""
        results = stub.WriteBatch(request_of(records), timeout=120).results
        self.assertFalse(any(result.retryable for result in results))
        return {result.record_id.sequence_number: result.error for result in results if not result.success}

    def assert_outage(self, records, text):
        with self.assertRaises(grpc.RpcError) as caught:
            self.write(records)
        self.assertEqual(caught.exception.code(), grpc.StatusCode.UNAVAILABLE)
        self.assertIn(text, caught.exception.details())

    def column(self, expression="id"):
        return [value for value, in reader.query(f"select {expression} from lake order by _row", self.name)]
