/** What `s3` needs in a company's bucket, against MinIO. */
import { assertEquals, assertMatch } from "@std/assert";
import { Code } from "../../lib/base/errors.ts";
import { s3Sink, s3Source } from "../../lib/connector/builtin/s3/definition.ts";
import { driver as sinkDriver } from "../../lib/connector/builtin/s3/sink.ts";
import { driver as sourceDriver } from "../../lib/connector/builtin/s3/source.ts";
import type { Reader } from "../../lib/connector/contract.ts";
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

async function read(given: object, count: number): Promise<string[]> {
  const reader = await sourceDriver.open(optionsOf(s3Source, given), stageOf());
  await using reading = new Reading(reader as Reader);
  return (await reading.take(count)).map(({ payload }) => textOf(payload));
}

testOrSkip(minioMissing, "s3 with MinIO", async ({ step }) => {
  await using minio = await MinioServer.start();
  const place = async (bucket: string) => {
    await minio.ask("PUT", bucket);
    return { endpoint: minio.url, bucket };
  };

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
});
