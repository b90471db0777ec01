// Pure: no I/O, no clock, no randomness.
/** What routers ask each other before a record passes a dedupe stage. Only the digests of keys travel. */
import type {
  ClaimKeysResponse,
  KnownKey,
} from "../../../proto/messages/placement.ts";
import type { Digest } from "./digest.ts";
import type { KeyTable } from "./key_table.ts";

export const digestBytes = 16;

/** The keys that a router wants to pass. */
export interface KeyQuestion {
  readonly pipelineId: string;
  readonly stageId: string;
  /** As `packDigests` writes them. */
  readonly digests: Uint8Array;
}

export type KeyAnswer = ClaimKeysResponse;

/**
 * A router's wish to pass a key. An idle claim is not part of an open question, or has given way. A kept claim has
 * passed, but an edit has made its record start again. It needs no second question.
 */
export interface Claim {
  standing: "idle" | "asking" | "passed" | "kept";
}

export function packDigests(digests: readonly Digest[]): Uint8Array {
  const view = new DataView(new ArrayBuffer(digests.length * digestBytes));
  for (const [n, { a, b, c, d }] of digests.entries()) {
    view.setInt32(n * digestBytes, a);
    view.setInt32(n * digestBytes + 4, b);
    view.setInt32(n * digestBytes + 8, c);
    view.setInt32(n * digestBytes + 12, d);
  }
  return new Uint8Array(view.buffer);
}

function unpackDigests(bytes: Uint8Array): Digest[] {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  return Array.from({ length: bytes.length / digestBytes }, (_, n) => ({
    a: view.getInt32(n * digestBytes),
    b: view.getInt32(n * digestBytes + 4),
    c: view.getInt32(n * digestBytes + 8),
    d: view.getInt32(n * digestBytes + 12),
  }));
}

/** The keys of a stage at one router. */
interface StageKeys {
  readonly table: KeyTable | undefined;
  /** The versions of the stage, with their records in flight. */
  readonly runs: readonly { claimOf(digest: Digest): Claim | undefined }[];
  readonly nowMs: number;
}

/** Answers another router. Claims of this router may give way to it. */
export function answerAbout(
  digests: Uint8Array,
  { table, runs, nowMs }: StageKeys,
  askerGoesFirst: boolean,
): KeyAnswer {
  const known: KnownKey[] = [];
  const busy: number[] = [];
  for (const [position, digest] of unpackDigests(digests).entries()) {
    const entry = table?.entryOf(digest, nowMs);
    if (entry) known.push({ position, ...entry });
    if (runs.some((run) => holdsOff(run.claimOf(digest), askerGoesFirst))) {
      busy.push(position);
    }
  }
  return { known, busy };
}

/**
 * True if another router must wait for this claim. If both ask at once, the claim gives way to an asker that goes
 * first, because that router may have answered before it had the key.
 */
function holdsOff(claim: Claim | undefined, askerGoesFirst: boolean): boolean {
  if (claim === undefined) return false;
  if (claim.standing === "asking" && askerGoesFirst) claim.standing = "idle";
  return claim.standing !== "idle";
}
