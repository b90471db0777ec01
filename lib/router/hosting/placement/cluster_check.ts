/** Checks a pipeline on every router, and finds the routers that have the files of its stages. */
import type { StageCheck } from "../../../../proto/messages/placement.ts";
import type { FileHome, FileHomes } from "../../../../proto/messages/state.ts";
import { placementService } from "../../../../proto/services.ts";
import { configCodec } from "../../../../proto/shared_codecs.ts";
import {
  asConveyorError,
  type FieldViolation,
  quote,
} from "../../../base/errors.ts";
import { optionStyle } from "../../../base/option_words.ts";
import { serviceStages } from "../../../pipelines/plan/checks/address_checks.ts";
import { hostedStages } from "../../../pipelines/plan/hosted_stages.ts";
import {
  type Checks,
  chooseHome,
  homeOf,
  homeWarning,
  needsHome,
  placingOf,
  routersText,
  stageFindings,
} from "../../../pipelines/plan/placement.ts";
import type { Plan } from "../../../pipelines/plan/plan.ts";
import { letterStageId } from "../../../core/topology/letter_stage.ts";
import type { ConnectorHost, ConnectorStage } from "../stages/remote_driver.ts";
import { askForSharing } from "./folder_marks.ts";
import { askMs } from "./limits.ts";
import { checkStages } from "./stage_checks.ts";

/** Time for another router to check a pipeline. Then `apply` warns that the router was not checked. */
const checkMs = 15_000;

const { methods } = placementService;

export interface Findings {
  /** Reasons to refuse the pipeline. */
  readonly faults: readonly FieldViolation[];
  readonly warnings: readonly string[];
  /** To store with the pipeline. */
  readonly homes?: FileHomes | undefined;
}

/** The version of a pipeline that a new one replaces. */
export interface Replaced {
  readonly plan: Plan;
  readonly homes?: FileHomes | undefined;
}

interface Survey {
  /** By node id. This router is the first. */
  readonly answers: ReadonlyMap<number, readonly StageCheck[]>;
  readonly warnings: readonly string[];
}

export async function checkOnAllRouters(
  plan: Plan,
  before: Replaced | undefined,
  host: ConnectorHost,
): Promise<Findings> {
  const stages = [...hostedStages(plan), ...serviceStages(plan)];
  if (stages.length === 0) return { faults: [], warnings: [] };
  const { answers, ...found } = await survey(plan, before?.plan, host);
  const members = host.peers?.members;
  const faults: FieldViolation[] = [], warnings = [...found.warnings];
  const homes: FileHome[] = [];
  for (const stage of stages) {
    const { stageId } = stage,
      placing = placingOf(plan, stageId, host.peers?.history);
    const checks = new Map(
      [...answers].flatMap(([nodeId, own]) =>
        own.filter((each) => each.stageId === stageId)
          .map((check) => [nodeId, check] as const)
      ),
    );
    const home = members && needsHome(placing)
      ? await findHome(
        stage as ConnectorStage,
        plan,
        before,
        checks,
        host,
        homes,
      )
      : undefined;
    if (home) homes.push({ stageId, nodeIds: [...home] });
    const result = stageFindings(placing, checks, { home, members });
    const at = plan.config.stages.findIndex(({ id }) => id === stageId);
    const kind = plan.config.stages[at]?.function ? "function" : stage.kind;
    const added = stageId === letterStageId
      ? "dead_letter.connector"
      : "buffer";
    const field = at < 0 ? added : `stages[${at}].${kind}`;
    if (result.fault) faults.push({ field, description: result.fault });
    const sharing = homeWarning(
      placing,
      home,
      [...checks.keys()].filter((id) => !checks.get(id)!.lack),
    ) ??
      await splitWarning(stage as ConnectorStage, plan, checks, host);
    for (const text of [...result.warnings, ...sharing ? [sharing] : []]) {
      // The user of `copy` has written no stage.
      warnings.push(optionStyle() ? text : `Stage ${quote(stageId)}: ${text}`);
    }
  }
  return { faults, warnings, homes: homes[0] && { stages: homes } };
}

