/**
 * Measures a slow transform at an address with three replicas, beside the same with one. A replica works on one batch
 * at a time, and waits 2 ms for each record. The pipeline sets no option but the address. Exits with 1 below the bar.
 */
import { assertEquals } from "@std/assert";
import { pause } from "../../lib/base/pause.ts";
import { print } from "../../lib/base/platform.ts";
import { NameServer } from "../fixtures/net/name_server.ts";
import { RouterSetup } from "../fixtures/routers/router_setup.ts";
import { PlainServer, utf8 } from "../fixtures/services/plain_services.ts";
import { compare, inTurn } from "./in_turn.ts";

const bar = 2.5;
const texts = Array.from({ length: 8_000 }, (_, at) => `${at}`);

/** Records a second. */
async function rate(replicas: number, hasKeys: boolean): Promise<number> {
  using names = new NameServer("127.0.0.1");
  await using setup = await RouterSetup.start();
  const store = setup.own(await new PlainServer().stores().listen());
  const hosts = Array.from(
    { length: replicas },
    (_, at) => `127.0.0.${at + 1}`,
  );
  names.others = hosts.slice(1);
  let port = 0;
  for (const host of hosts) {
    const replica = setup.own(
      await new PlainServer().shouts().listen(`${host}:${port}`),
    );
    let last = Promise.resolve();
    replica.before = ({ length }) => last = last.then(() => pause(2 * length));
    port = replica.port;
  }
  await (await setup.admin()).apply({
    id: "slow",
    enabled: true,
    stages: [
      { id: "in", source: "numbers" },
      { id: "model", transform: { url: `http://service.test:${port}` } },
      { id: "out", sink: { url: store.url } },
    ],
    edges: ["in -> model -> out"],
  });
  const source = await setup.source(), startMs = performance.now();
  await source.push(
    texts.map((text) => ({
      payload: utf8(text),
      ...hasKeys && { key: utf8(text) },
    })),
  );
  const seconds = (performance.now() - startMs) / 1000;
  assertEquals(
    hasKeys ? store.texts.toSorted((a, b) => +a - +b) : store.texts,
    texts,
  );
  return texts.length / seconds;
}

for (const hasKeys of [true, false]) {
  const rounds = await inTurn(
    1,
    () => rate(3, hasKeys),
    () => rate(1, hasKeys),
  );
  const { one, other, ratio, noise } = compare(rounds, (each) => each);
  print(
    "stdout",
    `${hasKeys ? "with" : "without"} keys: ${one.toFixed(0)} records/s beside ${
      other.toFixed(0)
    }, ` +
      `${ratio.toFixed(2)} times (bar ${bar}, noise ${noise.toFixed(2)})\n`,
  );
  if (ratio < bar) Deno.exitCode = 1;
}
