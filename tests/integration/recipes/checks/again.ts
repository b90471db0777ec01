/** Both ways back correct only the rows since yesterday. The router is killed right after the first reset. */
import { Buffer } from "node:buffer";
import { DatabaseSync } from "node:sqlite";
import { Producer } from "@platformatic/kafka";
import type { RecipeChecks } from "../../../fixtures/manual/recipe.ts";
import { until } from "../../../fixtures/time/until.ts";
import { kafkaMissing, KafkaServer } from "../../../fixtures/servers/kafka.ts";

/** Each of two partitions gets a sale on 29, 30 and 31 January. */
const messages = Array.from({ length: 6 }, (_, id) => ({
  topic: "sales",
  partition: id % 2,
  timestamp: BigInt(Date.UTC(2026, 0, 29 + Math.floor(id / 2))),
  value: Buffer.from(JSON.stringify({ id, net: 100 })),
}));

export const checks: RecipeChecks = {
  "Read yesterday again": {
    missing: kafkaMissing,
    async check(recipe) {
      await using kafka = await KafkaServer.start();
      await kafka.createTopic("sales", 2, { "retention.ms": "-1" });
      const producer = new Producer(kafka.client);
      try {
        for (const each of messages) await producer.send({ messages: [each] });
      } finally {
        await producer.close();
      }
      recipe.replace("kafka.example.com:9092", kafka.address);
      await recipe.runNext();
      using database = new DatabaseSync(`${recipe.folder}/shop.db`);
      database.exec("pragma busy_timeout = 10000");
      const hasGross = (expected: string) =>
        until(() =>
          database.prepare("select gross from sales order by id").all()
            .map(({ gross }) => gross).join(" ") === expected
        );
      await until(() =>
        database.prepare("pragma table_info(sales)").all().length > 0
      );
      await hasGross("120 120 120 120 120 120");
      await recipe.runNext();
      await recipe.crash();
      await recipe.shell(
        "conveyor serve sales.yaml &\nuntil conveyor get sales >/dev/null 2>&1; do sleep 0.2; done",
      );
      await hasGross("120 120 125 125 125 125");

      recipe.replace("net * 1.25", "net * 2");
      recipe.replace(
        "topic: sales",
        'topic: sales\n        since: "2026-01-30T00:00:00Z"',
      );
      await recipe.run();
      await hasGross("120 120 200 200 200 200");
      await recipe.shell("kill $!; wait $! || true");
    },
  },
};
