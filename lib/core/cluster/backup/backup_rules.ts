/** Rules for the names, number and size of backups, for every kind of storage. */
import { Code, ConveyorError, invalidArgument } from "../../../base/errors.ts";
import { backupsMax, restoreBytesMax } from "../limits.ts";

/** Valid as a file name on every system. */
const name = /^[A-Za-z0-9_-][A-Za-z0-9._-]{0,127}$/;

/** Returns `id`, or throws InvalidArgument. */
export function checkedId(id: string): string {
  if (name.test(id)) return id;
  throw invalidArgument(
    "snapshot_id",
    "must have 1 to 128 letters, digits, '-', '_' or '.', and must not begin with '.'",
    id,
  );
}

/** Refuses a backup if there are too many, or its name is in use. */
export function checkRoom(id: string, count: number, taken: boolean): void {
  if (taken) {
    throw new ConveyorError(
      Code.AlreadyExists,
      `Cannot store backup "${id}": the name is in use`,
    );
  }
  if (count < backupsMax) return;
  throw new ConveyorError(
    Code.ResourceExhausted,
    `Cannot store backup "${id}": there are already ${count}, which is the limit; delete some`,
  );
}

/** Refuses a backup that is too large to be restored. */
export function checkSize(id: string, bytes: number): void {
  if (bytes <= restoreBytesMax) return;
  throw new ConveyorError(
    Code.ResourceExhausted,
    `Cannot store backup "${id}": it is larger than ${restoreBytesMax} bytes`,
  );
}

export function noSuchBackup(id: string): ConveyorError {
  return new ConveyorError(
    Code.NotFound,
    `Cannot find backup "${id}": this router does not have it`,
  );
}
