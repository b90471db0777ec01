import { once } from "node:events";
import type { AddressInfo } from "node:net";
import { createServer } from "node:tls";
import { assertEquals, assertRejects } from "@std/assert";
import { Code, ConveyorError } from "../../../../../lib/base/errors.ts";
import { kafkaSource } from "../../../../../lib/connectors/kafka/definition.ts";
import { TopicClient } from "../../../../../lib/connectors/kafka/topic_client.ts";
import { optionsOf } from "../../../../fixtures/drivers/direct_stage.ts";

const pem = (name: string) =>
  Deno.readTextFileSync(`tests/fixtures/net/tls/${name}`);
const identity = (name: string) => ({
  cert: pem(`${name}.pem`),
  key: pem(`${name}.key`),
});
/** The answer to the first request, with an empty list of versions. */
const noVersions = Uint8Array.fromHex("0000000c000000000000010000000000");

Deno.test("kafka says that a broker needs a client certificate, and connects with one", async () => {
  const ca = pem("ca.pem");
  await using server = createServer(
    { ...identity("server"), ca, requestCert: true, rejectUnauthorized: true },
    (socket) =>
      socket.on("error", () => {}).once("data", () => socket.write(noVersions)),
  );
  await once(server.listen(0, "127.0.0.1"), "listening");
  const address = `localhost:${(server.address() as AddressInfo).port}`;
  const clientWith = (tls: object) =>
    new TopicClient(
      optionsOf(kafkaSource, { brokers: [address], topic: "orders", tls }),
    );

  using stranger = clientWith({ ca });
  const { code } = await assertRejects(
    () => stranger.find(),
    ConveyorError,
    'Check "cert" and "key" of "tls"',
  );
  assertEquals(code, Code.FailedPrecondition);

  using known = clientWith({ ca, ...identity("client") });
  assertEquals((await known.connectionTo(address)).isOpen, true);
});

Deno.test("kafka checks only the authority with verify_hostname: false", async () => {
  await using server = createServer(
    identity("server"),
    (socket) =>
      socket.on("error", () => {}).once("data", () => socket.write(noVersions)),
  );
  await once(server.listen(0, "127.0.0.1"), "listening");
  // The certificate names only "localhost".
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const clientWith = (ca: string, verify_hostname: boolean) =>
    new TopicClient(
      optionsOf(kafkaSource, {
        brokers: [address],
        topic: "orders",
        tls: { ca: pem(ca) },
        verify_hostname,
      }),
    );

  using strict = clientWith("ca.pem", true);
  await assertRejects(
    () => strict.find(),
    ConveyorError,
    "set verify_hostname: false",
  );
  using foreign = clientWith("address.pem", false);
  await assertRejects(() => foreign.connectionTo(address), Error, "failed");
  using lenient = clientWith("ca.pem", false);
  assertEquals((await lenient.connectionTo(address)).isOpen, true);
});
