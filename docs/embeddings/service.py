"""A transform that adds the field "vector" to each movie."""
import json
from concurrent.futures import ThreadPoolExecutor

import grpc
from conveyor import transform_pb2 as pb, transform_pb2_grpc as rpc
from model import describe, embed


class Embed(rpc.TransformServiceServicer):
    def ProcessBatch(self, request, context):
        response = pb.ProcessBatchResponse()
        movies = []
        for record in request.input_batch.records:
            try:
                movie = json.loads(record.payload)
                # The tokenizer refuses half of a surrogate pair, and so does encode().
                movies.append((record, movie, describe(movie).encode().decode()))
            except (AttributeError, RecursionError, ValueError) as error:
                # No retry can help, so the record becomes a dead letter at once.
                refusal = dict(status=pb.TRANSFORM_STATUS_ERROR, error_message=f"not a movie: {error!r}", record_at_fault=True)
                response.results.add(original_id=record.id, **refusal)
        vectors = embed([text for _, _, text in movies])
        for (record, movie, _), vector in zip(movies, vectors):
            record.payload = json.dumps({**movie, "vector": vector}).encode()
            response.results.add(original_id=record.id, status=pb.TRANSFORM_STATUS_SUCCESS, output_records=[record])
        return response


server = grpc.server(ThreadPoolExecutor(), options=[("grpc.max_receive_message_length", 64 << 20)])
rpc.add_TransformServiceServicer_to_server(Embed(), server)
server.add_insecure_port("127.0.0.1:50061")
server.start()
server.wait_for_termination()
