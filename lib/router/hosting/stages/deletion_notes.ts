/**
 * A buffer or a slot goes after its pipeline. If the router is killed in between, the slot would fill the disk of its
 * server, and a later pipeline with that id would deliver the discarded records of the buffer. So a note with the
 * configuration lies on the disk during the deletion.
 *
 * A file without a pipeline proves no deletion: it can wait for the restore of a backup.
 */
import { rmSync } from "node:fs";
import { join } from "node:path";
import { configCodec } from "../../../../proto/shared_codecs.ts";
import { storedConfig } from "../../../core/cluster/state/pipeline_outline.ts";
import {
  privateFileMode,
  privateFolderMode,
} from "../../../core/cluster/store/private_files.ts";
import { Plan } from "../../../pipelines/plan/plan.ts";

export interface DeletionNote extends Disposable {
  readonly path: string;
  /** Undefined if a kill has cut the note short. The deletion had not begun then. */
  readonly plan: Plan | undefined;
}

const folderName = "buffer-marks";
const ending = ".deleting";

export function noteDeletion(dataDir: string, plan: Plan): DeletionNote {
  const folder = join(dataDir, folderName);
  const path = join(folder, crypto.randomUUID() + ending);
  try {
    Deno.mkdirSync(folder, { recursive: true, mode: privateFolderMode });
    const bytes = configCodec.encode(plan.config);
    Deno.writeFileSync(path, bytes, { mode: privateFileMode });
  } catch {
    // Ignored: a deletion must work on a full disk.
  }
  return noteAt(path, plan);
}

/** The notes that a killed router has left. */
export function leftNotes(dataDir: string): readonly DeletionNote[] {
  const folder = join(dataDir, folderName);
  return namesIn(folder).filter((name) => name.endsWith(ending)).map((name) => {
    const path = join(folder, name);
    const config = storedConfig(Deno.readFileSync(path));
    return noteAt(path, config && new Plan(config));
  });
}

function namesIn(folder: string): readonly string[] {
  try {
    return Array.from(Deno.readDirSync(folder), ({ name }) => name);
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return [];
    throw error;
  }
}

function noteAt(path: string, plan: Plan | undefined): DeletionNote {
  return { path, plan, [Symbol.dispose]: () => rmSync(path, { force: true }) };
}
