/** `redis` against a mock of its server. */
import { assert } from "@std/assert";
import { Code } from "../../../lib/base/errors.ts";
import { redisSink } from "../../../lib/connectors/redis/definition.ts";
import { driver } from "../../../lib/connectors/redis/sink.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import {
  optionsOf,
  stageOf,
  textOf,
} from "../../fixtures/drivers/direct_stage.ts";

Deno.test("redis names its host in the handshake, as a proxy for several nodes needs it", async () => {
  using listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const url = `rediss://localhost:${listener.addr.port}`;
  const options = optionsOf(redisSink, { url, stream: "orders" });
  const refused = rejection(
    driver.check!(options, stageOf()),
    Code.Unavailable,
  );
  const hello = new Uint8Array(16_384);
  {
    using connection = await listener.accept();
    await connection.read(hello);
  }
  await refused;
  assert(textOf(hello).includes("localhost"));
});
