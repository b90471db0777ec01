/** The commands for snapshots. The first router named by `--router` keeps them. */
import { Code, ConveyorError } from "../../../base/errors.ts";
import { schema } from "../../../../proto/schema.ts";
import { writeTimestamp } from "../../../../proto/time_text.ts";
import { writeForm } from "../../../../clients/forms/write_form.ts";
import type { Call } from "../../command.ts";
import { readBytes, writeBytes } from "../../../pipelines/files/files.ts";
import { type Column, fieldAt, rowsOf } from "../../output.ts";

const snapshotType = schema.lookupType("conveyor.backup.SnapshotInfo");

const columns: readonly Column[] = [
  ["ID", "snapshot_id"],
  ["BYTES", "size_bytes"],
  [
    "CREATED",
    (form) =>
      writeTimestamp({
        seconds: fieldAt(form, "created_at") as bigint,
        nanos: 0,
      }),
  ],
];

export async function create({ session, say, words }: Call): Promise<void> {
  await using backups = await session.backups();
  const { snapshotId, sizeBytes } = await backups.create(words[0]);
  say(`snapshot "${snapshotId}" created: ${sizeBytes} bytes`);
}

export async function list({ session, show }: Call): Promise<void> {
  await using backups = await session.backups();
  const found = await backups.list();
  const forms = found.map((each) => writeForm(snapshotType, each, true));
  show({ forms, table: () => rowsOf(columns, forms) });
}

/** Replaces the state of the cluster with a snapshot of the router, or from a file. */
export async function restore(
  { session, say, note, words, flags }: Call,
): Promise<void> {
  const file = flags.text("file");
  const [named] = words;
  if ((named === undefined) === (file === undefined)) {
    throw new ConveyorError(
      Code.InvalidArgument,
      "Cannot restore a snapshot: give either its ID or --file",
    );
  }
  await using backups = await session.backups();
  const id = named ?? await backups.upload(readBytes(file!));
  const isTrial = flags.isSet("dry-run");
  const { removedPipelines, warnings } = isTrial
    ? await backups.validate(id)
    : await backups.restore(id);
  say(`snapshot "${id}" ${isTrial ? "can be restored" : "restored"}`);
  for (const each of removedPipelines) {
    say(`pipeline "${each}" ${isTrial ? "would be removed" : "removed"}`);
  }
  for (const warning of warnings) note(`Warning: ${warning}`);
}

export async function remove({ session, say, words }: Call): Promise<void> {
  const id = words[0]!;
  await using backups = await session.backups();
  if (!await backups.delete(id)) {
    throw new ConveyorError(Code.NotFound, `There is no snapshot "${id}"`);
  }
  say(`snapshot "${id}" deleted`);
}

export async function download(
  { session, say, words }: Call,
): Promise<void> {
  const [id, path] = [words[0]!, words[1]!];
  await using backups = await session.backups();
  await writeBytes(path, backups.download(id));
  say(`snapshot "${id}" written to ${path}`);
}
