/**
 * The steps of connectors and functions when an operator applies, disables or deletes their
 * pipeline. They run on the router that got the command, if that router can run the stage.
 */
import type { MessageInit } from "../../../../proto/codec.ts";
import type {
  CutoverRequest,
  CutoverResponse,
  VerifyRequest,
  VerifyResponse,
} from "../../../../proto/messages/router.ts";
import { Code, ConveyorError, messageOf, quote } from "../../../base/errors.ts";
import { log } from "../../../base/log.ts";
import type { Recopy } from "../../../connectors/shared/contract/contract.ts";
import type { PipelinesView } from "../../../core/cluster/state/pipelines.ts";
import type { Finder } from "../../../core/monitoring/problems/finding.ts";
import { recopyWayOut } from "../../../connectors/shared/mirror/options.ts";
import {
  bufferClusterFaults,
  bufferUpdateFaults,
  drainsKept,
  hasLocalBuffer,
  needsEmptyBuffer,
} from "../../../pipelines/plan/checks/buffer_checks.ts";
import {
  awaitedSources,
  creatorsOf,
  hostedStages,
  mirrorFeeds,
  portSources,
} from "../../../pipelines/plan/hosted_stages.ts";
import { mirrorSource } from "../../../pipelines/plan/mirror_paths.ts";
import type { Plan } from "../../../pipelines/plan/plan.ts";
import { writerSuffix } from "../../../core/topology/buffer_stages.ts";
import {
  checkOnAllRouters,
  type Findings,
  type Replaced,
} from "../placement/cluster_check.ts";
import { placedStep } from "../placement/placed_step.ts";
import { tablesFor } from "../placement/stage_checks.ts";
import { defaultBounds, type HostedBounds } from "./hosted_bounds.ts";
import { acceptGaps, recopy } from "./mirror_copies.ts";
import type { PipelineControl } from "./cutover_pipeline.ts";
import { noteDeletion } from "./deletion_notes.ts";
import { finishDeletions } from "./left_deletions.ts";
import type { OpenGaps } from "./open_gaps.ts";
import type { ConnectorHost, ConnectorStage } from "./remote_driver.ts";
import { trigger } from "./scheduled_sources.ts";
import { SourceProbes } from "./source_probes.ts";
import { keptCursors } from "./replicated_cursors.ts";
import type { HostedStages } from "./hosted_stages.ts";

/** Time for which `apply` waits until the server of a source keeps new data. Then it warns. */
const keptWaitMs = 5_000;
/** Time for each step of a source before and after the commit of `apply`. All must fit into one call. */
const applyStepMs = 7_000;
/** Calls of `verify` and `cutover` that a router runs at once. Another one is refused. */
const verifyRunsMax = 4;

export class HostedLifecycle {
  readonly gaps: ConnectorHost["gaps"];
  readonly grants: ConnectorHost["grants"];
  readonly bounds: HostedBounds;
  readonly probes: SourceProbes;
  readonly #host: ConnectorHost;
  readonly #running: Pick<HostedStages, "listens"> | undefined;
  #verifyRuns = 0;

  constructor(
    host: ConnectorHost,
    bounds: HostedBounds = defaultBounds,
    running?: Pick<HostedStages, "listens">,
  ) {
    this.#running = running;
    this.bounds = bounds;
    this.gaps = host.gaps;
    this.grants = host.grants;
    this.probes = new SourceProbes(host);
    this.#host = host;
  }

