/** PipelineHistory: who changed a pipeline and when, and its earlier versions. */
import type { PipelineHistoryMethods } from "../../../proto/messages/history.ts";
import { Code, ConveyorError, quote } from "../../base/errors.ts";
import { requiredString } from "../../base/options.ts";
import { timestampOf } from "../../base/wire_time.ts";
import type { ReplicatedState } from "../../metadata/consensus/replicated_state.ts";
import { earlierVersions, versionAt } from "../../metadata/state/history.ts";
import { storedConfig } from "../../metadata/state/pipeline_outline.ts";
import type { State } from "../../metadata/state/state.ts";
import type { Handlers } from "../../net/rpc/handler.ts";

type HistoryHandlers = Required<Handlers<PipelineHistoryMethods>>;

export class HistoryHandler implements HistoryHandlers {
  readonly #replicated: ReplicatedState;

  constructor(replicated: ReplicatedState) {
    this.#replicated = replicated;
  }

  listChanges: HistoryHandlers["listChanges"] = async (
    { pipelineId },
    { signal },
  ) => {
    const { history } = await this.#stateWith(pipelineId, signal);
    return {
      changes: history.of(pipelineId).map((change) => ({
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
    { signal },
  ) => {
    const state = await this.#stateWith(pipelineId, signal);
    const earlier = earlierVersions(state.history, pipelineId);
    const found = version === 0n
      ? earlier[0]
      : versionAt(state, pipelineId, Number(version));
    if (found !== undefined) {
      const config = storedConfig(found.config)!;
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

  async #stateWith(pipelineId: string, signal: AbortSignal): Promise<State> {
    requiredString("pipeline_id", pipelineId);
    const state = await this.#replicated.upToDate(signal);
    const isKnown = state.pipelines.get(pipelineId) ||
      state.history.of(pipelineId).length > 0;
    if (isKnown) return state;
    throw new ConveyorError(
      Code.NotFound,
      `Cannot read the history of ${
        quote(pipelineId)
      }: there is no such pipeline`,
    );
  }
}
