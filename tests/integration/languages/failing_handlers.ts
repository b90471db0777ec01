/**
 * What `on_error` must do with a real sink whose handler fails. Each language shows such a failure in its own way:
 * with a status, with a reset stream, or with the end of its process.
 */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { DeadLetterClient } from "../../../clients/dead_letter_client.ts";
import { SourceClient } from "../../../clients/source_client.ts";
import type { StageStatus } from "../../../proto/messages/router.ts";
import { Nginx, nginxMissing } from "../../fixtures/net/nginx.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import type { Job } from "../../fixtures/process/shell.ts";
import { EmbeddedRouter } from "../../fixtures/routers/embedded_router.ts";
import type { LanguageProject } from "../../fixtures/services/language_project.ts";
import { until } from "../../fixtures/time/until.ts";

/** The payload at which the sink must fail. */
export const poison = "poison";

const good = Array.from({ length: 12 }, (_, at) => `good ${at}`);
const early = good.slice(0, 6);
const late = good.slice(6);
const mixed = [...early, poison, ...late];

/** Several times as long as the default attempts of a record take. */
const outageMs = 3_000;

/** Starts a command again whenever it ends, as systemd or Kubernetes would. */
const supervisor = `trap 'kill -KILL $(jobs -p); wait; exit' TERM
while true; do
  "$@" &
  wait
  sleep 0.1
done`;

interface Situation {
  readonly name: string;
  readonly check: (trial: Trial) => Promise<void>;
  readonly isProxied?: boolean;
}

const situations: readonly Situation[] = [
  { name: "dead_letter sets only the failing record aside", check: setsAside },
  { name: "block holds the failing record until an edit", check: holds },
  { name: "an outage makes no dead letter", check: waits },
  {
    name: "an outage behind nginx makes no dead letter",
    check: waits,
    isProxied: true,
  },
];

/** Puts `code` before `anchor` in a file of the project. */
export function plant(
  project: LanguageProject,
  file: string,
  anchor: string,
  code: string,
): void {
  const text = project.read(file);
  assertStringIncludes(text, anchor);
  project.write(file, text.replace(anchor, () => code + anchor));
}

/** The project is built. If a batch has the payload `poison`, its sink fails before it writes. */
export async function failingHandlerSteps(
  t: Deno.TestContext,
  project: LanguageProject,
): Promise<void> {
  project.write("supervise", supervisor);
  for (const { name, check, isProxied = false } of situations) {
    await t.step({
      name,
      ignore: isProxied && nginxMissing() !== undefined,
      fn: async () => {
        await using sink = new SupervisedSink(project);
        await sink.start();
        await using nginx = isProxied
          ? await Nginx.start(`location / { grpc_pass ${sink.address}; }`)
          : undefined;
        await using router = await EmbeddedRouter.start();
        const url = nginx?.url ?? `http://${sink.address}`;
        await check({ router, sink, url });
      },
    });
  }
}

async function setsAside(trial: Trial): Promise<void> {
  await apply(trial, "dead_letter");
  await Promise.all([push(trial, mixed), untilWritten(trial, good)]);
  assertEquals(await outcome(trial), { written: good, dead: [poison] });
}

async function holds(trial: Trial): Promise<void> {
  await apply(trial, "block");
  const pushing = push(trial, mixed);
  await until(async () =>
    (await stage(trial)).trouble.includes('"on_error: block" holds')
  );
  // The record stays through further failures.
  const { errors } = await stage(trial);
  await until(async () => (await stage(trial)).errors >= errors + 4n);
  assertEquals(await outcome(trial), { written: early, dead: [] });

  await apply(trial, "dead_letter");
  await Promise.all([pushing, untilWritten(trial, good)]);
  assertEquals(await outcome(trial), { written: good, dead: [poison] });
}

async function waits(trial: Trial): Promise<void> {
  await apply(trial, "dead_letter");
  await push(trial, early);
  await trial.sink.stop();
  const pushing = push(trial, late);
  await until(async () => {
    const { oldestMs, recordsDeadLettered } = await stage(trial);
    return oldestMs > outageMs || recordsDeadLettered > 0;
  });
  assertEquals(await outcome(trial), { written: early, dead: [] });

  await trial.sink.start();
  await Promise.all([pushing, untilWritten(trial, good)]);
  assertEquals(await outcome(trial), { written: good, dead: [] });
}

interface Trial {
  readonly router: EmbeddedRouter;
  readonly sink: SupervisedSink;
  /** Where the router calls the sink. */
  readonly url: string;
}

async function apply(
  { router, url }: Trial,
  onError: "dead_letter" | "block",
): Promise<void> {
  await router.apply(`id: p
enabled: true
stages:
  - { id: shop, source: shop }
  - { id: store, sink: { url: "${url}" }, on_error: ${onError} }
edges: [shop -> store]`);
}

/** Ends when each record is written or is a dead letter. */
async function push({ router }: Trial, payloads: string[]): Promise<void> {
  await using source = await SourceClient.connect(router.url, "shop");
  await source.push(payloads.map((text) => ({
    id: { sequenceNumber: BigInt(mixed.indexOf(text) + 1) },
    payload: new TextEncoder().encode(text),
  })));
}

async function stage({ router }: Trial): Promise<StageStatus> {
  return (await router.stage("p", "store"))!;
}

function untilWritten({ sink }: Trial, payloads: string[]): Promise<void> {
  const count = () => sink.written().length;
  return until(() => count() >= payloads.length, { progress: count });
}

/** The payloads in the sink's file, and those of the dead letters. */
async function outcome(
  { router, sink }: Trial,
): Promise<{ written: string[]; dead: string[] }> {
  await using letters = await DeadLetterClient.connect(router.url);
  const dead = await Array.fromAsync(
    letters.list({ pipelineId: "p" }),
    ({ record }) => new TextDecoder().decode(record!.payload),
  );
  return { written: sink.written(), dead };
}

class SupervisedSink implements AsyncDisposable {
  readonly #port = freePort();
  readonly address = `127.0.0.1:${this.#port}`;
  readonly #project: LanguageProject;
  #job: Job | undefined;

  constructor(project: LanguageProject) {
    this.#project = project;
    project.write("stored.jsonl", "");
  }

  async start(): Promise<void> {
    const command = this.#project.language.command("sink");
    this.#job = await this.#project.start(
      `bash supervise ${command} ${this.address} stored.jsonl`,
      this.#port,
    );
  }

  async stop(): Promise<void> {
    await this.#job?.end("SIGTERM");
  }

  written(): string[] {
    const lines = this.#project.read("stored.jsonl").split("\n").slice(0, -1);
    return lines.map((line) => JSON.parse(line).payload);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }
}
