import { Http2SubchannelConnector } from "@grpc/grpc-js/build/src/transport.js";
import { assert, assertEquals } from "@std/assert";
import { Channel } from "../../../../../lib/core/net/channel.ts";
import {
  identityHandlers,
  startTransform,
  transformService,
} from "../../../../fixtures/services/transform_server.ts";

interface Transport {
  readonly activeCalls: { readonly size: number };
}

interface Connector {
  connect(...args: unknown[]): Promise<Transport>;
}

Deno.test("the connections of grpc-js count their open calls, and not in a Set", async () => {
  const connector = Http2SubchannelConnector.prototype as unknown as Connector;
  const connect = connector.connect;
  let transport: Transport | undefined;
  connector.connect = async function (this: Connector, ...args) {
    return transport = await connect.apply(this, args);
  };
  const open: (number | undefined)[] = [];
  await using server = await startTransform({
    ...identityHandlers(),
    getCapabilities: () => {
      open.push(transport?.activeCalls.size);
      return {};
    },
  });
  const channel = await Channel.open(server.url);
  try {
    await channel.unary(transformService.methods.getCapabilities, {});
  } finally {
    connector.connect = connect;
    await channel.close();
  }
  assertEquals([...open, transport?.activeCalls.size], [1, 0]);
  assert(!(transport?.activeCalls instanceof Set));
});
