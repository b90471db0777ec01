/** Reads a logbook. The host keeps the cursor, retries after an error, and holds the read back. */
import { pause } from "../../../lib/base/pause.ts";
import type {
  ReadEvent,
  ReadStart,
  SourceDriver,
  StageName,
} from "../../../lib/connectors/shared/contract/contract.ts";
import { sourceKey } from "../../../lib/connectors/shared/source/source_key.ts";
import { BatchBuilder } from "../../../lib/core/records/batch_builder.ts";
import { check, LogbookClient } from "./client.ts";
import { cursorForm, type LogbookOptions } from "./definition.ts";

/** Entries in one answer. The source asks again for the rest. */
const logbookPageEntries = 1_000;
/** After an empty answer, the source waits this long before it asks again. */
const logbookIdleMs = 50;

export const driver: SourceDriver<LogbookOptions> = {
  check,
  open: (options, stage) => {
    const client = new LogbookClient(options);
    return {
      read: (start) => read(client, stage, start),
      lag: {
        unit: "entries",
        async measure(cursors, signal) {
          const { id, deleted, end } = await client.read(0, 0, { signal });
          const settled = numberIn(cursors.get(0), id) ?? 0;
          return { amount: end - Math.max(settled, deleted), end };
        },
      },
      close: () => client[Symbol.dispose](),
    };
  },
};

async function* read(
  client: LogbookClient,
  stage: StageName,
  { cursor, signal, until }: ReadStart,
): AsyncGenerator<ReadEvent> {
  const { id, deleted, end } = await client.read(0, 0, { signal });
  const cursorAt = (number: number) => `logbook ${id} ${number}`;
  let after = numberIn(cursor, id) ?? deleted;
  while (!until || after < end) {
    const page = await client.read(after, logbookPageEntries, { signal });
    // The host reads again, and then starts the new logbook at its beginning.
    if (page.id !== id) return;
    if (page.deleted > after) {
      const what = `The server has deleted the entries ${
        after + 1
      } to ${page.deleted} unread`;
      yield { kind: "gap", id: cursorAt(after), what };
      after = page.deleted;
      yield { kind: "progress", cursor: cursorAt(after) };
    }
    if (page.entries.length === 0) {
      yield { kind: "idle" };
      await pause(logbookIdleMs, signal);
      continue;
    }
    const batch = new BatchBuilder(), first = after + 1;
    for (const entry of page.entries) {
      batch.idempotencyKey.raw(sourceKey(stage, `0/${cursorAt(++after)}`));
      batch.payload.text(entry);
      batch.end();
    }
    yield { kind: "records", batch, cursorAfter: (i) => cursorAt(first + i) };
  }
  yield { kind: "end" };
}

/** Undefined for the cursor of another logbook or connector. */
function numberIn(cursor: string | undefined, id: string): number | undefined {
  const parts = cursorForm.exec(cursor ?? "");
  return parts?.[1] === id ? Number(parts[2]) : undefined;
}
