"""Keeps the wet days, and adds their temperature in Fahrenheit.

python transform.py 127.0.0.1:50061
"""
import json
import sys
from concurrent.futures import ThreadPoolExecutor

import grpc
from listening import listen
from conveyor import transform_pb2 as pb, transform_pb2_grpc as rpc


def change(record):
    day = json.loads(record.payload)
    if day["precipitation"] <= 0:
        return pb.TransformResult(status=pb.TRANSFORM_STATUS_FILTERED)
    day["fahrenheit"] = day["temp_max"] * 9 / 5 + 32
    # The changed record keeps its id, its key and its cells.
    record.payload = json.dumps(day).encode()
    record.metadata["weather"] = day["weather"]
    return pb.TransformResult(status=pb.TRANSFORM_STATUS_SUCCESS, output_records=[record])


class Transform(rpc.TransformServiceServicer):
    def ProcessBatch(self, request, context):
        response = pb.ProcessBatchResponse(batch_id=request.input_batch.batch_id)
        for record in request.input_batch.records:
            try:
                result = change(record)
            except (ArithmeticError, KeyError, RecursionError, TypeError, ValueError) as error:
                # No retry can help, so the record becomes a dead letter at once.
                result = pb.TransformResult(
                    status=pb.TRANSFORM_STATUS_ERROR,
                    error_message=f"not a day: {error!r}",
                    record_at_fault=True,
                )
            result.original_id.CopyFrom(record.id)
            response.results.append(result)
        return response


# By default, gRPC refuses a message above 4 MiB. The router sends up to 64 MiB.
server = grpc.server(ThreadPoolExecutor(), options=[("grpc.max_receive_message_length", 64 << 20)])
rpc.add_TransformServiceServicer_to_server(Transform(), server)
listen(server, sys.argv[1])
server.start()
server.wait_for_termination()
