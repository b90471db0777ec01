/** Each usual way to copy a record keeps a change of its payload, or fails, wherever a program gets views. */
import { assertEquals } from "@std/assert";
import { serveLookup, serveSink, serveTransform } from "../../lib/sdk/mod.ts";
import {
  chain,
  type FunctionRecord,
  LookupClient,
  runOnce,
  SinkClient,
  TransformClient,
} from "../../mod.ts";
import { hosted, resultsOf } from "../fixtures/drivers/function_calls.ts";

const at = { address: "127.0.0.1:0", signals: false };
const id = { sourceId: "shop", sequenceNumber: 1n };
const text = '{ "card": "4111" }', masked = '{"card":"*"}', failed = "failed";

const deep = (bytes: string) => `(function deep(v) {
    if (v instanceof Uint8Array) return ${bytes};
    if (typeof v !== "object") return v;
    const made = Object.create(Object.getPrototypeOf(v));
    for (const name of Object.keys(v)) made[name] = deep(v[name]);
    return made;
  })(it)`;

const shallow = [
  "{ ...it }",
  "(({ metadata, ...rest }) => rest)(it)",
  "Object.assign({}, it)",
  "Object.fromEntries(Object.entries(it))",
  "Object.assign(Object.create(Object.getPrototypeOf(it)), it)",
];
const withBuffer = [
  "structuredClone(it)",
  "structuredClone({ ...it })",
  "{ ...structuredClone(it), metadata: {} }",
  deep("new Uint8Array(v.buffer.slice(), v.byteOffset, v.length)"),
];
const sliced = deep("v.slice()");
const unsure = [
  "Object.create(it)",
  "Object.create(Object.getPrototypeOf(it), Object.getOwnPropertyDescriptors(it))",
  "JSON.parse(JSON.stringify(it))",
  "JSON.parse(JSON.stringify({ ...it, id: undefined }))",
];

const mask = 'it.json.card = "*"';
const assignments = [
  'json = { ...it.json, card: "*" }',
  `text = it.text && '${masked}'`,
  `payload = new TextEncoder().encode('${masked}')`,
];

/** The body of a function of `it`, and the results that are right for it. */
type Row = readonly [body: string, ...allowed: string[]];

function changedFirst(copy: string, ...others: string[]): Row[] {
  return [
    [`it.json; it.text; return ${copy}`, text, ...others],
    ...[mask, ...assignments.map((each) => `it.${each}`)].map((
      change,
    ): Row => [`${change}; return ${copy}`, masked, ...others]),
  ];
}

function copiedFirst(copy: string, ...others: string[]): Row[] {
  return [
    [`const copy = ${copy}; copy.json.card = "*"; return copy`, masked, failed],
    ...assignments.map((
      each,
    ): Row => [
      `const copy = ${copy}; copy.${each}; return copy`,
      masked,
      ...others,
    ]),
  ];
}

const both = (
  copy: string,
  ...others: string[]
) => [...changedFirst(copy, ...others), ...copiedFirst(copy, ...others)];

const everywhere: readonly Row[] = [
  ...shallow.flatMap((copy) => both(copy)),
  ...shallow.map((
    copy,
  ): Row => [`const copy = ${copy}; ${mask}; return copy`, masked]),
  ...unsure.flatMap((copy) => both(copy, failed)),
  // A deep copy from before the change is the original.
  ...[...withBuffer, sliced].map((
    copy,
  ): Row => [
    `it.json; const copy = ${copy}; ${mask}; return [it, copy]`,
    `${masked},${text}`,
  ]),
  ...withBuffer.map((
    copy,
  ): Row => [
    `const copy = ${copy}; ${mask}; return [{ ...it }, copy]`,
    `${masked},${text}`,
  ]),
  [`${mask}; return { ...it, payload: it.payload.slice() }`, text],
];
const atStages: readonly Row[] = [
  ...everywhere,
  ...withBuffer.flatMap((copy) => both(copy)),
  ...both(sliced, failed),
  [`it.payload = it.payload; ${mask}; return structuredClone(it)`, masked],
  [`${mask}; return [it, structuredClone(it)]`, `${masked},${masked}`],
  [
    `it.json; for (let n = 0; n < 1e5; n++) it.payload; ${mask}; return structuredClone(it)`,
    failed,
  ],
];
const atClients: readonly Row[] = [
  ...everywhere,
  ...withBuffer.flatMap((copy) => both(copy, failed)),
  ...both(sliced, failed),
];

