/** `conveyor once` as a function. It loads its code at the first call. */
import { invalidArgument, notAccepted } from "../../../base/errors.ts";
import {
  requiredFunction,
  requiredObject,
  requiredString,
} from "../../../base/options.ts";
import { print, requireDeno } from "../../../base/platform.ts";
import type { Problem } from "../../../base/problem.ts";
import type { SinkContext } from "../../../sdk/serve_sink.ts";
import type {
  FunctionRecord,
  RecordFunction,
} from "../../../sdk/serve_transform.ts";
import type {
  Pipeline,
  PipelineStage,
} from "../../../../clients/forms/pipeline.ts";
import { warnAboutRelease } from "../../../core/net/runtime/deno_release.ts";
import {
  optionNames,
  refuseUnknownOptions,
} from "../../../base/unknown_options.ts";

/** A `Pipeline` whose stages can also be data and code of the calling program. `Json` is the type of `json` in all of them. */
// deno-lint-ignore no-explicit-any
export interface OncePipeline<Json = any> extends Omit<Pipeline, "stages"> {
  /** The stages, with at least one source and one sink. */
  stages?: ReadonlyArray<OnceStage<Json>> | undefined;
}

/**
 * A stage of a `OncePipeline`. Closures run in the calling process, on one record at a time in each lane.
 * `In` is the type of the input's `json`, and `Out` is the type of the output's.
 */
// deno-lint-ignore no-explicit-any
export interface OnceStage<In = any, Out = In>
  extends Omit<PipelineStage, "source" | "function" | "sink"> {
  /** Each item becomes the JSON payload of a record. A throw ends the run after the earlier items. */
  source?: PipelineStage["source"] | Iterable<Out> | AsyncIterable<Out>;
  /** If a closure throws, its record becomes a dead letter. */
  function?: PipelineStage["function"] | RecordFunction<In, Out>;
  /** A record is written when the callback has returned. If it throws, the record is retried. */
  sink?:
    | PipelineStage["sink"]
    | ((record: FunctionRecord<In>, context: SinkContext) => unknown);
}

/** Options of `runOnce`. */
export interface RunOnceOptions {
  /** Keeps cursors and dead letters, so the next run reads only new input. @default no state is kept */
  readonly dataDir?: string | undefined;
  /** How long a server may stay away. @default 60_000 */
  readonly waitMs?: number | undefined;
  /** The `refused_file` of an earlier run. Its records are sent in place of the input. */
  readonly replay?: string | undefined;
  /** With `replay`, sends the source's record through all stages again. @default false */
  readonly fromSource?: boolean | undefined;
  /** With `replay`, confirms that the records may overwrite newer data at a sink. @default false */
  readonly force?: boolean | undefined;
  /** Stops the reading. The records in flight get some time to arrive. */
  readonly signal?: AbortSignal | undefined;
  /** Called several times a second, and at the end. */
  readonly onProgress?: ((progress: OnceProgress) => void) | undefined;
  /** Called with each warning, also for dead letters, gaps and an early stop. @default prints to standard error */
  readonly onWarning?: ((warning: string) => void) | undefined;
}

/** The counts of a run so far. */
export interface OnceProgress {
  /** Records that the sources have read. */
  readonly read: number;
  /** Records that have arrived. A record counts once for each sink. */
  readonly written: number;
  /** Records that a function, a condition or another stage has dropped. */
  readonly filtered: number;
  /** Records that have become dead letters. */
  readonly refused: number;
  /** Set while a stage cannot work. */
  readonly waiting?: { readonly stage: string; readonly reason: string };
}

/** The result of a run, as `conveyor once -o json` prints it. */
export interface OnceResult extends Omit<OnceProgress, "waiting"> {
  /** The id of the pipeline. */
  readonly pipeline_id: string;
  /** False if the run stopped before the end of its input. */
  readonly finished: boolean;
  /** Why the run has not finished. */
  readonly error?: string;
  /** The duration of the run. */
  readonly seconds: number;
  /** The number of kept dead letters, including those of earlier runs. */
  readonly dead_letters: number;
  /** The file with the dead letters, if no data directory keeps them. */
  readonly refused_file?: string;
  /** The first reasons of the dead letters. */
  readonly reasons: readonly { stage: string; count: number; reason: string }[];
  /** What has filtered records. */
  readonly filters: readonly { stage: string; count: number; by: string }[];
  /** The written records that each sink with `aggregate` did not count, because it knew their ids. Absent if there are none. */
  readonly skipped?: readonly { stage: string; count: number }[];
  /** The first warnings, including those that this process has logged during the run. */
  readonly warnings: readonly string[];
  /** The warnings and then the error, each with its kind, its stage and its advice. Absent if there are none. */
  readonly problems?: readonly (Problem & { readonly message: string })[];
  /** Input that a server had lost before it was read. */
  readonly gaps: readonly { stage: string; what: string; way_out: string }[];
  /** The tables of the sinks that have `replace`. */
  readonly replace?: readonly {
    stage: string;
    table: string;
    /** Set for a `file`, a `folder`, an `object` or a `prefix`. */
    kind?: string;
    /** True with `require_empty`, or if the run has created the table. */
    is_new?: boolean;
    outcome: "replaced" | "no input" | "failed" | "unknown";
    rows: number;
    source?: string;
  }[];
}

