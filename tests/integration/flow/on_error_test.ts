/**
 * Goal: the table of `on_error` holds in each kind of stage and in each place. Method: one pipeline for each kind, place
 * and value. Its rows fail in each way, and its target notes each attempt. Patterns after `--` select pipelines by name.
 */
import { assertEquals, assertStringIncludes } from "@std/assert";
import type { OnceStage } from "@conveyor/grpc";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { stubsMissing } from "../../fixtures/services/python.ts";
import { until } from "../../fixtures/time/until.ts";
import { Api, countOf, type Row } from "./on_error/api.ts";
import { type Kind, kinds, startServices } from "./on_error/kinds.ts";
import { type Place, startPlaces } from "./on_error/places.ts";

const policies = ["dead_letter", "block", "default"] as const;
type Policy = typeof policies[number];

const retry = {
  max_attempts: 3,
  initial_backoff: "10ms",
  max_backoff: "200ms",
};
const always = 1e9;
const bad = 2;
const broken = 8;

/** By the number of the row. The server is away and busy for longer than `max_attempts`. */
const failures: Readonly<Record<number, Pick<Row, "status" | "times">>> = {
  [bad]: { status: 422, times: always },
  4: { status: 503, times: 4 },
  5: { status: 429, times: 4 },
  6: { status: 500, times: 2 },
  [broken]: { status: 500, times: always },
};

function rowsOf(pipeline: string): Row[] {
  return Array.from({ length: 16 }, (_, at) => {
    const n = at + 1;
    return { pipeline, n, status: 200, times: 0, ...failures[n] };
  });
}

function sorted(numbers: Iterable<number>): number[] {
  return [...numbers].sort((a, b) => a - b);
}

async function check(
  id: string,
  api: Api,
  { service, run }: Place,
  kind: Kind,
  policy: Policy,
): Promise<void> {
  const work = kind.stage({ api, service });
  const isSink = work.sink !== undefined || work.connector !== undefined;
  const sinks: OnceStage[] = isSink
    ? []
    : [{ id: "out", sink: service("store") }];
  const rows = rowsOf(id);
  const good = rows.filter(({ times }) => times < always).map(({ n }) => n);
  const seen = api.seen(id);
  const arrived = () => isSink ? seen.accepted : seen.stored;
  const stated = policy === "default" ? {} : { on_error: policy };
  const blocks = policy === "block" ||
    policy === "default" && !kind.hasNoOutage;
  const letters = await run({
    id,
    stages: [{ ...work, id: "work", retry, ...stated }, ...sinks],
    rows,
    broken,
    blocks,
    keyOf: ({ n }) => kind.isConcurrent ? `${n}` : "one",
    onBlocked: async (report) => {
      assertStringIncludes(report, 'set "on_error: dead_letter"');
      if (id.startsWith("sidecar")) assertStringIncludes(report, "sidecar pod");
      await until(() => arrived().includes(broken - 1));
      assertEquals(arrived(), good.filter((n) => n < broken), "while blocked");
    },
  });
  const dead = sorted(letters.map(([n]) => n));
  if (kind.hasNoOutage && !blocks) {
    const attempts = Object.keys(failures).map((n) => [n, 1]);
    assertEquals(Object.fromEntries(letters), Object.fromEntries(attempts));
    return assertEquals(arrived(), good.filter((n) => !failures[n]), "arrived");
  }
  // A run takes no edit.
  if (blocks && id.startsWith("once")) {
    return assertEquals(dead, [bad], "dead letters");
  }
  assertEquals(dead, [bad, broken], "dead letters");
  assertEquals(arrived(), good, "arrived");
  const inOrder = kind.isConcurrent ? sorted(seen.accepted) : seen.accepted;
  if (!kind.onlyReads) {
    assertEquals(inOrder, good, `accepted, after the requests ${seen.tried}`);
  }
  if (blocks) return;
  const attempts = { [bad]: 1, [broken]: retry.max_attempts };
  assertEquals(Object.fromEntries(letters), attempts, "attempts");
  if (kind.failsWhole || kind.onlyReads) return;
  assertEquals(
    Object.fromEntries(rows.map(({ n }) => [n, countOf(n, seen.tried)])),
    {
      ...Object.fromEntries(rows.map(({ n, times }) => [n, times + 1])),
      ...attempts,
    },
    "requests",
  );
}

testOrSkip(
  stubsMissing(),
  "on_error decides in each kind of stage and each place",
  async () => {
    await using stack = new AsyncDisposableStack();
    const api = stack.use(new Api());
    const places = await startPlaces(await startServices(api, stack), stack);
    const folder = await Deno.makeTempDir();
    stack.defer(() => Deno.remove(folder, { recursive: true }));
    stack.adopt(Deno.cwd(), Deno.chdir);
    for (const [where, place] of Object.entries(places)) {
      for (const policy of policies) {
        // Databases and the dead letters of a run go here. Each `ctl` leaves this directory.
        Deno.chdir(folder);
        const faults: string[] = [];
        await Promise.all(
          Object.entries(kinds).map(async ([name, kind]) => {
            const id = `${where}-${name}-${policy}`;
            if (!place.forms.includes(kind.form)) return;
            if (!Deno.args.every((pattern) => id.match(pattern))) return;
            await check(id, api, place, kind, policy).catch((error) =>
              faults.push(`${id}: ${error}`)
            );
          }),
        );
        // A service that is gone would cost each later round its whole timeout.
        assertEquals(faults.length, 0, faults.join("\n"));
      }
    }
  },
);
