/** The command `recopy`, and what `status` says about the tables of a mirror. */
import { Code, ConveyorError } from "../../../base/errors.ts";
import type { MirrorStatus } from "../../../../proto/messages/router.ts";
import type { Call } from "../../command.ts";
import { printable, tableOf } from "../../output.ts";
import { sizeText } from "../status/lag_text.ts";
import {
  reportState,
  shownPhase,
} from "../../../core/monitoring/mirror_phase.ts";

export async function recopy({ session, words, say }: Call): Promise<void> {
  const [id, ...names] = words.filter((word) => word !== undefined);
  await using admin = await session.admin();
  const tables = await admin.recopy(id!, names);
  if (tables.length === 0) {
    throw new ConveyorError(
      Code.FailedPrecondition,
      `Pipeline "${id}" has no table to copy: it needs a source with existing_rows: true`,
    );
  }
  for (const table of tables) {
    say(printable(`table ${table} of pipeline "${id}" will be copied again`));
  }
}

/** `stage` is `pipeline/stage`. Without `listsAll`, tables that only follow changes are counted. */
export function mirrorText(
  stage: string,
  status: MirrorStatus,
  listsAll: boolean,
  enabled: boolean,
): string {
  const { tables, tableCount, heldBytes, ageMs = 0, unfollowed } = status;
  const state = reportState({ enabled, ageMs, isFailing: !!status.isFailing });
  const open = tables.filter(({ phase }) => phase !== "following");
  const shown = listsAll ? tables : open;
  const summary = [
    `${stage}: ${tableCount - open.length} of ${tableCount} tables copied`,
    ...heldBytes > 0n && state === "current"
      ? [`the slot holds ${sizeText(Number(heldBytes))} of WAL`]
      : [],
    ...state !== "current" ? [`as of ${Math.round(ageMs / 1_000)} s ago`] : [],
  ].join(", ");
  const rows = shown.map(({ name, phase, waitsFor, ...counts }) => [
    name,
    shownPhase(phase, state),
    [
      ...phase === "copying" ? [`${counts.rowsCopied}`] : [],
      ...counts.rowsEstimated > 0n ? [`about ${counts.rowsEstimated}`] : [],
    ].join(" of "),
    waitsFor,
  ]);
  const head = ["TABLE", "PHASE", "ROWS", "WAITS FOR"];
  const reminders = unfollowed.map((name) =>
    `The copy of table ${name} is no longer followed, and keeps its old rows. To end this reminder, name it in "exclude"`
  );
  return [
    "",
    printable(summary),
    ...rows.length > 0 ? [tableOf([head, ...rows]).trimEnd()] : [],
    ...reminders.map(printable),
    ...status.warnings.map((it) => printable(`Warning: ${it}`)),
  ].join("\n");
}
