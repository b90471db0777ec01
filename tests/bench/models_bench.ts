/**
 * Sends a file through slow transforms, and compares each time with the least that the service allows. The time runs
 * from the first call to the last answer. The arguments name jobs. Exits with 1 if a job misses a bar.
 */
import { fail } from "@std/assert";
import { runOnce } from "@conveyor/grpc";
import { withTimeout } from "../../lib/base/pause.ts";
import { print } from "../../lib/base/platform.ts";
import { NameServer } from "../fixtures/net/name_server.ts";
import { OnceFolder } from "../fixtures/process/once_folder.ts";
import { PlainServer, textOf } from "../fixtures/services/plain_services.ts";
import { type Job, jobs, leastMs, sum } from "./models/jobs.ts";
import { Model } from "./models/model.ts";

/** For each row: the records on which the service works, and the calls that it refuses. */
const workBar = 1.05, refusalsBar = 0.3;

/** True if all rows have arrived, once and in order. */
async function sendFile(job: Job, url: string): Promise<boolean> {
  const { rows, workers, recordMs } = job;
  const text = Array.from({ length: rows }, (_, n) => `{"n":${n}}\n`).join("");
  using folder = new OnceFolder().write("in.jsonl", text);
  const file = (name: string) => ({ file: { path: `${folder.path}/${name}` } });
  const stages = [
    { id: "in", connector: file("in.jsonl") },
    {
      id: "model",
      transform: { url },
      ...workers && { parallelism: workers * recordMs.length },
    },
    { id: "out", connector: file("out.jsonl") },
  ];
  const pipeline = { id: "p", stages, edges: ["in -> model -> out"] };
  const { written } = await withTimeout(
    4 * leastMs(job),
    (signal) => runOnce(pipeline, { signal }),
  );
  return written === rows &&
    Deno.readTextFileSync(`${folder.path}/out.jsonl`) === text.toUpperCase();
}

/** Prints the figures of a job. Returns true if it passes. */
async function measure(name: string, job: Job): Promise<boolean> {
  await using owned = new AsyncDisposableStack();
  const models = job.recordMs.map((ms) => new Model(job, ms));
  const hosts = models.map((_, at) => `127.0.0.${at + 1}`);
  owned.use(new NameServer(hosts[0]!)).others = hosts.slice(1);
  let port = 0;
  for (const [at, model] of models.entries()) {
    const server = owned.use(new PlainServer().shouts());
    owned.use(model);
    server.before = (records) =>
      model.call(records.map((each) => JSON.parse(textOf(each)).n));
    port = (await server.listen(`${hosts[at]}:${port}`)).port;
  }
  const isWhole = await sendFile(job, `http://service.test:${port}`);
  const ms = Math.max(...models.map((each) => each.lastAnswerMs)) -
    Math.min(...models.map((each) => each.firstCallMs));
  const figures = [
    ["time", isWhole ? ms / leastMs(job) : Infinity, job.bar],
    ["work", sum(models.map((each) => each.work)) / job.rows, workBar],
    [
      "refusals",
      sum(models.map((each) => each.refusals)) / job.rows,
      refusalsBar,
    ],
  ] as const;
  const texts = figures.map(([what, value, bar]) =>
    `${what} ${value.toFixed(2)} (bar ${bar})`
  );
  if (!isWhole) texts.push("rows are missing or out of order");
  print("stdout", `${name.padEnd(8)} ${texts.join(", ")}\n`);
  return figures.every(([, value, bar]) => value <= bar);
}

const names = Object.keys(jobs);
for (const name of Deno.args.length > 0 ? Deno.args : names) {
  const job = jobs[name] ?? fail(`The jobs are ${names}, found "${name}"`);
  if (!await measure(name, job)) Deno.exitCode = 1;
}
