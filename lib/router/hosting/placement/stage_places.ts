/**
 * Knows the stages that this router does not run, and reports them to the cluster. A stage is excluded if
 * it belongs on other routers, or if this router lacks something for it. A lack is looked at again and
 * again, so the router takes partitions as soon as it is mended. A router alone looks for no lacks.
 */
import type {
  Exclusion,
  Pipeline,
  PipelineExclusions,
} from "../../../../proto/messages/state.ts";
import { log } from "../../../base/log.ts";
import { nextTurn, pause } from "../../../base/pause.ts";
import { onBeat } from "../../../base/scheduler.ts";
import type { ReplicatedState } from "../../../core/cluster/consensus/replicated_state.ts";
import { hostedName } from "../../../core/cluster/state/pipeline_outline.ts";
import {
  type HostedStage,
  hostedStages,
} from "../../../pipelines/plan/hosted_stages.ts";
import {
  elsewhereReason,
  homeOf,
  isNamedFor,
  type Placing,
  placingOf,
  Presence,
  removedHome,
  successorOf,
} from "../../../pipelines/plan/placement.ts";
import { missingEntries } from "./grant_lack.ts";
import type { Plan } from "../../../pipelines/plan/plan.ts";
import { storedPlan } from "../../../pipelines/plan/stored_plan.ts";
import type {
  CompiledPipeline,
  ServiceSelection,
} from "../../../core/topology/types.ts";
import type { ConnectorHost, ConnectorStage } from "../stages/remote_driver.ts";
import { lackedByOthers, runByOthers } from "./excluded_routers.ts";
import { askForSharing, folderIdentity } from "./folder_marks.ts";
import type { Peers } from "./peers.ts";
import {
  hasFileReference,
  lackOf,
  missingFiles,
  presenceOf,
} from "./stage_needs.ts";
import { Surroundings } from "./surroundings.ts";

/** Pause between two looks at what this router lacks, and between two tries of a report. */
const placesLookMs = 3_000;
/** Pipelines in one report. Further ones take another command. */
const reportPipelinesMax = 100;
/** Length of the reason why a router does not run a stage. A longer reason is cut. */
const reasonCharsMax = 400;

export interface StagePlacesParts {
  readonly replicated: ReplicatedState;
  readonly host: ConnectorHost & { readonly peers: Peers };
  /** The stages of a running pipeline that belong on this router have changed. */
  readonly stagesChanged: (pipeline: CompiledPipeline) => void;
  /** The answers of `mayPull` have changed. */
  readonly pullsChanged: () => void;
}

/** One version of a pipeline on this router. */
export interface Placed {
  readonly pipeline: CompiledPipeline;
  readonly stored: Readonly<Pipeline>;
  readonly stages: ReadonlyMap<string, PlacedStage>;
  isRunning: boolean;
  /** False until the first look at the pipeline has ended. A new version inherits it. */
  isKnown: boolean;
  /** True for a new version, and after a look of a router alone. In a cluster, calls then wait for a look. */
  needsLook: boolean;
  /** Set during that look. */
  looking?: Promise<void> | undefined;
  /** The surroundings before the last look, if that has left nothing open. Only other ones need a new look. */
  settledIn?: string | undefined;
}

export interface PlacedStage {
  readonly stage: HostedStage;
  readonly plan: Plan;
  /** It changes when a named router is replaced. */
  placing: Placing;
  exclusion: Exclusion | undefined;
  /** True if the stage belongs on other routers, whatever this one lacks. */
  isElsewhere: boolean;
  /** True if a look has found no lack, and none can come while the process runs. */
  hasAll?: boolean;
  /** Set after the router with the stage's files was removed: whether this one has a copy, or begins new ones. */
  hasCopy?: boolean;
  /** Whether the folder with this identity is shared with the routers of the stage's home. */
  sharing?: { readonly folder: string; readonly isShared: boolean };
}

/** A missing copy is no lack while another router runs the stage. A second copy would split the files. */
const filesElsewhere = "its files are on another router";

export class StagePlaces {
  readonly #parts: StagePlacesParts;
  /** The latest version of each pipeline. A disabled pipeline stays, because it finishes its records. */
  readonly #placed: Map<string, Placed> = new Map();
  /** Has the id of each pipeline that is not known yet, or has an exclusion. A change visits only these. */
  readonly #restricted: Set<string> = new Set();
  readonly #bySelector: WeakMap<ServiceSelection, Placed> = new WeakMap();
  readonly #closing = new AbortController();
  readonly #watching: Promise<void>;
  /** The sources that this router must not pull now. Undefined after a change. */
  #barred: ReadonlySet<string> | undefined;
  #reporting: Promise<void> | undefined;

