/** What `s3` needs in a company's bucket, against MinIO. */
import { assert, assertEquals, assertMatch, assertRejects } from "@std/assert";
import { Code } from "../../../lib/base/errors.ts";
import { Bucket } from "../../../lib/connectors/s3/bucket.ts";
import { s3Sink, s3Source } from "../../../lib/connectors/s3/definition.ts";
import { uploadPartBytesMin } from "../../../lib/connectors/s3/limits.ts";
import { driver as sinkDriver } from "../../../lib/connectors/s3/sink.ts";
import { driver as sourceDriver } from "../../../lib/connectors/s3/source.ts";
import { upload } from "../../../lib/connectors/s3/upload.ts";
import type { Reader } from "../../../lib/connectors/shared/contract/contract.ts";
import { AwsCredentials } from "../../../lib/connectors/shared/login/aws_credentials.ts";
import { element } from "../../../lib/connectors/shared/login/aws_xml.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import {
  openSink,
  optionsOf,
  Reading,
  stageOf,
  textOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { MockRoles } from "../../fixtures/mocks/aws_roles.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { until } from "../../fixtures/time/until.ts";
import { minioMissing, MinioServer } from "../../fixtures/servers/minio.ts";

const sinkOf = (given: object) =>
  openSink(sinkDriver, optionsOf(s3Sink, given));

function bucketOf(given: object): Bucket {
  const options = optionsOf(s3Sink, given);
  return new Bucket(options, new AwsCredentials(options, stageOf()));
}

const customer_key = btoa("c".repeat(32));

async function read(given: object, count: number): Promise<string[]> {
  const reader = await sourceDriver.open(optionsOf(s3Source, given), stageOf());
  await using reading = new Reading(reader as Reader);
  return (await reading.take(count)).map(({ payload }) => textOf(payload));
}

