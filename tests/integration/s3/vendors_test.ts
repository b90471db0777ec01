/** `s3` against mocks of the servers that differ from a plain bucket of Amazon. */
import { assertEquals, assertMatch } from "@std/assert";
import { gzipSync } from "node:zlib";
import { Code } from "../../../lib/base/errors.ts";
import { Bucket } from "../../../lib/connectors/s3/bucket.ts";
import {
  bucketUrl,
  s3Sink,
  s3Source,
} from "../../../lib/connectors/s3/definition.ts";
import { objectStore } from "../../../lib/connectors/s3/object_store.ts";
import { driver as sinkDriver } from "../../../lib/connectors/s3/sink.ts";
import { driver as sourceDriver } from "../../../lib/connectors/s3/source.ts";
import type { Reader } from "../../../lib/connectors/shared/contract/contract.ts";
import { AwsCredentials } from "../../../lib/connectors/shared/login/aws_credentials.ts";
import { roleUrl } from "../../../lib/connectors/shared/login/aws_options.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import {
  bytesOf,
  openSink,
  optionsOf,
  Reading,
  stageOf,
  textOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { MockBucket, type Rule, s3Refusal } from "./mock_bucket.ts";

const check = ({ options }: MockBucket, given = {}) =>
  sinkDriver.check!(optionsOf(s3Sink, { ...options, ...given }), stageOf());

const objectLock: Rule = ({ method, headers }) => {
  if (method !== "PUT" || headers.has("content-md5")) return;
  return s3Refusal(400, "InvalidRequest", "Content-MD5 is required");
};

const noConditions = (status: number): Rule => ({ method, headers }) => {
  if (method !== "PUT" || !headers.has("if-none-match")) return;
  return s3Refusal(status, "NotImplemented");
};

Deno.test("s3 sink stores each record once with Object Lock, and without conditional writes", async () => {
  const both: Rule = (...given) =>
    noConditions(501)(...given) ?? objectLock(...given);
  for (const rule of [objectLock, noConditions(501), noConditions(400), both]) {
    await using bucket = new MockBucket(rule);
    assertEquals(await check(bucket), []);
    assertEquals(bucket.texts(), []);
    const options = optionsOf(s3Sink, bucket.options);
    await using sink = await openSink(sinkDriver, options);
    await sink.write(["1", "2"]);
    await sink.write(["1", "2", "3"]);
    assertEquals(bucket.texts(), ["1\n2\n", "3\n"]);
  }
});

Deno.test("s3 merge overwrites nothing without conditional writes, and deletes without DeleteObjects", async () => {
  await using mock = new MockBucket((request, key) =>
    request.method === "POST"
      ? s3Refusal(400, "NotImplemented")
      : noConditions(501)(request, key)
  );
  const options = optionsOf(s3Sink, mock.options);
  using bucket = new Bucket(options, new AwsCredentials(options, stageOf()));
  const store = objectStore(bucket, options),
    { signal } = new AbortController();
  for (const [n, name] of ["a", "b", "c", "c"].entries()) {
    await store.write(name, [bytesOf(`${n}`)], signal);
  }
  await store.remove(["a", "b", "gone"]);
  assertEquals(mock.texts(), ["2"]);
});

Deno.test("s3 check refuses a login that may not upload, and warns if the records name the keys", async () => {
  await using bucket = new MockBucket(({ method }, key) => {
    if (method !== "PUT" || /^in\/\d{4}-/.test(key)) return;
    return s3Refusal(403, "AccessDenied");
  });
  assertEquals(await check(bucket, { prefix: "in/{{date}}/" }), []);
  const refused = check(bucket, { prefix: "out/{{date}}/" });
  const { message } = await rejection(refused, Code.FailedPrecondition);
  assertMatch(message, /AccessDenied.*grant s3:PutObject/);
  const [warning] = await check(bucket, { prefix: "in/{{json.shop}}/" });
  assertMatch(warning!, /Cannot upload a key such as "in\/_\//);
});

Deno.test("s3 check removes its object from a server that ignores checksums", async () => {
  const bucket: MockBucket = new MockBucket(({ method }, key) => {
    if (method !== "PUT") return;
    bucket.objects.set(key, { body: new Uint8Array(0) });
    return new Response();
  });
  await using _ = bucket;
  assertEquals(await check(bucket), []);
  assertEquals(bucket.texts(), []);
});

Deno.test("s3 check names the region of the bucket", async () => {
  await using bucket = new MockBucket(() =>
    s3Refusal(301, "PermanentRedirect", "Use the endpoint", {
      "x-amz-bucket-region": "eu-west-1",
    })
  );
  const { message } = await rejection(check(bucket), Code.FailedPrecondition);
  assertMatch(message, /set "region" to "eu-west-1"/);
});

Deno.test("s3 and its roles use the domain of the region", () => {
  const web_identity = { role_arn: "a", token_file: "b" };
  for (
    const [region, domain] of [
      ["us-gov-west-1", "amazonaws.com"],
      ["cn-north-1", "amazonaws.com.cn"],
      ["eusc-de-east-1", "amazonaws.eu"],
      ["us-isob-east-1", "sc2s.sgov.gov"],
    ]
  ) {
    const options = optionsOf(s3Sink, { bucket: "shop", region, web_identity });
    assertEquals(
      [bucketUrl(options), roleUrl(options)],
      [
        `https://shop.s3.${region}.${domain}`,
        `https://sts.${region}.${domain}`,
      ],
    );
  }
});

Deno.test("s3 source reads an object that Google would unpack, and skips an object with wrong bytes", async () => {
  const rows = Array.from({ length: 200 }, (_, n) => `{"n":${n}}`);
  const text = `${rows.join("\n")}\n`, body = new Uint8Array(gzipSync(text));
  await using bucket = new MockBucket(({ headers }, key) => {
    if (headers.get("authorization")!.includes("accept-encoding")) {
      return s3Refusal(403, "SignatureDoesNotMatch");
    }
    if (key === "b") return new Response("other bytes");
    if (key !== "a") return;
    return headers.get("accept-encoding")?.includes("gzip")
      ? new Response(body, { headers: { "content-encoding": "gzip" } })
      : new Response(text);
  });
  bucket.objects.set("a", { body });
  for (const key of "bc") {
    bucket.objects.set(key, { body: Uint8Array.of(55, 10) });
  }
  const stage = stageOf(), options = optionsOf(s3Source, bucket.options);
  await using source = new Reading(
    await sourceDriver.open(options, stage) as Reader,
  );
  const read = await source.take(rows.length + 1);
  assertEquals(read.map(({ payload }) => textOf(payload)), [...rows, "7"]);
  assertMatch(stage.logged.join(), /skipped.*"b".*other bytes/s);
});