  constructor(parts: StagePlacesParts) {
    this.#parts = parts;
    this.#watching = this.#watch();
  }

  /** Call it before the stages of this version start. */
  set(pipeline: CompiledPipeline): void {
    const stored = this.#parts.replicated.state.pipelines.get(pipeline.id)!;
    const before = this.#placed.get(pipeline.id);
    this.#placed.delete(pipeline.id);
    if (!pipeline.stages.some(({ selector }) => selector.hosted)) return;
    const plan = storedPlan(stored), { history } = this.#parts.host.peers;
    const stages = new Map(
      hostedStages(plan).map((stage) => {
        const { stageId } = stage;
        const earlier = before?.stages.get(stageId);
        const own = { stage, placing: placingOf(plan, stageId, history) };
        const elsewhere = this.#elsewhere(stored, own);
        return [stageId, {
          ...own,
          plan,
          exclusion: earlier && isWanting(earlier)
            ? earlier.exclusion
            : elsewhere,
          isElsewhere: elsewhere !== undefined,
        }];
      }),
    );
    const isKnown = this.#isAlone || (before?.isKnown ?? false);
    const placed: Placed = {
      pipeline,
      stored,
      stages,
      isRunning: true,
      isKnown,
      needsLook: true,
    };
    this.#placed.set(pipeline.id, placed);
    this.#restricted.add(pipeline.id);
    for (const { selector } of pipeline.stages) {
      this.#bySelector.set(selector, placed);
    }
    this.neededLook(placed);
    this.changed();
  }

