/**
 * Notes in the memory of stages, which count until their pipeline is edited, enabled or disabled. They let a problem
 * outlast the process that found it.
 */
import { messageOf } from "../../../base/errors.ts";
import { log } from "../../../base/log.ts";
import type {
  StageMemory,
  StageName,
} from "../../../connectors/shared/contract/contract.ts";
import { hostedName } from "../../../core/cluster/state/pipeline_outline.ts";
import {
  type GapState,
  noteAt,
  noteKey,
  notesNamed,
} from "./gap_checkpoints.ts";

type MemoryOf = (stage: StageName) => Pick<StageMemory, "save">;

export class VersionNotes<Note> {
  readonly #name: string;
  readonly #state: GapState;
  readonly #memoryOf: MemoryOf;
  /** By `hostedName`. They are stored one at a time, so that thousands of stages do not flood the log. */
  readonly #unsaved = new Map<string, { stage: StageName; text: string }>();
  /** A key has two digests, and the same stages are asked for again and again. */
  readonly #keys = new WeakMap<StageName, string>();

  constructor(name: string, state: GapState, memoryOf: MemoryOf) {
    this.#name = name;
    this.#state = state;
    this.#memoryOf = memoryOf;
  }

  get(stage: StageName): Note | undefined {
    const key = this.#keys.get(stage) ?? noteKey(stage, this.#name);
    this.#keys.set(stage, key);
    const text = noteAt(this.#state, key);
    return text === undefined ? undefined : this.#parsed(stage, text);
  }

  /** By `hostedName`. */
  all(): ReadonlyMap<string, Note> {
    const notes = new Map<string, Note>();
    for (const entry of notesNamed(this.#state, this.#name)) {
      const note = this.#parsed(entry, entry.note);
      if (note) notes.set(hostedName(entry.pipelineId, entry.stageId), note);
    }
    return notes;
  }

  /** As `all`, with the notes that no longer count. */
  ofAnyVersion(): ReadonlyMap<string, Note> {
    const notes = new Map<string, Note>();
    for (const entry of notesNamed(this.#state, this.#name)) {
      const { note } = JSON.parse(entry.note);
      if (note) notes.set(hostedName(entry.pipelineId, entry.stageId), note);
    }
    return notes;
  }

  /** The stages that have a note. */
  stages(): StageName[] {
    return notesNamed(this.#state, this.#name).filter((it) =>
      this.#parsed(it, it.note)
    );
  }

  /** Changes when the notes stop counting. Undefined unless the pipeline is enabled. */
  versionOf({ pipelineId }: StageName): number | undefined {
    const pipeline = this.#state.pipelines.get(pipelineId);
    return pipeline?.enabled ? pipeline.updatedAtMs : undefined;
  }

  /** Tries once, in the background. The caller sets the note again for as long as it reads another one. */
  set(stage: StageName, note: Note | undefined): void {
    const isSaving = this.#unsaved.size > 0;
    const key = hostedName(stage.pipelineId, stage.stageId);
    const text = JSON.stringify({ editedMs: this.#editedMs(stage), note });
    this.#unsaved.set(key, { stage, text });
    if (!isSaving) void this.#save();
  }

  async #save(): Promise<void> {
    try {
      for (const [key, { stage, text }] of this.#unsaved) {
        await this.#memoryOf(stage).save(this.#name, text);
        this.#unsaved.delete(key);
      }
    } catch (error) {
      this.#unsaved.clear();
      log.debug("Note on a stage not stored", { reason: messageOf(error) });
    }
  }

  #parsed(stage: StageName, text: string): Note | undefined {
    const { editedMs, note } = JSON.parse(text);
    return editedMs === this.#editedMs(stage) ? note : undefined;
  }

  #editedMs({ pipelineId }: StageName): number | undefined {
    return this.#state.pipelines.get(pipelineId)?.updatedAtMs;
  }
}
