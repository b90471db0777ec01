/**
 * Runs `verify` on the router, which has the secrets and the grants. It starts drivers and functions of
 * its own, and stops them when the caller goes away.
 */
import type { MessageInit } from "../../../../proto/codec.ts";
import type {
  PipelineConfig,
  VerifyRequest,
  VerifyResponse,
} from "../../../../proto/messages/router.ts";
import { Code, ConveyorError, quote } from "../../../base/errors.ts";
import type { InspectorCalls } from "../worker/worker_calls.ts";
import { HostedFunction } from "../../../functions/hosted_function.ts";
import { hostedName } from "../../../core/cluster/state/pipeline_outline.ts";
import { unfollowedName } from "../../../connectors/shared/mirror/copy_report.ts";
import { catchUp } from "../../../connectors/shared/mirror/verify/catch_up.ts";
import {
  checkMirror,
  type MirrorParts,
} from "../../../connectors/shared/mirror/verify/mirror_check.ts";
import {
  remembered,
  workDoneIn,
} from "../../../connectors/shared/mirror/verify/remembered.ts";
import {
  expectedRows,
  type RowFunction,
} from "../../../connectors/shared/mirror/verify/row_functions.ts";
import { pathsOf } from "../../../pipelines/plan/mirror_paths.ts";
import type { Plan } from "../../../pipelines/plan/plan.ts";
import { Ids } from "../../../pipelines/plan/shown_ids.ts";
import type { CompiledStage } from "../../../core/topology/types.ts";
import { unfollowedIn } from "./copy_reports.ts";
import { HostedConnector } from "./hosted_connector.ts";
import type { ConnectorHost } from "./remote_driver.ts";
import { remoteMethods } from "./remote_methods.ts";
import { shellWord } from "../../../base/option_words.ts";

/** Time for one page at a connector. Then `verify` fails. */
const verifyCallMs = 120_000;

export async function* verifyPipeline(
  plan: Plan,
  { stageId, repair }: VerifyRequest,
  host: ConnectorHost,
  signal: AbortSignal,
): AsyncGenerator<MessageInit<VerifyResponse>> {
  const run: Run = { config: plan.config, host, signal, stops: [] };
  try {
    const mirrors = new Map<string, MirrorParts>();
    // A mirror that cannot be compared is refused before the others take their time.
    for (const path of checkedPaths(plan, stageId)) {
      mirrors.set(path.at(-1)!.id, await partsOf(path, run));
    }
    for (const [stageId, parts] of mirrors) {
      for await (const response of checkMirror(parts, repair)) {
        const { tables = [] } = response;
        if (tables.length > 0 && tables.every(({ wrong }) => !wrong)) {
          host.leftOutTracker?.end(
            { pipelineId: plan.config.id, stageId },
            "replaced_target",
          );
        }
        yield { ...response, stageId };
      }
    }
  } finally {
    await Promise.all(run.stops.map((stop) => stop()));
  }
}

/** For each mirror to verify, the stages from its source to itself. */
function checkedPaths(
  plan: Plan,
  stageId: string,
): readonly (readonly CompiledStage[])[] {
  const { id, enabled } = plan.config;
  const shown = Ids.showing(plan.config).stage;
  const refusal = (reason: string): ConveyorError =>
    new ConveyorError(
      Code.FailedPrecondition,
      `Cannot verify pipeline ${quote(id)}: ${reason}`,
    );
  const paths = pathsOf(plan.running)
    .filter(({ mirror }) => !stageId || mirror.id === stageId);
  if (paths.length === 0) {
    throw refusal(
      `it has no stage ${
        stageId && `${quote(shown(stageId))} `
      }with mirror: true`,
    );
  }
  if (!enabled) {
    throw refusal(`it is disabled. Run: conveyor enable ${shellWord(id)}`);
  }
  return paths.map(({ mirror, path }) => {
    const service = path.find(({ kind, selector }) =>
      !selector.hosted || kind === "lookup"
    );
    if (!service) return path.toReversed();
    throw refusal(
      `the rows of the mirror ${quote(shown(mirror.id))} pass the ${
        service.selector.hosted ? "lookup" : "service"
      } of stage ${
        quote(shown(service.id))
      }, and only functions can run over them again`,
    );
  });
}

export interface Run {
  readonly config: PipelineConfig;
  readonly host: ConnectorHost;
  readonly signal: AbortSignal;
  /** Follows "Cannot" in errors. @default "verify" */
  readonly action?: string;
  /** Gets a function for each thing that must be stopped. */
  readonly stops: (() => Promise<void>)[];
}

export async function partsOf(
  path: readonly CompiledStage[],
  run: Run,
): Promise<MirrorParts> {
  const { config: { id: pipelineId }, signal, action, stops } = run;
  const inspectors = path.filter(({ kind }) => kind === "source")
    .map((stage) => inspectorOf(stage, run));
  const source = inspectors[0]!, target = inspectorOf(path.at(-1)!, run);
  await Promise.all([target.open(), source.open()]);
  const functions = path.flatMap((stage): RowFunction[] => {
    const { hosted } = stage.selector;
    if (stage.kind !== "transform" || hosted?.kind !== "function") return [];
    const port = new HostedFunction(
      hostedName(pipelineId, stage.id),
      hosted,
      run.host,
    );
    stops.push(() => port.close());
    return [{ stage, port }];
  });
  const memory = run.host.memoryOf({ pipelineId, stageId: path.at(-1)!.id });
  const workDone = () => workDoneIn(memory);
  const hasDigests = functions.length === 0 &&
    connectorOf(path[0]!) === connectorOf(path.at(-1)!);
  return {
    ...remembered(memory),
    digests: hasDigests ? { source, target } : undefined,
    source,
    target: {
      keys: target.keys,
      keysIfEqual: target.keysIfEqual,
      compare: (it) => target.compare(it.bytes),
    },
    tables: source.tables,
    leftOut: source.leftOut,
    notMirrored: async () => {
      const note = await run.host.memoryOf({ pipelineId, stageId: path[0]!.id })
        .load(unfollowedName);
      const names = unfollowedIn(note, path[0]!).join(", ");
      return [
        ...names ? [`copies that are no longer followed: ${names}`] : [],
        ...await source.notMirrored(),
      ];
    },
    recopy: source.recopy,
    expected: (table, rows) => expectedRows(functions, table, rows, signal),
    catchUp: (writers) =>
      catchUp({ pipelineId, inspectors, workDone, signal, action }, writers),
  };
}

function connectorOf(
  { selector: { hosted } }: CompiledStage,
): string | undefined {
  return hosted?.kind === "connector" ? hosted.name : undefined;
}

/** The inspector of a stage, in a Worker. */
function inspectorOf(
  { id: stageId, selector: { hosted } }: CompiledStage,
  { config, host, signal, stops }: Run,
): InspectorCalls & Pick<MirrorParts, "recopy"> {
  const connector = new HostedConnector(
    {
      ...hosted as typeof hosted & { kind: "connector" },
      pipelineId: config.id,
      stageId,
    },
    host,
  );
  stops.push(() => connector.close());
  const limits = { timeoutMs: verifyCallMs, signal };
  return remoteMethods<InspectorCalls & Pick<MirrorParts, "recopy">>((
    { name, request },
  ) =>
    name === "recopy"
      ? connector.call(name, request, limits)
      : connector.call("inspect", { name, request }, limits)
  );
}
