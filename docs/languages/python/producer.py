"""Pushes each line of its input as a fresh event. Several copies can run at once.

echo hello | python producer.py 127.0.0.1:50051 people
"""
import itertools, queue, secrets, sys, time, uuid

import grpc
from conveyor import common_pb2 as common, source_pb2 as pb, source_pb2_grpc as rpc


class Producer:
    """Make one in each process, after any fork."""

    def __init__(self, address, source_id):
        self.router = rpc.SourceRouterStub(grpc.insecure_channel(address))
        self.source_id = source_id
        self.producer_id = str(uuid.uuid4())
        self.partition = 2**30 + secrets.randbelow(2**30)
        self.count = itertools.count(1)  # only pairs a record with its ack

    def push(self, payloads):
        """Returns when each event is settled. Keep the payloads below 1 MiB together."""
        records = [common.Record(id=self.new_id(), payload=it) for it in payloads]
        while records:
            settled = self.send(records)
            records = [it for it in records if it.id.sequence_number not in settled]
            if not settled:
                time.sleep(1)

    def new_id(self):
        return common.RecordId(
            source_id=self.source_id,
            partition=self.partition,
            sequence_number=next(self.count),
            idempotency_key=secrets.token_bytes(16),
        )

    def send(self, records):
        requests, settled = queue.Queue(), set()
        traits = common.ProducerTraits(fresh_partition=self.partition)
        try:
            for answer in self.router.PushRecords(iter(requests.get, None)):
                if answer.credits.credits:
                    batch = common.RecordBatch(records=records[:answer.credits.credits])
                    requests.put(pb.PushRequest(producer_id=self.producer_id, traits=traits, batch=batch))
                    requests.put(None)  # the stream ends after the last ack
                for ack in answer.ack.record_acks:
                    if ack.status == pb.ACK_STATUS_REJECTED:
                        print("rejected:", ack.error_message, file=sys.stderr)
                    else:
                        settled.add(ack.record_id.sequence_number)
        except grpc.RpcError as error:
            print("pushing again:", error.details(), file=sys.stderr)
        requests.put(None)
        return settled


if __name__ == "__main__":
    producer = Producer(sys.argv[1], sys.argv[2])
    for line in sys.stdin.buffer:
        producer.push([line.rstrip(b"\r\n")])