  /** Starts or returns the look that calls must wait for. A router that has just joined may have a stage's files. */
  neededLook(placed: Placed | undefined): Promise<void> | undefined {
    if (placed?.needsLook && !placed.looking && !this.#isAlone) {
      placed.needsLook = false;
      placed.looking = this.#look(placed).then(() =>
        placed.looking = undefined
      );
    }
    return placed?.looking;
  }

  remove(pipelineId: string): void {
    const placed = this.#placed.get(pipelineId);
    if (placed) placed.isRunning = false;
  }

  latest(pipelineId: string): Placed | undefined {
    return this.#placed.get(pipelineId);
  }

  /** The version of a pipeline that has the stage with this selector. */
  versionOf(selector: ServiceSelection): Placed | undefined {
    return this.#bySelector.get(selector);
  }

  /** True if the stage must not even start on this router. */
  isElsewhere(pipelineId: string, stageId: string): boolean {
    return this.latest(pipelineId)?.stages.get(stageId)?.isElsewhere ?? false;
  }

  /** False until the cluster has chosen the owners of a source with all that this router lacks. */
  mayPull(sourceId: string): boolean {
    return !(this.#barred ??= this.#barredSources()).has(sourceId);
  }

  /** Pipelines, services or nodes have changed. */
  changed(): void {
    this.#barred = undefined;
    if (this.#closing.signal.aborted) return;
    this.#reporting ??= this.#report().finally(() =>
      this.#reporting = undefined
    );
  }

  /** Idempotent. */
  async close(): Promise<void> {
    this.#closing.abort();
    const looks = this.#placed.values().map(({ looking }) => looking);
    await Promise.all([this.#watching, this.#reporting, ...looks]);
  }

  get #isAlone(): boolean {
    return this.#parts.host.peers.members.length <= 1;
  }

  async #watch(): Promise<void> {
    const { signal } = this.#closing, { state } = this.#parts.replicated;
    while (await pause(placesLookMs, signal, onBeat()), !signal.aborted) {
      const surroundings = new Surroundings(this.#parts.host);
      for (const [id, placed] of this.#placed) {
        if (!state.pipelines.get(id)) this.#placed.delete(id);
        else if (placed.isRunning && !placed.looking && !signal.aborted) {
          const now = await surroundings.of(placed.stages.values());
          if (now !== undefined && now === placed.settledIn) continue;
          await this.#look(placed);
          placed.settledIn = this.#isSettled(placed) ? now : undefined;
        }
      }
      this.changed();
    }
  }

  /** False while a stage lacks something, or no router of its home has said whether it shares its folder. */
  #isSettled({ stored, stages }: Placed): boolean {
    const { nodeId, peers } = this.#parts.host;
    return stages.entries().every(([stageId, own]) => {
      const home = homeOf(stored.homes, stageId, peers.members) ?? [nodeId];
      return !isWanting(own) && (own.sharing || home.includes(nodeId));
    });
  }

  async #look(placed: Placed): Promise<void> {
    const { pipeline, stored, stages } = placed;
    placed.needsLook ||= this.#isAlone;
    const changes = await Promise.all(
      stages.values().map(async (own) => {
        const { exclusion: before, isElsewhere } = own;
        own.exclusion = await this.#exclusionOf(stored, own);
        if (own.exclusion) this.#restricted.add(pipeline.id);
        if (own.exclusion?.reason === before?.reason) {
          return own.isElsewhere !== isElsewhere;
        }
        logChange(own, before);
        return true;
      }),
    );
    if (placed.isKnown && !changes.includes(true)) return;
    placed.isKnown = true;
    if (this.#closing.signal.aborted) return;
    if (placed.isRunning && this.latest(pipeline.id) === placed) {
      this.#parts.stagesChanged(pipeline);
    }
    this.changed();
    this.#parts.pullsChanged();
  }

  async #exclusionOf(
    stored: Readonly<Pipeline>,
    own: PlacedStage,
  ): Promise<Exclusion | undefined> {
    const { stage } = own, { host } = this.#parts;
    const placing = own.placing = placingOf(
      storedPlan(stored),
      stage.stageId,
      host.peers.history,
    );
    await this.#learnSharing(stored, own).catch(() => delete own.sharing);
    const elsewhere = this.#elsewhere(stored, own);
    if (!isNamedFor(placing, host.nodeId) || own.hasAll || this.#isAlone) {
      own.isElsewhere = elsewhere !== undefined;
      return elsewhere;
    }
    const advise = missingEntries(storedPlan(stored), host);
    // A router that lacks the grant for a folder cannot even find out whether it shares that folder.
    const lack = await lackOf(stage, host, advise) ??
      (elsewhere ? undefined : await this.#missingFiles(stored, own));
    own.isElsewhere = elsewhere !== undefined;
    own.hasAll = !lack && !placing.folder &&
      !hasFileReference(stage);
    if (lack === undefined) return elsewhere;
    const reason = lack.slice(0, reasonCharsMax);
    return { stageId: stage.stageId, reason, isLack: lack !== filesElsewhere };
  }

  /** If the router with the files was removed, the stage follows them. Otherwise each router would begin its own. */
  async #missingFiles(
    { homes }: Readonly<Pipeline>,
    own: PlacedStage,
  ): Promise<string | undefined> {
    const { host } = this.#parts, stage = own.stage as ConnectorStage;
    const removed = removedHome(homes, stage.stageId, host.peers.members);
    if (removed !== undefined && !own.sharing?.isShared) {
      own.hasCopy ||=
        await presenceOf(stage, host).catch(() => {}) === Presence.Files;
      own.hasCopy ||= this.#beginsNewFiles(own, removed);
      if (!own.hasCopy) {
        const nodes = this.#parts.replicated.state.nodes.list();
        if (runByOthers(nodes, host.nodeId, stage)) return filesElsewhere;
        return `it has no copy of the files of the removed router ${removed}; copy them, or name a router in "routers" to begin new files`;
      }
    }
    return await missingFiles(stage, own.placing, host);
  }

  /** A sink goes on at the router that has replaced its home, once all others have said that they have no copy. */
  #beginsNewFiles({ stage, placing }: PlacedStage, removed: number): boolean {
    const { replicated: { state }, host: { nodeId, peers } } = this.#parts;
    return placing.role === "sink" &&
      successorOf(removed, peers.history) === nodeId &&
      lackedByOthers(state.nodes.list(), nodeId, stage);
  }

  #elsewhere(
    { homes }: Readonly<Pipeline>,
    { stage: { stageId }, placing, sharing }: Pick<
      PlacedStage,
      "stage" | "placing" | "sharing"
    >,
  ): Exclusion | undefined {
    const { nodeId, peers } = this.#parts.host;
    if (sharing?.isShared) return undefined;
    const home = homeOf(homes, stageId, peers.members);
    const reason = elsewhereReason(placing, home, nodeId);
    return reason === undefined
      ? undefined
      : { stageId, reason, isLack: false };
  }

  /** A router can join or mount the folder after `apply`. It asks once for each folder that it has. */
  async #learnSharing(
    stored: Readonly<Pipeline>,
    own: PlacedStage,
  ): Promise<void> {
    const { host } = this.#parts, stage = own.stage as ConnectorStage;
    const home = homeOf(stored.homes, stage.stageId, host.peers.members);
    if (home === undefined || home.includes(host.nodeId)) return;
    const folder = await folderIdentity(stage, host);
    if (folder === own.sharing?.folder) return;
    delete own.sharing;
    const live = host.peers.live.filter((id) => home.includes(id));
    const answers = [...(await askForSharing(stage, live, host)).values()];
    if (answers.length === 0) return;
    own.sharing = { folder, isShared: answers.includes(true) };
  }

  #barredSources(): ReadonlySet<string> {
    const barred = new Set<string>();
    const unreported = new Set(
      this.#unreported().flatMap((each) =>
        each.stages.length > 0 ? [each.pipelineId] : []
      ),
    );
    for (const id of this.#restricted) {
      const placed = this.#placed.get(id);
      if (!placed?.isRunning || placed.isKnown && !unreported.has(id)) continue;
      for (const sourceId of this.#sourceIdsOf(placed)) barred.add(sourceId);
    }
    return barred;
  }

  #sourceIdsOf({ pipeline, stored }: Placed): string[] {
    const { state } = this.#parts.replicated;
    const hosted = pipeline.sources.flatMap(({ selector }) =>
      selector.hosted ? [selector.serviceName] : []
    );
    return [...new Set([...state.sourceIdsOf(stored), ...hosted])];
  }

  /** What the cluster knows of this router, by pipeline id. */
  #reported(): ReadonlyMap<string, PipelineExclusions> {
    const { replicated: { state }, host } = this.#parts;
    const node = state.nodes.list().find((each) => each.nodeId === host.nodeId);
    return new Map(
      node?.exclusions?.pipelines.map((each) => [each.pipelineId, each]),
    );
  }

  #unreported(): PipelineExclusions[] {
    const reported = this.#reported();
    const ids = new Set([...this.#restricted, ...reported.keys()]);
    return [...ids].flatMap((pipelineId) => {
      const placed = this.#placed.get(pipelineId);
      if (placed?.isKnown === false) return [];
      const stages = [...placed?.stages.values() ?? []]
        .flatMap(({ exclusion }) => exclusion ?? []);
      if (stages.length === 0) this.#restricted.delete(pipelineId);
      if (stages.length === 0 && !reported.has(pipelineId)) return [];
      const sourceIds = stages.length > 0 ? this.#sourceIdsOf(placed!) : [];
      const wanted = { pipelineId, stages, sourceIds };
      return textOf(wanted) === textOf(reported.get(pipelineId))
        ? []
        : [wanted];
    });
  }

  /** After a failure, the next look tries again. */
  async #report(): Promise<void> {
    const { replicated, host: { nodeId } } = this.#parts;
    const { signal } = this.#closing;
    await nextTurn();
    while (
      replicated.state.nodes.list().some((node) => node.nodeId === nodeId)
    ) {
      const pipelines = this.#unreported().slice(0, reportPipelinesMax);
      if (pipelines.length === 0 || signal.aborted) return;
      try {
        await replicated.change(
          "report the stages that this router does not run",
          { reportExclusions: { nodeId, pipelines } },
          signal,
        );
      } catch {
        return await pause(placesLookMs, signal);
      }
    }
  }
}

/** True if only a look can end the stage's exclusion. */
function isWanting({ exclusion }: PlacedStage): boolean {
  return exclusion?.isLack || exclusion?.reason === filesElsewhere;
}

function logChange(
  { stage: { pipelineId, stageId }, exclusion }: PlacedStage,
  before: Exclusion | undefined,
): void {
  const stage = hostedName(pipelineId, stageId);
  if (exclusion?.isLack) {
    log.warn("Router cannot run a stage", { stage, reason: exclusion.reason });
  } else if (before && !exclusion) {
    log.info("Router can run a stage", { stage });
  }
}

function textOf(
  { stages = [], sourceIds = [] }: Partial<PipelineExclusions> = {},
): string {
  return JSON.stringify([
    stages.map(({ stageId, reason, isLack }) => [stageId, reason, isLack]),
    sourceIds,
  ]);
}
