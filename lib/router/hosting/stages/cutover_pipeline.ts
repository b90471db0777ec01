/**
 * Runs `cutover` on the router, which has the secrets and the grants. One Worker gets the options of both
 * the source and the mirror, so rows and schemas never pass the router's own thread.
 */
import type { MessageInit } from "../../../../proto/codec.ts";
import type {
  CutoverRequest,
  CutoverResponse,
} from "../../../../proto/messages/router.ts";
import { Code, ConveyorError, quote } from "../../../base/errors.ts";
import { inTime } from "../../../base/pause.ts";
import { connectorNamed } from "../../../connectors/connectors.ts";
import type { Move } from "../../../connectors/shared/cutover/move.ts";
import {
  cutover,
  type CutoverParts,
} from "../../../connectors/shared/cutover/cutover.ts";
import { moves } from "../../../connectors/cutovers.ts";
import { lateWrites } from "../../../connectors/shared/cutover/source_watch.ts";
import { waitingTables } from "../../../connectors/shared/mirror/verify/mirror_check.ts";
import { pathsOf } from "../../../pipelines/plan/mirror_paths.ts";
import type { Plan } from "../../../pipelines/plan/plan.ts";
import { Ids } from "../../../pipelines/plan/shown_ids.ts";
import type { CompiledStage } from "../../../core/topology/types.ts";
import { connectorStepMs } from "../limits.ts";
import { guardNoteIn } from "./guard_notes.ts";
import {
  type ConnectorHost,
  type ConnectorStage,
  RemoteDriver,
} from "./remote_driver.ts";
import { requireAllowed } from "./require_allowed.ts";
import { remoteMethods } from "./remote_methods.ts";
import { resolveConnector } from "./secrets.ts";
import { partsOf, type Run } from "./verify_pipeline.ts";

/** Time for the servers of a mirror to tell `delete` what the target lacks. Then it gives no warning of that. */
const shortfallsMs = 1_500;
/** Time for the target of a mirror to answer `delete`. Then a warning says how to remove the triggers of a proof. */
const guardAnswerMs = 5_000;

/** What a cutover knows about its pipeline, and does to it. */
export type PipelineControl = Pick<
  CutoverParts,
  "pipeline" | "gap" | "setEnabled" | "release"
>;

type Path = readonly CompiledStage[];

export async function* cutoverPipeline(
  plan: Plan,
  request: CutoverRequest,
  host: ConnectorHost,
  control: PipelineControl,
  signal: AbortSignal,
): AsyncGenerator<MessageInit<CutoverResponse>> {
  const { config } = plan, path = pathToMove(plan, request.stageId);
  const run: Run = { config, host, signal, action: "cut over", stops: [] };
  try {
    const move = await moveOf(path, request, run);
    const mirror = await partsOf(path, run);
    const memory = host.memoryOf(endsOf(path, config.id)[1]);
    yield* cutover({
      ...control,
      guardNote: guardNoteIn(memory),
      signal,
      isEnabled: config.enabled,
      move,
      catchUp: () => mirror.catchUp(false),
      waits: () => waitingTables(mirror),
      tables: async () =>
        await Array.fromAsync(await mirror.tables(), async (table) => ({
          ...table,
          kept: (await mirror.kept(table)).flatMap(({ rows }) =>
            rows ? [rows] : []
          ),
        })),
      mirror,
    }, request);
  } finally {
    await Promise.all(run.stops.map((stop) => stop()));
  }
}

/** What an application would miss at the targets of a deleted pipeline. It removes their guards, or says how to. */
export async function shortfallsOf(
  plan: Plan,
  guardedStageIds: readonly string[],
  host: ConnectorHost,
): Promise<string[]> {
  const signal = AbortSignal.timeout(connectorStepMs);
  const run: Run = { config: plan.config, host, signal, stops: [] };
  const paths = pathsOf(plan.running).map(({ path }) => path.toReversed());
  const found = await Promise.all(
    paths.filter(canMove).map((path) =>
      moveOf(path, { noOwner: true }, run)
        .then(async (move) => {
          const isGuarded = guardedStageIds.includes(path.at(-1)!.id);
          const kept = await move.unguard(isGuarded, guardAnswerMs);
          const lacks = await inTime(shortfallsMs, move.shortfalls())
            .then(async (found) =>
              found && [...found, ...await lateWrites(move)]
            )
            .catch(() => {});
          return [...kept, ...lacks ?? []];
        }).catch(() => [])
    ),
  );
  await Promise.all(run.stops.map((stop) => stop()));
  return found.flat();
}

