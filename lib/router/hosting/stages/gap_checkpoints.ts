/**
 * The stored form of gaps. Each partition with gaps has a checkpoint, and each stage has one for what an
 * operator has accepted. Later versions must read this form.
 */
import type { MessageInit } from "../../../../proto/codec.ts";
import type { SaveCheckpointRequest } from "../../../../proto/messages/checkpoint.ts";
import type { Checkpoint } from "../../../../proto/messages/state.ts";
import type { StageName } from "../../../connectors/shared/contract/contract.ts";
import { digest } from "../../../connectors/shared/contract/digest.ts";
import type { StoredType } from "../worker/stage_types.ts";
import type { State } from "../../../core/cluster/state/state.ts";
import { clusterKinds } from "../../../core/net/access/checkpoint_kinds.ts";
import type { GapList } from "./gap_list.ts";

export type GapState = Pick<State, "checkpoints" | "pipelines">;

interface Owner extends StageName {
  /** Tells the pipeline from a deleted one with the same id. */
  readonly createdAtMs: number;
}

export interface FoundEntry extends Owner {
  readonly partition: number;
  readonly gaps: GapList;
}

export interface AcceptedEntry extends Owner {
  /** The number of accepted gaps, by partition. */
  readonly accepted: { readonly [partition: number]: number };
}

/** A text in the memory of a stage. */
export interface NoteEntry extends Owner {
  readonly note: string;
}

/** The type of a stage's records, as far as one router has seen them. */
export type TypeEntry = Owner & StoredType;

export type GapEntry = FoundEntry | AcceptedEntry | NoteEntry | TypeEntry;

const checkpointId = "conveyor/gaps";

/** Ids can be as long as a whole key, so a key has their digests. */
export function gapKeysOf(pipelineId: string): string {
  return `${clusterKinds.notes.prefix}${digest([pipelineId])}/`;
}

export function gapKey(
  { pipelineId, stageId }: StageName,
  part:
    | number
    | "accepted"
    | "copy"
    | "note"
    | `note-${string}`
    | `type-${number}`,
): string {
  return `${gapKeysOf(pipelineId)}${digest([stageId])}/${part}/`;
}

/** False for the keys of notes and types, which most stages have. */
export function isAboutGaps(key: string): boolean {
  return !/\/(note|type)/.test(key);
}

/** Without an entry, the checkpoint is emptied. No command deletes a checkpoint. */
export function gapCheckpoint(
  serviceId: string,
  entry?: GapEntry,
): MessageInit<SaveCheckpointRequest> {
  const json = entry ? JSON.stringify(entry) : "";
  return { serviceId, checkpointId, data: new TextEncoder().encode(json) };
}

/** Undefined if the checkpoint is empty, or belongs to a deleted pipeline. */
export function gapEntryIn(
  { pipelines }: GapState,
  checkpoint: Readonly<Checkpoint> | undefined,
): GapEntry | undefined {
  if (checkpoint?.checkpointId !== checkpointId) return undefined;
  if (checkpoint.data.length === 0) return undefined;
  const entry = jsonIn<GapEntry>(checkpoint);
  const { createdAtMs } = pipelines.get(entry.pipelineId) ?? {};
  return createdAtMs === entry.createdAtMs ? entry : undefined;
}

/** A text of a stage's memory, as this router knows it. */
export function noteIn(
  state: GapState,
  stage: StageName,
  name: string,
): string | undefined {
  return noteAt(state, noteKey(stage, name));
}

export function noteAt(state: GapState, key: string): string | undefined {
  const entry = gapEntryIn(state, state.checkpoints.get(key));
  return entry && "note" in entry ? entry.note : undefined;
}

/** The texts with this name, of all stages. */
export function notesNamed(state: GapState, name: string): NoteEntry[] {
  return state.checkpoints.under(clusterKinds.notes.prefix)
    .filter(({ serviceId }) => serviceId.endsWith(`/note-${name}/`))
    .flatMap((checkpoint) => gapEntryIn(state, checkpoint) ?? [])
    .filter((entry) => "note" in entry);
}

export function noteKey(stage: StageName, name: string): string {
  return gapKey(stage, name === "note" ? name : `note-${name}`);
}

/** A checkpoint in the state is replaced, and never changed. */
const parsed: WeakMap<object, unknown> = new WeakMap();

export function jsonIn<Entry>(checkpoint: Readonly<Checkpoint>): Entry {
  const entry = parsed.get(checkpoint) ??
    JSON.parse(new TextDecoder().decode(checkpoint.data));
  parsed.set(checkpoint, entry);
  return entry;
}
