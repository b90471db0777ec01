/** `run`: tries the functions and conditions of a pipeline on a file, without a router. */
import process from "node:process";
import {
  Code,
  ConveyorError,
  invalidArgument,
  quote,
} from "../../lib/base/errors.ts";
import { invariant } from "../../lib/base/invariant.ts";
import { denoVersion, print } from "../../lib/base/platform.ts";
import type { Flags } from "../../lib/cli/flags.ts";
import { runInDeno } from "../../lib/cli/deno_launcher.ts";
import { PipelineTrial } from "../../lib/function/pipeline_trial.ts";
import { compilePipeline } from "../../lib/records/pipeline/pipeline.ts";
import type { CompiledPipeline } from "../../lib/records/pipeline/types.ts";
import type { Call, Command } from "./command.ts";
import { readPipelines } from "./pipeline_file.ts";
import { inputFlags, readRecords } from "./record_input.ts";
import { jsonFlag, recordLine } from "./record_line.ts";
import { sourceReading } from "./source_reading.ts";

export const runCommand: Command = {
  name: "run",
  words: ["FILE"],
  help: "try a pipeline's functions and conditions; needs no router",
  flags: [
    {
      name: "input",
      short: "i",
      value: "FILE",
      help: "file with records (default: standard input)",
    },
    ...inputFlags,
    {
      name: "pipeline",
      value: "ID",
      help: "the pipeline, if the file has several",
    },
    {
      name: "source",
      value: "STAGE",
      help: "the source stage, if there are several",
    },
    jsonFlag,
  ],
  run,
};

/** Prints the records that arrive at sinks. The sequence number of a record is its line. */
async function run(call: Call): Promise<void> {
  if (denoVersion === undefined) process.exit(await runInDeno());
  const { words: [file], flags, note } = call;
  const path = flags.text("input") ?? "-";
  if (file === "-" && path === "-") {
    throw invalidArgument(
      "--input",
      "must be a file if the pipeline is on standard input",
      path,
    );
  }
  const lineOf = recordLine(flags);
  const pipeline = await pipelineOf(call);
  const source = chosen(flags, "source", pipeline.sources);
  const { hosted } = source.selector;
  const input = readRecords(
    path,
    flags,
    hosted?.kind === "connector" ? sourceReading(hosted) : undefined,
  );
  const sourceId = source.selector.serviceName || source.id;
  await using trial = await PipelineTrial.start(pipeline);
  for (const id of trial.skippedStages) {
    note(`Stage "${id}" needs a service, so records pass it unchanged`);
  }
  const counts = { read: 0, arrived: 0, filtered: 0, failed: 0, undecided: 0 };
  let hasUnreadable = false;
  for await (const chunk of input) {
    hasUnreadable ||= chunk.some(({ error }) => error);
    counts.read += chunk.length;
    const records = chunk.map(({ line, record }) => ({
      ...record,
      id: { sourceId, sequenceNumber: BigInt(line) },
    }));
    for await (const event of trial.run(source, records)) {
      counts[event.kind]++;
      if (event.kind === "arrived") {
        if (!print("stdout", lineOf(event.stage, event.record))) return;
      } else if (event.kind === "failed") {
        note(
          `Line ${event.id.sequenceNumber} failed at "${event.stage}": ${event.reason}`,
        );
      } else if (event.kind === "undecided") {
        note(
          `A condition behind "${event.stage}" failed and counts as false: ${event.reason}`,
        );
      }
    }
  }
  const { read, arrived, filtered, failed } = counts;
  const summary =
    `${read} read, ${arrived} at sinks, ${filtered} filtered, ${failed} failed`;
  const code = hasUnreadable ? Code.InvalidArgument : Code.Aborted;
  if (failed > 0) throw new ConveyorError(code, summary);
  note(summary);
}

async function pipelineOf(
  { words: [file], flags, read }: Call,
): Promise<CompiledPipeline> {
  const found = readPipelines(file!, await read(file!));
  if (found.length === 0) {
    throw invalidArgument(file!, "must contain a pipeline", "none");
  }
  const compiled = compilePipeline(
    chosen(flags, "pipeline", found.map(({ config }) => config)),
  );
  invariant(compiled.kind !== "invalid", "a checked pipeline does not compile");
  return compiled.pipeline;
}

/** The item that a flag names, or the only one. */
function chosen<T extends { readonly id: string }>(
  flags: Flags,
  flag: string,
  items: readonly T[],
): T {
  const name = flags.text(flag);
  const found = items.filter(({ id }) => name === undefined || id === name);
  if (found.length === 1) return found[0]!;
  throw invalidArgument(
    `--${flag}`,
    `must be one of ${items.map(({ id }) => quote(id)).join(", ")}`,
    name ?? "",
  );
}
