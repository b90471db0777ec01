/** `run`: tries the functions and conditions of a pipeline on a file, without a router. */
import {
  Code,
  ConveyorError,
  invalidArgument,
  quote,
} from "../../../base/errors.ts";
import { invariant } from "../../../base/invariant.ts";
import type { CompiledStage } from "../../../core/topology/types.ts";
import { serviceAdvice } from "../../../pipelines/plan/checks/once_checks.ts";
import { cellUse } from "../../../pipelines/plan/cell_paths.ts";
import type { Call } from "../../command.ts";
import { chosen, chosenPipeline } from "../pipeline_file/chosen_pipeline.ts";
import { readRecords } from "./record_input.ts";
import { recordLine } from "./record_line.ts";
import { sourceReading } from "./source_reading.ts";

/** Prints the records that arrive at sinks. The sequence number of a record is its line. */
export async function run(call: Call): Promise<void> {
  const { words: [file], flags, note, print } = call;
  const path = flags.text("input") ?? "-";
  if (file === "-" && path === "-") {
    throw invalidArgument(
      "--input",
      "must be a file if the pipeline is on standard input",
      path,
    );
  }
  const lineOf = recordLine(flags);
  const { config, plan } = await chosenPipeline(call, "trial");
  const { pipeline } = plan;
  invariant(pipeline !== undefined, "a checked pipeline does not compile");
  const source = chosen(flags, "source", pipeline.sources);
  const { hosted } = source.selector;
  const input = readRecords(
    path,
    flags,
    hosted?.kind === "connector" ? sourceReading(hosted) : undefined,
    note,
    cellUse(plan, source.id),
  );
  const sourceId = source.selector.serviceName || source.id;
  const { PipelineTrial } = await import(
    "../../../functions/pipeline_trial.ts"
  );
  const { configValues, functionSecrets } = await import(
    "../../../router/hosting/stages/secrets.ts"
  );
  const { Grants } = await import("../../../router/hosting/stages/grants.ts");
  const { AddressDirectory } = await import(
    "../../../router/hosting/addresses/address_directory.ts"
  );
  const grants = new Grants(true);
  await using trial = await PipelineTrial.start(pipeline, {
    readSecrets: (written) => functionSecrets(written, grants),
    readConfig: (written) => configValues(written, grants),
    addresses: new AddressDirectory({ grants }),
  });
  if (config.stages.some(({ connector }) => connector)) {
    const from = path === "-" ? "standard input" : `"${path}"`;
    note(
      `This is a trial: it reads ${from}, and opens no connector. "conveyor once ${file}" does the real job`,
    );
  }
  const counts = { read: 0, arrived: 0, filtered: 0, failed: 0 };
  let hasUnreadable = false;
  for await (const chunk of input) {
    hasUnreadable ||= chunk.some(({ error }) => error);
    counts.read += chunk.length;
    const records = chunk.map(({ line, record }) => ({
      ...record,
      id: { sourceId, sequenceNumber: BigInt(line) },
    }));
    const events = await Array.fromAsync(trial.run(source, records));
    requireAllStages(trial.lacking);
    for (const event of events) {
      counts[event.kind]++;
      if (event.kind === "arrived") {
        if (!print("stdout", lineOf(event.stage, event.record))) return;
      } else if (event.kind === "failed") {
        note(
          `Line ${event.id.sequenceNumber} failed at "${event.stage}": ${event.reason}`,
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

function requireAllStages(lacking: readonly CompiledStage[]): void {
  if (lacking.length === 0) return;
  const lines = lacking.map((stage) => {
    const need = stage.selector.hosted
      ? 'a database. Use "conveyor once", or "conveyor test" with its answers under "lookups"'
      : `a service. Add ${serviceAdvice(stage)}`;
    return `\n  stage ${quote(stage.id)} needs ${need}`;
  });
  throw new ConveyorError(
    Code.FailedPrecondition,
    `Cannot finish the trial:${lines.join("")}`,
  );
}
