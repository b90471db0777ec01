/**
 * Goal: a write that reaches NATS late, after its router has crashed, brings no old value back.
 * Method: a proxy takes the write off the wire, and the test publishes it behind the newer ones.
 */
import { assertEquals } from "@std/assert";
import { SourceClient } from "@conveyor/grpc";
import { subjectOf } from "../../../lib/connectors/jetstream/subjects.ts";
import { TcpProxy } from "../../fixtures/net/tcp_proxy.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { TwoSinks } from "../../fixtures/routers/two_sinks.ts";
import { natsMissing, NatsServer } from "../../fixtures/servers/nats.ts";
import { until } from "../../fixtures/time/until.ts";

/** The payload, if these bytes publish to a buffer. */
function publishedIn(bytes: Uint8Array): Uint8Array | undefined {
  const text = new TextDecoder("latin1").decode(bytes);
  const line = /PUB conveyor\.buffer\.\S+ \S+ (\d+)\r\n/.exec(text);
  if (line === null) return undefined;
  const start = line.index + line[0].length;
  return bytes.slice(start, start + Number(line[1]));
}

testOrSkip(
  natsMissing,
  "a late write of a crashed router is dropped, and a resend after its ack is not",
  async () => {
    await using server = await NatsServer.start();
    await using proxy = new TcpProxy(server.port);
    await using router = await HostedRouter.start();
    await using pushed = await TwoSinks.start(router, "pushed");
    await using read = await TwoSinks.start(router, "read");
    const bufferOf = ({ id: stream }: TwoSinks) => ({
      buffer: {
        jetstream: {
          servers: [`127.0.0.1:${proxy.port}`],
          stream,
          partitions: 1,
          max_bytes: 2 ** 21,
        },
      },
    });
    const push = async (n: number) => {
      await using source = await SourceClient.connect(router.url, "orders");
      const event = { id: { idempotencyKey: `order-${n}` }, json: { n } };
      await source.push(event, { signal: crash.signal });
    };
    let crash = new AbortController();
    const late = new Map<string, Uint8Array>();
    let isHeld = true;
    proxy.tamper = (bytes) => {
      const message = isHeld && publishedIn(bytes);
      if (!message) return;
      const isPushed = new TextDecoder().decode(message).includes("order-1");
      late.set(isPushed ? pushed.id : read.id, message);
      throw new Error("held back");
    };
    await pushed.apply({ source: "orders" }, bufferOf(pushed));
    await read.apply(read.file(), bufferOf(read));
    const unanswered = push(1).catch(() => {});
    read.put(1);
    await until(() => late.size === 2);
    await router.restart("SIGKILL", () => {
      crash.abort();
      isHeld = false;
    });
    await unanswered;
    crash = new AbortController();

    await push(1);
    await push(2);
    read.put(1);
    for (const shop of [pushed, read]) {
      await shop.mended(2);
      // The stream has deleted the newer records.
      await until(async () => (await server.state(shop.id)).messages === 0);
      const subject = subjectOf(shop.id, "in.to-buffer", 0);
      await server.use(({ client }) =>
        client.publish(subject, late.get(shop.id))
      );
    }
    await push(2);
    await push(3);
    read.put(1);
    assertEquals((await pushed.mended(3))[0], [1, 2, 2, 3]);
    assertEquals((await read.mended(3))[0], [1, 2, 3]);
  },
);
