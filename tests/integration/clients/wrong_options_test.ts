/** Goal: a handler that gives a client a wrong option makes no dead letter. Method: its first calls have the mistake. */
import { assertEquals } from "@std/assert";
import { serveSink, serveTransform } from "@conveyor/grpc/connector";
import { SinkClient } from "../../../mod.ts";
import { local } from "../../fixtures/routers/kit_line.ts";
import { RouterSetup } from "../../fixtures/routers/router_setup.ts";
import { runTidily } from "../../fixtures/routers/run_tidily.ts";

/** Runs `mistake` twice for record 1, so that the search for a bad record meets it too. */
async function run(stageOf, mistake) {
  await using servers = new AsyncDisposableStack();
  const stored = [];
  let mistakes = 0;
  const pass = async (record) => {
    if (record.json.n === 1 && mistakes++ < 2) await mistake();
    return record;
  };
  const store = ({ json }) => void stored.push(json.n);
  const urlOf = async (server) => ({ url: servers.use(await server).url });
  const stages = await stageOf({ pass, store, urlOf });
  const ids = stages.map((_, at) => `s${at}`);
  const { refused } = await runTidily({
    id: "p",
    stages: [
      { id: "in", source: [{ n: 1 }, { n: 2 }] },
      ...stages.map((stage, at) => ({ id: ids[at], ...stage })),
    ],
    edges: [["in", ...ids].join(" -> ")],
  });
  return [refused, [...new Set(stored)].sort()];
}

const kinds = {
  closure: ({ pass, store }) => [{ function: pass }, { sink: store }],
  "sink closure": ({ pass, store }) => [{ sink: (it) => pass(it).then(store) }],
  write: async ({ pass, store, urlOf }) => [{
    sink: await urlOf(serveSink((it) => pass(it).then(store), local)),
  }],
  async transformBatch({ pass, store, urlOf }) {
    const transformBatch = (all) => Promise.all(all.map(pass));
    const transform = await urlOf(serveTransform({ transformBatch }, local));
    return [{ transform }, { sink: store }];
  },
};

Deno.test("a wrong option of a client blames no record", async ({ step }) => {
  await using setup = await RouterSetup.start();
  const source = await setup.source();
  const record = { json: 1 };
  const unknown = () => source.push(record, { timeout: 5_000 });
  for (const [name, kind] of Object.entries(kinds)) {
    await step(
      name,
      async () => assertEquals(await run(kind, unknown), [0, [1, 2]]),
    );
  }
  const mistakes = {
    value: () => source.push(record, { timeoutMs: "5s" }),
    address: () => SinkClient.connect("no address", "a"),
    header: () => source.resumePositions({ metadata: { "a b": "c" } }),
    file: () =>
      SinkClient.connect("https://127.0.0.1:1", "a", {
        tls: { caFile: "none.pem" },
      }),
  };
  for (const [name, mistake] of Object.entries(mistakes)) {
    await step(
      name,
      async () => assertEquals(await run(kinds.write, mistake), [0, [1, 2]]),
    );
  }
  await step("a record that a client cannot send is still bad", async () => {
    const mistake = () => source.push({ text: "\ud800" });
    assertEquals(await run(kinds.write, mistake), [1, [2]]);
  });
});
