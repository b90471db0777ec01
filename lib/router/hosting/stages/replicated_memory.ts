/**
 * The memory of a hosted stage, in the replicated state. Each text is a checkpoint beside the stage's gaps,
 * and ends with its pipeline. Three names have stored forms of their own.
 */
import { Code, hasCode } from "../../../base/errors.ts";
import type {
  StageMemory,
  StageName,
} from "../../../connectors/shared/contract/contract.ts";
import { firstNumber } from "../../../sdk/cursors/cursor_store.ts";
import { digest } from "../../../connectors/shared/contract/digest.ts";
import { type StoredType, typesName } from "../worker/stage_types.ts";
import { cursorTimeoutMs } from "../../../sdk/cursors/limits.ts";
import type { ReplicatedState } from "../../../core/cluster/consensus/replicated_state.ts";
import { hostedName } from "../../../core/cluster/state/pipeline_outline.ts";
import { reportName } from "../../../connectors/shared/mirror/copy_report.ts";
import { historyName } from "../../../connectors/shared/mirror/history.ts";
import {
  descriptionsDigestName,
  entryPrefix,
} from "../../../connectors/shared/mirror/migrations/descriptions.ts";
import { copyReports, keepReport } from "./copy_reports.ts";
import {
  gapCheckpoint,
  type GapEntry,
  gapEntryIn,
  gapKey,
  gapKeysOf,
  noteIn,
  noteKey,
} from "./gap_checkpoints.ts";
import { replicatedCursors } from "./replicated_cursors.ts";
import { noPipeline } from "./replicated_gaps.ts";

export function storedTypes(
  state: ReplicatedState["state"],
  pipelineId: string,
): StoredType[] {
  return state.checkpoints.under(gapKeysOf(pipelineId))
    .map((each) => gapEntryIn(state, each))
    .filter((each) => each && "type" in each) as unknown as StoredType[];
}

export class ReplicatedMemory implements StageMemory {
  readonly #replicated: ReplicatedState;
  readonly #nodeId: number;
  readonly #stage: StageName;
  readonly #sourceId: string;

  constructor(
    replicated: ReplicatedState,
    nodeId: number,
    { pipelineId, stageId }: StageName,
  ) {
    this.#replicated = replicated;
    this.#nodeId = nodeId;
    this.#stage = { pipelineId, stageId };
    this.#sourceId = hostedName(pipelineId, stageId);
  }

  async load(name: string): Promise<string | undefined> {
    const replicated = this.#replicated, { pipelineId, stageId } = this.#stage;
    if (name === historyName) {
      return (await replicatedCursors(replicated).load(this.#sourceId, 0))
        ?.cursor;
    }
    const state = await replicated.upToDate(
      AbortSignal.timeout(this.#replicated.timeoutMs(cursorTimeoutMs)),
    );
    if (name === reportName) {
      const report = copyReports(state, pipelineId).find((each) =>
        each.stageId === stageId
      );
      return report && JSON.stringify(report);
    }
    if (name === typesName) {
      return JSON.stringify(storedTypes(state, pipelineId));
    }
    if (name === descriptionsDigestName) {
      const start = this.#keyOf(entryPrefix).slice(0, -"/".length);
      return digest(state.checkpoints.under(start).map(({ data }) => data));
    }
    return noteIn(state, this.#stage, name);
  }

  async save(name: string, text: string): Promise<void> {
    const replicated = this.#replicated, stage = this.#stage;
    if (name === historyName) {
      // A mirror has no cursor, so its history takes that place.
      const saved = { cursor: text, reserved: firstNumber, epoch: 0 };
      return await replicatedCursors(replicated).save(this.#sourceId, 0, saved);
    }
    if (name === reportName) {
      return await keepReport(replicated, stage, JSON.parse(text));
    }
    const { createdAtMs } = replicated.state.pipelines.get(stage.pipelineId) ??
      noPipeline(stage.pipelineId);
    const content = name === typesName ? JSON.parse(text) : { note: text };
    const entry: GapEntry = { ...stage, createdAtMs, ...content };
    await replicated.change(
      `store the ${name} of stage "${this.#sourceId}"`,
      { saveCheckpoint: gapCheckpoint(this.#keyOf(name), entry) },
      AbortSignal.timeout(this.#replicated.timeoutMs(cursorTimeoutMs)),
    );
  }

  async changed(
    name: string,
    known: string | undefined,
    signal: AbortSignal,
  ): Promise<string | undefined> {
    for (;;) {
      signal.throwIfAborted();
      const text = noteIn(this.#replicated.state, this.#stage, name);
      if (text !== known) return text;
      await this.#nextSave(this.#keyOf(name), signal);
    }
  }

  /** Also resolves if a snapshot replaces the state. */
  async #nextSave(key: string, signal: AbortSignal): Promise<void> {
    const { metadata } = this.#replicated;
    const saves = metadata.watch(
      metadata.appliedIndex,
      signal,
      (event) => event.kind === "checkpointSaved" && event.serviceId === key,
    );
    try {
      for await (const _ of saves) return;
    } catch (error) {
      if (!hasCode(error, Code.Aborted)) throw error;
    }
  }

  #keyOf(name: string): string {
    if (name === typesName) return gapKey(this.#stage, `type-${this.#nodeId}`);
    return noteKey(this.#stage, name);
  }
}
