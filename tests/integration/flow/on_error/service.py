"""A transform that posts each batch to the API in its config, and fails as a whole. It prints its port."""
from concurrent.futures import ThreadPoolExecutor
from http.client import HTTPConnection

import grpc
import transform_pb2 as pb
import transform_pb2_grpc as rpc

CODES = {
    422: grpc.StatusCode.INVALID_ARGUMENT,
    429: grpc.StatusCode.RESOURCE_EXHAUSTED,
    503: grpc.StatusCode.UNAVAILABLE,
}


class Transform(rpc.TransformServiceServicer):
    def ProcessBatch(self, request, context):
        records = request.input_batch.records
        api = HTTPConnection(request.transform_config["api"])
        api.request("POST", "/", b"[%s]" % b",".join(each.payload for each in records))
        status = api.getresponse().status
        api.close()
        if status in CODES:
            context.abort(CODES[status], "failed")
        if status != 200:
            raise RuntimeError("failed")
        results = [
            pb.TransformResult(original_id=each.id, status=pb.TRANSFORM_STATUS_SUCCESS, output_records=[each])
            for each in records
        ]
        return pb.ProcessBatchResponse(batch_id=request.input_batch.batch_id, results=results)


server = grpc.server(ThreadPoolExecutor())
rpc.add_TransformServiceServicer_to_server(Transform(), server)
port = server.add_insecure_port("127.0.0.1:0")
server.start()
print(port, flush=True)
server.wait_for_termination()
