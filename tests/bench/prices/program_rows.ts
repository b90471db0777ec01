/** Commands and `runOnce`. They run in the bench's process, so no figure has the start of a program. */
import { assertEquals } from "@std/assert";
import { runOnce } from "@conveyor/grpc";
import { runInProcess } from "../../fixtures/process/in_process.ts";
import type { Cell } from "./cell.ts";
import { direct } from "./flow_rows.ts";
import type { Work } from "./measure.ts";
import type { Order } from "./orders.ts";

const trialLine = JSON.stringify({
  id: "trial",
  stages: [{ id: "in", source: "shop" }, { id: "out", sink: "store" }],
  edges: ["in -> out"],
});

function write(cell: Cell, name: string, text: string): Promise<void> {
  return Deno.writeTextFile(`${cell.router.folder}/${name}`, text);
}

function ordersOf({ orders }: Cell, length: number): Order[] {
  return Array.from({ length }, () => orders.json());
}

function writeInput(cell: Cell, steps: number): Promise<void> {
  const lines = ordersOf(cell, steps * cell.batch)
    .map((order) => `${JSON.stringify(order)}\n`);
  return write(cell, "orders.jsonl", lines.join(""));
}

/** Resolves with the standard output. */
async function command({ router }: Cell, ...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await runInProcess("conveyor", args, {
    cwd: router.folder,
    env: { CONVEYOR_ROUTER: router.url },
  });
  assertEquals(code, 0, stderr);
  return stdout;
}

/** The direct path with its producer and its sink, which the next rows cannot leave out. */
export async function withEnds(cell: Cell): Promise<Work> {
  const work = await direct(cell);
  return { ...work, pids: [...work.pids, Deno.pid] };
}

export async function push(cell: Cell): Promise<Work> {
  return {
    ...await withEnds(cell),
    prepare: (steps) => writeInput(cell, steps),
    run: async () =>
      void await command(cell, "push", cell.id, "-f", "orders.jsonl"),
  };
}

export async function run(cell: Cell): Promise<Work> {
  await write(cell, "trial.yaml", trialLine);
  let printed = "";
  return {
    pids: [Deno.pid],
    records: cell.batch,
    prepare: (steps) => writeInput(cell, steps),
    async run() {
      printed = await command(cell, "run", "trial.yaml", "-i", "orders.jsonl");
    },
    check() {
      for (const [json, id] of printed.matchAll(/\{"id":(\d+).*/g)) {
        cell.orders.arrive(Number(id), json.length);
      }
      cell.orders.check();
    },
  };
}

/** A batch is a case. Its input is a file, and it expects the id of each record. */
export async function test(cell: Cell): Promise<Work> {
  await write(cell, "trial.yaml", trialLine);
  return {
    pids: [Deno.pid],
    records: cell.batch,
    async prepare(steps) {
      const orders = ordersOf(cell, cell.batch);
      const lines = orders.map((order) => `${JSON.stringify(order)}\n`);
      await write(cell, "orders.jsonl", lines.join(""));
      const out = orders.map(({ id }) => ({ "json.id": id }));
      const cases = Array.from({ length: steps }, (_, at) => ({
        name: `case ${at}`,
        input: "orders.jsonl",
        sinks: { out },
      }));
      await write(cell, "trial.test.yaml", JSON.stringify({ cases }));
    },
    async run(steps) {
      const printed = await command(cell, "test", "trial.test.yaml");
      assertEquals(printed.match(/^ok /gm)?.length, steps);
    },
    check() {},
  };
}

/** An iterable, a closure that changes the JSON, and a callback. */
export function ownStages(cell: Cell): Promise<Work> {
  const { orders } = cell, batch = { max_records: cell.batch };
  function* source(count: number): Generator<Order> {
    for (let made = 0; made < count; made++) yield orders.json();
  }
  return Promise.resolve({
    pids: [Deno.pid],
    records: cell.batch,
    async run(steps) {
      await runOnce<Order>(
        {
          id: "own",
          stages: [
            { id: "in", source: source(steps * cell.batch) },
            {
              id: "change",
              function: ({ json }) => ({ json: { ...json, kind: "taken" } }),
              batch,
            },
            {
              id: "out",
              sink: ({ json, payload }) =>
                orders.arrive(json.id, payload.length),
              batch,
            },
          ],
          edges: ["in -> change -> out"],
        },
        { onWarning() {} },
      );
    },
    check: () => orders.check(),
  });
}
