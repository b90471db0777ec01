/** Asks the sources of a pipeline's mirrors for new copies. A gap on the way to a mirror always needs one. */
import { permittedVariable } from "../../../base/permissions.ts";
import { asConveyorError, Code } from "../../../base/errors.ts";
import type {
  MirrorFeed,
  Recopy,
  StageName,
} from "../../../connectors/shared/contract/contract.ts";
import type { SinksBehind } from "../../../connectors/shared/contract/facts.ts";
import { saveFloor } from "../../../connectors/shared/mirror/backfill/floor.ts";
import { firstTables } from "../../../connectors/shared/mirror/backfill/sent_tables.ts";
import { mirrorFeeds } from "../../../pipelines/plan/hosted_stages.ts";
import {
  feedsOnlyText,
  sendsBlocks,
} from "../../../pipelines/plan/block_paths.ts";
import {
  indirectMirrors,
  isDirect,
  mirrorSource,
  mirrorStages,
  pathsOf,
  readsPayloads,
  sinksBehind,
} from "../../../pipelines/plan/mirror_paths.ts";
import type { Plan } from "../../../pipelines/plan/plan.ts";
import { resetSuffix } from "../../../pipelines/plan/checks/rewind_checks.ts";
import { storedPlan } from "../../../pipelines/plan/stored_plan.ts";
import { placedStep } from "../placement/placed_step.ts";
import { confirmNames } from "./mirror_names.ts";
import { typeRules } from "./type_rules.ts";
import type { GapState } from "./gap_checkpoints.ts";
import type { OpenGaps } from "./open_gaps.ts";
import type { ConnectorHost } from "./remote_driver.ts";
import { noPipeline } from "./replicated_gaps.ts";

/** Sends rows again, confirms the new names of the named tables, and accepts the gaps that this mends. Returns the tables. */
export async function recopy(
  host: ConnectorHost,
  plan: Plan,
  wanted: Recopy,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const { gaps } = host;
  if (wanted.keys) return await request(host, plan, wanted);
  await confirmNames(host, plan, wanted.tables);
  const mended = mirrorStages(plan).union(feedIds(plan));
  const open = (await gaps.open(plan.config.id, "", signal))
    .filter(({ stageId }) => mended.has(stageId));
  // A gap can concern any table. Its acceptance ends when a copy begins, so the first request only checks the names.
  if (open.length === 0) return await request(host, plan, wanted);
  if (wanted.tables.length > 0) {
    await request(host, plan, { ...wanted, keys: [] });
  }
  const tables = await request(host, plan, { tables: [] });
  await gaps.accept(open, signal);
  return tables;
}

/** The source of a sink, in the present version of its pipeline. */
export function feedOf(
  host: ConnectorHost,
  { pipelines }: GapState,
  { pipelineId, stageId }: StageName,
): Required<MirrorFeed> {
  const plan = storedPlan(pipelines.get(pipelineId) ?? noPipeline(pipelineId));
  const { path = [] } = pathsOf(plan, ({ id }) => id === stageId)[0] ?? {};
  const source = mirrorFeeds(plan).find((it) =>
    it.stageId === mirrorSource(plan, stageId)
  );
  return {
    recopy: async ({ above, ...wanted }) => {
      if (!source) return [];
      if (above) await saveFloor(host.memoryOf(source), above);
      return await placedStep(host, plan, source, "recopy", wanted);
    },
    isDirect: () => Promise.resolve(isDirect(path)),
    firstTables: async () =>
      source && await firstTables(host.memoryOf(source), stageId),
    typeRules: () => Promise.resolve(typeRules(plan, stageId)),
  };
}

/** In the present version of the source's pipeline. A test can switch blocks off, to compare both ways. */
export function storedSinksBehind(
  { pipelines }: GapState,
  { pipelineId, stageId }: StageName,
): SinksBehind {
  const plan = storedPlan(pipelines.get(pipelineId) ?? noPipeline(pipelineId));
  const isOff = permittedVariable("CONVEYOR_TEST_BLOCKS") === "off";
  const takeBlocks = !isOff && sendsBlocks(plan, stageId);
  const replaceRows = plan.stages.some(({ facts: { table } }) =>
    table?.isReplaced && !table.isNew
  );
  const mirrors = indirectMirrors(plan, stageId);
  return {
    ...sinksBehind(plan, stageId),
    takeBlocks,
    writeText: feedsOnlyText(plan, stageId),
    replaceRows,
    resetSuffix: resetSuffix(plan),
    indirectMirrors: mirrors,
    needWholeRows: mirrors.length > 0 || readsPayloads(plan, stageId),
  };
}

/** Accepts the gaps of one stage, or of all if `stageId` is empty. Returns them. */
export async function acceptGaps(
  host: ConnectorHost,
  plan: Plan,
  stageId: string,
  signal: AbortSignal,
): Promise<readonly OpenGaps[]> {
  const { gaps } = host;
  const open = await gaps.open(plan.config.id, stageId, signal);
  // A source copies its tables by itself when it passes a gap. A buffer or a mirror cannot.
  const behind = mirrorStages(plan).difference(feedIds(plan));
  if (open.some(({ stageId }) => behind.has(stageId))) {
    await request(host, plan, { tables: [] });
  }
  await gaps.accept(open, signal);
  return open;
}

async function request(
  host: ConnectorHost,
  plan: Plan,
  wanted: Recopy,
): Promise<readonly string[]> {
  const tables: string[] = [];
  let notFound: unknown;
  for (const source of mirrorFeeds(plan)) {
    try {
      tables.push(...await placedStep(host, plan, source, "recopy", wanted));
    } catch (error) {
      // Another source may have the table.
      if (asConveyorError(error).code !== Code.NotFound) throw error;
      notFound = error;
    }
  }
  if (notFound && tables.length === 0) throw notFound;
  return tables;
}

function feedIds(plan: Plan): ReadonlySet<string> {
  return new Set(mirrorFeeds(plan).map(({ stageId }) => stageId));
}
