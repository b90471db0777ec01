/** The user of a story, who owns the table `report` and the pipeline's file, and knows the steps that messages name. */
import type { OnceFolder } from "../../fixtures/process/once_folder.ts";
import type { Database } from "../replace/databases.ts";
import { firstColumns, type Shop } from "./shop.ts";

export const sourceKinds = ["changes", "query", "exports"] as const;

export interface Setting {
  readonly kind: typeof sourceKinds[number];
  readonly target: Database;
  /** True for a table without a key. */
  readonly appends: boolean;
}

const notNull = /null.*shelf|shelf.*(null|default value)/i;
const misfit =
  /column .size.|out of range for type integer|syntax for type (integer|bigint)/;

export class User {
  readonly steps: string[] = [];
  /** The columns that the user has added to the table. */
  readonly added: string[] = [];
  /** The options of the sink that messages have advised. */
  readonly options: Record<string, unknown> = {};
  /** What the function returns for a delete, as a message has spelled it. */
  #forDelete: string | undefined;
  #sizeType: Shop["sizeType"] = "int";
  #needsShelf = true;

  /** With `exportsAll`, each export has all rows, and otherwise the changed ones. */
  constructor(
    private readonly setting: Setting,
    private readonly shop: Shop,
    private readonly folder: OnceFolder,
    readonly exportsAll: boolean,
  ) {}

  async begin(): Promise<void> {
    const { target, appends } = this.setting;
    await target.run("drop table if exists report");
    await target.run(
      `create table report (id int ${
        appends ? "" : "primary key"
      }, ${firstColumns})`,
    );
    this.#writePipeline();
  }

  /** False if the text has no step that the user has not taken. */
  async takeStep(printed: string): Promise<boolean> {
    const step = await this.#alterTable(printed) ?? await this.#edit(printed);
    if (step === undefined) return false;
    this.steps.push(step);
    this.#writePipeline();
    return true;
  }

  async #alterTable(printed: string): Promise<string | undefined> {
    const column = printed.matchAll(
      /The field "(\w+)" has no column.*Add the column/g,
    ).map(([, name]) => name!).find((name) => !this.added.includes(name));
    if (column) {
      this.added.push(column);
      await this.setting.target.run(`alter table report add ${column} text`);
      return `add ${column}`;
    }
    if (this.#needsShelf && notNull.test(printed)) {
      this.#needsShelf = false;
      await this.#redefine("shelf", "int");
      return "allow NULL";
    }
    const { sizeType } = this.shop;
    if (this.#sizeType === sizeType || !misfit.test(printed)) return undefined;
    this.#sizeType = sizeType;
    await this.#redefine("size", sizeType);
    return `widen to ${sizeType}`;
  }

  async #edit(printed: string): Promise<string | undefined> {
    const { options } = this;
    const advice = /To add to them, set require_empty: false.* replace: true/;
    if (advice.test(printed) && Object.keys(options).length === 0) {
      if (this.exportsAll) options.replace = true;
      else options.require_empty = false;
      return this.exportsAll ? "replace" : "add to the rows";
    }
    if (this.#forDelete || !printed.includes("is a delete")) return undefined;
    if (printed.includes("Let the function drop it")) {
      this.#forDelete = "null";
      return this.setting.appends ? "drop deletes" : undefined;
    }
    this.#forDelete =
      /Delete the row there.*set tombstones: delete.* return (\{.*\})/
        .exec(printed)?.[1];
    if (!this.#forDelete) return undefined;
    options.tombstones = "delete";
    const ids = (await this.shop.rows()).map(({ id }) => id);
    await this.setting.target.run(
      `delete from report where id not in (${ids})`,
    );
    return "pass on deletes";
  }

  /** Gives a column a type that allows NULL. */
  async #redefine(name: string, type: string): Promise<void> {
    const statements = {
      postgres: [`alter ${name} type ${type}, alter ${name} drop not null`],
      mysql: [`modify ${name} ${type}`],
      sqlite: [
        `rename ${name} to earlier`,
        `add ${name} ${type}; update report set ${name} = earlier`,
        "drop earlier",
      ],
    };
    const { target } = this.setting;
    for (const each of statements[target.connector]) {
      await target.run(`alter table report ${each}`);
    }
  }

  #writePipeline(): void {
    const { kind, target, appends } = this.setting;
    const { options } = this.shop.db;
    const query = { query: "table orders", cursor: "changed", key: ["id"] };
    const sources = {
      changes: {
        postgres: { ...options, tables: ["orders"], existing_rows: true },
      },
      query: { postgres: { ...options, ...query } },
      exports: { file: { path: "orders.csv" } },
    };
    const choice = this.#forDelete &&
      `!record.json.after ? ${this.#forDelete} :`;
    const row = {
      function: `export default (record) => ${
        choice ?? ""
      } ({ json: record.json.after })`,
    };
    const sink = {
      ...target.options,
      table: "report",
      ...!this.options.replace && { on_conflict: appends ? "error" : "update" },
      ...this.options,
    };
    this.folder.pipeline({
      read: { connector: sources[kind] },
      ...kind === "changes" && { row },
      save: { connector: { [target.connector]: sink } },
    });
  }
}
