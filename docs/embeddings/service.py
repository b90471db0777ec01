"""A transform that adds the field "vector" to each movie."""
import json
from concurrent.futures import ThreadPoolExecutor

import grpc
from conveyor import transform_pb2 as pb, transform_pb2_grpc as rpc
from model import describe, embed


class Embed(rpc.TransformServiceServicer):
    def ProcessBatch(self, request, context):
        records = request.input_batch.records
        movies = [json.loads(record.payload) for record in records]
        vectors = embed([describe(movie) for movie in movies])
        response = pb.ProcessBatchResponse()
        for record, movie, vector in zip(records, movies, vectors):
            record.payload = json.dumps({**movie, "vector": vector}).encode()
            response.results.add(original_id=record.id, status=pb.TRANSFORM_STATUS_SUCCESS, output_records=[record])
        return response


server = grpc.server(ThreadPoolExecutor(), options=[("grpc.max_receive_message_length", 64 << 20)])
rpc.add_TransformServiceServicer_to_server(Embed(), server)
server.add_insecure_port("127.0.0.1:50061")
server.start()
server.wait_for_termination()
