/** The leak checks of the test fail if a closed channel connects again. */
import { assertRejects } from "@std/assert";
import { Channel } from "../../../../../lib/core/net/channel.ts";
import { freePorts } from "../../../../fixtures/process/free_ports.ts";
import {
  identityHandlers,
  startTransform,
  transformService,
} from "../../../../fixtures/services/transform_server.ts";

Deno.test("installClosedChannels() keeps a channel closed if a call was waiting for a connection", async () => {
  await using server = await startTransform(identityHandlers());
  for (let turns = 0; turns < 4; turns++) {
    const channel = await Channel.open(server.url);
    const { getCapabilities } = transformService.methods;
    const call = assertRejects(() => channel.unary(getCapabilities, {}));
    for (let turn = 0; turn < turns; turn++) await Promise.resolve();
    await channel.close();
    await call;
  }
});

Deno.test("installClosedChannels() stops the backoff timer of a refused dial", async () => {
  const url = `http://127.0.0.1:${freePorts(1)[0]}`;
  const channel = await Channel.open(url, { reconnectBackoffMs: 1_000 });
  const { getCapabilities } = transformService.methods;
  await assertRejects(
    () => channel.unary(getCapabilities, {}),
    Error,
    "ECONNREFUSED",
  );
  await channel.close();
});
