/**
 * Tells a source whether to send its rows as blocks.
 *
 * The rows of a JSON file stay JSON in their block, because `COPY` cannot tell a missing key from `null`, and a dead
 * letter needs the original line. So the rows of one block can have any keys and values. The source checks each row
 * and applies `types`, as it does for a record. The first batch of a file, unreadable lines, and rows that get
 * columns from their folders are records. The Parquet sink splits such a block into columns in one pass. The other
 * sinks read it in place, with their code for records. A batch ends at the same row as it would without blocks,
 * because its values choose the types of new columns.
 *
 * SQLite makes JSON of its rows. The source applies `types` to that, and then turns up to 2,500 rows into a block.
 * These rows stay records if a column mixes numbers, texts or booleans in them, if a text has a rare control
 * character or is not UTF-8, or if they have a marked blob. The rows of a `query` are records in each database,
 * because their idempotency keys depend on their content.
 *
 * Blocks from SQLite move the borders of batches. So if the type of any column depends on its values, as with
 * `DATETIME`, the source sends blocks only to CSV and TSV, which have no types.
 */
import type { StageContext } from "../contract/contract.ts";

/** A source with the fact `sendsBlocks` asks at the start of a read. Records are right in any case. */
export async function wantsBlocks(
  { sinksBehind }: Pick<StageContext, "sinksBehind">,
): Promise<boolean> {
  return (await sinksBehind?.().catch(() => {}))?.takeBlocks ?? false;
}
