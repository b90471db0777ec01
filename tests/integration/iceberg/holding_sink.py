"""The recipe's sink, which can hold an answer back. After a commit, it renames the file `hold` to `held`.
When the test removes `held`, the call fails as if the answer were lost.
"""
import sys
import time
from pathlib import Path

import grpc

from sink import Sink, serve


class HoldingSink(Sink):
    def WriteBatch(self, request, context):
        answer = super().WriteBatch(request, context)
        try:
            held = Path("hold").rename("held")
        except FileNotFoundError:
            return answer
        while held.exists():
            time.sleep(0.02)
        context.abort(grpc.StatusCode.UNAVAILABLE, "The answer is lost")


server = serve(HoldingSink(), sys.argv[1])
server.wait_for_termination()
