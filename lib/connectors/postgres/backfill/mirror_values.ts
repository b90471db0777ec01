/** Finds omitted values for a source with `existing_rows`. If an obstacle lasts, the copier brings the rows later. */
import postgres from "postgres";
import { readAgain } from "../../shared/mirror/backfill/progress.ts";
import { fullIdentityAdvice } from "../../shared/mirror/stops.ts";
import type { FoundValues, ValueFinder } from "../changes/omitted_values.ts";
import type {
  PartialUpdate,
  PartialUpdates,
} from "../changes/partial_updates.ts";
import { notSent } from "../wire/pgoutput.ts";
import type { KnownTable } from "./catalog.ts";
import { Chunk } from "./chunk.ts";
import type { CopierParts, PostgresCopier } from "./copier.ts";
import type { DescribedTable } from "./described_table.ts";

interface Parts extends CopierParts {
  readonly copier: PostgresCopier;
  readonly inTime: <T>(work: Promise<T>) => Promise<T>;
}

type Wanted = readonly PartialUpdate<DescribedTable>[];

/** `text` and `varchar`. A change between them causes no new copy of the table. */
const textTypes = [25, 1043];

export class MirrorValues implements ValueFinder<DescribedTable> {
  readonly #parts: Parts;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  find(
    updates: PartialUpdates<DescribedTable>,
    wanted: Wanted,
  ): Promise<FoundValues | string> {
    return this.#parts.inTime(this.#query(updates, wanted));
  }

  giveUp(wanted: Wanted, obstacle: string, isRepeated: boolean): void {
    const { copier, catalog, stage } = this.#parts, { table } = wanted[0]!;
    const keys = wanted.map(({ key }) => key);
    copier.state = readAgain(copier.state, table.id, keys);
    const known = catalog.tables.get(table.id);
    if (!known || isRepeated) return;
    stage.log.warn(
      `An update omits an unchanged large value. The source cannot read the value now (${obstacle}), and copies the row later. ` +
        `To give functions whole rows at once, run ${
          fullIdentityAdvice(known)
        }`,
      { table: table.name },
    );
  }

  async #query(
    updates: PartialUpdates<DescribedTable>,
    wanted: Wanted,
  ): Promise<FoundValues | string> {
    const { copier, catalog, reader } = this.#parts;
    const { table } = wanted[0]!;
    const hidden = await copier.visibility.hidden();
    if (hidden) return `no standby has confirmed transaction ${hidden}`;
    const known = catalog.tables.get(table.id);
    const places = known && placesIn(known, table);
    if (!places) return { payloads: wanted.map(() => undefined), bytes: 0 };
    reader.keepOpen();
    const answer = await reader.keys(known, wanted.map(({ key }) => key))
      .catch((error) => {
        if (error instanceof postgres.PostgresError) return error.message;
        throw error;
      });
    // After a migration, a name can stand for another column.
    if ((await catalog.outdated([known])).length > 0) {
      await catalog.refresh();
      return "the table was altered";
    }
    if (typeof answer === "string") return answer;
    const chunk = new Chunk([answer], copier.describe(known));
    const payloads = wanted.slice(0, chunk.count).map((update, i) => {
      const view = chunk.read(i)!;
      if (chunk.isAbsent) return undefined;
      const cells = places.map((n) => chunk.row[n] ?? notSent);
      return updates.payloadOf(update, { view, cells });
    });
    const { bytes } = answer;
    answer.release();
    return { payloads, bytes };
  }
}

/**
 * The present place of each column of a change, or -1 if the column is gone or has another type. Undefined if the
 * table has another key now. A new key or type makes the source copy the table.
 */
function placesIn(
  known: KnownTable,
  { columns, numbers, key }: DescribedTable,
): number[] | undefined {
  const places = columns.map(({ type }, n) =>
    known.columns.findIndex((now) =>
      now.number === numbers?.[n] &&
      (now.type === type ||
        textTypes.includes(now.type) && textTypes.includes(type))
    )
  );
  const hasSameKey = key.length === known.key.length &&
    key.every((column, k) =>
      known.columns.find(({ name }) => name === known.key[k])?.number ===
      numbers?.[columns.indexOf(column)]
    );
  return hasSameKey ? places : undefined;
}
