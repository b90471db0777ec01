/**
 * What the user's table must have in the end.
 *
 *   source        a table with a key                           a table that appends
 *   changes       the rows of the source                       each version of each row
 *   query, file   also the last version of a deleted row       each version that a run has seen
 *
 * A query and a file do not show a delete. A table with `replace` has the last export. A kill excuses a repeat.
 * So does a dropped column or a new type behind a query, because each row of its overlap then looks changed.
 * A source of changes copies its table again after some migrations. Each row of that time may then come once more.
 */
import { assertEquals } from "@std/assert";
import type { Row } from "./shop.ts";

/**
 * True if a source of changes must copy its table after these statements, which it has not seen one by one.
 * A new type rewrites the table, and the catalog does not say whether `USING` has changed the values.
 * And a change has only the names of its columns, so a dropped column can be mistaken for another that came or went.
 */
export function needsCopy(statements: readonly string[]): boolean {
  if (statements.some((it) => it.includes(" alter size type "))) return true;
  const columns = statements.map((it) => / (?:add|drop) (\w+)/.exec(it)?.[1]);
  const beforeLast = columns.slice(0, columns.findLastIndex(Boolean));
  const hasEarlierWrite = beforeLast.includes(undefined);
  return statements.some((it) => it.includes(" drop ")) &&
    new Set(columns.filter(Boolean)).size > 1 && hasEarlierWrite;
}

export class Model {
  mayRepeat = false;
  /** The versions that a run can have seen, and those that a run has seen for certain. */
  #possible: Row[] = [];
  #certain: Row[] = [];
  /** Each entry excuses one repeat. */
  readonly #copied: Row[] = [];

  constructor(private readonly appends: boolean) {}

  offer(rows: readonly Row[]): void {
    this.#possible.push(...rows);
  }

  /** Takes rows that the table must get. With a key, they replace all that it had for certain. */
  require(rows: readonly Row[]): void {
    this.offer(rows);
    this.#certain = [...this.appends ? this.#certain : [], ...rows];
  }

  /** The source copies these rows again. */
  copy(rows: readonly Row[]): void {
    this.#copied.push(...rows);
  }

  /** The table has lost its rows. A replay can still bring an earlier version. */
  lose(): void {
    this.#certain = [];
  }

  /** The table has replaced its rows. */
  forget(): void {
    this.#possible = [];
    this.#certain = [];
  }

  /** Each stored row has the values of the columns `names`, with spaces between them. */
  compare(stored: readonly string[], names: readonly string[]): void {
    const textOf = (row: Row) =>
      names.map((name) => `${row[name] ?? null}`).join(" ");
    const certain = new Set(this.#certain.map(textOf));
    const possible = new Set(this.#possible.map(textOf));
    const copied = this.#copied.map(textOf);
    const count = (row: string, all: readonly string[]) =>
      all.filter((each) => each === row).length;
    const repeats = stored.filter((row, at) =>
      count(row, stored.slice(0, at)) > count(row, copied)
    );
    assertEquals(
      {
        lacking: [...certain].filter((row) => !stored.includes(row)),
        wrong: stored.filter((row) => !possible.has(row)),
        repeated: this.mayRepeat ? [] : repeats,
      },
      { lacking: [], wrong: [], repeated: [] },
      `In the columns ${names}`,
    );
  }
}
