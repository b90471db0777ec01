/** A vacuum between two runs hides no delete of a Delta table in a bucket. */
import { assertEquals } from "@std/assert";
import { Bucket } from "../../../lib/connectors/s3/bucket.ts";
import { s3Source } from "../../../lib/connectors/s3/definition.ts";
import { driver } from "../../../lib/connectors/s3/source.ts";
import type { Reader } from "../../../lib/connectors/shared/contract/contract.ts";
import { AwsCredentials } from "../../../lib/connectors/shared/login/aws_credentials.ts";
import { recordsOf } from "../../fixtures/drivers/batches.ts";
import {
  bytesOf,
  optionsOf,
  stageOf,
  textOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { parquetOf } from "../../fixtures/formats/parquet_bytes.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { minioMissing, MinioServer } from "../../fixtures/servers/minio.ts";

testOrSkip(minioMissing, "s3 finds a vacuumed delete", async () => {
  await using server = await MinioServer.start();
  await server.ask("PUT", "shop");
  const place = { endpoint: server.url, bucket: "shop", ...server.keys };
  const options = optionsOf(s3Source, { ...place, prefix: "t/c=1/" });
  using bucket = new Bucket(options, new AwsCredentials(options, stageOf()));
  let version = 0;
  /** The files in the folder `c=1` match. A vacuum follows each commit. */
  const commit = async (removed: string[], added: string[]) => {
    const file = (name: string) => ({ path: `${name}.parquet` });
    for (const name of added) {
      const body = await parquetOf([{ name }]);
      await bucket.send(`t/${name}.parquet`, { method: "PUT", body });
    }
    const lines = [
      ...removed.map((name) => ({ remove: file(name) })),
      ...added.map((name) => ({ add: file(name) })),
    ].map((action) => JSON.stringify(action));
    await bucket.send(`t/_delta_log/${`${version++}`.padStart(20, "0")}.json`, {
      method: "PUT",
      body: bytesOf(lines.join("\n")),
    });
    for (const name of removed) {
      await bucket.send(`t/${name}.parquet`, { method: "DELETE" });
    }
  };
  let cursor: string | undefined;
  /** The rows and the gaps of a new reader. */
  const read = async (): Promise<string[]> => {
    const reader = await driver.open(options, stageOf()) as Reader;
    const { signal } = new AbortController(), seen: string[] = [];
    const events = reader.read({ partition: 0, cursor, signal, until: "now" });
    for await (const event of events) {
      if (event.kind === "gap") seen.push(event.what.slice(0, 8));
      for (const record of recordsOf(event)) {
        cursor = record.cursor;
        if (!record.skip) seen.push(JSON.parse(textOf(record.payload)).name);
      }
    }
    await reader.close?.();
    return seen;
  };

  await commit([], ["c=1/a", "c=1/old", "c=2/x"]);
  await commit(["c=1/old"], []);
  assertEquals([await read(), await read()], [["c=1/a"], []]);
  await commit(["c=1/a"], ["c=1/b"]);
  assertEquals(await read(), ["Commit 2", "c=1/b"]);
  await commit(["c=2/x"], []);
  assertEquals(await read(), []);
});
