/** How the `s3` source deals with the times of objects, against MinIO. */
import { assertEquals, assertMatch } from "@std/assert";
import { Bucket } from "../../../lib/connectors/s3/bucket.ts";
import { s3Source } from "../../../lib/connectors/s3/definition.ts";
import { objectsRememberedMax } from "../../../lib/connectors/s3/object_cursor.ts";
import { driver } from "../../../lib/connectors/s3/source.ts";
import type { Reader } from "../../../lib/connectors/shared/contract/contract.ts";
import { AwsCredentials } from "../../../lib/connectors/shared/login/aws_credentials.ts";
import {
  bytesOf,
  optionsOf,
  Reading,
  stageOf,
  textOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { minioMissing, MinioServer } from "../../fixtures/servers/minio.ts";

async function texts(source: Reading, count: number): Promise<string[]> {
  return (await source.take(count)).map(({ payload }) => textOf(payload));
}

testOrSkip(
  minioMissing,
  "s3 source reads objects that appear with old times",
  async () => {
    await using server = await MinioServer.start();
    await server.ask("PUT", "shop");
    const options = optionsOf(s3Source, {
      endpoint: server.url,
      bucket: "shop",
      ...server.keys,
      poll: "10ms",
    });
    const stage = stageOf();
    const open = async (cursor?: string) =>
      new Reading(await driver.open(options, stage) as Reader, cursor);
    using bucket = new Bucket(options, new AwsCredentials(options, stage));
    // MinIO's replication sets the time of an object in this way.
    const put = (key: string, second: number) =>
      bucket.send(key, {
        method: "PUT",
        body: bytesOf(`${key}\n`),
        headers: {
          "x-minio-source-mtime": new Date(1e12 + 1_000 * second).toJSON(),
        },
      });
    const keys = Array.from(
      { length: objectsRememberedMax + 10 },
      (_, n) => `${10_000 + n}`,
    );
    const left = keys.entries();
    await Promise.all(Array.from({ length: 8 }, async () => {
      for (const [at, key] of left) await put(key, Math.floor(at / 10));
    }));
    await using first = await open();
    assertEquals(await texts(first, keys.length), keys);
    await server.ask("DELETE", `shop/${keys[0]}`);
    await put("late", 0);
    assertEquals(await texts(first, 1), ["late"]);
    const { cursor } = await first.next();

    await put("later", 1);
    await put("new", 1_000);
    await using second = await open(cursor);
    assertEquals(await texts(second, 2), ["later", "new"]);
    assertEquals([first.gaps, second.gaps], [[], []]);

    for (const key of keys.slice(1, 3)) {
      await server.ask(
        "DELETE",
        `shop/${key}`,
      );
    }
    await using third = await open(cursor);
    await third.until(/cannot prove/);

    for (const key of ["late", ...keys.slice(3, 10)]) {
      await server.ask("DELETE", `shop/${key}`);
    }
    await using fourth = await open(cursor);
    assertEquals(await texts(fourth, 1), ["new"]);
    assertMatch(
      stage.logged.at(-1)!,
      /without proof.*write it again.*2001-09-09T01:46:41/s,
    );
  },
);
