import { assertEquals } from "@std/assert";
import { Channel } from "../../../../../lib/core/net/channel.ts";
import type { CallContext } from "../../../../../lib/core/net/rpc/handler.ts";
import { served } from "../../../../fixtures/net/served.ts";
import { TcpProxy } from "../../../../fixtures/net/tcp_proxy.ts";
import {
  identityHandlers,
  transformService,
} from "../../../../fixtures/services/transform_server.ts";

Deno.test("answersPing() distinguishes a connected caller that does not read from one that is gone", async () => {
  const opened = Promise.withResolvers<CallContext>();
  const over = Promise.withResolvers<void>();
  await using server = await served(transformService, {
    ...identityHandlers(),
    // deno-lint-ignore require-yield
    async *processStream(_requests, context) {
      opened.resolve(context);
      await over.promise;
    },
  });
  await using proxy = new TcpProxy(Number(new URL(server.url).port));
  const channel = await Channel.connect(proxy.url);
  const answers = Array.fromAsync(
    channel.stream(
      transformService.methods.processStream,
      // deno-lint-ignore require-yield
      async function* () {
        await over.promise;
      }(),
    ),
  );
  const { answersPing } = await opened.promise;
  assertEquals(await answersPing!(5_000), true);
  proxy.hold();
  assertEquals(await answersPing!(50), false);
  proxy.release();
  over.resolve();
  await answers;
  await channel.close();
});
