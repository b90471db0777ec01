/**
 * The note that each commit writes beside the identity of the store. A release that does not know the note commits
 * without it. So the note counts only if it has the versionstamp of the identity.
 */
import { messageOf } from "../../base/errors.ts";
import type { Kv } from "../cluster/store/kv.ts";
import { identityKey } from "../cluster/store/kv_keys.ts";
import {
  bytesOf,
  openRecord,
  readInteger,
  RecordError,
  recordKind,
  seal,
  unseal,
} from "../cluster/store/record.ts";

export interface LetterNote {
  /** The name under which another router holds the spares of these dead letters. Empty if there is none. */
  lot: string;
  /** Higher than the generation of each dead letter that the store has ever had. */
  generation: number;
  /** True if the file has no bytes of anything that was deleted. */
  isErased: boolean;
}

export const noteKey: Deno.KvKey = ["m", "note"];

export function encodeNote(note: LetterNote): Uint8Array {
  return seal(
    openRecord(recordKind.letterNote)
      .string(note.lot).uint64(note.generation).uint64(Number(note.isErased)),
  );
}

/** RecordError if it is damaged. */
export async function readNote(kv: Pick<Kv, "get">): Promise<LetterNote> {
  const [identity, note] = await Promise.all([
    kv.get(identityKey),
    kv.get(noteKey),
  ]).catch((error) => {
    throw new RecordError(`cannot be read: ${messageOf(error)}`);
  });
  const isNew = identity.versionstamp === null;
  if (isNew || note.versionstamp !== identity.versionstamp) {
    return { lot: "", generation: 1, isErased: isNew };
  }
  return unseal(recordKind.letterNote, bytesOf(note.value), (read) => ({
    lot: read.string(),
    generation: readInteger(read),
    isErased: readInteger(read) === 1,
  }));
}
