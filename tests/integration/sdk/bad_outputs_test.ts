/** Goal: code that meets a bad record, or makes an invalid output, stops no lane. Method: each kind of code fails at record 3 of 5. */
import { assertEquals } from "@std/assert";
import { runTidily } from "../../fixtures/routers/run_tidily.ts";
import {
  Code,
  ConveyorError,
  serveLookup,
  serveSink,
  serveTransform,
} from "@conveyor/grpc/connector";
import { local } from "../../fixtures/routers/kit_line.ts";

const rows = [1, 2, 3, 4, 5].map((n) => ({ n }));
const good = [1, 2, 4, 5];
const raise = (error) => () => {
  throw error;
};
const throws = {
  permanent: raise(Object.assign(new Error("bad"), { permanent: true })),
  InvalidArgument: raise(new ConveyorError(Code.InvalidArgument, "bad")),
  DataLoss: raise(new ConveyorError(Code.DataLoss, "bad")),
  "no JSON": (record) => record.json,
};
const outputs = {
  nothing: () => undefined,
  "a row": () => ({ total: 2 }),
  "a number in the metadata": (record) => ({ ...record, metadata: { n: 1 } }),
};

/** The payload of record 3 is no JSON. */
const spoil = {
  id: "spoil",
  function: (record) =>
    record.json.n === 3
      ? { text: "bad" }
      : { ...record, metadata: { n: record.text } },
};

/** A retry that is not the end of a search fails the test, so that it need not wait for a blocked lane. */
function failing(fail, pass = (record) => record) {
  const stop = new AbortController();
  let failures = 0;
  const call = (record) => {
    if (record.text !== "bad") return pass(record);
    if (++failures > 5) stop.abort(new Error("the record blocks its lane"));
    return fail(record);
  };
  return { call, signal: stop.signal };
}

async function assertRefused(stage, signal?) {
  const stored = [];
  const { refused } = await runTidily(
    {
      id: "p",
      stages: [
        { id: "in", source: rows },
        spoil,
        { id: "code", ...stage, on_error: "block" },
        { id: "out", sink: ({ json }) => void stored.push(json.n) },
      ],
      edges: ["in -> spoil -> code -> out"],
    },
    { signal },
  );
  assertEquals([refused, stored], [1, good]);
}

for (const [name, fail] of Object.entries({ ...throws, ...outputs })) {
  Deno.test(`a transform of the kit refuses one record: ${name}`, async () => {
    const { call, signal } = failing(fail);
    await using server = await serveTransform(call, local);
    await assertRefused({ transform: { url: server.url } }, signal);
  });

  Deno.test(`a transformBatch refuses one record: ${name}`, async () => {
    const { call, signal } = failing(fail);
    const transformBatch = (all) => Promise.resolve(all.map(call));
    await using server = await serveTransform({ transformBatch }, local);
    await assertRefused({ transform: { url: server.url } }, signal);
  });

  Deno.test(`a closure refuses one record: ${name}`, async () => {
    const { call, signal } = failing(fail);
    await assertRefused({ function: call }, signal);
  });
}

Deno.test("a transformBatch that omits an output refuses that record", async () => {
  const { call, signal } = failing(() => []);
  const transformBatch = (all) => Promise.resolve(all.flatMap(call));
  await using server = await serveTransform({ transformBatch }, local);
  await assertRefused({ transform: { url: server.url } }, signal);
});

const findings = {
  "a text": () => "Ulm",
  "a number": () => ({ zip: 89073 }),
  "no UTF-8": () => ({ city: Uint8Array.of(255) }),
};
for (const [name, fail] of Object.entries({ ...throws, ...findings })) {
  Deno.test(`a lookup of the kit refuses one record: ${name}`, async () => {
    const { call, signal } = failing(fail, () => ({ city: "Ulm" }));
    await using server = await serveLookup(call, local);
    const lookup = { key_fields: ["text"] };
    await assertRefused(
      { lookup_service: { url: server.url }, lookup },
      signal,
    );
  });
}

for (const [name, fail] of Object.entries(throws)) {
  Deno.test(`a writeBatch refuses one record: ${name}`, async () => {
    const { call, signal } = failing(fail, ({ json }) => json.n);
    const stored = [];
    const writeBatch = (all) => void stored.push(...all.map(call));
    await using server = await serveSink({ writeBatch }, local);
    const { refused } = await runTidily(
      {
        id: "p",
        stages: [
          { id: "in", source: rows },
          spoil,
          { id: "out", sink: { url: server.url }, on_error: "block" },
        ],
        edges: ["in -> spoil -> out"],
      },
      { signal },
    );
    assertEquals([refused, stored], [1, good]);
  });
}

for (const bad of ["({ total: 2 })", "record.json"]) {
  Deno.test(`a function with hosts refuses one record: ${bad}`, async () => {
    const code =
      `export default (record) => record.text === "bad" ? ${bad} : record`;
    const stage = { function: { code, hosts: ["127.0.0.1:9"] } };
    await assertRefused(stage, AbortSignal.timeout(60_000));
  });
}