/**
 * Runs a pipeline to the end of its input, in this process and without a port. It takes the values of
 * a pipeline file, or its text. Rejects with a `ConveyorError` if the run cannot start. After the
 * start, `finished`, `refused` and `gaps` of the result say whether all records have arrived.
 *
 * @example Load a file into a table
 * ```ts
 * import { runOnce } from "@conveyor/grpc";
 *
 * async function load(path: string): Promise<number> {
 *   const { written } = await runOnce({
 *     id: "load",
 *     stages: [
 *       { id: "in", connector: { file: { path } } },
 *       { id: "out", connector: { sqlite: { path: "shop.db", table: "orders", create: true } } },
 *     ],
 *     edges: ["in -> out"],
 *   });
 *   return written;
 * }
 * ```
 */
// deno-lint-ignore no-explicit-any
export async function runOnce<Json = any>(
  given: OncePipeline<NoInfer<Json>> | string,
  options: RunOnceOptions = {},
): Promise<OnceResult> {
  requireDeno("run a pipeline", "conveyor once");
  warnAboutRelease();
  checkOptions(options);
  const { onWarning = printWarning } = options;
  const [{ loadGiven }, { runCall }, { withOwnStages }] = await Promise.all([
    import("../../../pipelines/files/pipeline_file.ts"),
    import("./once_call.ts"),
    import("./own_stages.ts"),
  ]);
  const { pipeline, own } = withOwnStages(given);
  const loaded = await loadGiven(pipeline);
  await using stack = new AsyncDisposableStack();
  const { result } = await runCall(loaded, options, { own, onWarning }, stack);
  for (const loss of lossesOf(result)) onWarning(loss);
  return result;
}

/** A function has no exit code, and its caller may not look at the result. */
export function lossesOf(
  { refused, dead_letters, refused_file, gaps, error }: OnceResult,
): readonly string[] {
  const letters = Math.max(refused, dead_letters);
  const place = refused_file ? `, kept in ${refused_file}` : "";
  return [
    ...letters > 0 ? [`Dead letters: ${letters}${place}`] : [],
    ...gaps.map(({ stage, what }) => `Gap at "${stage}": ${what}`),
    ...error === undefined ? [] : [error],
  ];
}

function printWarning(warning: string): void {
  print("stderr", `Warning: ${warning.replace(/\p{Cc}+/gu, " ")}\n`);
}

const runOnceNames = optionNames<RunOnceOptions>({
  dataDir: true,
  replay: true,
  fromSource: true,
  force: true,
  waitMs: true,
  signal: true,
  onProgress: true,
  onWarning: true,
});

export function checkOptions(options: RunOnceOptions): void {
  requiredObject("options", options);
  refuseUnknownOptions("runOnce", options, runOnceNames);
  const {
    dataDir,
    replay,
    fromSource,
    force,
    waitMs = 0,
    signal,
    onProgress,
    onWarning,
  } = options;
  if (dataDir !== undefined) requiredString("dataDir", dataDir);
  if (replay !== undefined) requiredString("replay", replay);
  else if (fromSource) throw notAccepted("fromSource", 'it needs "replay"');
  else if (force) throw notAccepted("force", 'it needs "replay"');
  if (onProgress !== undefined) requiredFunction("onProgress", onProgress);
  if (onWarning !== undefined) requiredFunction("onWarning", onWarning);
  if (typeof waitMs !== "number" || !(waitMs >= 0)) {
    throw invalidArgument("waitMs", "must be a number from 0 up", waitMs);
  }
  if (signal !== undefined && !(signal instanceof AbortSignal)) {
    throw invalidArgument("signal", "must be an AbortSignal", signal);
  }
}
