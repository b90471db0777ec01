/** `nats` against a mock of its server. */
import { assertEquals } from "@std/assert";
import { Code } from "../../../lib/base/errors.ts";
import { natsSink } from "../../../lib/connectors/nats/definition.ts";
import { driver as sinkDriver } from "../../../lib/connectors/nats/sink.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import { openSink, optionsOf } from "../../fixtures/drivers/direct_stage.ts";

Deno.test("nats closes its socket if the server never greets", async () => {
  using listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const servers = [`127.0.0.1:${listener.addr.port}`];
  await using sink = await openSink(
    sinkDriver,
    optionsOf(natsSink, { servers, subject: "a" }),
  );
  const refused = rejection(sink.write(["a"]), Code.Unavailable);
  using socket = await listener.accept();
  await refused;
  assertEquals(await socket.read(new Uint8Array(1)), null);
});
