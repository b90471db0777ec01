import { readFileSync } from "node:fs";
import { setTimeout } from "node:timers/promises";
import { SourceClient } from "@conveyor/client";
import { routers } from "./settings.ts";

const access = routers[0]?.startsWith("https:")
  ? {
    tls: { caFile: "access/services/ca.pem" },
    bearerToken: readFileSync("access/producer.token", "utf8").trim(),
  }
  : {};
const source = await SourceClient.connect(routers, "shop", access);

while (true) {
  const order = { id: crypto.randomUUID(), item: "tea", count: 2 };
  try {
    // A push returns when each sink has the order, or the order is a dead letter.
    await source.push({ key: order.id, json: order });
    console.log(`Order ${order.id} is settled`);
  } catch (error) {
    console.error(`Order ${order.id} was refused: ${error}`);
  }
  await setTimeout(2000);
}
