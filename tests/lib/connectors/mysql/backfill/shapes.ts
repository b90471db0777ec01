/** A source that follows statements and catalogs, without a server. */
import {
  admit,
  follow,
  type Shape,
} from "../../../../../lib/connectors/mysql/backfill/admission.ts";
import { alterationOf } from "../../../../../lib/connectors/mysql/binlog/alteration.ts";
import { Words } from "../../../../../lib/connectors/mysql/binlog/words.ts";
import { columnOf } from "../../../../../lib/connectors/mysql/backfill/columns.ts";
import {
  afterStatement,
  type CopyState,
  type Rules,
} from "../../../../../lib/connectors/mysql/backfill/copy_state.ts";
import { firstState } from "../../../../../lib/connectors/shared/mirror/backfill/progress.ts";

export const column = (definition: string, name = "k") =>
  columnOf({ name, definition, charset: "latin1", collation: "latin1_bin" })!;

/** The first word names the table, and the second its key. A column is a text, or `name:type`. */
export function shape(words: string): Shape {
  const [name, ...columns] = words.split(" ");
  return {
    schema: "shop",
    name: name!,
    key: [columns[0]!],
    columns: columns.map((word) => word.split(":")).map((
      [name, type = "text"],
    ) => ({ name: name!, type })),
  };
}

export class Follower {
  state: CopyState = firstState("o");
  rules: Rules;

  /** The tables are copied, and have the ids from 1 on. */
  constructor(tables: readonly string[], rules: Partial<Rules> = {}) {
    this.rules = { isSelected: ({ name }) => name[0] !== "_", ...rules };
    this.step(...tables);
    this.state = { ...this.state, queue: [] };
  }

  get queued(): number[] {
    return this.state.queue.map(({ table }) => table);
  }

  run(sql: string): this {
    const alteration = alterationOf(new Words(sql, "shop"));
    this.state = afterStatement(this.state, alteration, "9", this.rules);
    return this;
  }

  /** Returns the names of the tables that are left out. */
  step(...tables: readonly string[]): string[] {
    const { state, leftOut } = follow(
      this.state,
      tables.map(shape),
      () => false,
      this.rules,
      1,
    );
    this.state = state;
    return [...leftOut.keys()];
  }

  /** The columns that a change sends. */
  sent(table: string): string | undefined {
    const { state, sent } = admit(this.state, shape(table), this.rules);
    this.state = state;
    return sent?.columns.map(({ name }) => name).join(" ");
  }
}