testOrSkip(minioMissing, "s3 with MinIO", async ({ step }) => {
  await using minio = await MinioServer.start({ hasTls: true });
  const place = async (bucket: string) => {
    await minio.ask("PUT", bucket);
    return { endpoint: minio.url, bucket, tls: minio.tls };
  };
  const keysIn = async (bucket: string): Promise<string[]> =>
    (await minio.ask("GET", `${bucket}?list-type=2`))
      .match(/(?<=<Key>)[^<]*/g) ?? [];

  await step(
    "check refuses a login that may only read, and leaves no object",
    async () => {
      const shop = await place("checked");
      const Policy = JSON.stringify({
        Version: "2012-10-17",
        Statement: [{
          Effect: "Allow",
          Action: ["s3:ListBucket", "s3:GetObject"],
          Resource: ["arn:aws:s3:::*"],
        }],
      });
      const query = { Action: "AssumeRole", Version: "2011-06-15", Policy };
      const xml = await minio.ask(
        "POST",
        "",
        `${new URLSearchParams(query)}`,
        "sts",
      );
      const check = (login: object) =>
        sinkDriver.check!(optionsOf(s3Sink, { ...shop, ...login }), stageOf());
      const refused = check({
        access_key_id: element(xml, "AccessKeyId"),
        secret_access_key: element(xml, "SecretAccessKey"),
        session_token: element(xml, "SessionToken"),
      });
      const { message } = await rejection(refused, Code.FailedPrecondition);
      assertMatch(message, /grant s3:PutObject/);
      await minio.ask(
        "PUT",
        "checked?versioning",
        "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>",
      );
      for (const given of [{}, { encryption: "s3" }, { customer_key }]) {
        assertEquals(await check({ ...minio.keys, ...given }), []);
      }
      const versions = await minio.ask("GET", "checked?versions");
      assertEquals(element(versions, "Key"), "");
    },
  );

  await step("a role waits for its endpoint, and replaces keys", async () => {
    const shop = await place("roles");
    await using roles = new MockRoles();
    const xml = await minio.ask(
      "POST",
      "",
      "Action=AssumeRole&Version=2011-06-15",
      "sts",
    );
    const field = (name: string) => xml.split(`${name}>`)[1]!.slice(0, -2);
    // MinIO does not know the first keys that the mock gives.
    roles.keys = (n) => [
      n === 2 ? "revoked" : field("AccessKeyId"),
      field("SecretAccessKey"),
      field("SessionToken"),
    ];
    await using sink = await sinkOf({
      ...shop,
      web_identity: roles.webIdentity,
    });
    roles.fault = () => new Response(null, { status: 500 });
    const error = await rejection(sink.write(["1"]), Code.Unavailable);
    assertMatch(error.message, /credentials of "web_identity"/);
    roles.fault = undefined;
    assertEquals(await sink.write(["1"]), ["ok"]);
    assertEquals(
      await read({ ...shop, container_credentials: roles.container }, 1),
      ["1"],
    );
    assertEquals(roles.tokens.length, 4);
  });

  await step("the server encrypts with its own keys", async () => {
    for (
      const [options, header] of [
        [{ encryption: "s3" }, "AES256"],
        [{ encryption: "kms", kms_key_id: "test-key" }, "aws:kms"],
      ] as const
    ) {
      const name = `by-${options.encryption}`;
      const shop = { ...await place(name), ...minio.keys };
      await using sink = await sinkOf({ ...shop, ...options });
      await sink.write(["1"]);
      using bucket = bucketOf(shop);
      const { headers } = await bucket.send((await keysIn(name))[0]!, {});
      assertEquals(headers.get("x-amz-server-side-encryption"), header);
      assertEquals(await read(shop, 1), ["1"]);
      await using wrong = await sinkOf({
        ...shop,
        encryption: "kms",
        kms_key_id: "none",
      });
      await rejection(wrong.write(["2"]), Code.FailedPrecondition);
    }
  });

  await step("only the customer key opens an object", async () => {
    const shop = { ...await place("own"), ...minio.keys };
    await using sink = await sinkOf({ ...shop, customer_key });
    await sink.write(["1"]);
    await sink.write(["1", "2"]);
    const texts = await read({ ...shop, customer_key }, 2);
    assertEquals(texts.sort(), ["1", "2"]);
    const keys = await keysIn("own");
    using bucket = bucketOf(shop);
    assertEquals((await bucket.send(keys[0]!, {})).status, 400);
    assertEquals(keys.length, 2);
    // A batch that repeats after a change of the key must not wait for ever.
    for (const other of [{ customer_key: btoa("d".repeat(32)) }, {}]) {
      await using next = await sinkOf({ ...shop, ...other });
      assertEquals(await next.write(["1", "3"]), ["ok", "ok"]);
    }
    assertEquals((await keysIn("own")).length, 3);
  });

  await step("a large batch is uploaded in parts, and only once", async () => {
    const shop = { ...await place("parts"), ...minio.keys, customer_key };
    const lines = ["1", "2", "3"].map((n) => `"${n.repeat(2_000_000)}"`);
    await using sink = await sinkOf({
      ...shop,
      part_bytes: uploadPartBytesMin,
    });
    await sink.write(lines);
    await sink.write(lines);
    const listing = await minio.ask("GET", "parts?list-type=2");
    assertMatch(`${listing.match(/(?<=<ETag>)[^<]*/g)}`, /^[^,]*-2&[^,]*$/);
    assert(`${await read(shop, 3)}` === `${lines}`);
  });

  await step("an upload leaves no parts, and replaces nothing", async () => {
    using bucket = bucketOf({ ...await place("orphans"), ...minio.keys });
    const key = "a é&b", partBytes = uploadPartBytesMin;
    const chunk = new Uint8Array(partBytes + 1);
    const put = (chunks: Iterable<Uint8Array>) =>
      upload(bucket, { key, headers: {}, chunks, partBytes }, {});
    const unfinished = async () =>
      textOf((await bucket.ask({ uploads: "", prefix: key }, {})).body)
        .split("<Upload>").length - 1;
    // A router that crashed has left this upload.
    await bucket.send(key, { method: "POST" }, { uploads: "" });
    assertEquals(await unfinished(), 1);
    function* failing(): Generator<Uint8Array> {
      yield chunk;
      throw new Error("no more");
    }
    await assertRejects(() => put(failing()), Error, "no more");
    assertEquals([await unfinished(), await keysIn("orphans")], [0, []]);
    assertEquals([await put([chunk]), await put([chunk])], [true, false]);
    assertEquals(await unfinished(), 0);
  });

  await step("small Parquet files become one object", async () => {
    const shop = { ...await place("lake"), ...minio.keys, customer_key };
    const lines = Array.from({ length: 120 }, (_, n) => {
      const text = crypto.getRandomValues(new Uint8Array(60_000)).toBase64();
      return `{"n":${n},"text":"${text}"}`;
    });
    const stage = stageOf();
    const options = optionsOf(s3Sink, {
      ...shop,
      prefix: "a&b/c-",
      format: "parquet",
      merge: { bytes: 6_000_000 },
      part_bytes: uploadPartBytesMin,
    });
    await using sink = await openSink(sinkDriver, options, stage);
    for (const from of [0, 0, 40, 80]) {
      await sink.write(lines.slice(from, from + 40));
    }
    await until(async () => (await keysIn("lake")).length === 1);
    assertMatch(
      await minio.ask("GET", "lake?list-type=2"),
      /<Key>a&amp;b\/c-\w+-\w+\.parquet<.*-2&[^<]*<\/ETag>/,
    );
    assert(`${await read(shop, lines.length)}` === `${lines}`);
    assertEquals(stage.logged, []);
  });
});