type Body = (record: FunctionRecord) => FunctionRecord | FunctionRecord[];

/** One function whose calls run the rows in turn. */
function codeOf(rows: readonly Row[]): string {
  return `((n) => (it) => [${
    rows.map(([body]) => `() => { ${body} }`)
  }][n++]())(0)`;
}

function functionOf(rows: readonly Row[]): Body {
  return new Function(`return ${codeOf(rows)}`)();
}

async function assertRows(
  rows: readonly Row[],
  next: () => Promise<unknown>,
): Promise<void> {
  const wrong = [];
  for (const [body, ...allowed] of rows) {
    const found = `${await next()}`;
    if (!allowed.includes(found)) wrong.push({ body, found });
  }
  assertEquals(wrong, []);
}

for (const kind of ["transform", "batch transform"]) {
  Deno.test(`a copy keeps its change in a ${kind}`, async () => {
    const body = functionOf(atStages), isBatch = kind !== "transform";
    // The output takes the place of another input.
    const transformBatch = (all: readonly FunctionRecord[]) =>
      Promise.resolve([body(all[1]!), null]);
    await using server =
      await (isBatch
        ? serveTransform({ transformBatch }, at)
        : serveTransform(body, at));
    await using client = await TransformClient.connect(server.url, "t");
    const other = { id: { ...id, sequenceNumber: 2n }, text: "{}" };
    const records = [...isBatch ? [other] : [], { id, text }];
    await assertRows(atStages, async () => {
      const { results: [result] } = await client.processBatch({ records });
      return result!.errorMessage
        ? failed
        : result!.outputRecords.map(({ text }) => text);
    });
  });
}

Deno.test("a copy keeps its change in a function", async () => {
  await using stage = hosted(`export default ${codeOf(atStages)}`);
  await assertRows(atStages, async () => {
    const [result] = await resultsOf(stage, [text]);
    return /^[a-z"]/i.test(result!) ? failed : result;
  });
});

Deno.test("a copy keeps its change in a closure", async () => {
  const rows = atStages.filter((row) => !row.includes(failed));
  const texts: string[] = [];
  await runOnce(
    chain("a", rows.map(() => 1)).through(() => ({ text })).through(
      functionOf(rows),
    ).into(({ text }) => texts.push(text)),
  );
  assertEquals(texts.join(), rows.map(([, wanted]) => wanted).join());
});

Deno.test("a closure gives the same result if a helper outside it makes the copy", async () => {
  const keep = (record: FunctionRecord) => structuredClone(record);
  const texts: string[] = [];
  await runOnce(
    chain("a", [1]).through(() => ({ text })).through((record) => {
      const before = keep(record);
      (record.json as { card: string }).card = "*";
      return [before, record];
    }).into(({ text }) => texts.push(text)),
  );
  assertEquals(texts, [text, masked]);
});

Deno.test("a copy keeps its change on the way from a sink, a lookup or a client to a client", async () => {
  const texts: string[] = [];
  await using archive = await serveSink(
    ({ text }) => void texts.push(text),
    at,
  );
  await using client = await SinkClient.connect(archive.url, "archive");
  const body = functionOf([...atClients, ...atClients, ...atClients]);
  const forward = async (record: FunctionRecord): Promise<undefined> => {
    try {
      await client.writeBatch({ records: [body(record)].flat() });
    } catch {
      texts.push(failed);
    }
  };
  await using sink = await serveSink(forward, at);
  await using lookup = await serveLookup(
    (it) => forward(it).then(() => null),
    at,
  );
  await using same = await serveTransform((it) => it, at);
  await using toSink = await SinkClient.connect(sink.url, "s");
  await using toLookup = await LookupClient.connect(lookup.url, "l");
  await using toSame = await TransformClient.connect(same.url, "t");
  const records = [{ id: { ...id }, text }];
  const received = async () => {
    const { results } = await toSame.processBatch({ records });
    return results[0]!.outputRecords[0] as FunctionRecord;
  };
  const calls = [
    () => toSink.writeBatch({ records }),
    () => toLookup.lookup(records[0]!, []),
    () => received().then(forward),
  ];
  for (const call of calls) {
    await assertRows(atClients, async () => {
      records[0]!.id.sequenceNumber++;
      await call();
      return texts.splice(0);
    });
  }
});
