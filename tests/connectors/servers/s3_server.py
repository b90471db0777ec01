"""Serves moto's S3 with the bucket "shop". It checks signatures by the keys in keys.json.

Like Amazon, it refuses an upload with a wrong Content-MD5.
"""
import base64
import hashlib
import io
import json
import os
import sys

os.environ.update(
    AWS_EC2_METADATA_DISABLED="true",
    INITIAL_NO_AUTH_ACTION_COUNT="0",
    MOTO_S3_DEFAULT_MAX_KEYS="3",
)

from moto.core import DEFAULT_ACCOUNT_ID
from moto.iam.models import iam_backends
from moto.s3.models import s3_backends
from moto.server import create_backend_app
from werkzeug.serving import run_simple

iam = iam_backends[DEFAULT_ACCOUNT_ID]["aws"]
iam.create_user("us-east-1", "ada")
allow = {"Effect": "Allow", "Action": "s3:*", "Resource": "*"}
iam.put_user_policy("ada", "all", json.dumps({"Version": "2012-10-17", "Statement": [allow]}))
key = iam.create_access_key("ada")
with open("keys.json", "w") as file:
    json.dump({"access_key_id": key.access_key_id, "secret_access_key": key.secret_access_key}, file)
s3_backends[DEFAULT_ACCOUNT_ID]["aws"].create_bucket("shop", "us-east-1")
moto = create_backend_app("s3")


def strict(request, respond):
    given = request.get("HTTP_CONTENT_MD5")
    if request["REQUEST_METHOD"] != "PUT" or not given:
        return moto(request, respond)
    body = request["wsgi.input"].read(int(request.get("CONTENT_LENGTH") or 0))
    if given == base64.b64encode(hashlib.md5(body).digest()).decode():
        return moto({**request, "wsgi.input": io.BytesIO(body)}, respond)
    respond("400 Bad Request", [])
    return [b"<Error><Code>BadDigest</Code></Error>"]


run_simple("127.0.0.1", int(sys.argv[1]), strict, threaded=True)
