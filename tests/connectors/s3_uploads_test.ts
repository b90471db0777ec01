/** What `s3` needs in a company's bucket, against MinIO. */
import { assertEquals, assertMatch } from "@std/assert";
import { Code } from "../../lib/base/errors.ts";
import { Bucket } from "../../lib/connector/builtin/s3/bucket.ts";
import { s3Sink, s3Source } from "../../lib/connector/builtin/s3/definition.ts";
import { driver as sinkDriver } from "../../lib/connector/builtin/s3/sink.ts";
import { driver as sourceDriver } from "../../lib/connector/builtin/s3/source.ts";
import type { Reader } from "../../lib/connector/contract.ts";
import { AwsCredentials } from "../../lib/connector/parts/aws_credentials.ts";
import { Faults } from "../../lib/records/pipeline/faults.ts";
import { MockRoles } from "../fixtures/aws_roles.ts";
import { rejection } from "../fixtures/rejection.ts";
import { testOrSkip } from "../fixtures/test_or_skip.ts";
import {
  openSink,
  optionsOf,
  Reading,
  stageOf,
  textOf,
} from "./direct_stage.ts";
import { minioMissing, MinioServer } from "./servers/minio.ts";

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
});

Deno.test("s3 refuses options of encryption that cannot work, and shows no key", () => {
  const keys = { access_key_id: "a", secret_access_key: "b" };
  for (
    const [given, rule] of [
      [{ customer_key: "short" }, /^must be 32 bytes.*32"$/],
      [{ customer_key, endpoint: "http://127.0.0.1:1" }, /https/],
      [{ customer_key, encryption: "s3" }, /either/],
      [{ kms_key_id: "a" }, /needs "encryption: kms"/],
    ] as const
  ) {
    const faults = new Faults();
    s3Sink.options.read({ bucket: "shop", ...keys, ...given }, "s3", faults);
    assertMatch(faults.list()[0]!.description, rule);
  }
});
