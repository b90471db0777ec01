/** Hosted sources with a record above a limit of their router. */
import { assertEquals, assertMatch } from "@std/assert";
import { SourceClient } from "../../clients/source_client.ts";
import { freePort } from "../fixtures/free_ports.ts";
import { HostedRouter } from "../fixtures/hosted_router.ts";
import { testOrSkip } from "../fixtures/test_or_skip.ts";
import { until } from "../fixtures/until.ts";
import { natsMissing, NatsServer } from "./servers/nats.ts";

const large = "x".repeat(3_000_000);

function pipeline(source: string): string {
  return `id: large
enabled: true
stages:
  - { id: in, ${source} }
  - { id: size, function: "export default ({ bytes }) => ({ json: bytes.length })" }
  - { id: out, connector: log }
edges: [in -> size, size -> out]
`;
}

for (const flag of ["--max-message-bytes", "--buffer-total-bytes"]) {
  Deno.test(`a source waits at a record above ${flag}, and delivers it after the limit is raised`, async () => {
    const args = [flag, "2097152"];
    await using router = await HostedRouter.start({ args });
    await Deno.writeTextFile(`${router.folder}/in.txt`, `a\n${large}\nbb\n`);
    await router.apply(
      pipeline("connector: { file: { path: in.txt, format: text } }"),
    );
    const trouble = new RegExp(
      `in.txt:2.*too large.* 3000\\d+ bytes.*raise ${flag}`,
    );
    await until(async () =>
      trouble.test((await router.ctl("status", "large")).stdout)
    );
    assertEquals(router.logged, ["1"]);

    args[1] = "16777216";
    await router.restart("SIGTERM");
    await until(() => router.logged.includes("2"));
    assertEquals(router.logged, ["3000000", "2"]);
  });

  Deno.test(`a webhook reports a record above ${flag} to its sender, and continues`, async () => {
    await using router = await HostedRouter.start({ args: [flag, "2097152"] });
    const address = `127.0.0.1:${freePort()}`;
    await router.apply(
      pipeline(`connector: { http: { listen: "${address}", format: text } }`),
    );
    const post = async (body: string) => {
      const answer = await fetch(`http://${address}`, { method: "POST", body });
      return `${answer.status} ${await answer.text()}`;
    };
    await until(() =>
      post("a").then((answer) => answer.startsWith("2"), () => false)
    );
    assertMatch(
      await post(`${large}\nbb\n`),
      /^422.*the limit is 2097152/,
    );
    await until(() => router.logged.includes("2"));
    assertEquals(router.logged, ["1", "2"]);
  });
}

testOrSkip(
  natsMissing,
  "a buffer delivers an acked record that its new id makes larger than --max-message-bytes",
  async () => {
    const limit = 2_097_152;
    await using nats = await NatsServer.start("max_payload: 4MB");
    await using router = await HostedRouter.start({
      args: ["--max-message-bytes", `${limit}`],
    });
    await router.apply(
      pipeline("source: shop") +
        `buffer: { jetstream: { servers: ["${nats.address}"], stream: large, id_metadata: true } }`,
    );
    await using source = await SourceClient.connect(router.url, "shop");
    const payload = new Uint8Array(limit - 150);
    const { accepted } = await source.pushAll([{
      id: { sequenceNumber: 1n },
      payload,
    }]);
    assertEquals(accepted, 1);
    await until(() => router.logged.length > 0);
    assertEquals(router.logged, [`${payload.length}`]);
  },
);
