/** Counts the requests that the sources of this router refuse, and finds the sources that only refuse. */
import { systemClock } from "../../../base/clock.ts";
import { messageOf } from "../../../base/errors.ts";
import { log } from "../../../base/log.ts";
import type { StageName } from "../../../connectors/shared/contract/contract.ts";
import {
  type RefusalReason,
  refusalReasons,
  type RequestReport,
} from "../../../connectors/shared/contract/listener_contract.ts";
import type { ReplicatedState } from "../../../core/cluster/consensus/replicated_state.ts";
import type { Finding } from "../../../core/monitoring/problems/finding.ts";
import type { Metric } from "../../../core/monitoring/sample.ts";
import { noteAt, noteKey } from "./gap_checkpoints.ts";
import {
  afterReport,
  presumedNote,
  refusalIn,
  type RequestNote,
  type Streak,
} from "./refusal_streak.ts";
import { ReplicatedMemory } from "./replicated_memory.ts";

const noteName = "requests";

const causes: Readonly<Record<RefusalReason, string>> = {
  token:
    'their bearer token does not match "token", or their Basic login is wrong',
  signature: 'their signature does not match "signature"',
  signature_age: 'the time of their signature is beyond "max_age"',
  origin: 'they come from a web page, which needs a "token"',
  path: "their path is wrong",
  method: "their method is wrong",
  body: "their body is unreadable",
  too_large: 'their body exceeds "max_bytes", or has too many records',
  timeout: "their body does not arrive in time",
  busy: "it is busy",
};

interface Source extends StageName {
  readonly noteKey: string;
  readonly refused: RequestReport["refused"];
  streak: Streak;
  /** The newest note, until it is stored. */
  unsaved?: RequestNote | undefined;
}

export class SourceRequests {
  readonly #replicated: ReplicatedState;
  readonly #nodeId: number;
  /** The ids of the running sources, by pipeline. */
  readonly #running: Map<string, readonly string[]> = new Map();
  /** The running sources that have a port, by pipeline. */
  readonly #ports: Map<string, readonly Source[]> = new Map();

  constructor(replicated: ReplicatedState, nodeId: number) {
    this.#replicated = replicated;
    this.#nodeId = nodeId;
  }

  /** Names the sources of a pipeline that run now, and forgets its others. */
  keepOnly(pipelineId: string, stageIds: readonly string[]): void {
    if (stageIds.length > 0) this.#running.set(pipelineId, stageIds);
    else this.#running.delete(pipelineId);
    const kept = this.#ports.get(pipelineId)
      ?.filter(({ stageId }) => stageIds.includes(stageId));
    if (kept?.length) this.#ports.set(pipelineId, kept);
    else this.#ports.delete(pipelineId);
  }

  add(stage: StageName, report: RequestReport): void {
    if (!this.#running.get(stage.pipelineId)?.includes(stage.stageId)) return;
    const source = this.#sourceOf(stage), { refused } = source;
    for (const reason of refusalReasons) {
      refused[reason] = (refused[reason] ?? 0) + (report.refused[reason] ?? 0);
    }
    const nowMs = systemClock.nowMs(), { pipelines } = this.#replicated.state;
    const { createdAtMs = nowMs } = pipelines.get(stage.pipelineId) ?? {};
    const { streak, note } = afterReport(
      source.streak,
      this.#noteOf(source) ?? presumedNote(report, nowMs - createdAtMs),
      report,
      nowMs,
    );
    source.streak = streak;
    if (note) void this.#save(source, note);
  }

  *findings(): Iterable<Finding> {
    for (const source of this.#sources()) {
      const reason = refusalIn(this.#noteOf(source) ?? {}, systemClock.nowMs());
      if (reason === undefined) continue;
      // A later version can store a reason that this one does not know.
      const cause = causes[reason] ?? reason;
      yield {
        kind: "requests_refused",
        pipeline: source.pipelineId,
        stage: source.stageId,
        text: `The source refuses all requests: ${cause}`,
      };
    }
  }

  metric(): Metric {
    return {
      name: "conveyor_source_requests_refused_total",
      kind: "counter",
      help: "Requests that a source with a port has refused.",
      samples: this.#sources().flatMap(({ pipelineId, stageId, refused }) =>
        Object.entries(refused).map(([reason, value]) => ({
          labels: { pipeline: pipelineId, stage: stageId, reason },
          value,
        }))
      ),
    };
  }

  #sources(): Source[] {
    return [...this.#ports.values()].flat();
  }

  #sourceOf(stage: StageName): Source {
    const { pipelineId, stageId } = stage;
    const sources = this.#ports.get(pipelineId) ?? [];
    const known = sources.find((each) => each.stageId === stageId);
    if (known) return known;
    const source = {
      pipelineId,
      stageId,
      noteKey: noteKey(stage, noteName),
      refused: {},
      streak: {},
    };
    this.#ports.set(pipelineId, [...sources, source]);
    return source;
  }

  #noteOf({ unsaved, noteKey }: Source): RequestNote | undefined {
    return unsaved ?? parsed(noteAt(this.#replicated.state, noteKey));
  }

  /** Stores one note at a time. After a failure, the next requests lead to the same note again. */
  async #save(source: Source, note: RequestNote): Promise<void> {
    const isSaving = source.unsaved !== undefined;
    source.unsaved = note;
    if (isSaving) return;
    const memory = new ReplicatedMemory(this.#replicated, this.#nodeId, source);
    do {
      note = source.unsaved;
      await memory.save(noteName, JSON.stringify(note)).catch((error) =>
        log.debug("Note on requests not stored", { reason: messageOf(error) })
      );
    } while (source.unsaved !== note);
    source.unsaved = undefined;
  }
}

function parsed(text: string | undefined): RequestNote | undefined {
  return text ? JSON.parse(text) : undefined;
}