  /** Checks a valid pipeline against its servers, on every router. */
  async check(plan: Plan, replaced?: Replaced): Promise<Findings> {
    const routers = this.#host.peers?.members.length ?? 1;
    const faults = bufferClusterFaults(plan, replaced?.plan, routers);
    if (faults.length > 0) return { faults, warnings: [] };
    const found = await checkOnAllRouters(plan, replaced, this.#host);
    const stranding = replaced
      ? await this.bufferFaults(replaced.plan, plan)
      : [];
    return {
      homes: found.homes,
      faults: [...found.faults, ...stranding],
      warnings: [...plan.warnings, ...found.warnings],
    };
  }

  /** Reasons to refuse an update that would leave records in the buffer. */
  async bufferFaults(
    before: Plan,
    plan: Plan,
    reasonOf = messageOf,
  ): Promise<Findings["faults"]> {
    const [held] = needsEmptyBuffer(before, plan)
      ? await this.holds(before, reasonOf)
      : [];
    return bufferUpdateFaults(before, plan, held);
  }

  /** Describes the kept records that an update would delete by a drain. Undefined if there are none. */
  async drainedRecords(
    before: Plan,
    plan: Plan,
    reasonOf = messageOf,
  ): Promise<string | undefined> {
    if (!drainsKept(before, plan)) return undefined;
    const [kept] = await this.#eachCreator(
      before,
      (stage, created) =>
        placedStep(this.#host, before, stage, "holds", undefined)
          .catch((error) => `${created} may keep records (${reasonOf(error)})`),
      writesBuffer,
    );
    return kept;
  }

  /** Lets each source whose options change prepare its server. A failure is left to the running source. */
  async update(plan: Plan, before: Plan): Promise<void> {
    await this.#reportAdded(plan, before);
    const earlier = sourcesThatCreate(before);
    await Promise.all(
      sourcesThatCreate(plan).map(async (stage) => {
        const { options = stage.options } =
          earlier.find(({ stageId, name }) =>
            stageId === stage.stageId && name === stage.name
          ) ?? {};
        if (options === stage.options) {
          return;
        }
        await placedStep(
          this.#host,
          plan,
          stage,
          "update",
          options,
          applyStepMs,
        )
          .catch(() => {});
      }),
    );
  }

  /** Removes the file of a buffer that a stored edit has given up. Returns a warning if it stays. */
  async removeBuffer(plan: Plan, before: Plan): Promise<readonly string[]> {
    if (!hasLocalBuffer(before) || hasLocalBuffer(plan)) return [];
    return await this.remove(before, writesBuffer);
  }

  /** Call it before a deletion, and dispose of the result after `remove`. */
  beginDeletion(plan: Plan): Disposable | undefined {
    const { dataDir } = this.#host;
    if (dataDir && plan.created.length > 0) return noteDeletion(dataDir, plan);
  }

  /** Removes what is left of the pipelines that this router deleted just before a kill. The result finds what stays. */
  finishDeletions(pipelines: () => Promise<PipelinesView>): Promise<Finder> {
    return finishDeletions(this.#host, pipelines);
  }

  /** Waits until the servers keep new data for the sources of a stored pipeline, and their ports are open, or warns. */
  async kept(plan: Plan): Promise<readonly string[]> {
    if (this.#host.local) return [];
    const waitMs = plan.config.enabled ? keptWaitMs : 0;
    const closedPorts = this.#closedPorts(plan);
    const found = await Promise.all(
      awaitedSources(plan).map(async (stage) => {
        const kept = placedStep(
          this.#host,
          plan,
          stage,
          "kept",
          waitMs,
          applyStepMs,
        );
        const warning = await kept
          .catch((error) => `Changes may not be kept yet. ${messageOf(error)}`);
        return warning ? [`Stage ${quote(stage.stageId)}: ${warning}`] : [];
      }),
    );
    return [...found.flat(), ...await closedPorts];
  }

  recopy(
    plan: Plan,
    wanted: Recopy,
    signal: AbortSignal,
  ): Promise<readonly string[]> {
    return recopy(this.#host, plan, wanted, signal);
  }

  acceptGaps(
    plan: Plan,
    stageId: string,
    signal: AbortSignal,
  ): Promise<readonly OpenGaps[]> {
    return acceptGaps(this.#host, plan, stageId, signal);
  }

  trigger(plan: Plan, shownId: string): Promise<readonly string[]> {
    return trigger(this.#host, plan, shownId);
  }

  /** Compares the mirrors of a pipeline with their sources, until `signal` aborts. */
  async *verify(
    plan: Plan,
    request: VerifyRequest,
    signal: AbortSignal,
  ): AsyncGenerator<MessageInit<VerifyResponse>> {
    using _run = this.#comparison("verify");
    const { verifyPipeline } = await import("./verify_pipeline.ts");
    yield* verifyPipeline(plan, request, this.#host, signal);
  }

  /** Makes the target of a mirror the application's database, unless `signal` aborts. */
  async *cutover(
    plan: Plan,
    request: CutoverRequest,
    known: Omit<PipelineControl, "release">,
    signal: AbortSignal,
  ): AsyncGenerator<MessageInit<CutoverResponse>> {
    using _run = this.#comparison("cut over");
    const { cutoverPipeline } = await import("./cutover_pipeline.ts");
    const release = () =>
      this.#eachCreator(
        plan,
        (stage) => placedStep(this.#host, plan, stage, "remove"),
      );
    const control = { ...known, release };
    yield* cutoverPipeline(plan, request, this.#host, control, signal);
  }

  /** What an application would miss at the targets of the pipeline's mirrors. */
  async shortfalls(
    plan: Plan,
    guardedStageIds: readonly string[],
  ): Promise<readonly string[]> {
    if (mirrorFeeds(plan).length === 0 || this.#host.local) return [];
    const { shortfallsOf } = await import("./cutover_pipeline.ts");
    return await shortfallsOf(plan, guardedStageIds, this.#host);
  }

  /** Describes the records that a deletion would destroy. `reasonOf` gives the words for an error of a server. */
  holds(plan: Plan, reasonOf = messageOf): Promise<readonly string[]> {
    return this.#eachCreator(
      plan,
      (stage, created) =>
        keptCursors(plan, stage, this.#host.cursors)
          .then((cursors) =>
            placedStep(this.#host, plan, stage, "holds", cursors)
          )
          .catch((error) => `${created} may hold records (${reasonOf(error)})`),
    );
  }

  /** Removes what the connectors created. Returns a warning for each thing that stays. */
  remove(
    plan: Plan,
    isMeant?: (stage: ConnectorStage) => boolean,
  ): Promise<readonly string[]> {
    return this.#eachCreator(
      plan,
      (stage, created) =>
        placedStep(this.#host, plan, stage, "remove").catch((error) => {
          const reason = messageOf(error);
          log.warn("Cannot remove what a deleted pipeline created", {
            pipeline: plan.config.id,
            created,
            reason,
          });
          return `Cannot remove ${created}, so remove it by hand: ${reason}`;
        }),
      isMeant,
    );
  }

  async #closedPorts(plan: Plan): Promise<readonly string[]> {
    const warnings = await Promise.all(
      (plan.config.enabled ? portSources(plan) : []).map(async (stage) =>
        await this.#running?.listens(stage) === false
          ? [
            `Stage ${
              quote(stage.stageId)
            }: its port is not open yet. "conveyor status" says why`,
          ]
          : []
      ),
    );
    return warnings.flat();
  }

  #comparison(action: string): Disposable {
    if (this.#verifyRuns >= verifyRunsMax) {
      throw new ConveyorError(
        Code.ResourceExhausted,
        `Cannot ${action} now: the router runs ${verifyRunsMax} comparisons already`,
      );
    }
    this.#verifyRuns++;
    return { [Symbol.dispose]: () => void this.#verifyRuns-- };
  }

  /** A mirror that comes back has its old tables, so nothing else shows what it has missed. */
  async #reportAdded(plan: Plan, before: Plan): Promise<void> {
    const feeding = mirrorFeeds(before).map(({ stageId }) => stageId);
    for (const stage of feeding.length > 0 ? hostedStages(plan) : []) {
      if (
        stage.kind !== "connector" || mirrorSource(before, stage.stageId) ||
        !feeding.includes(mirrorSource(plan, stage.stageId)!) ||
        !(await tablesFor(plan, stage, this.#host))?.hasRun
      ) continue;
      await this.gaps.keep(stage, 0, {
        id: crypto.randomUUID(),
        what:
          "The mirror was added to a running source, and lacks its earlier changes",
        wayOut: recopyWayOut(plan.config.id),
        onGap: "continue",
      });
    }
  }

  async #eachCreator(
    plan: Plan,
    step: (
      stage: ConnectorStage,
      created: string,
    ) => Promise<string | undefined>,
    isMeant: (stage: ConnectorStage) => boolean = () => true,
  ): Promise<readonly string[]> {
    const found = await Promise.all(
      creatorsOf(plan).filter(({ stage }) => isMeant(stage)).map((
        { stage, created },
      ) => step(stage, created)),
    );
    return [...new Set(found.filter((each) => each !== undefined))];
  }
}

/** A replication slot that nobody reads fills the disk of its server. */
export function warnOfDisabled(plan: Plan): void {
  for (const created of plan.created) {
    log.warn("Disabled pipeline takes room on a server: enable or delete it", {
      pipeline: plan.config.id,
      created,
    });
  }
}

function writesBuffer({ stageId }: ConnectorStage): boolean {
  return stageId.endsWith(writerSuffix);
}

function sourcesThatCreate(plan: Plan): readonly ConnectorStage[] {
  return creatorsOf(plan).map(({ stage }) => stage).filter(({ role }) =>
    role === "source"
  );
}