async function survey(
  plan: Plan,
  before: Plan | undefined,
  host: ConnectorHost,
): Promise<Survey> {
  const { peers, nodeId } = host;
  const named = plan.running.stages
    .flatMap(({ id }) => placingOf(plan, id, peers?.history).named);
  const wanted = [...peers?.expected ?? [], ...named];
  const others =
    peers?.members.filter((id) => id !== nodeId && wanted.includes(id)) ?? [];
  const [own, ...results] = await Promise.all([
    checkStages(plan, before, host),
    ...others.map((id) =>
      peers!.call(
        id,
        methods.checkStages,
        { config: configCodec.encode(plan.config) },
        { timeoutMs: checkMs },
      ).catch(asConveyorError)
    ),
  ]);
  const answers = new Map([[nodeId, own]]), warnings: string[] = [];
  for (const [at, result] of results.entries()) {
    if ("stages" in result) {
      answers.set(others[at]!, result.stages);
    } else {
      warnings.push(`Router ${others[at]} was not checked: ${result.message}`);
    }
  }
  return { answers, warnings };
}

/** `chosen` has the homes of the earlier stages of the pipeline. */
async function findHome(
  stage: ConnectorStage,
  plan: Plan,
  before: Replaced | undefined,
  checks: Checks,
  host: ConnectorHost,
  chosen: readonly FileHome[],
): Promise<readonly number[] | undefined> {
  const { stageId } = stage, placing = placingOf(plan, stageId);
  const previous = before &&
      placingOf(before.plan, stageId).folder === placing.folder
    ? homeOf(before.homes, stageId, host.peers!.members)
    : undefined;
  const choice = chooseHome(
    placing,
    checks,
    previous,
    chosen[0]?.nodeIds,
    host.peers!.voters,
  );
  if (choice.kind === "none") return undefined;
  if (choice.kind === "previous") return previous;
  return await sharersOf(stage, choice.nodeId, host);
}

/** The routers that a source names share its cursor, and every router writes dead letters. So they should share the folder. */
async function splitWarning(
  stage: ConnectorStage,
  plan: Plan,
  checks: Checks,
  host: ConnectorHost,
): Promise<string | undefined> {
  const { folder, named, role } = placingOf(plan, stage.stageId);
  const [used, outcome] = stage.stageId === letterStageId
    ? [
      plan.reading.letterSink?.facts.files?.folder,
      'Each writes its own dead letters there, and "nodes remove" does not move them. Use a shared folder or a server',
    ]
    : [
      role === "source" && named.length > 0 ? folder : undefined,
      'One of them reads at a time, and only its own files. Name one router in "routers"',
    ];
  const able = [...checks.keys()].filter((id) => !checks.get(id)!.lack);
  if (!used || able.length < 2) return undefined;
  const sharers = await sharersOf(stage, able[0]!, host);
  if (able.every((id) => sharers.includes(id))) return undefined;
  return `${routersText(able)} do not share the folder ${
    quote(used)
  }. ${outcome}`;
}

/** The routers that share the folder of a stage with one router, and that router. */
async function sharersOf(
  stage: ConnectorStage,
  nodeId: number,
  host: ConnectorHost,
): Promise<readonly number[]> {
  if (nodeId === host.nodeId) return await ownSharers(stage, host);
  const { nodeIds } = await host.peers!.call(
    nodeId,
    methods.findSharers,
    stage,
    {
      timeoutMs: 3 * askMs,
    },
  );
  return nodeIds;
}

export async function ownSharers(
  stage: ConnectorStage,
  host: ConnectorHost,
): Promise<number[]> {
  const answers = await askForSharing(stage, host.peers!.live, host);
  return [host.nodeId, ...answers.keys().filter((id) => answers.get(id))]
    .sort((a, b) => a - b);
}
