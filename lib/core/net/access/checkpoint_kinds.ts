// Pure
/**
 * Lists what routers store among the checkpoints of services. The **key** of a checkpoint is its service id:
 *
 *     counter                 a service's own
 *     events/3/               the cursor of partition 3 of the kit's source "events", which saves it itself
 *     shop/in/3/              the same for a connector, which a router saves
 *     shop/in/3/passed/       the trail of that partition
 *     conveyor/letters/2      the report of router 2 about its dead letters
 *
 * No caller can save a key of this table, and a router can save no other. Keys and ids are stored, so they never change.
 */

export interface CheckpointKind {
  /** What the checkpoint holds, for errors. */
  readonly holds: string;
}

/** A kind that the start of its key tells. No caller can delete it. */
export interface ClusterKind extends CheckpointKind {
  readonly prefix: string;
  /** True if it says what a router's disk has. A restore changes no such disk, so it keeps these checkpoints. */
  readonly outlastsRestore?: true;
}

/** A kind whose key is the name of a source, and an ending. An operator can delete it after its pipeline. */
export interface SourceKind extends CheckpointKind {
  readonly ending: RegExp;
  /** Begins the checkpoint id. */
  readonly id: string;
}

/** The comment of each kind names the file with its stored form. */
export const clusterKinds: Readonly<
  Record<
    | "notes"
    | "holders"
    | "letters"
    | "spares"
    | "files"
    | "eras"
    | "restore"
    | "turns",
    ClusterKind
  >
> = {
  // gap_checkpoints.ts and copy_reports.ts
  notes: { prefix: "conveyor/gaps/", holds: "the gaps and notes of a stage" },
  // stored_assignment.ts
  holders: { prefix: "conveyor/shares/", holds: "the holder of a partition" },
  // letter_reports.ts
  letters: {
    prefix: "conveyor/letters/",
    holds: "a router's count of its dead letters",
    outlastsRestore: true,
  },
  // orphan_lots.ts
  spares: {
    prefix: "conveyor/spares/",
    holds: "the place of a lost router's dead letters",
    outlastsRestore: true,
  },
  // written_files.ts
  files: {
    prefix: "conveyor/files/",
    holds: "the place of a stage's files",
    outlastsRestore: true,
  },
  // stored_eras.ts
  eras: {
    prefix: "conveyor/eras/",
    holds: "the resets and restores of a dedupe stage",
    outlastsRestore: true,
  },
  // last_restore.ts
  restore: {
    prefix: "conveyor/restored",
    holds: "the number of the last restore",
  },
  // A stored state can have these. Nothing reads or writes them.
  turns: { prefix: "conveyor-turns/", holds: "the turns of producers" },
};

export const sourceKinds: Readonly<
  Record<"start" | "rewinds" | "trail" | "cursor", SourceKind>
> = {
  // start_cursors.ts
  start: {
    ending: /\/\d+\/start\/$/,
    id: "conveyor/start",
    holds: "the start of a source after a reset",
  },
  // rewind_requests.ts
  rewinds: {
    ending: /\/rewind\/$/,
    id: "conveyor/rewind/",
    holds: "the resets of a source for some sinks",
  },
  // stored_trail.ts
  trail: {
    ending: /\/\d+\/passed\/$/,
    id: "conveyor/passed",
    holds: "the records of a source that have passed a waiting one",
  },
  // cursor_store.ts. A mirror has its history here. Each key has this ending, so the kind comes last.
  cursor: {
    ending: /(\/\d+\/)?$/,
    id: "conveyor/cursor",
    holds: "the cursor of a connector or a function",
  },
};

/** A restore keeps the present checkpoints whose key begins with one of these. */
export const prefixesOfDisks: string[] = Object.values(clusterKinds)
  .filter(({ outlastsRestore }) => outlastsRestore)
  .map(({ prefix }) => prefix);

/** What a key says. Only the state of the cluster can tell the cursor of a connector from a service's checkpoint. */
export type KeyMeaning =
  | { readonly kind: ClusterKind; readonly source?: undefined }
  | { readonly kind: SourceKind; readonly source: string };

export function meaningOfKey(key: string): KeyMeaning {
  const ofCluster = clusterKindOf(key);
  if (ofCluster) return { kind: ofCluster };
  const kind = Object.values(sourceKinds).find((it) => it.ending.test(key))!;
  return { kind, source: key.replace(kind.ending, "") };
}

/** True if the table has this checkpoint, so that a router may save it. */
export function isListed(key: string, checkpointId: string): boolean {
  const { kind, source } = meaningOfKey(key);
  return source === undefined || checkpointId.startsWith(kind.id);
}

function clusterKindOf(key: string): ClusterKind | undefined {
  return Object.values(clusterKinds).find((it) => key.startsWith(it.prefix));
}
