/** The router is killed while records wait for their file. DuckDB queries a copy of the bucket. */
import { dirname } from "node:path";
import { assertEquals } from "@std/assert";
import { AwsClient } from "aws4fetch";
import { s3Source } from "../../../../lib/connectors/s3/definition.ts";
import { driver } from "../../../../lib/connectors/s3/source.ts";
import type { Reader } from "../../../../lib/connectors/shared/contract/contract.ts";
import {
  optionsOf,
  Reading,
  stageOf,
  textOf,
} from "../../../fixtures/drivers/direct_stage.ts";
import type { RecipeChecks } from "../../../fixtures/manual/recipe.ts";
import { until } from "../../../fixtures/time/until.ts";
import { kafkaMissing, KafkaServer } from "../../../fixtures/servers/kafka.ts";
import { minioMissing, MinioServer } from "../../../fixtures/servers/minio.ts";
import {
  peers,
  peersMissing,
} from "../../../fixtures/servers/parquet_peers.ts";

const firstId = 2n ** 62n;

function orders(from: number, to: number, day: number): string[] {
  return Array.from(
    { length: to - from },
    (_, i) =>
      `{"id":${firstId + BigInt(from + i)},"cents":${
        from + i
      },"at":"2026-01-${day}T08:00:00Z"}`,
  );
}

export const checks: RecipeChecks = {
  "From a topic to Parquet in S3": {
    missing: kafkaMissing ?? minioMissing ?? peersMissing ??
      (Deno.args.includes("long") ? undefined : 'It runs only with "long"'),
    async check(recipe) {
      await using kafka = await KafkaServer.start();
      await using minio = await MinioServer.start();
      const { access_key_id: accessKeyId, secret_access_key: secretAccessKey } =
        minio.keys;
      const client = new AwsClient({
        accessKeyId,
        secretAccessKey,
        service: "s3",
        region: "us-east-1",
      });
      const keys = async () =>
        Array.from(
          (await minio.ask("GET", "lake?list-type=2")).matchAll(/<Key>(.*?)</g),
          ([, key]) => key!,
        );
      const page = new URL(
        "../../../../docs/tasks/recipes.md",
        import.meta.url,
      );
      const sql = /^select date, count[^;]*/m.exec(
        Deno.readTextFileSync(page),
      )![0].replace("s3://lake/", "");
      const answer = async () => {
        for (const key of await keys()) {
          const object = await fetch(
            await client.sign(`${minio.url}/lake/${key}`),
          );
          Deno.mkdirSync(dirname(`${recipe.folder}/${key}`), {
            recursive: true,
          });
          Deno.writeFileSync(`${recipe.folder}/${key}`, await object.bytes());
        }
        return await peers(recipe.folder, "query", sql);
      };
      await minio.ask("PUT", "lake");
      await kafka.createTopic("orders", 3);
      await kafka.produce("orders", orders(0, 90_000, 30));
      Object.assign(recipe.env, {
        S3_KEY_ID: accessKeyId,
        S3_SECRET: secretAccessKey,
      });
      recipe.replace("kafka.example.com:9092", kafka.address);
      recipe.replace("https://minio.example.com", minio.url);
      await recipe.run();
      await until(async () => (await keys()).length > 0);
      await recipe.crash();
      await kafka.produce("orders", orders(90_000, 100_000, 31));
      await recipe.shell("conveyor once lake.yaml --data-dir data");
      assertEquals(
        await answer(),
        '[["2026-01-30",90000,4049955000],["2026-01-31",10000,949995000]]',
      );

      assertEquals(
        (await keys()).filter((key) => !key.includes("date=2026-01-30")).length,
        1,
      );

      const options = {
        endpoint: minio.url,
        bucket: "lake",
        prefix: "orders/date=2026-01-31/",
        ...minio.keys,
      };
      const reader = await driver.open(
        optionsOf(s3Source, options),
        stageOf(),
      ) as Reader;
      await using reading = new Reading(reader);
      const read = await reading.take(10_000);
      assertEquals(
        read.map(({ payload }) => textOf(payload)).sort().join(),
        orders(90_000, 100_000, 31).join()
          .replaceAll('Z"}', '.000000Z","date":"2026-01-31"}'),
      );
    },
  },
};
