/**
 * Asks the mock of a language model's API about each row of a file, and compares the time with the least that the API
 * allows. The time runs from the first request to the last answer. The runs mostly wait, so they run side by side.
 * `--jobs minute,tokens` and `--callers function` choose runs. Exits with 1 if a run misses its bar.
 */
import { parseArgs } from "node:util";
import { assert } from "@std/assert";
import { runOnce } from "@conveyor/grpc";
import { messageOf } from "../../lib/base/errors.ts";
import { withTimeout } from "../../lib/base/pause.ts";
import { print } from "../../lib/base/platform.ts";
import { OnceFolder } from "../fixtures/process/once_folder.ts";
import { chosen } from "./chosen.ts";
import { LanguageModelApi } from "./language_model/api.ts";
import { type Caller, callers } from "./language_model/callers.ts";
import {
  type ApiJob,
  apiJobs,
  leastApiMs,
  promptText,
  tokensOf,
} from "./language_model/jobs.ts";

function jsonLines(rows: readonly object[]): string {
  return rows.map((row) => `${JSON.stringify(row)}\n`).join("");
}

/** Rejects unless the answer to each row arrives, once and in order. */
async function sendFile(id: string, job: ApiJob, stage: object): Promise<void> {
  const texts = job.prompts.map(promptText);
  using folder = new OnceFolder().write(
    "in.jsonl",
    jsonLines(texts.map((prompt) => ({ prompt }))),
  );
  const file = (name: string) => ({ file: { path: `${folder.path}/${name}` } });
  const stages = [
    { id: "in", connector: file("in.jsonl") },
    { id: "ask", ...stage },
    { id: "out", connector: file("out.jsonl") },
  ];
  const { written } = await withTimeout(
    5 * leastApiMs(job),
    (signal) =>
      runOnce({ id, stages, edges: ["in -> ask -> out"] }, { signal }),
  );
  assert(
    written === texts.length,
    `${written} of ${texts.length} rows arrived`,
  );
  const answers = texts.map((text) => ({ answer: text.toUpperCase() }));
  assert(
    Deno.readTextFileSync(`${folder.path}/out.jsonl`) === jsonLines(answers),
    "answers are wrong or out of order",
  );
}

/** Prints the figures of a run. Returns true if it passes. */
async function measure(
  id: string,
  job: ApiJob,
  caller: Caller,
): Promise<boolean> {
  const report = (text: string) =>
    print("stdout", `${id.padEnd(16)} ${text}\n`);
  await using owned = new AsyncDisposableStack();
  const api = owned.use(new LanguageModelApi(job));
  try {
    await sendFile(id, job, await caller(api.host, owned));
  } catch (error) {
    report(`failed: ${messageOf(error)}`);
    return false;
  }
  const time = (api.lastAnswerMs - api.firstRequestMs) / leastApiMs(job);
  const figures = [
    `time ${time.toFixed(2)} (bar ${job.bar})`,
    `paid tokens ${(api.paidTokens / tokensOf(job)).toFixed(2)}`,
    `refusals ${(api.refusals / job.prompts.length).toFixed(2)}`,
  ];
  report(figures.join(", "));
  return time <= job.bar;
}

const { values } = parseArgs({
  args: Deno.args,
  options: { jobs: { type: "string" }, callers: { type: "string" } },
});
const runs = chosen(apiJobs, values.jobs).flatMap(([name, job]) =>
  chosen(callers, values.callers).map(([kind, caller]) =>
    measure(`${name}-${kind}`, job, caller)
  )
);
if ((await Promise.all(runs)).includes(false)) Deno.exitCode = 1;