/** The stages from the source to the one mirror that takes its place. */
function pathToMove(plan: Plan, stageId: string): Path {
  const shown = Ids.showing(plan.config).stage;
  const refusal = (reason: string): ConveyorError =>
    new ConveyorError(
      Code.FailedPrecondition,
      `Cannot cut over pipeline ${quote(plan.config.id)}: ${reason}`,
    );
  const paths = pathsOf(plan.running).map(({ path }) => path.toReversed())
    .filter((path) => !stageId || path.at(-1)!.id === stageId);
  const [path, other] = paths.filter(canMove);
  if (paths.length === 0) {
    throw refusal(
      `it has no stage ${
        stageId && `${quote(shown(stageId))} `
      }with mirror: true`,
    );
  }
  if (!path) {
    const [from, to] = endsOf(paths[0]!).map(({ name }) => name);
    const known = Array.from(moves, ([name, { to }]) => `from ${name} to ${to}`)
      .join(", or ");
    throw refusal(
      `it mirrors from ${from} to ${to}, and an application can move only ${known}`,
    );
  }
  if (other) throw refusal("it has several mirrors. Choose one with --stage");
  const sources = plan.pipeline!.stages.filter(({ kind }) => kind === "source");
  if (sources.length > 1) {
    throw refusal(
      "it has several sources, and the switch would stop them all. Move the others to a pipeline of their own",
    );
  }
  const service = path.find(({ kind, selector }) =>
    !selector.hosted || kind === "lookup"
  );
  if (!service) return path;
  throw refusal(
    `its rows pass stage ${
      quote(shown(service.id))
    }, so they cannot be verified`,
  );
}

function canMove(path: Path): boolean {
  const [source, target] = endsOf(path);
  return moves.get(connectorNamed(source.name)?.name ?? "")?.to === target.name;
}

function endsOf(path: Path, pipelineId = ""): [ConnectorStage, ConnectorStage] {
  const stageOf = ({ id: stageId, selector: { hosted } }: CompiledStage) => ({
    ...hosted as typeof hosted & { kind: "connector" },
    pipelineId,
    stageId,
  });
  return [stageOf(path[0]!), stageOf(path.at(-1)!)];
}

async function moveOf(
  path: Path,
  request: Partial<CutoverRequest>,
  { config, host, signal, stops }: Run,
): Promise<Omit<Move, "close">> {
  const [from, to] = endsOf(path, config.id);
  const source = await resolveConnector(from, host.grants);
  const target = await resolveConnector(to, host.grants);
  requireAllowed(source.stage, source.secrets, host);
  const driver = new RemoteDriver(
    { ...target.stage, startsProcesses: true },
    new Map([...source.secrets, ...target.secrets]),
    host,
    `${to.name} cutover`,
    () => {},
  );
  stops.push(() => driver.close());
  const hasFunctions = path.some(({ kind }) => kind === "transform");
  const { noOwner, leaveOut = [], verify, check, prepare } = request;
  const isSwitch = !check && !prepare;
  const skipsRows = verify === "before" && isSwitch;
  const { appRoles = [], sequences = [] } = request;
  const settings = {
    ...{ hasOwners: !noOwner, hasFunctions, leaveOut, skipsRows },
    ...{ appRoles, sequences, isSwitch },
  };
  const stage = { ...source.stage, folder: connectorNamed(from.name)!.name };
  await driver.call("openMove", { source: stage, settings }, signal);
  // The source must be opened again, also if the caller has left.
  return remoteMethods<Move>((call) =>
    driver.call("move", call, call.name === "setFrozen" ? undefined : signal)
  );
}
