import process from "node:process";
import { SourceClient } from "@conveyor/client";
import { serve } from "@hono/node-server";
import { Hono } from "hono";
import { z } from "zod";
import { Order } from "./order.ts";
import { router, tokenIn } from "./router.ts";

const timeoutMs = 2_000;
const source = await SourceClient.connect(router, "orders", {
  bearerToken: tokenIn("web.token"),
});

const OrderRequest = z.object({ key: z.string().min(1).max(64), order: Order });

let isClosing = false;
const app = new Hono().use(async (c, next) => {
  await next();
  if (isClosing) c.header("Connection", "close");
});

app.post("/orders", async (c) => {
  const request = OrderRequest.safeParse({
    key: c.req.header("Idempotency-Key"),
    order: await c.req.json().catch(() => undefined),
  });
  if (!request.success) return c.text(z.prettifyError(request.error), 400);
  const { key, order } = request.data;
  try {
    await source.push(
      { id: { idempotencyKey: key }, key, json: order },
      { timeoutMs, signal: c.req.raw.signal },
    );
    return c.text("Thank you\n");
  } catch (error) {
    console.error(`Order ${key}: ${error}`);
    return c.text("Try again with the same key\n", 503);
  }
});

const port = Number(process.env.PORT ?? 3000);
const server = serve(
  { fetch: app.fetch, hostname: "127.0.0.1", port },
  () => console.log("The shop is open"),
);

process.once("SIGTERM", async () => {
  isClosing = true;
  await new Promise((resolve) => server.close(resolve));
  await source.drain({ timeoutMs });
});
