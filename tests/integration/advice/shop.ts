/** A table of orders in PostgreSQL that changes at random. */
import type { Random } from "../../../lib/base/random.ts";
import type { Database } from "../replace/databases.ts";

export type Row = Readonly<Record<string, string | number | null>>;

/** Few keys, so that rows meet the keys of earlier rows. */
const idsMax = 8;
/** A step that is listed twice is twice as likely. */
const steps = [
  ...["insert", "insert", "insert", "key", "key", "delete", "delete"],
  ...["add", "add", "drop", "value", "value", "value", "total"],
  ...["null", "null", "null", "drop shelf", "widen"],
];

/** The first columns of the source and of the user's table, after `id`. */
export const firstColumns =
  "total int, changed int, size int, shelf int not null";

export class Shop {
  /** The columns of text that migrations have added. */
  readonly columns: string[] = [];
  /** True until a migration drops the column that is NOT NULL. */
  hasShelf = true;
  sizeType: "int" | "bigint" | "text" = "int";
  #changes = 0;

  /** With `mayFill`, a new column can have a default, which changes the earlier rows. */
  constructor(
    readonly db: Database,
    private readonly random: Random,
    private readonly mayFill: boolean,
  ) {}

  get names(): string[] {
    const shelf = this.hasShelf ? ["shelf"] : [];
    return ["id", "total", "changed", "size", ...shelf, ...this.columns];
  }

  async create(): Promise<void> {
    await this.db.run(`drop table if exists orders;
      create table orders (id int primary key, ${firstColumns});
      insert into orders values (1, 0, 0, 0, 1), (2, 0, 0, 0, 1)`);
  }

  async rows(): Promise<Row[]> {
    const query = "select to_jsonb(orders)::text from orders order by id";
    return (await this.db.rows(query)).map((json) => JSON.parse(json));
  }

  /** Makes one change, and returns its statement. A row that it writes has the highest `changed`. */
  async change(step: string = this.oneOf(steps)!): Promise<string> {
    const ids = (await this.rows()).map(({ id }) => Number(id));
    this.#changes++;
    const statement = this.#migration(step) ?? this.#write(step, ids);
    await this.db.run(statement);
    return statement;
  }

  csv(rows: readonly Row[]): string {
    const { names } = this;
    const lines = [names, ...rows.map((row) => names.map((it) => row[it]))];
    return lines.map((cells) => `${cells.join()}\n`).join("");
  }

  oneOf<T>(all: readonly T[]): T | undefined {
    return all[Math.floor(this.random() * all.length)];
  }

  #migration(step: string): string | undefined {
    const column = this.oneOf(this.columns);
    if (step === "add") {
      const name = `c${this.#changes}`;
      const fills = this.mayFill && this.random() < 0.5;
      this.columns.push(name);
      return `alter table orders add ${name} text${
        fills ? " default 'first'" : ""
      }`;
    }
    if (step === "drop" && column) {
      this.columns.splice(this.columns.indexOf(column), 1);
      return `alter table orders drop ${column}`;
    }
    if (step === "drop shelf" && this.hasShelf) {
      this.hasShelf = false;
      return "alter table orders drop shelf";
    }
    if (step !== "widen" || this.sizeType === "text") return undefined;
    this.sizeType = this.sizeType === "int" ? "bigint" : "text";
    return `alter table orders alter size type ${this.sizeType}`;
  }

  #write(step: string, ids: readonly number[]): string {
    const n = this.#changes;
    const id = this.oneOf(ids);
    const keys = Array.from({ length: idsMax }, (_, k) => k + 1);
    const free = this.oneOf(keys.filter((each) => !ids.includes(each)));
    const column = this.oneOf(this.columns);
    const size = { int: n, bigint: 5e9 + n, text: `'s${n}'` }[this.sizeType];
    // Each other write gives `size` a value, so a NULL there replaces one.
    const newSize = step === "null" ? null : size;
    const values = `total = ${10 * n}, changed = ${n}, size = ${newSize}`;
    const update = (more = "") =>
      `update orders set ${values}${more} where id = ${id}`;
    if (step === "insert" && free) {
      const shelf = this.hasShelf ? ", 1" : "";
      return `insert into orders values (${free}, ${n}, ${n}, ${size}${shelf})`;
    }
    if (step === "key" && free) return update(`, id = ${free}`);
    if (step === "delete" && ids.length > 1) {
      return `delete from orders where id = ${id}`;
    }
    if (step === "value" && column) return update(`, ${column} = 'v${n}'`);
    if (step === "null" && column) return update(`, ${column} = null`);
    return update();
  }
}
