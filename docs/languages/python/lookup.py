"""Finds advice for the weather of a record.

python lookup.py 127.0.0.1:50062
"""
import sys
from concurrent.futures import ThreadPoolExecutor

import grpc
from listening import listen
from conveyor import lookup_pb2 as pb, lookup_pb2_grpc as rpc

ADVICE = {"rain": "take an umbrella", "snow": "wear boots"}


class Lookup(rpc.LookupServiceServicer):
    def BatchLookup(self, request, context):
        response = pb.BatchLookupResponse()
        for record in request.records:
            key = "/".join(record.metadata.get(field, "") for field in request.key_fields)
            result = response.results.add(original_id=record.id, status=pb.LOOKUP_STATUS_NOT_FOUND)
            if key in ADVICE:
                result.status = pb.LOOKUP_STATUS_FOUND
                result.lookup_data["advice"] = ADVICE[key].encode()
        return response


# By default, gRPC refuses a message above 4 MiB. The router sends up to 64 MiB.
server = grpc.server(ThreadPoolExecutor(), options=[("grpc.max_receive_message_length", 64 << 20)])
rpc.add_LookupServiceServicer_to_server(Lookup(), server)
listen(server, sys.argv[1])
server.start()
server.wait_for_termination()
