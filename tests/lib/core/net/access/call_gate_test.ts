import { assertStringIncludes } from "@std/assert";
import { Code } from "@conveyor/grpc";
import { Guard } from "../../../../../lib/core/net/access/guard.ts";
import { guardedServer } from "../../../../../lib/core/net/access/guarded_server.ts";
import { Channel } from "../../../../../lib/core/net/channel.ts";
import { backupService } from "../../../../../proto/services.ts";
import { rejection } from "../../../../fixtures/assertions/rejection.ts";
import { tokenOf, tokensFor } from "../../../../fixtures/net/role_tokens.ts";

Deno.test("CallGate ends an upload when its token is revoked", async () => {
  await using stack = new AsyncDisposableStack();
  const guard = new Guard({ access: { tokens: tokensFor() } });
  const server = guardedServer(guard).add(backupService, {
    uploadSnapshot: async (chunks) => {
      for await (const _ of chunks) guard.renew({ tokens: "" });
      return { success: true };
    },
  });
  stack.defer(() => server.close(0));
  const address = await server.listen("127.0.0.1:0");
  const channel = await Channel.connect(`http://${address}`, {
    bearerToken: tokenOf("operator"),
  });
  stack.defer(() => channel.close());
  const answers = channel.stream(
    backupService.methods.uploadSnapshot,
    ReadableStream.from([{}]),
  );
  const { message } = await rejection(
    Array.fromAsync(answers),
    Code.Unavailable,
  );
  assertStringIncludes(message, "its token is not in the tokens file");
});
