/**
 * The file `letters.replayed` of a data directory: the receipts of the replays that a stop has ended. It is a JSON
 * object by the ids of dead letters. Without it, a replay only repeats records, so no failure here stops a router.
 */
import { messageOf } from "../../base/errors.ts";
import { log } from "../../base/log.ts";
import { privateFileMode } from "../../core/cluster/store/private_files.ts";
import type { ReplayReceipts } from "../../core/flow/admission/replay_receipts.ts";

type Notes = ReadonlyMap<string, ReplayReceipts>;

const fileName = "letters.replayed";

export function readReplayNotes(dataDir: string): Notes {
  const path = `${dataDir}/${fileName}`;
  try {
    const notes: Record<string, ReplayReceipts> = JSON.parse(
      Deno.readTextFileSync(path),
    );
    return new Map(
      Object.entries(notes).filter(([, { receipts }]) =>
        Array.isArray(receipts)
      ),
    );
  } catch (error) {
    warn("read", path, error);
    return new Map();
  }
}

/** Stores only the notes of the dead letters that still exist. */
export function storeReplayNotes(
  dataDir: string,
  notes: Notes,
  exists: (letterId: string) => boolean,
): void {
  const path = `${dataDir}/${fileName}`;
  const kept = [...notes].filter(([id]) => exists(id));
  try {
    if (kept.length === 0) return Deno.removeSync(path);
    const text = JSON.stringify(Object.fromEntries(kept));
    Deno.writeTextFileSync(path, text, { mode: privateFileMode });
  } catch (error) {
    warn("write", path, error);
  }
}

function warn(action: "read" | "write", path: string, error: unknown): void {
  if (error instanceof Deno.errors.NotFound) return;
  log.warn(
    `Cannot ${action} which sinks have replayed dead letters: the next replay may repeat records`,
    {
      path,
      reason: messageOf(error),
    },
  );
}
