// deno-lint-ignore-file no-console -- it reports on the console
/**
 * `deno task bench prices [--rows A,B] [--batches 1,500] [--bytes 100,100000] [--ms N]`: the CPU time of a record for
 * each feature, in µs and as a multiple of the direct path from a producer through a router to a sink service.
 * `--ms` is the measured CPU time of a row. Each cell is first warmed with a fixed number of records. The bench fails if
 * the wrong records arrive. The row `direct-again` shows the noise.
 */
import { assert } from "@std/assert";
import { parseArgs } from "node:util";
import { HostedRouter } from "../fixtures/routers/hosted_router.ts";
import { chosen, countOf } from "./chosen.ts";
import { Cell, type Shape } from "./prices/cell.ts";
import * as flow from "./prices/flow_rows.ts";
import * as letters from "./prices/letter_rows.ts";
import { microsecondsOf, warm, type Work } from "./prices/measure.ts";
import * as programs from "./prices/program_rows.ts";

const { values: flags } = parseArgs({
  options: {
    rows: { type: "string" },
    batches: { type: "string", default: "1,500" },
    bytes: { type: "string", default: "100,100000" },
    ms: { type: "string", default: "3000" },
  },
});
const shapes: Shape[] = flags.bytes.split(",").flatMap((bytes) =>
  flags.batches.split(",").map((batch) => ({
    batch: countOf("batches", batch),
    bytes: countOf("bytes", bytes),
  }))
);
const roundMs = countOf("ms", flags.ms) / shapes.length;

type Feature = (cell: Cell) => Promise<Work>;
/** The µs of a record for each shape, or undefined where a shape has no meaning. */
type Prices = readonly (number | undefined)[];

const unbatched = { hasBatches: false };
/** A record of these rows costs over ten times the direct path, and dead letters stay on the disk. */
const slow = { warmPart: 0.1 };

await using router = await HostedRouter.start();

async function pricesOf(
  feature: Feature,
  { at = router, hasBatches = true, ms = roundMs, warmPart = 1 } = {},
): Promise<Prices> {
  const prices = [];
  for (const shape of shapes) {
    if (!hasBatches && shape.batch === 1) {
      prices.push(undefined);
      continue;
    }
    await using cell = new Cell(at, shape);
    const work = await feature(cell);
    await warm(work, shape.bytes, warmPart);
    prices.push(await microsecondsOf(work, ms));
  }
  return prices;
}

async function traces(): Promise<Prices> {
  let spanBytes = 0;
  await using collector = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    async (request) => {
      spanBytes += (await request.bytes()).length;
      return new Response();
    },
  );
  const endpoint = `http://127.0.0.1:${collector.addr.port}`;
  await using traced = await HostedRouter.start({
    env: { OTEL_EXPORTER_OTLP_ENDPOINT: endpoint },
  });
  const prices = await pricesOf(flow.direct, { at: traced });
  assert(spanBytes > 0, "no span has arrived");
  return prices;
}

async function sidecar(): Promise<Prices> {
  await using row = new AsyncDisposableStack();
  return await pricesOf(flow.sidecar(router, row));
}

/** In a shared router, the erasure would copy the dead letters of other rows. Most of a round makes the input. */
async function replay(): Promise<Prices> {
  await using at = await HostedRouter.start();
  return await pricesOf(letters.replayLetters, {
    ...slow,
    at,
    ms: 4 * roundMs,
  });
}

const rows: Record<string, () => Promise<Prices>> = {
  "dedupe": () => pricesOf(flow.dedupe),
  "rate": () => pricesOf(flow.rate),
  "rules": () => pricesOf(flow.rules),
  "function": () => pricesOf(flow.hostedFunction),
  traces,
  "tail": () => pricesOf(flow.tail),
  sidecar,
  "pulled-source": () => pricesOf(flow.pulledSource),
  "pulled-sink": () => pricesOf(flow.pulledSink),
  "group": () => pricesOf(flow.group),
  "with-ends": () => pricesOf(programs.withEnds),
  "push": () => pricesOf(programs.push, unbatched),
  "run": () => pricesOf(programs.run, unbatched),
  "test": () => pricesOf(programs.test, slow),
  "runOnce": () => pricesOf(programs.ownStages),
  "direct-again": () => pricesOf(flow.direct),
  "make-letters": () => pricesOf(letters.makeLetters, slow),
  "list-letters": () => pricesOf(letters.listLetters, slow),
  "search-letters": () =>
    pricesOf(letters.searchLetters, { ...slow, ...unbatched }),
  "replay-letters": replay,
};

function printRow(name: string, cells: readonly string[]): void {
  const padded = cells.map((cell) => cell.padStart(20));
  console.log(`| ${name.padEnd(14)} | ${padded.join(" | ")} |`);
}

function printPrices(name: string, prices: Prices, direct: Prices): void {
  const short = (value: number) => Number(value.toPrecision(value < 1 ? 2 : 3));
  printRow(
    name,
    prices.map((us, at) =>
      us === undefined
        ? ""
        : `${(us / direct[at]!).toFixed(1)} (${short(us)} µs)`
    ),
  );
}

const wanted = chosen(rows, flags.rows);
printRow("row", shapes.map(({ batch, bytes }) => `${batch} × ${bytes} B`));
printRow("-", shapes.map(() => "-:"));
const direct = await pricesOf(flow.direct);
printPrices("direct", direct, direct);
for (const [name, measure] of wanted) {
  printPrices(name, await measure(), direct);
}
