/** PipelineHistory: who changed a pipeline and when, and its earlier versions. */
import type { PipelineHistoryMethods } from "../../../../proto/messages/history.ts";
import { Code, ConveyorError, quote } from "../../../base/errors.ts";
import { requiredString } from "../../../base/options.ts";
import { timestampOf } from "../../../base/wire_time.ts";
import type { ReplicatedState } from "../../../core/cluster/consensus/replicated_state.ts";
import {
  earlierVersions,
  versionAt,
} from "../../../core/cluster/state/history.ts";
import { storedConfig } from "../../../core/cluster/state/pipeline_outline.ts";
import type { Handlers } from "../../../core/net/rpc/handler.ts";
import { noPipeline } from "../../hosting/stages/replicated_gaps.ts";
import { knownId } from "../../../pipelines/plan/edits/edit.ts";
import { shownConfig } from "../../../pipelines/plan/shown_config.ts";
import type { PipelineEdits } from "./edits/pipeline_edits.ts";
import { configFor } from "./shown_secrets.ts";

type HistoryHandlers = Required<Handlers<PipelineHistoryMethods>>;

export class HistoryHandler implements HistoryHandlers {
  readonly #replicated: ReplicatedState;
  readonly #edits: PipelineEdits;

  constructor(replicated: ReplicatedState, edits: PipelineEdits) {
    this.#edits = edits;
    this.#replicated = replicated;
  }

  listChanges: HistoryHandlers["listChanges"] = async (
    { pipelineId },
    { signal },
  ) => {
    const storedId = await this.#storedId(pipelineId, signal);
    const { history } = this.#replicated.state;
    return {
      changes: history.of(storedId).map((change) => ({
        version: BigInt(change.version),
        time: timestampOf(change.atMs),
        author: change.author,
        kind: change.kind,
        restoredVersion: BigInt(change.restoredVersion),
      })),
    };
  };

  getVersion: HistoryHandlers["getVersion"] = async (
    { pipelineId, version },
    context,
  ) => {
    const storedId = await this.#storedId(pipelineId, context.signal);
    const { state } = this.#replicated;
    const earlier = earlierVersions(state.history, storedId);
    const found = version === 0n
      ? earlier[0]
      : versionAt(state, storedId, Number(version));
    if (found !== undefined) {
      const config = configFor(
        context,
        shownConfig(storedConfig(found.config)!),
      );
      // A rollback must not stop a pipeline that was created first and enabled later.
      const enabled = config.enabled || found.enabled;
      return { version: BigInt(found.version), config: { ...config, enabled } };
    }
    const kept = new Set(earlier.map(({ version }) => version));
    throw new ConveyorError(
      Code.NotFound,
      `Cannot find ${
        version === 0n ? "an earlier version" : `version ${version}`
      } of pipeline ${quote(pipelineId)}: its history has ${
        [...kept].join(", ") || "none"
      }; apply the file of that version`,
    );
  };

  previewEdit: HistoryHandlers["previewEdit"] = async (
    { config, pipelineId, grants },
    { signal, role, reach },
  ) => {
    if (grants) {
      // The router's grants can name the hosts and the variables of other teams.
      const mayApply = !reach && (role === undefined || role === "operator");
      return mayApply ? { grantFlags: this.#edits.grantFlags(grants) } : {};
    }
    const { pipelines } = await this.#replicated.upToDate(signal);
    if (config) return { effects: await this.#edits.preview(config) };
    requiredString("pipeline_id", pipelineId);
    const stored = pipelines.shownAs(pipelineId) ?? noPipeline(pipelineId);
    return { effects: (await this.#edits.deletion(stored)).lines };
  };

  async #storedId(pipelineId: string, signal: AbortSignal): Promise<string> {
    requiredString("pipeline_id", pipelineId);
    const state = await this.#replicated.upToDate(signal);
    const storedId = knownId(state, pipelineId);
    if (storedId !== undefined) return storedId;
    const isGone = !state.pipelines.get(pipelineId);
    if (isGone && state.history.of(pipelineId).length > 0) return pipelineId;
    throw new ConveyorError(
      Code.NotFound,
      `Cannot read the history of ${
        quote(pipelineId)
      }: there is no such pipeline`,
    );
  }
}
