// deno-lint-ignore-file no-console -- it reports on the console
/**
 * Runs three routers, a sidecar, services and producers with quiet pipelines, and prints what each
 * process holds over time. It fails if a record is missing, a pipeline stands or a process has ended.
 *
 *   deno task bench quiet [--minutes 120] [--out FOLDER] [--snapshots 15,45]
 *   deno task bench quiet --report FOLDER
 *
 * FOLDER keeps the samples and the logs, and details for every five minutes. `--report` prints the
 * table of a run, also before its end. `--snapshots` names the minutes of heap snapshots.
 */
import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { parseArgs } from "node:util";
import { assert } from "@std/assert";
import { pause } from "../../lib/base/pause.ts";
import { freePorts } from "../fixtures/process/free_ports.ts";
import { inFolder } from "../fixtures/process/in_folder.ts";
import { ServerProcess } from "../fixtures/process/server_process.ts";
import { Inspector } from "./quiet/inspector.ts";
import { planIn, type Program } from "./quiet/processes.ts";
import { QuietWork } from "./quiet/quiet_work.ts";
import {
  heapValues,
  type Running,
  saveDetails,
  saveSnapshot,
  saveSpaces,
  scrape,
  systemValues,
  type Values,
} from "./quiet/readings.ts";
import { reportOf, type Sample } from "./quiet/report.ts";

const sampleEveryMinutes = 0.5;
const visitEveryMinutes = 5;
/** This router has no inspector, so it shows whether measuring changes the memory. */
const uninspected = "router-3";
/** A snapshot raises the memory of its process, so the others get none. */
const withSnapshots = ["router-1", "sidecar", "services"];
const permissions = [
  ...["read", "write", "env", "sys", "ffi", "run"].map((name) =>
    `--allow-${name}`
  ),
  "--allow-net=127.0.0.1,localhost,[::1]",
];

const { values: flags } = parseArgs({
  args: Deno.args,
  options: {
    minutes: { type: "string", default: "120" },
    out: { type: "string" },
    snapshots: { type: "string" },
    report: { type: "string" },
  },
});
const minutes = wholeMinutes("minutes", flags.minutes);
const snapshotMinutes = flags.snapshots?.split(",")
  .map((text) => wholeMinutes("snapshots", text)) ?? [];

if (flags.report) printReport(flags.report);
else if (flags.out) await run(resolve(flags.out));
else await inFolder(run);

async function run(out: string): Promise<void> {
  for (const name of ["site", "details"]) {
    Deno.mkdirSync(`${out}/${name}`, { recursive: true });
  }
  const plan = planIn(`${out}/site`);
  await using work = new QuietWork(plan.site);
  await using stack = new AsyncDisposableStack();
  const all = await Promise.all(plan.routers.map((each) => start(each, stack)));
  all.push(await start(plan.services, stack), await start(plan.sidecar, stack));
  await work.deploy();
  all.push(await start(plan.producers, stack));

  const startMs = performance.now();
  const now = (): number => (performance.now() - startMs) / 60_000;
  const record = (process: string, values: Values): void => {
    const sample: Sample = { minute: now(), process, values };
    const line = `${JSON.stringify(sample)}\n`;
    Deno.writeTextFileSync(`${out}/samples.jsonl`, line, { append: true });
  };
  for (let minute = 0; minute <= minutes; minute += sampleEveryMinutes) {
    await pause(Math.max(0, minute - now()) * 60_000);
    await Promise.all(all.map(async (each) => {
      const log = each.process.lines.map((line) => `${line}\n`).join("");
      Deno.writeTextFileSync(`${out}/${each.name}.log`, log);
      record(each.name, await valuesOf(each));
    }));
    await attempt("Count of records", () => record("arrived", work.arrived()));
    const prefix = `${out}/details/${`${minute}`.padStart(3, "0")}`;
    if (minute % visitEveryMinutes === 0) await visit(work, all, prefix);
    if (snapshotMinutes.includes(minute)) await takeSnapshots(all, prefix);
    // An edit comes between two visits, so that they see a settled process.
    if (minute % visitEveryMinutes === visitEveryMinutes / 2) {
      await attempt("Edit", () => work.edit());
    }
  }
  printReport(out);
  for (const { name, process } of all) {
    assert(
      existsSync(`/proc/${process.pid}`),
      `${name} has ended:\n${process.lines.join("\n")}`,
    );
  }
  await work.verify();
  console.log("All records have arrived");
}

async function start(
  program: Program,
  stack: AsyncDisposableStack,
): Promise<Running> {
  const { name, script, args, ready, env = {} } = program;
  const port = name === uninspected ? undefined : freePorts(1)[0];
  const deno = [...permissions, ...port ? [`--inspect=127.0.0.1:${port}`] : []];
  const process = stack.use(new ServerProcess(args, { script, deno, env }));
  await process.line(ready);
  console.log(new Date(), `Started ${name}: pid ${process.pid}`);
  const inspector = port ? stack.use(await Inspector.connect(port)) : undefined;
  return { ...program, process, inspector };
}

async function valuesOf(running: Running): Promise<Values> {
  const { name, httpPort } = running;
  const values: Values = {};
  await attempt(
    `Sample of ${name}`,
    () => Object.assign(values, systemValues(running)),
  );
  await inEachThread("Heap", running, async (inspector, thread) => {
    Object.assign(values, await heapValues(inspector, thread));
  });
  if (httpPort) await attempt(`Scrape of ${name}`, () => scrape(httpPort));
  return values;
}

/** Saves the details of each process, and what an operator sees. */
async function visit(
  work: QuietWork,
  all: readonly Running[],
  prefix: string,
): Promise<void> {
  for (const each of all) {
    const own = `${prefix}.${each.name}`;
    await attempt(`Details of ${each.name}`, () => saveDetails(each, own));
    await inEachThread(
      "Spaces",
      each,
      (inspector, thread) => saveSpaces(inspector, thread, own),
    );
  }
  for (const command of ["status", "nodes"]) {
    await attempt(`Command ${command}`, async () => {
      Deno.writeTextFileSync(`${prefix}.${command}`, await work.ctl(command));
    });
  }
}

async function takeSnapshots(
  all: readonly Running[],
  prefix: string,
): Promise<void> {
  for (const each of all.filter(({ name }) => withSnapshots.includes(name))) {
    const own = `${prefix}.${each.name}`;
    await inEachThread(
      "Snapshot",
      each,
      (inspector, thread) => saveSnapshot(inspector, thread, own),
    );
  }
}

async function inEachThread(
  what: string,
  { name, inspector }: Running,
  step: (inspector: Inspector, thread: string) => Promise<void>,
): Promise<void> {
  if (!inspector) return;
  await Promise.all(
    inspector.threads.map((thread) =>
      attempt(`${what} of ${name} (${thread})`, () => step(inspector, thread))
    ),
  );
}

/** A step can fail on a busy machine. That is logged, and the run goes on. */
async function attempt(what: string, step: () => unknown): Promise<void> {
  try {
    await step();
  } catch (error) {
    console.log(new Date(), `${what} failed: ${error}`);
  }
}

function printReport(out: string): void {
  const lines = Deno.readTextFileSync(`${out}/samples.jsonl`).split("\n");
  console.log(reportOf(lines.slice(0, -1).map((line) => JSON.parse(line))));
}

function wholeMinutes(flag: string, text: string): number {
  assert(
    /^[1-9]\d*$/.test(text),
    `--${flag} must be whole minutes from 1 on, got "${text}"`,
  );
  return Number(text);
}
