/** A table of orders in PostgreSQL that changes at random, and the model of what a copy of it must have. */
import type { Random } from "../../../lib/base/random.ts";
import type { Database } from "../replace/databases.ts";

export const sourceKinds = ["changes", "query", "exports"] as const;
export type SourceKind = typeof sourceKinds[number];

/** Few keys, so that rows meet the keys of earlier rows. */
const idsMax = 8;

export class Shop {
  /** The columns of text that migrations have added. */
  readonly columns: string[] = [];
  /** The keys whose old rows may stay, because a table sink gets no delete for them. */
  readonly mayStay = new Set<string>();
  #changes = 0;

  constructor(
    readonly db: Database,
    readonly kind: SourceKind,
    private readonly random: Random,
  ) {}

  async create(): Promise<void> {
    await this.db.run(`drop table if exists orders;
      create table orders (id int primary key, total int, changed int);
      insert into orders values (1, 0, 0), (2, 0, 0)`);
  }

  /** Makes one change, and returns its statement. */
  async change(): Promise<string> {
    const statement = this.#drawn(
      await this.db.rows("select id from orders order by id"),
    );
    await this.db.run(statement);
    return statement;
  }

  async csv(): Promise<string> {
    const names = ["id", "total", "changed", ...this.columns];
    const cells = names.map((name) => `coalesce(${name}::text, '')`).join(
      " || ',' || ",
    );
    const lines = await this.db.rows(`select ${cells} from orders order by id`);
    return `${[names.join(), ...lines].join("\n")}\n`;
  }

  #drawn(ids: readonly string[]): string {
    const n = ++this.#changes;
    const id = this.#oneOf(ids);
    const free = this.#oneOf(
      Array.from({ length: idsMax }, (_, k) => `${k + 1}`).filter((each) =>
        !ids.includes(each)
      ),
    );
    const column = this.#oneOf(this.columns);
    const update = (more: string) =>
      `update orders set total = ${
        10 * n
      }, changed = ${n}${more} where id = ${id}`;
    const step = this.#oneOf([
      "insert",
      "insert",
      "key",
      "key",
      "delete",
      "add",
      "add",
      "drop",
      "value",
      "value",
      "value",
      "null",
      "total",
    ]);
    if (step === "insert" && free) {
      return `insert into orders (id, total, changed) values (${free}, ${n}, ${n})`;
    }
    if (step === "key" && free) {
      if (this.kind === "changes") this.mayStay.delete(id!);
      else this.mayStay.add(id!);
      return update(`, id = ${free}`);
    }
    if (step === "delete" && ids.length > 1) {
      this.mayStay.add(id!);
      return `delete from orders where id = ${id}`;
    }
    if (step === "add") {
      this.columns.push(`c${n}`);
      // A default fills the earlier rows without a change in the log.
      const fills = this.kind !== "changes" && this.random() < 0.5;
      return `alter table orders add c${n} text${
        fills ? " default 'first'" : ""
      }`;
    }
    if (step === "drop" && column) {
      this.columns.splice(this.columns.indexOf(column), 1);
      return `alter table orders drop ${column}`;
    }
    if (step === "value" && column) return update(`, ${column} = 'v${n}'`);
    if (step === "null" && column) return update(`, ${column} = null`);
    return update("");
  }

  #oneOf<T>(all: readonly T[]): T | undefined {
    return all[Math.floor(this.random() * all.length)];
  }
}
