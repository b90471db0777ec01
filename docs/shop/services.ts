import { env } from "node:process";
import {
  Code,
  ConveyorError,
  serveSink,
  serveTransform,
} from "@conveyor/client";
import postgres from "postgres";
import { addPrice, Order, PricedOrder } from "./order.ts";
import { router, tokenIn } from "./router.ts";

const sql = postgres(env.DATABASE_URL!, { onnotice: () => {} });
await sql`create table if not exists orders (
  key text primary key, item text, count int, note text, cents int
)`;

const named = (name: string, capabilities: string[] = []) => ({
  address: "127.0.0.1:0", // any free port
  register: {
    router,
    service: { serviceId: `${name}-1`, name, capabilities },
    connect: { bearerToken: tokenIn("services.token") },
  },
});

const price = await serveTransform(addPrice, {
  ...named("price"),
  schema: Order,
});

const store = await serveSink(async ({ id, json }) => {
  const row = { key: new TextDecoder().decode(id!.idempotencyKey), ...json };
  try {
    await sql`insert into orders ${sql(row)} on conflict (key) do nothing`;
  } catch (error) {
    throw new ConveyorError(Code.Unavailable, `Cannot store: ${error}`);
  }
}, { ...named("store", ["exactly_once"]), schema: PricedOrder });

console.log("The services are ready");
await Promise.all([price.finished, store.finished]);
await sql.end();
