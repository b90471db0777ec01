/** The hidden folder with the drafts of one run. The run holds a lock in it, which tells it from a leftover. */
import { join } from "node:path";
import { Code, ConveyorError, quote } from "../../../base/errors.ts";
import { digest } from "../../shared/contract/digest.ts";
import { draftEnding } from "./options.ts";
import { ifFound } from "../disk.ts";

const lockName = ".run";

export class DraftFolder implements Disposable {
  readonly path: string;
  readonly #lock: Deno.FsFile;

  /** Removes the folders of killed runs. Throws Unavailable if a run has one for the same target. */
  constructor(parent: string, target: string) {
    const prefix = `${draftEnding}-${digest([target]).slice(0, 12)}-`;
    Deno.mkdirSync(parent, { recursive: true });
    // Only its owner can enter it, so a draft shows nothing that the old file has kept private.
    this.path = Deno.makeTempDirSync({ dir: parent, prefix });
    this.#lock = Deno.createSync(join(this.path, lockName));
    this.#lock.lockSync(true);
    const others = Array.from(Deno.readDirSync(parent))
      .filter(({ name, isDirectory }) => isDirectory && name.startsWith(prefix))
      .map(({ name }) => join(parent, name));
    if (others.every((path) => path === this.path || !sweep(path))) return;
    this[Symbol.dispose]();
    throw new ConveyorError(
      Code.Unavailable,
      `Another run is writing ${quote(target)}`,
    );
  }

  get wasRemoved(): boolean {
    return !ifFound(() => Deno.statSync(join(this.path, lockName)));
  }

  [Symbol.dispose](): void {
    using _lock = this.#lock;
    ifFound(() => Deno.removeSync(this.path, { recursive: true }));
  }
}

/** Returns true if the folder is in use. */
function sweep(folder: string): boolean {
  try {
    using lock = ifFound(() => Deno.openSync(join(folder, lockName)));
    if (lock && !lock.tryLockSync(true)) return true;
    Deno.removeSync(folder, { recursive: true });
  } catch {
    // It belongs to another user.
  }
  return false;
}
